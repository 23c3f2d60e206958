/**
 * Transport: one HTTP request and its response as text, by the cheapest way that the runtime has.
 *
 * Intuition: Node's `fetch` spends most of its time on web streams and objects around undici's dispatcher, which does
 * the work. So in Node the client calls that same dispatcher itself. Whatever the application has set up for `fetch`
 * still applies: proxies, certificates, mocks and instrumentation. Everywhere else `fetch` is native, and is used.
 *
 * Invariants: client.T1. A `fetch` that was passed in, or that has replaced the global one, gets every request.
 * client.T2. No redirect turns a change into a GET, whose answer would look like success.
 * client.T3. No redirect sends a change to another origin with credentials, which a `fetch` that was passed in may add.
 * client.T4. In Node, only HTTP/1.1 is used. With HTTP/2, a request that is given up leaves its dead connection to the next.
 * client.T5. The runtime's own `fetch` doesn't repeat a write, which would hide from the client that it may have worked.
 * @module
 */

/** A request. */
export interface HttpRequest {
  readonly url: string;
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body: string | undefined;
  /** Gets the body of a successful response piece by piece; the response's `text` is then empty. */
  readonly onText: ((text: string) => void) | undefined;
}

/** What a response has before its body. */
export interface ResponseHead {
  readonly status: number;
  readonly statusText: string;
  readonly headers: Pick<Headers, "get">;
}

/** A whole response. */
export interface HttpResponse extends ResponseHead {
  readonly text: string;
}

/** A request under way. */
export interface Exchange {
  readonly response: Promise<HttpResponse>;
  /** Gives the request up; `response` rejects with `reason`. */
  abort(reason: unknown): void;
}

/** Sends a request. */
export type Transport = (request: HttpRequest) => Exchange;

const REDIRECTS_MAX = 5;

/** Follows only the redirects that keep the method, and returns any other (client.T2). `given`: the user's `fetch`. */
export async function keepingMethod(
  given: typeof fetch | undefined,
  url: string,
  init: RequestInit & Pick<HttpRequest, "method" | "headers">,
): Promise<Response> {
  const send = given ?? globalThis.fetch;
  if (send === globalThis.fetch && nodeDispatcher()) init = { ...init, ...HTTP_1 }; // (client.T4)
  if (init.method === "GET") return await send(url, init);
  const kept = init.method === "POST" ? [307, 308] : [301, 302, 307, 308];
  const headers = { ...init.headers };
  for (let hops = 0;; hops++) {
    const answer = await send(url, { ...init, headers, redirect: "manual" });
    const location = kept.includes(answer.status) && answer.headers.get("location");
    if (!location || hops === REDIRECTS_MAX) return answer;
    const next = new URL(location, url);
    if (next.origin !== new URL(url).origin) { // (client.T3)
      if (given !== undefined) return answer;
      delete headers["authorization"];
    }
    await answer.body?.cancel();
    url = next.href;
  }
}

/** Deno's HTTP clients for writes with a body, and without one. */
let pooled: unknown, unpooled: unknown;

/**
 * Deno, and Bun with a DELETE, send a request again when a connection breaks that was used before. Deno can't repeat a
 * Blob, which it streams with its length. An empty one has no length, so a write without a body takes a new connection.
 */
function withoutResend({ method, headers, body }: HttpRequest, given?: typeof fetch): object {
  if ("Bun" in globalThis) return method === "DELETE" ? { keepalive: false } : {};
  const { Deno: deno } = globalThis as { Deno?: { createHttpClient?(options: object): unknown } };
  // A given `fetch` may read the body as text, or have an HTTP client of its own.
  if (given || !deno) return {};
  if (body) {
    // As in Node, no write meets a connection that its server has closed after 5 s, or is leaving with a GOAWAY.
    pooled ??= deno.createHttpClient?.({ http2: false, poolIdleTimeout: 4_000 });
    return { client: pooled, body: new Blob([body]) };
  }
  unpooled ??= deno.createHttpClient?.({ poolMaxIdlePerHost: 0 });
  // The side that closes first can't use its port for a minute, so that is left to the server.
  return { client: unpooled, headers: { ...headers, connection: "close" } };
}

/** Sends with the given `fetch`, or else the global one. */
export function fetchTransport(given?: typeof fetch): Transport {
  return (request) => {
    const { url, method, headers, body, onText } = request;
    const controller = new AbortController();
    const { signal } = controller;
    let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
    const exchange = async (): Promise<HttpResponse> => {
      const answer = await keepingMethod(given, url, {
        method,
        headers,
        ...(body !== undefined && { body }),
        ...(method !== "GET" && withoutResend(request, given)), // (client.T5)
        signal,
      });
      const head = {
        // Browsers hide the status of a redirect.
        status: answer.status || 302,
        statusText: answer.statusText,
        headers: answer.headers,
      };
      if (onText === undefined || !answer.ok || answer.body === null) {
        return { ...head, text: await answer.text() };
      }
      reader = answer.body.getReader();
      const decoder = new TextDecoder();
      try {
        while (!signal.aborted) {
          const { done, value } = await reader.read();
          if (done) break;
          onText(decoder.decode(value, { stream: true }));
        }
      } finally {
        cancel();
      }
      signal.throwIfAborted();
      return { ...head, text: "" };
    };
    // A `fetch` that was passed in may ignore the signal.
    const cancel = () => void reader?.cancel().catch(() => {});
    return {
      response: exchange(),
      abort(reason) {
        cancel();
        controller.abort(reason);
      },
    };
  };
}

/** The part of undici's `Dispatcher` that is used; its symbol is shared by all versions that have this interface. */
interface Dispatcher {
  dispatch(
    options: Omit<HttpRequest, "url" | "onText"> & { origin: string; path: string },
    handler: {
      onConnect(abort: (reason: unknown) => void): void;
      onHeaders(status: number, raw: readonly unknown[], resume: unknown, text?: string): boolean;
      onData(chunk: Uint8Array): boolean;
      onComplete(): void;
      onError(error: unknown): void;
    },
  ): void;
}

const DISPATCHER = Symbol.for("undici.globalDispatcher.1");
/** An option of Node's `fetch`. The dispatcher at {@link DISPATCHER} forces HTTP/1.1 in the same way. */
const HTTP_1: object = {
  dispatcher: {
    dispatch(options: object, handler: never) {
      const all = globalThis as unknown as Record<symbol, Dispatcher>;
      const ofFetch = all[Symbol.for("undici.globalDispatcher.2")] ?? all[DISPATCHER]!;
      return ofFetch.dispatch({ ...options, allowH2: false } as never, handler);
    },
  },
};
const DECODER = new TextDecoder();
const STREAM = { stream: true };

/** The transport for the API at `baseUrl` when no `fetch` was passed in. */
export function platformTransport(baseUrl: string): Transport {
  const viaFetch = fetchTransport();
  const base = URL.canParse(baseUrl) ? new URL(baseUrl) : undefined;
  // Any address that isn't in its normal form is left to `fetch`, which normalizes or refuses it.
  const origin = base?.href.replace(/\/+$/, "") === baseUrl.replace(/\/+$/, "") &&
      baseUrl.startsWith(base.origin)
    ? base.origin
    : undefined;
  return (request) => {
    const dispatcher = origin === undefined ? undefined : nodeDispatcher();
    return dispatcher === undefined
      ? viaFetch(request)
      : dispatch(request, { dispatcher, origin: origin!, viaFetch });
  };
}

/** The part of `node:net` that is used. */
interface Net {
  connect(port: number, host: string, onConnect: () => void): {
    on(event: "error", listener: (error: unknown) => void): void;
    destroy(reason?: unknown): void;
  };
}

/**
 * Sends a request that must not keep the process alive once it is given up. Node's dispatcher can't give up connecting,
 * and would wait 10 s for a host that is down. So there, a socket of our own tries the host first.
 */
export function onceConnectable(url: string, send: () => Exchange): Exchange {
  const { process } = globalThis as { process?: { getBuiltinModule?(name: string): unknown } };
  const net = nodeDispatcher() && process?.getBuiltinModule?.("node:net") as Net | undefined;
  if (!net) return send();
  const { hostname, port, protocol } = new URL(url);
  let abort: Exchange["abort"];
  const response = new Promise<void>((resolve, reject) => {
    const number = Number(port || (protocol === "https:" ? 443 : 80));
    const socket = net.connect(number, hostname.replace(/[[\]]/g, ""), () => {
      socket.destroy();
      resolve();
    });
    socket.on("error", reject);
    abort = (reason) => socket.destroy(reason);
  }).then(() => {
    const exchange = send();
    abort = exchange.abort;
    return exchange.response;
  });
  return { response, abort: (reason) => abort(reason) };
}

let known: { readonly fetch: unknown; readonly isNodes: boolean } | undefined;

/** What the global `fetch` would send with, if it is Node's own (client.T1). */
function nodeDispatcher(): Dispatcher | undefined {
  if (known?.fetch !== globalThis.fetch) {
    const isNodes = String(globalThis.fetch).includes("internal/deps/undici");
    known = { fetch: globalThis.fetch, isNodes };
    // Node loads undici when one of its classes is first used.
    if (isNodes) new Headers();
  }
  return known.isNodes ? (globalThis as { [DISPATCHER]?: Dispatcher })[DISPATCHER] : undefined;
}

function dispatch(
  request: HttpRequest,
  { dispatcher, origin, viaFetch }: { dispatcher: Dispatcher; origin: string; viaFetch: Transport },
): Exchange {
  const { url, method, body, onText } = request;
  // As `fetch` does: firewalls refuse requests without a name, and nodes tell older clients by the lack of `accept`.
  const headers = { "user-agent": "node", accept: "*/*", ...request.headers };
  let stop: ((reason: unknown) => void) | undefined;
  let aborted: { readonly reason: unknown } | undefined;
  let fail: (reason: unknown) => void;
  const response = new Promise<HttpResponse>((resolve, reject) => {
    fail = reject;
    let [status, statusText] = [0, ""];
    let raw: readonly unknown[] = [];
    const chunks: Uint8Array[] = [];
    const decoder = onText && new TextDecoder();
    dispatcher.dispatch({ origin, path: url.slice(origin.length), method, headers, body }, {
      onConnect(abort) {
        if (aborted === undefined) stop = abort;
        else abort(aborted.reason);
      },
      onHeaders(code, rawHeaders, _resume, text = "") {
        status = code;
        statusText = text;
        raw = rawHeaders;
        return true;
      },
      onData(chunk) {
        if (onText !== undefined && status < 300) onText(decoder!.decode(chunk, STREAM));
        else chunks.push(chunk);
        return true;
      },
      onComplete() {
        if (status < 300 || status >= 400) {
          const get = (name: string) => headerOf(raw, name);
          return resolve({ status, statusText, headers: { get }, text: textOf(chunks) });
        }
        // Redirects are followed in one place.
        const again = viaFetch(request);
        stop = again.abort;
        resolve(again.response);
      },
      onError: reject,
    });
  });
  return {
    response,
    abort(reason) {
      aborted = { reason };
      fail(reason);
      stop?.(reason);
    },
  };
}

/** `raw` has names and values in turn, as buffers or strings; `name` is in lower case. */
function headerOf(raw: readonly unknown[], name: string): string | null {
  for (let at = 0; at < raw.length; at += 2) {
    const one = raw[at] as ArrayLike<unknown>;
    if (one.length === name.length && String(one).toLowerCase() === name) {
      return String(raw[at + 1]);
    }
  }
  return null;
}

function textOf(chunks: readonly Uint8Array[]): string {
  if (chunks.length <= 1) return DECODER.decode(chunks[0]);
  const decoder = new TextDecoder();
  return chunks.map((chunk) => decoder.decode(chunk, STREAM)).join("") + decoder.decode();
}
