/**
 * Resends: keeps Deno from sending a request twice.
 *
 * Intuition: when a connection that was used before breaks, Deno sends the request again, although the server may have
 * acted on it. `node:http` does so even after the caller's own time-out (Deno's issues 35610 and 36786). `fetch` can't
 * repeat a body that is a stream, and `node:http` repeats no request that it takes for a repetition. Neither remedy
 * costs a connection or changes the bytes that are sent. Both rely on Deno's internals, which
 * tests/node/resent_requests_test.ts pins. Where a stream won't do, `fetch` gets a new connection.
 * @module
 */
import { builtinModule } from "../builtin_module_driver.ts";
import { guardAgent, type NodeAgent, withFreshClient } from "./stale_connections_driver.ts";

/** Handlers and their packages may replace the global ones. */
const { Request, Uint8Array } = globalThis;
const encoder = new TextEncoder();

const IDEMPOTENT = /^(GET|HEAD|OPTIONS|PUT|DELETE)$/i;
/** HTTP/2's REFUSED_STREAM and graceful GOAWAY: the server has not acted (RFC 9113, 8.7). Deno gives no code. */
const UNPROCESSED =
  /stream error received: refused stream|connection error received: not a result of an error/;

/** Deno's record behind a `Request`. */
interface InnerRequest {
  /** The source is null if the caller gave a stream. */
  readonly body?: { readonly source: BodyInit | null } | null;
  /** Set if the caller gave a `Deno.HttpClient`. */
  readonly clientRid?: number | null;
}

/** The parts of a request of `node:http` that are used here. */
interface NodeRequest {
  readonly method: string;
  readonly agent?: NodeAgent;
  shouldKeepAlive: boolean;
  _retrying: boolean;
}

let unpooled: Deno.HttpClient | undefined;

/**
 * From now on this realm resends no request that isn't idempotent, and none at all of a caller for which
 * `isAtMostOnce` holds. Call it before handlers are imported, which may keep `fetch`.
 */
export function preventResends(isAtMostOnce: () => boolean): void {
  globalThis.fetch = withoutResends(globalThis.fetch, isAtMostOnce);
  const goesOnce = (method: string) => !IDEMPOTENT.test(method) || isAtMostOnce();
  builtinModule("node:diagnostics_channel").subscribe("http.client.request.created", (message) => {
    const { request } = message as { request: NodeRequest };
    if (goesOnce(request.method)) request._retrying = true;
    if (isAtMostOnce()) request.shouldKeepAlive = false;
    if (request.agent) guardAgent(request.agent, goesOnce);
  });
}

/** Deno's `fetch`, with the rule of {@link preventResends}. */
export function withoutResends(send: typeof fetch, isAtMostOnce: () => boolean): typeof fetch {
  return async function fetch(input: RequestInfo | URL, init?: RequestInit) {
    const method = init?.method ?? (input instanceof Request ? input.method : "GET");
    const isOnce = isAtMostOnce();
    if (!isOnce && IDEMPOTENT.test(method)) return await send(input, init);
    const request = new Request(input, init);
    const { body, clientRid } = innerOf(request);
    const source = body === null ? "" : body?.source;
    const bytes = typeof source === "string" ? encoder.encode(source) : source;
    // An empty stream would lose its Content-Length. And no stale connection may fail a job's only attempt.
    if (isOnce || (bytes instanceof Uint8Array && bytes.length === 0)) {
      unpooled ??= Deno.createHttpClient({ poolMaxIdlePerHost: 0 });
      if (clientRid == null) return await send(request, { client: unpooled });
      if (isOnce) request.headers.set("connection", "close");
    }
    if (!(bytes instanceof Uint8Array) || bytes.length === 0) return await send(request);
    const sendStreamed = () => {
      const streamed = new Request(request, { body: bytes });
      // Reading the property turns the body into a stream of known length.
      void streamed.body;
      return clientRid == null
        ? withFreshClient((client) => send(streamed, { client }))
        : send(streamed);
    };
    try {
      return await sendStreamed();
    } catch (error) {
      const text = error instanceof TypeError ? `${error.message} ${error.cause}` : "";
      if (isOnce || !UNPROCESSED.test(text)) throw error;
      return await sendStreamed();
    }
  };
}

function innerOf(request: Request): InnerRequest {
  const key = Object.getOwnPropertySymbols(request).find((one) => one.description === "request");
  return key === undefined ? {} : Reflect.get(request, key);
}
