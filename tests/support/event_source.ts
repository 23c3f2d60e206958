/**
 * EventSource: reads server-sent events like a program that reconnects with Last-Event-ID.
 * @module
 */
import { HANGS_AFTER_MS } from "./eventually.ts";

/** One event. */
export interface ServerEvent {
  readonly event: string;
  readonly id: string | null;
  readonly data: Readonly<Record<string, unknown>>;
}

/**
 * Reads events from `url` until `enough` of those read, or the stream's end, or a time-out. Returns the events; the
 * connection is closed.
 */
export async function readEvents(
  url: string,
  { lastEventId, enough }: {
    readonly lastEventId?: string;
    readonly enough: (events: readonly ServerEvent[]) => boolean;
  },
): Promise<ServerEvent[]> {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), HANGS_AFTER_MS);
  const events: ServerEvent[] = [];
  let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  try {
    const headers: Record<string, string> = lastEventId === undefined
      ? {}
      : { "last-event-id": lastEventId };
    const response = await fetch(url, { headers, signal: abort.signal });
    const type = response.headers.get("content-type");
    if (response.status !== 200 || type !== "text/event-stream" || response.body === null) {
      throw new Error(`no event stream: ${response.status} ${await response.text()}`);
    }
    reader = response.body.getReader();
    const decoder = new TextDecoder();
    let rest = "";
    while (!enough(events)) {
      const { done, value } = await reader.read();
      if (done) break;
      const blocks = (rest + decoder.decode(value, { stream: true })).split("\n\n");
      rest = blocks.pop() ?? "";
      events.push(...blocks.flatMap(parse));
    }
  } catch (error) {
    if (!abort.signal.aborted) throw error;
  } finally {
    clearTimeout(timer);
    // The connection may fail while it is being closed, which does not matter.
    await reader?.cancel().catch(() => {});
    abort.abort();
  }
  return events;
}

/** The same, but resolves with the first event: from then on the stream misses nothing. */
export async function openEvents(
  url: string,
  { enough }: { readonly enough: (events: readonly ServerEvent[]) => boolean },
): Promise<{ first: ServerEvent | undefined; all: Promise<ServerEvent[]> }> {
  const { promise, resolve } = Promise.withResolvers<readonly ServerEvent[]>();
  const all = readEvents(url, {
    enough: (events) => {
      if (events.length > 0) resolve(events);
      return enough(events);
    },
  });
  const [first] = await Promise.race([promise, all]);
  return { first, all };
}

function parse(block: string): ServerEvent[] {
  const fields = new Map(
    block.split("\n").map((line) => {
      const colon = line.indexOf(":");
      return [line.slice(0, colon), line.slice(colon + 1).trimStart()];
    }),
  );
  const data = fields.get("data");
  if (data === undefined) return [];
  return [{
    event: fields.get("event") ?? "message",
    id: fields.get("id") ?? null,
    data: JSON.parse(data),
  }];
}
