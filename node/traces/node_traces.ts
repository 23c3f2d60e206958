/**
 * NodeTraces: the spans of one node: of submissions, of the attempts that it dispatches and runs, and of the jobs'
 * ends.
 *
 * Intuition: jobs enter and leave a node through existing ports, and carry the span's context in between. So tracing is
 * a few wrappers, and a node without a tracer has none (telemetry.T1).
 *
 *     POST ─▶ submit ─┬─▶ process                       here
 *                     ├─▶ dispatch ─▶ process           on another node
 *                     └─▶ settle                        when it fails for good, or is cancelled
 *     fire, alert ────┴ as submit, for jobs that schedules and incidents make: traces of their own
 *     continue       likewise, for each further run of a job that continues as new
 *
 * Names and attributes are those of OpenTelemetry's conventions for messaging: the queue is the destination.
 * @module
 */
import type { Executor } from "../../dispatch/executor.ts";
import type { CodeSpans } from "../../handler/attempt/spans.ts";
import type {
  AttemptOrder,
  AttemptReports,
  AttemptTrace,
} from "../../actors/job/attempt/attempt.ts";
import { codeSpans } from "../../handler/attempt/otel_spans.ts";
import type { JobEvent } from "../../actors/job/events.ts";
import { type BeginTrace, type JobTrace, traceparentOf } from "../../actors/job/job_trace.ts";
import type { Clock } from "../../runtime/clock.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { Tracing } from "../../runtime/telemetry/traces/sdk.ts";
import { startTracing } from "../../runtime/telemetry/traces/tracing.ts";
import {
  type Attributes,
  otelTracer,
  type Span,
  type SpanError,
  type Tracer,
} from "../../runtime/telemetry/tracer.ts";
import { attemptAttributes, AttemptTraces } from "./attempt_traces.ts";
import type { SpanFacts, SpanMaker } from "./span_maker.ts";
import { type Traceable, tracedServices, traceOf } from "./traced_services.ts";

/** Creates an executor that reports to `reports`; `spans`: spans of the running code. */
export type MakeExecutor = (reports: AttemptReports, spans?: CodeSpans) => Executor;

export class NodeTraces implements SpanMaker {
  readonly tracer: Tracer;
  readonly tracing: Tracing;
  readonly clock: Pick<Clock, "wallMs">;
  readonly #node: string;

  /** `node` is this node's name. */
  constructor(
    { tracer, tracing, node, clock }: {
      readonly tracer: Tracer;
      readonly tracing: Tracing;
      readonly node: string;
      readonly clock: Pick<Clock, "wallMs">;
    },
  ) {
    this.tracer = tracer;
    this.tracing = tracing;
    this.clock = clock;
    this.#node = node;
  }

  named({ type, operation, queue, more }: SpanFacts): {
    readonly name: string;
    readonly attributes: Attributes;
  } {
    const attributes: Record<string, string | number> = {
      "messaging.system": "orrery",
      "messaging.operation.type": type,
      "messaging.operation.name": operation,
      "orrery.node": this.#node,
    };
    if (queue !== null) attributes["messaging.destination.name"] = queue;
    const name = queue === null ? operation : `${operation} ${queue}`;
    return { name, attributes: Object.assign(attributes, more) };
  }

  /** Wraps `services`, so that jobs and flows are traced from their submission on. */
  services<Services extends Traceable>(services: Services): Services {
    return tracedServices(this, services);
  }

  /** The executor that `make` creates for `reports`, with its attempts traced. */
  attempts(reports: AttemptReports, make: MakeExecutor): Executor {
    const attempts = new AttemptTraces(this);
    return attempts.executor(
      make(
        attempts.reports(reports),
        codeSpans(),
      ),
    );
  }

  /** See {@link BeginTrace}. */
  readonly beginTrace: BeginTrace = ({ operation, jobId, name, queue, cause }) => {
    const more = { "messaging.message.id": jobId, "orrery.job.name": name };
    const facts = this.named({ type: "send", operation, queue, more });
    const { attributes } = facts;
    const span = this.tracer.begin(facts.name, {
      kind: "producer",
      attributes,
      parent: null,
      link: cause,
    });
    span.end();
    return traceOf(span);
  };

  /** Begins the span of sending an attempt to the node `to`. */
  dispatch(
    { key, name }: Pick<AttemptOrder, "key" | "name">,
    { parent, queue, to }: AttemptTrace & { readonly to: string },
  ): Span {
    const more = { ...attemptAttributes({ key, name }), "orrery.to": to };
    const facts = this.named({ type: "send", operation: "dispatch", queue, more });
    const { attributes } = facts;
    return this.tracer.begin(facts.name, { kind: "producer", attributes, parent });
  }

  /** A job that failed or was cancelled says so in its trace. */
  readonly jobs = { ended: (event: Pick<JobEvent, "id" | "after">) => this.#ended(event) };

  #ended({ id, after }: Pick<JobEvent, "id" | "after">): void {
    const { spec, state, counted, error, finishedAtMs } = after;
    const parent = traceparentOf(spec);
    if (parent === undefined || state === "completed") return;
    const { name, attributes } = this.named({
      type: "settle",
      operation: "settle",
      queue: spec.queue,
      more: {
        "messaging.message.id": id,
        "orrery.job.name": spec.name,
        "orrery.job.state": state,
        "orrery.job.attempts": counted,
      },
    });
    const beganMs = finishedAtMs ?? undefined;
    const options = { kind: "internal", attributes, parent } as const;
    this.tracer.begin(name, { ...options, ...(beganMs !== undefined && { beganMs }) })
      .end(state === "failed" ? error ?? FAILED : undefined);
  }

  /** For the spans of the gateway's requests. */
  readonly requests = {
    /** Names the request's span after its route. */
    routed: (method: string, route: string): void => {
      const active = this.tracer.active();
      if (active?.sampled) active.rename(`${method} ${route}`, { "http.route": route });
    },
    /** The trace context for jobs that belong to the request's span. */
    traceOf: (): JobTrace | undefined => {
      const active = this.tracer.active();
      return active && traceOf(active);
    },
  };
}

/** The traces of a node; undefined unless the `OTEL_*` variables turn them on. */
export async function tracesOf(
  service: { readonly version: string; readonly node: string },
  log: Log,
): Promise<NodeTraces | undefined> {
  const tracing = await startTracing(service, log);
  const { node } = service;
  return tracing && new NodeTraces({ tracer: otelTracer(), tracing, node, clock: systemClock });
}

const FAILED: SpanError = { name: "JobFailed", message: "the job failed" };
