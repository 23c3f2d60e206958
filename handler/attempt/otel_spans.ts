/**
 * Spans of handlers' code. The attempt's span is active, so a handler's own spans and requests become its children.
 * Steps get spans of their own.
 *
 * Sandboxes import no packages, so this file uses what OpenTelemetry's API would: the providers in its global registry.
 * In a sandbox they are Deno's, whatever its permissions; in the node they are the SDK's.
 * @module
 */
import type * as Telemetry from "@opentelemetry/api";
import { reportOf } from "./error_report.ts";
import type { CodeSpans } from "./spans.ts";

interface Registry {
  readonly trace?: Telemetry.TracerProvider;
  readonly context?: Telemetry.ContextManager;
}

export type Span = Telemetry.Span;

/** The part of a tracer that is used. */
export interface Tracer {
  startActiveSpan<Result>(
    name: string,
    options: Telemetry.SpanOptions,
    run: (span: Span) => Result,
  ): Result;
}

const REGISTRY = Symbol.for("opentelemetry.js.api.1");
/** The key of the active span in a context. */
export const ACTIVE_SPAN = Symbol.for("OpenTelemetry Context Key SPAN");
const STATUS_ERROR = 2;

/** The providers that are registered in this process or sandbox. */
export function registry(): Registry {
  return (globalThis as { [REGISTRY]?: Registry })[REGISTRY] ?? {};
}

/** The spans of this process or sandbox; undefined: it doesn't trace. Call it while no span is active. */
export function codeSpans(): CodeSpans | undefined {
  const { trace, context } = registry();
  if (trace === undefined || context === undefined) return undefined;
  const tracer = trace.getTracer("orrery");
  const root = context.active();
  // Kept: handlers may replace the global one.
  const randomUUID = crypto.randomUUID.bind(crypto);
  // Without any parent, each request of a job that is not traced would begin a trace of its own.
  const unsampled = () => {
    const id = randomUUID().replaceAll("-", "");
    return `00-${id}-${id.slice(16)}-00`;
  };
  return {
    within: (traceparent, run) =>
      context.with(root.setValue(ACTIVE_SPAN, remoteSpan(traceparent ?? unsampled())), run),
    step: (name, run) => stepSpan(tracer, name, run),
  };
}

/** Runs a step in a span of its own, a child of the active one. */
export function stepSpan<Result>(
  tracer: Tracer,
  name: string,
  run: () => Promise<Result>,
): Promise<Result> {
  const options = { attributes: { "orrery.step": name } };
  return tracer.startActiveSpan(`step ${name}`, options, async (span) => {
    try {
      return await run();
    } catch (error) {
      markFailed(span, error);
      throw error;
    } finally {
      span.end();
    }
  });
}

/** Records that the span's code threw `error`. */
export function markFailed(span: Telemetry.Span, error: unknown): void {
  const { name, message } = reportOf(error);
  span.setAttribute("error.type", name);
  span.setStatus({ code: STATUS_ERROR, message });
}

/** A span that is recorded elsewhere: it can be a parent, and ignores changes. */
export function remoteSpan(traceparent: string): Telemetry.Span {
  const [, traceId = "", spanId = "", flags = "0"] = traceparent.split("-");
  const context = { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true };
  const ignore = () => span;
  const span: Telemetry.Span = {
    spanContext: () => context,
    isRecording: () => false,
    setAttribute: ignore,
    setAttributes: ignore,
    addEvent: ignore,
    addLink: ignore,
    addLinks: ignore,
    setStatus: ignore,
    updateName: ignore,
    recordException() {},
    end() {},
  };
  return span;
}
