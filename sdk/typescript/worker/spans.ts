/**
 * Spans of jobs in the application's own OpenTelemetry, if it has registered one, or else in its Sentry.
 * @module
 */
import { POSTPONED_NAME } from "../../../actors/job/attempt/postponement.ts";
import { read, reportOf } from "../../../handler/attempt/error_report.ts";
import type { CodeSpans } from "../../../handler/attempt/spans.ts";
import {
  ACTIVE_SPAN,
  markFailed,
  registry,
  remoteSpan,
  stepSpan,
  type Tracer,
} from "../../../handler/attempt/otel_spans.ts";
import type { Attempt } from "./protocol.ts";
import { hiddenFromSentry, loadSentryTracer } from "./sentry.ts";

const SUPPRESS_TRACING = Symbol.for("OpenTelemetry SDK Context Key SUPPRESS_TRACING");
const KIND_INTERNAL = 0;
const KIND_CONSUMER = 4;

let sentryTracer: Tracer | undefined;

/** Since version 11, Sentry traces without OpenTelemetry by default. */
export async function findSentryTracer(warn: (message: string) => void): Promise<void> {
  if (registry().trace !== undefined) return;
  try {
    sentryTracer = await loadSentryTracer();
  } catch (error) {
    warn(
      `Sentry gets no spans of jobs, because its package can't be imported (${
        reportOf(error).message
      }): ` +
        "give Sentry.init `enableOpenTelemetrySetup: true`",
    );
  }
}

/** The providers are looked up at each call, because an application may register them after the worker's start. */
export const APPLICATION_SPANS: CodeSpans = {
  within(traceparent, run) {
    const { context } = registry();
    if (context === undefined) return run();
    const root = context.active().deleteValue(ACTIVE_SPAN).deleteValue(SUPPRESS_TRACING);
    return context.with(
      traceparent ? root.setValue(ACTIVE_SPAN, remoteSpan(traceparent)) : root,
      run,
    );
  },
  step(name, run) {
    const tracer = registry().trace?.getTracer("orrery") ?? sentryTracer;
    return tracer === undefined ? run() : stepSpan(tracer, name, run);
  },
};

/** Calls a handler in a span of its own: a child of the node's span of the attempt, or else the root of a trace. */
export function inJobSpan(
  attempt: Attempt,
  run: () => unknown,
  /** Gets the function that ends the span of a handler that waits, and so never returns. */
  begun: (end: () => void) => void,
): unknown {
  const { trace, context } = registry();
  const tracer = trace && context ? trace.getTracer("orrery") : sentryTracer;
  if (tracer === undefined) return run();
  const kind = attempt.traceparent === undefined ? KIND_CONSUMER : KIND_INTERNAL;
  const attributes = {
    "messaging.system": "orrery",
    "messaging.operation.type": "process",
    "messaging.operation.name": "process",
    "messaging.destination.name": attempt.queue,
    "messaging.message.id": attempt.jobId,
    "orrery.job.name": attempt.name,
    "orrery.job.attempt": attempt.attempt,
  };
  return tracer.startActiveSpan(`run ${attempt.name}`, { kind, attributes }, async (span) => {
    begun(() => span.end());
    try {
      return await run();
    } catch (error) {
      if (read(error, "name") !== POSTPONED_NAME) markFailed(span, error);
      throw error;
    } finally {
      span.end();
    }
  });
}

/** Keeps the worker's own requests out of the application's traces. */
export function untraced<Result>(run: () => Result): Result {
  const { context } = registry();
  if (context === undefined) return hiddenFromSentry(run);
  return context.with(
    context.active().setValue(SUPPRESS_TRACING, true),
    () => hiddenFromSentry(run),
  );
}
