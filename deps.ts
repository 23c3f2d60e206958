/**
 * Every third-party import of the program, in one place: versions are pinned in `deno.json`,
 * and replacing a library is a change of this file. Worker entry points import nothing from
 * here, because whatever they import is their start-up cost.
 *
 * @module
 */
export { CronDate, CronPattern } from "croner";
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
