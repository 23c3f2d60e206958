/**
 * EventStreams: server-sent events to many readers, each with its own pace and its own bound.
 *
 * Intuition: a stream pulls: what was held before comes first, then what came since, encoded only
 * when the reader has room. New events wait in a short list; a reader that lets it fill is told
 * `cut` and disconnected, and comes back with its Last-Event-ID.
 *
 * Invariants: events.V1. Events reach a reader in their order, none twice. events.V2. No more than `eventsWaitingMax`
 * new events wait for one reader. events.V3. Every stream that ends runs its `onEnd` once.
 *
 * Not here: which events a reader gets and how they are numbered (event_routes.ts).
 * Source: WHATWG HTML, server-sent events.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import { Problem } from "../http/problem.ts";
import {
  EVENT_BUFFER_BYTES,
  EVENT_RETRY_MS,
  GATEWAY_LIMITS,
  type GatewayLimits,
  WAIT_IDS_PER_STREAM,
} from "../limits.ts";
import type { StreamedEvent } from "../../services/jobs/service.ts";
import { OUTCOME_CHARS_MAX } from "../../services/limits.ts";

const ENCODER = new TextEncoder();

export const EVENT_STREAM_TYPE = "text/event-stream";
export const TOO_MANY_STREAMS = new Problem(
  "overloaded",
  `too many event streams are open: a node takes ${GATEWAY_LIMITS.eventStreamsMax}, and a wait ` +
    `counts as one for each ${WAIT_IDS_PER_STREAM} jobs. Close some, or add nodes`,
);

/** A response of server-sent events. */
export function eventResponse(body: ReadableStream<Uint8Array> | string | null): Response {
  return new Response(body, {
    headers: {
      "content-type": EVENT_STREAM_TYPE,
      "cache-control": "no-store",
      "x-accel-buffering": "no",
      "x-content-type-options": "nosniff",
    },
  });
}

/** One message of a stream as text. `data` becomes one line of JSON. */
export function message(event: string, data: unknown, id?: string): string {
  return messageOfText(event, JSON.stringify(data), id);
}

/** The same for JSON text in one line. */
export function messageOfText(event: string, data: string, id?: string): string {
  const idLine = id === undefined ? "" : `id: ${id}\n`;
  return `${idLine}event: ${event}\ndata: ${data}\n\n`;
}

/** One reader. */
export class EventStream {
  readonly body: ReadableStream<Uint8Array>;
  #controller: ReadableStreamDefaultController<Uint8Array> | null = null;
  #held: readonly (StreamedEvent | string)[] = [];
  #heldAt = 0;
  readonly #waiting: (StreamedEvent | string)[] = [];
  /** Of the outcomes of the events that wait. */
  #waitingChars = 0;
  #onEnd: (() => void)[] = [];
  #onRoom: (() => void) | undefined;
  #ended = false;

  constructor(
    private readonly encode: (event: StreamedEvent) => string,
    private readonly waitingMax: number,
  ) {
    this.body = new ReadableStream<Uint8Array>({
      start: (controller) => void (this.#controller = controller),
      pull: () => {
        this.#fill();
        this.#onRoom?.();
      },
      cancel: () => this.#finish(),
    }, { highWaterMark: EVENT_BUFFER_BYTES, size: (chunk) => chunk.length });
    this.write(`retry: ${EVENT_RETRY_MS}\n\n`);
  }

  /** Runs `tell` when the stream ends (events.V3); at once if it has. */
  onEnd(tell: () => void): void {
    if (this.#ended) tell();
    else this.#onEnd.push(tell);
  }

  /** Resolves when the reader has room, with false if the stream has ended. For one writer at a time. */
  async whenRoom(): Promise<boolean> {
    while (!this.#ended && !this.#room()) await new Promise<void>((wake) => this.#onRoom = wake);
    return !this.#ended;
  }

  /** Sends a message right away: at the beginning of a stream, or when it has room. */
  write(text: string): void {
    if (!this.#ended) this.#controller?.enqueue(ENCODER.encode(text));
  }

  /** Sends events and messages of the past, before any that were pushed (events.V1). Once per stream. */
  replay(items: readonly (StreamedEvent | string)[]): void {
    this.#held = items;
    this.#fill();
  }

  /** Sends an event or a message as soon as the reader has room; a full list cuts the stream (events.V2). */
  push(item: StreamedEvent | string): void {
    if (this.#ended) return;
    if (this.#waiting.length >= this.waitingMax || this.#waitingChars > OUTCOME_CHARS_MAX) {
      this.end("cut", { detail: "the client read too slowly: reconnect with Last-Event-ID" });
      return;
    }
    this.#waiting.push(item);
    this.#waitingChars += outcomeCharsOf(item);
    this.#fill();
  }

  /** A comment that keeps proxies from closing a silent connection. Slow readers need none. */
  heartbeat(): void {
    if (this.#room()) this.write(": alive\n\n");
  }

  /** Says goodbye and closes. Idempotent. */
  end(event: string, data: unknown, id?: string): void {
    this.write(message(event, data, id));
    // If the client has just gone, the server cancels the stream during that write. Closing it then would throw.
    if (this.#ended) return;
    this.#finish();
    this.#controller?.close();
  }

  #fill(): void {
    while (!this.#ended && this.#room()) {
      const item = this.#held[this.#heldAt] ?? this.#waiting.shift();
      if (item === undefined) return;
      if (this.#heldAt < this.#held.length) this.#heldAt++;
      else this.#waitingChars -= outcomeCharsOf(item);
      this.write(typeof item === "string" ? item : this.encode(item));
    }
  }

  #room(): boolean {
    return (this.#controller?.desiredSize ?? 0) > 0;
  }

  #finish(): void {
    this.#ended = true;
    this.#held = [];
    this.#waiting.length = 0;
    this.#onRoom?.();
    for (const tell of this.#onEnd.splice(0)) tell();
  }
}

function outcomeCharsOf(item: StreamedEvent | string): number {
  return typeof item === "string" ? 0 : item.outcome?.length ?? 0;
}

/** All readers of a gateway. */
export class EventStreams {
  readonly #open = new Set<EventStream>();
  /** How to end each stream that is written elsewhere, and as how many they count. */
  readonly #tracked = new Set<() => void>();
  #trackedWeight = 0;
  #isClosed = false;
  #timer: Timer | null = null;

  constructor(private readonly clock: Clock, private readonly limits: GatewayLimits) {}

  /** A new stream; undefined when there are too many. */
  open(encode: (event: StreamedEvent) => string): EventStream | undefined {
    if (this.size >= this.limits.eventStreamsMax) return undefined;
    const stream = new EventStream(encode, this.limits.eventsWaitingMax);
    this.#open.add(stream);
    stream.onEnd(() => void this.#open.delete(stream));
    this.#timer ??= this.clock.after(this.limits.eventHeartbeatMs, () => this.#beat());
    return stream;
  }

  /**
   * Counts a stream that is written elsewhere as `weight` streams, until the returned function is called; undefined
   * when there are too many, or the node has stopped. `end` is called when it stops.
   */
  track(weight: number, end: () => void): (() => void) | undefined {
    if (this.#isClosed || this.size + weight > this.limits.eventStreamsMax) return undefined;
    this.#tracked.add(end);
    this.#trackedWeight += weight;
    return () => {
      if (this.#tracked.delete(end)) this.#trackedWeight -= weight;
    };
  }

  /** How many are open. */
  get size(): number {
    return this.#open.size + this.#trackedWeight;
  }

  /** Tells every reader `bye` and lets go of the timer. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#timer = null;
    for (const end of [...this.#tracked]) end();
    for (const stream of [...this.#open]) {
      stream.end("bye", { detail: "the node is stopping: reconnect with Last-Event-ID" });
    }
  }

  #beat(): void {
    this.#timer = null;
    if (this.#open.size === 0) return;
    for (const stream of this.#open) stream.heartbeat();
    this.#timer = this.clock.after(this.limits.eventHeartbeatMs, () => this.#beat());
  }
}
