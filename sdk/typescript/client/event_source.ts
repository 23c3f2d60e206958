/**
 * EventSource: server-sent events of the API, over `fetch`, so that they come everywhere and carry headers.
 *
 * Invariants: client.E1. After a break the stream is opened again behind the last id that was seen. client.E2. Only
 * `attempts` breaks in a row without an event between them end it, with the last one's error.
 *
 * Source: WHATWG HTML, server-sent events.
 * @module
 */
import { onAbort } from "./aborts.ts";
import { createParser } from "./deps.ts";
import {
  isTransient,
  noNode,
  problemOf,
  RefusedError,
  UnreachableError,
  UnsendableError,
} from "./failures.ts";
import type { Requester } from "./requester.ts";

/** A stream that sends not even a heartbeat (every 15 s) for this long is broken, ms. */
const SILENCE_MS_MAX = 45_000;

/** One event. */
export interface ServerEvent {
  readonly event: string;
  readonly id: string | null;
  readonly data: Readonly<Record<string, unknown>>;
}

/** Where to begin, and how to stop. */
export interface FollowOptions {
  readonly path: string;
  readonly lastEventId?: string | undefined;
  /** Default: as the client reads. */
  readonly bigint?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  /** An event's `data` is `{json}`, with its text as the node has sent it. */
  readonly isVerbatim?: boolean;
  /** Gets the error that would end the events, once for each outage, and they go on. */
  readonly onOutage?: (error: unknown) => void;
}

/** Events without end (client.E1, client.E2). Throws a `RefusedError` at once when there is nothing to follow. */
export async function* follow(
  requester: Requester,
  options: FollowOptions,
): AsyncGenerator<ServerEvent, never> {
  const { signal, onOutage } = options;
  let seen = options.lastEventId;
  for (let breaks = 1;; breaks++) {
    let cause: unknown = "the stream ended";
    const { url } = requester;
    try {
      for await (const event of openEvents(requester, { ...options, lastEventId: seen })) {
        seen = event.id ?? seen;
        breaks = 0;
        yield event;
      }
    } catch (error) {
      signal?.throwIfAborted();
      if (error instanceof RefusedError && !isTransient(error.status)) throw error;
      if (error instanceof UnsendableError) throw error;
      cause = error;
    }
    if (breaks === Math.ceil(requester.attempts)) {
      const error = cause instanceof RefusedError ? cause : new UnreachableError(url, cause);
      if (onOutage === undefined) throw error;
      onOutage(error);
    }
    await requester.wait(requester.backoffMs(breaks + 1), signal);
  }
}

/** One connection's events, until it ends or breaks. */
export async function* openEvents(
  requester: Requester,
  { path, lastEventId, signal, bigint, isVerbatim }: FollowOptions,
): AsyncGenerator<ServerEvent, void> {
  const silence = new AbortController();
  const visit = requester.visit((reason) => silence.abort(reason));
  const hush = () => silence.abort(new Error(`no data was received for ${SILENCE_MS_MAX} ms`));
  let timer = setTimeout(hush, SILENCE_MS_MAX);
  const bounds = signal === undefined ? [silence.signal] : [silence.signal, signal];
  let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  // Deno's `fetch` may lose a derived signal to the garbage collector.
  const unwatch = bounds.map((one) =>
    onAbort(one, () => {
      visit.end(one === signal ? "abandoned" : "failed");
      void reader?.cancel().catch(() => {});
    })
  );
  const throwIfAborted = () => bounds.forEach((one) => one.throwIfAborted());
  try {
    const response = await requester.open({
      path,
      headers: {
        accept: "text/event-stream",
        ...(lastEventId != null && { "last-event-id": lastEventId }),
      },
      signal: AbortSignal.any(bounds),
    });
    // 204 says that there is nothing more to follow.
    if (!response.ok || response.status === 204) {
      const problem = problemOf(response, await response.text());
      const isLeft = !response.ok && await requester.isLeft(visit.url, problem, signal);
      throw isLeft ? noNode(response.status) : new RefusedError(problem);
    }
    if (response.body === null) return;
    reader = response.body.getReader();
    let isStream = response.headers.get("content-type")?.startsWith("text/event-stream");
    const parser = new EventParser((json) => isVerbatim ? { json } : requester.read(json, bigint));
    for (;;) {
      throwIfAborted();
      const { done, value } = await reader.read();
      if (done) break;
      clearTimeout(timer);
      timer = setTimeout(hush, SILENCE_MS_MAX);
      const events = parser.push(value);
      isStream ||= events.length > 0;
      yield* events;
    }
    throwIfAborted();
    if (!isStream) throw noNode(response.status);
  } catch (error) {
    const isOwn = error instanceof UnsendableError || error instanceof RefusedError;
    visit.end(isOwn || signal?.aborted ? "abandoned" : "failed");
    throw error;
  } finally {
    visit.end();
    clearTimeout(timer);
    for (const stop of unwatch) stop();
    // The connection may break while it is given up: nobody wants to know.
    await reader?.cancel().catch(() => {});
  }
}

/** Turns a stream's bytes into events; comments and unfinished events give none. */
export class EventParser {
  readonly #decoder = new TextDecoder();
  readonly #events: ServerEvent[] = [];
  readonly #parser = createParser({
    onEvent: ({ event = "message", id = null, data }) =>
      this.#events.push({ event, id, data: this.#read(data) as ServerEvent["data"] }),
  });
  readonly #read: (text: string) => unknown;

  constructor(read: (text: string) => unknown = JSON.parse) {
    this.#read = read;
  }

  /** The events that `bytes` complete. */
  push(bytes: Uint8Array): ServerEvent[] {
    this.#parser.feed(this.#decoder.decode(bytes, { stream: true }));
    return this.#events.splice(0);
  }
}
