/**
 * The packages that every node uses. A package that only one part needs is in a `deps.ts` in that part's folder, so
 * that it is loaded only with it. Versions are pinned in `deno.json` and `package.json`. Threads and handler workers
 * import nothing from here, because every import slows their start.
 *
 * @module
 */
export { CronDate, CronPattern } from "croner";
export { Hono } from "hono";
export type { Context, MiddlewareHandler } from "hono";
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
