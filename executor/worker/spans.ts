/**
 * Spans of handlers' code. The attempt's span is active, so a handler's own spans and requests become its children.
 * Steps get spans of their own.
 *
 * Workers import no packages, so this file uses what OpenTelemetry's API would: the providers in its global registry.
 * In a worker they are Deno's, whatever its permissions; in the node they are the SDK's.
 * @module
 */
import type * as Telemetry from "@opentelemetry/api";
import { reportOf } from "../attempt/error_report.ts";
import type { CodeSpans } from "../attempt/spans.ts";

interface Registry {
  readonly trace?: Telemetry.TracerProvider;
  readonly context?: Telemetry.ContextManager;
}

const REGISTRY = Symbol.for("opentelemetry.js.api.1");
const ACTIVE_SPAN = Symbol.for("OpenTelemetry Context Key SPAN");
const STATUS_ERROR = 2;

/** The spans of this process or worker; undefined: it doesn't trace. Call it while no span is active. */
export function codeSpans(): CodeSpans | undefined {
  const { trace, context } = (globalThis as { [REGISTRY]?: Registry })[REGISTRY] ?? {};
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
    step: (name, run) =>
      tracer.startActiveSpan(
        `step ${name}`,
        { attributes: { "orrery.step": name } },
        (span) => ended(span, run),
      ),
  };
}

/** The result of `run`, with which the span ends. */
async function ended<Result>(span: Telemetry.Span, run: () => Promise<Result>): Promise<Result> {
  try {
    return await run();
  } catch (error) {
    const { name, message } = reportOf(error);
    span.setAttribute("error.type", name);
    span.setStatus({ code: STATUS_ERROR, message });
    throw error;
  } finally {
    span.end();
  }
}

/** A span that is recorded elsewhere: it can be a parent, and ignores changes. */
function remoteSpan(traceparent: string): Telemetry.Span {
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
