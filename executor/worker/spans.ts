/**
 * Spans of handlers' code, through OpenTelemetry's API, which Deno implements in every worker, whatever its
 * permissions.
 *
 * Intuition: the attempt's span is active, so a handler's own spans and requests become its children automatically.
 * Steps get spans of their own.
 *
 * The caller passes the API, because this program's packages are not found by name in a handler's project. It is loaded
 * only if tracing is on.
 * @module
 */
import type * as Telemetry from "@opentelemetry/api";
import { reportOf } from "../attempt/error_report.ts";
import type { CodeSpans } from "../attempt/spans.ts";

/** The part of the API that is used. */
type Api = Pick<typeof Telemetry, "context" | "ROOT_CONTEXT" | "SpanStatusCode" | "trace">;

/** The spans of this process or worker. */
export function codeSpansOf(api: Api): CodeSpans {
  const tracer = api.trace.getTracer("orrery");
  return {
    within: (traceparent, run) => api.context.with(contextOf(traceparent, api), run),
    step: (name, run) =>
      tracer.startActiveSpan(
        `step ${name}`,
        { attributes: { "orrery.step": name } },
        (span) => ended(span, run, api),
      ),
  };
}

/** The result of `run`, with which the span ends. */
async function ended<Result>(
  span: Telemetry.Span,
  run: () => Promise<Result>,
  { SpanStatusCode }: Api,
): Promise<Result> {
  try {
    return await run();
  } catch (error) {
    const { name, message } = reportOf(error);
    span.setAttribute("error.type", name);
    span.setStatus({ code: SpanStatusCode.ERROR, message });
    throw error;
  } finally {
    span.end();
  }
}

function contextOf(
  traceparent: string | undefined,
  { ROOT_CONTEXT, trace }: Api,
): Telemetry.Context {
  if (traceparent === undefined) return ROOT_CONTEXT;
  const [, traceId = "", spanId = "", flags = "0"] = traceparent.split("-");
  const parent = { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true };
  return trace.setSpanContext(ROOT_CONTEXT, parent);
}
