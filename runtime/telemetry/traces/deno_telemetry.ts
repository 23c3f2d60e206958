/**
 * Makes room for the SDK in a process that was started with `OTEL_DENO=true`.
 *
 * Deno then registers itself with OpenTelemetry's API and traces HTTP before our code runs, and has no switch to stop.
 * This is the only file that uses Deno's internals for it. tests/node/span_export_test.ts fails if they change.
 * @module
 */
import type { ContextManager, OtelTracer } from "../../../deps.ts";

const REGISTRY = Symbol.for("opentelemetry.js.api.1");

interface DenoInternals {
  readonly __telemetry: { readonly TRACING_ENABLED: boolean; builtinTracer(): OtelTracer };
}

const deno = Deno as unknown as Record<symbol, DenoInternals> & {
  readonly internal: symbol;
  readonly telemetry: { readonly contextManager: Omit<ContextManager, "enable" | "disable"> };
};

/** Deno's, also when its telemetry is off. With it, the log lines that Deno exports name their span. */
export const contextManager = deno.telemetry.contextManager as ContextManager;

/** Makes Deno create its spans of HTTP with `tracer`. Returns false if Deno creates none. */
export function redirectDenoSpans(tracer: OtelTracer): boolean {
  const telemetry = deno[deno.internal]?.__telemetry;
  if (!telemetry?.TRACING_ENABLED) return false;
  telemetry.builtinTracer().startSpan = tracer.startSpan.bind(tracer);
  return true;
}

/** Calls `register`, whose providers replace those of Deno. The API itself refuses to replace any. */
export function overrideProviders(register: () => void): void {
  const scope = globalThis as { [REGISTRY]?: { readonly version: string } };
  const ofDeno = scope[REGISTRY];
  delete scope[REGISTRY];
  register();
  if (ofDeno === undefined) return;
  scope[REGISTRY] = { ...ofDeno, ...scope[REGISTRY], version: ofDeno.version };
}
