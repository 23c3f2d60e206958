/**
 * AttemptTraces: a span for each attempt that a node's executor runs, ended with its outcome.
 *
 * Intuition: an executor's only input are orders, its only output are reports. The process that runs the handler gets
 * the span's context, and makes it active for the handler (handler/attempt/otel_spans.ts).
 *
 * Invariants: node.TR1. Every attempt of a traced job that is passed to the executor has one span, ended with its
 * outcome (executor.E1). node.TR2. Attempts of jobs that are not traced have none.
 * @module
 */
import { isPostponed } from "../../actors/job/attempt/postponement.ts";
import type {
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
} from "../../actors/job/attempt/attempt.ts";
import type { Executor } from "../../dispatch/executor.ts";
import { withEnds } from "../../executor/reports.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import type { Attributes, Span, SpanError } from "../../runtime/telemetry/tracer.ts";
import type { SpanMaker } from "./span_maker.ts";

/** `reports` wraps the receiver of reports, `executor` the executor. */
export class AttemptTraces {
  readonly #spans = new ChurnMap<string, Span>();

  constructor(private readonly traces: SpanMaker) {}

  /** Wraps `reports`: an attempt's span ends before its end is passed on. */
  reports(reports: AttemptReports): AttemptReports {
    return withEnds(reports, (key, outcome) => {
      this.#spans.get(key.token)?.end(errorOf(outcome));
      this.#spans.delete(key.token);
      reports.ended(key, outcome);
    });
  }

  /** Wraps `executor`: each order of a traced job gets a consumer span. */
  executor(executor: Executor): Executor {
    return {
      sandboxes: executor.sandboxes,
      run: (order) => executor.run(this.traced(order)),
      abort: (token, reason) => executor.abort(token, reason),
      handlers: () => executor.handlers(),
      knows: (name) => executor.knows(name),
      status: () => executor.status(),
      reload: () => executor.reload(),
      close: () => executor.close(),
    };
  }

  /** The order, with a span of its own as its parent (node.TR1, node.TR2). */
  traced(order: AttemptOrder): AttemptOrder {
    const { trace } = order;
    if (trace === undefined) return order;
    const { name, attributes } = this.traces.named({
      type: "process",
      operation: "process",
      queue: trace.queue,
      more: Object.assign(attemptAttributes(order), {
        "orrery.job.lag_ms": Math.max(0, this.traces.clock.wallMs() - order.notBeforeMs),
      }),
    });
    const span = this.traces.tracer.begin(name, {
      kind: "consumer",
      attributes,
      parent: trace.parent,
    });
    this.#spans.set(order.key.token, span);
    return { ...order, trace: { ...trace, parent: span.traceparent } };
  }
}

/** What every span of an attempt tells. */
export function attemptAttributes(
  { key, name }: Pick<AttemptOrder, "key" | "name">,
): Attributes {
  return {
    "messaging.message.id": key.jobId,
    "orrery.job.name": name,
    "orrery.job.attempt": key.attempt,
  };
}

function errorOf(outcome: AttemptOutcome): SpanError | undefined {
  if (outcome.kind === "unknown-handler") return UNKNOWN_HANDLER;
  if (outcome.kind === "cancelled") return CANCELLED;
  if (isPostponed(outcome)) return undefined;
  return "error" in outcome ? outcome.error : undefined;
}

const UNKNOWN_HANDLER = {
  name: "UnknownHandler",
  message: "no handler of that name is loaded",
};
const CANCELLED = { name: "AttemptCancelled", message: "the job was cancelled" };
