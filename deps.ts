/**
 * The packages that every node uses. One that only a part needs is in a `deps.ts` in that part's folder, so that it is
 * loaded only with it. Versions are pinned in `deno.json` and `package.json`. Threads and sandboxes import nothing from
 * here, because every import slows their start.
 *
 * | library            | for                            | loaded                     | in                                 |
 * | ------------------ | ------------------------------ | -------------------------- | ---------------------------------- |
 * | hono               | the HTTP API                   | always                     | `deps.ts`                          |
 * | ioredis            | the store in Redis             | with Redis, or a cluster   | `runtime/deps.ts`                  |
 * | zeromq             | messages between nodes         | in a cluster               | `runtime/transport/zmq/library.ts` |
 * | comlink            | calls to SQLite's thread       | with SQLite                | `runtime/store/sqlite/deps.ts`     |
 * | comlink            | calls to the reader of files   | when a file is imported    | `gateway/files/deps.ts`            |
 * | @opentelemetry/api | the interface to traces        | always                     | `deps.ts`                          |
 * | @opentelemetry/sdk | recording and exporting traces | when tracing is on         | `runtime/telemetry/traces/deps.ts` |
 *
 * `@std/async` is only on JSR, so `runtime/async.ts` stands in for it.
 * @module
 */
export { parseArgs } from "node:util";
export { Hono } from "hono";
export type { Context } from "hono";
export { TrieRouter } from "hono/router/trie-router";
export { parse as parseCookie, serialize as cookieText } from "hono/utils/cookie";
export { z } from "zod";
export { configureSync, getLogger } from "@logtape/logtape";
export type { LogRecord } from "@logtape/logtape";
export {
  context,
  diag,
  DiagLogLevel,
  metrics as otelMetrics,
  propagation,
  ProxyTracerProvider,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";
export type {
  Attributes as OtelAttributes,
  Context as TraceContext,
  ContextManager,
  Meter as OtelMeter,
  Span as OtelSpan,
  Tracer as OtelTracer,
} from "@opentelemetry/api";
/** Loaded when the first scrape comes: its import costs more than the rest of a node's start. */
export const promClient = () => import("prom-client");
