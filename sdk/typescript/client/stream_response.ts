/**
 * StreamResponse: a job's stream as the response of an application's own route.
 *
 * Invariants: client.SR1. The browser gets only the stream's events: why a node refuses or is silent goes to the
 * application's log. client.SR2. A fault that may pass never changes the status, because an `EventSource` gives up for
 * good on any other than 200. client.SR3. The node is read only as fast as the browser reads, and only until it goes.
 * @module
 */
import type { ServerEvent } from "./event_source.ts";
import { RefusedError, UnsendableError } from "./failures.ts";
import { followStream } from "./job_stream.ts";
import type { Requester } from "./requester.ts";

/** Bun closes a connection that is silent for 10 s. */
const HEARTBEAT_MS = 5_000;
const HEARTBEAT = ": alive\n\n";
const HEADERS = {
  "content-type": "text/event-stream",
  // `no-transform` keeps compressing middleware from buffering, and the next header does so for Nginx.
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no",
  "x-content-type-options": "nosniff",
};

/** A `Request`, or a request of `node:http` or Express. Only its header `Last-Event-ID` is read. */
export interface BrowserRequest {
  readonly headers:
    | { get(name: string): string | null }
    | { readonly [name: string]: string | readonly string[] | undefined };
}

/** Resolves when the status is known, and at the latest with the first heartbeat. */
export async function streamResponse(
  requester: Requester,
  { id, path }: { readonly id: string; readonly path: string },
  { headers }: BrowserRequest,
): Promise<Response> {
  const seen = typeof headers.get === "function"
    ? headers.get("last-event-id")
    : (headers as Record<string, string>)["last-event-id"];
  const warn = (error: unknown) =>
    console.warn(`orrery: the stream of job ${id} can't be passed on: ${(error as Error).message}`);
  // Servers cancel the body when the browser goes. Deno logs a warning if the request's own signal is used.
  const gone = new AbortController();
  const events = followStream(requester, {
    path,
    lastEventId: seen || undefined,
    signal: gone.signal,
    isVerbatim: true,
    onOutage: warn,
  });

  let pending: Promise<IteratorResult<ServerEvent, void>> | undefined;
  /** The next message; undefined: there is no further one. */
  const next = () =>
    new Promise<string | undefined>((resolve, reject) => {
      let isLate = false;
      const timer = setTimeout(() => (isLate = true, resolve(HEARTBEAT)), HEARTBEAT_MS);
      (pending ??= events.next()).then((result) => {
        if (isLate) return;
        pending = undefined;
        resolve(result.done ? undefined : messageOf(result.value));
      }, reject).finally(() => clearTimeout(timer));
    });

  let first: string | undefined;
  try {
    first = await next();
    if (first === undefined) return refusal(204, null);
  } catch (error) {
    const { kind, status = 500 } = error instanceof RefusedError
      ? error
      : {} as Partial<RefusedError>;
    // Without that header, only the job's id can be invalid.
    if (kind === "not-found" || kind === "invalid" && !seen) {
      return refusal(404, "There is no such job.");
    }
    if (status === 400 && seen) return refusal(400, "The header Last-Event-ID is not valid.");
    warn(error);
    if (status < 500 || error instanceof UnsendableError) {
      return refusal(502, "The stream can't be read. The server's log says why.");
    }
    // The body ends behind this, and the browser asks again (client.SR2).
    first = HEARTBEAT;
  }

  const encoder = new TextEncoder();
  const body = new ReadableStream<Uint8Array>({
    start: (controller) => controller.enqueue(encoder.encode(first)),
    async pull(controller) {
      // A browser that gets no `end` asks again, and then gets the status of this error.
      const text = await next().catch(() => undefined);
      if (gone.signal.aborted) return;
      if (text === undefined) controller.close();
      else controller.enqueue(encoder.encode(text));
    },
    cancel() {
      gone.abort();
      events.return().catch(() => {});
    },
  }, { highWaterMark: 0 });
  return new Response(body, { headers: HEADERS });
}

function messageOf({ event, id, data }: ServerEvent): string {
  return `${id === null ? "" : `id: ${id}\n`}event: ${event}\ndata: ${data.json}\n\n`;
}

function refusal(status: number, text: string | null): Response {
  return new Response(text, { status, headers: { "cache-control": "no-store" } });
}
