/**
 * Receives the spans of the processes that run handlers, so that the node's SDK exports them with its own.
 *
 * A sandbox may not reach the collector, but Deno records spans in every sandbox. Deno's exporter neither
 * retries nor compresses, so it sends only as far as this server on loopback, whose path is a secret.
 * @module
 */
import { trace } from "../../../deps.ts";
import { ReopeningServer } from "../../http/reopening_server_driver.ts";
import type { ReadableSpan, Resource } from "./deps.ts";
import { exportHostSpansTo } from "./host_variables.ts";
import { readSpans } from "./otlp_reader.ts";
import type { TraceSettings } from "./settings.ts";

/** A gRPC message begins with a flag and its length. */
const GRPC_PREFIX_BYTES = 5;

/** Starts the server, and has the processes of handlers send their spans to it. */
export function relayHostSpans(
  settings: TraceSettings,
  resource: Resource,
  take: (span: ReadableSpan) => void,
): Pick<Deno.HttpServer, "shutdown"> {
  const path = `/${crypto.randomUUID()}`;
  const receive = async (request: Request) => {
    // With OTEL_DENO=true, Deno begins a span for this request too. Without the flag "sampled" it isn't exported.
    const own = trace.getActiveSpan()?.spanContext();
    if (own !== undefined) own.traceFlags = 0;
    if (!new URL(request.url).pathname.startsWith(path)) return new Response(null, { status: 404 });
    const type = request.headers.get("content-type") ?? "";
    const isGrpc = type === "application/grpc";
    const body = (await request.bytes()).subarray(isGrpc ? GRPC_PREFIX_BYTES : 0);
    readSpans(body, type === "application/json" ? "json" : "protobuf", resource).forEach(take);
    return new Response(null, { headers: isGrpc ? { "grpc-status": "0" } : {} });
  };
  const server = new ReopeningServer({
    port: 0,
    serve: (at) => Deno.serve({ hostname: "127.0.0.1", ...at, onListen() {} }, receive),
  });
  exportHostSpansTo(`http://127.0.0.1:${server.port}${path}`, settings);
  return server;
}
