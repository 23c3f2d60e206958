/**
 * Spans of the HTTP requests that a node answers and sends, with the attributes that Deno gives its own.
 *
 * Deno can't begin to trace after its start, and OpenTelemetry's instrumentations know neither `Deno.serve` nor Deno's
 * `fetch`. A request that is sent has a span only within a trace, so the exporter's own requests have none.
 * @module
 */
import { subscribe } from "node:diagnostics_channel";
import type { ClientRequest, IncomingMessage } from "node:http";
import {
  context,
  type OtelSpan,
  type OtelTracer,
  propagation,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from "../../../deps.ts";
import { errorOf } from "../../fault.ts";
import { isTracingSuppressed } from "./deps.ts";

type Handler<Connection> = (request: Request, over?: Connection) => Response | Promise<Response>;
/** Wraps the handler of an HTTP server. */
export type Serve = <Connection>(handler: Handler<Connection>) => Handler<Connection>;

const HEADERS = {
  keys: (headers: Headers) => [...headers.keys()],
  get: (headers: Headers, name: string) => headers.get(name) ?? undefined,
  set: (headers: Pick<Headers, "set">, name: string, value: string) => headers.set(name, value),
};

/** Gives each request a span, which is active while it is answered and ends with the head of the response. */
export function traceRequests(tracer: OtelTracer): Serve {
  return (handler) => (request, connection) => {
    const parent = propagation.extract(ROOT_CONTEXT, request.headers, HEADERS);
    const attributes = attributesOf(request.method, new URL(request.url));
    const span = tracer.startSpan(request.method, { kind: SpanKind.SERVER, attributes }, parent);
    const answer = () => ending(span, 500, () => handler(request, connection));
    return context.with(trace.setSpan(parent, span), answer);
  };
}

/** Gives the requests of `fetch` and `node:http` a span and the headers of the trace. */
export function traceOutgoingRequests(tracer: OtelTracer): void {
  const inTrace = () => trace.getActiveSpan() && !isTracingSuppressed(context.active());
  const begin = (method: string, url: URL, headers: Pick<Headers, "set">) => {
    const attributes = attributesOf(method, url);
    const span = tracer.startSpan(method, { kind: SpanKind.CLIENT, attributes });
    propagation.inject(trace.setSpan(context.active(), span), headers, HEADERS);
    return span;
  };

  const { fetch } = globalThis;
  globalThis.fetch = async (input: RequestInfo | URL, init?: RequestInit) => {
    if (!inTrace()) return await fetch(input, init);
    const request = new Request(input, init);
    const span = begin(request.method, new URL(request.url), request.headers);
    return await ending(span, 400, () => fetch(request));
  };

  subscribe("http.client.request.created", (message) => {
    const { request } = message as { request: ClientRequest };
    if (!inTrace() || request.headersSent) return;
    const url = URL.parse(request.path, `${request.protocol}//${request.getHeader("host")}`);
    if (url === null) return;
    const span = begin(request.method, url, { set: request.setHeader.bind(request) });
    // A listener for "response" or "error" would change how the request treats its caller's lack of one.
    request.once("close", () => {
      const status = (request as { res?: IncomingMessage }).res?.statusCode;
      if (status === undefined) span.setStatus({ code: SpanStatusCode.ERROR });
      else setStatus(span, status, 400);
      span.end();
    });
  });
}

/** Ends `span` with the response of `exchange`. A status of `errorFrom` or more is an error. */
async function ending(
  span: OtelSpan,
  errorFrom: number,
  exchange: () => Response | Promise<Response>,
): Promise<Response> {
  try {
    const response = await exchange();
    setStatus(span, response.status, errorFrom);
    return response;
  } catch (error) {
    const { name, message } = errorOf(error);
    span.setAttribute("error.type", name).setStatus({ code: SpanStatusCode.ERROR, message });
    throw error;
  } finally {
    span.end();
  }
}

function setStatus(span: OtelSpan, status: number, errorFrom: number): void {
  span.setAttribute("http.response.status_code", status);
  if (status < errorFrom) return;
  span.setAttribute("error.type", String(status)).setStatus({ code: SpanStatusCode.ERROR });
}

function attributesOf(method: string, url: URL): Record<string, string> {
  return {
    "http.request.method": method,
    "url.full": url.origin + url.pathname + url.search,
    "url.scheme": url.protocol.slice(0, -1),
    "url.path": url.pathname,
    "url.query": url.search.slice(1),
  };
}
