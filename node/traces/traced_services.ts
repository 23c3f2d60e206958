/**
 * TracedServices: the services behind the API, with a span for everything that creates jobs.
 *
 * Intuition: a submission is answered when it is durable, so its span is the insert's. The jobs that it creates keep
 * the span's context, unless it is not sampled (trace.JT1).
 * @module
 */
import type { JobTrace } from "../../actors/job/job_trace.ts";
import { errorOf } from "../../runtime/fault.ts";
import { decorate } from "../../services/decorate.ts";
import type { FlowService } from "../../services/flows/service.ts";
import type { ScheduleService } from "../../services/schedules/service.ts";
import type { JobService, Submission } from "../../services/jobs/service.ts";
import type { Span } from "../../runtime/telemetry/tracer.ts";
import type { SpanFacts, SpanMaker } from "./span_maker.ts";

/** The services that create jobs. */
export interface Traceable {
  readonly jobs: JobService;
  readonly flows: FlowService;
  readonly schedules: ScheduleService;
}

/** Wraps `services`, so that `traces` records what they create. */
export function tracedServices<Services extends Traceable>(
  traces: SpanMaker,
  services: Services,
): Services {
  return {
    ...services,
    jobs: tracedJobs(traces, services.jobs),
    flows: tracedFlows(traces, services.flows),
    schedules: linkedSchedules(traces, services.schedules),
  };
}

function tracedJobs(traces: SpanMaker, jobs: JobService): JobService {
  return decorate(jobs, {
    submitAll: (submissions, answer) => {
      const spans = submissions.map((submission) => spanOfSubmission(traces, submission));
      const traced = submissions.map((submission, at) => {
        const trace = spans[at] && traceOf(spans[at]);
        return trace ? { ...submission, spec: { ...submission.spec, ...trace } } : submission;
      });
      // The answers come from a commit that many requests share, but what they log belongs to this one.
      const request = traces.tracer.active()?.traceparent;
      jobs.submitAll(traced, (at, result) => {
        endSpan(spans[at], result);
        traces.tracer.runInSpan(request, () => answer(at, result));
      });
    },
    get: "passes",
    findHolder: "passes",
    findUnique: "passes",
    list: "passes",
    counts: "passes",
    matches: "passes",
    failures: "passes",
    command: "passes",
    update: "passes",
    amend: "passes",
    complete: "passes",
    purge: "passes",
    bulk: "passes",
    logs: "passes",
    steps: "passes",
    timeline: "passes",
    stream: "passes",
    signal: "passes",
    dropSignals: "passes",
    queue: "passes",
    queueSettings: "passes",
    setQueue: "passes",
    queueUse: "passes",
    isOrdered: "passes",
    handlers: "passes",
    feed: "passes",
  });
}

function spanOfSubmission(traces: SpanMaker, { spec, traceparent }: Submission): Span | undefined {
  // In a bulk request, the request's own span is that of all its submissions.
  if (spec.parentSpanId !== undefined) return undefined;
  const more = { "orrery.job.name": spec.name };
  const begin = () =>
    beginSpan(traces, { type: "send", operation: "submit", queue: spec.queue, more });
  return traceparent === undefined ? begin() : traces.tracer.runInSpan(traceparent, begin);
}

/** Every job of a flow is part of the trace of its submission. */
function tracedFlows(traces: SpanMaker, flows: FlowService): FlowService {
  return decorate(flows, {
    create: (plan, naming) =>
      inSpan(
        traces,
        {
          type: "send",
          operation: "submit flow",
          queue: null,
          more: { "messaging.batch.message_count": plan.nodes.length },
        },
        (trace) => flows.create({ ...plan, ...trace }, naming),
      ),
    get: "passes",
    failedSince: "passes",
    parents: "passes",
    list: "passes",
    detach: "passes",
    cancel: "passes",
    retry: "passes",
    revoke: "passes",
  });
}

/** Every fire of a schedule is a trace of its own, linked to the request that created or changed the schedule. */
function linkedSchedules({ tracer }: SpanMaker, schedules: ScheduleService): ScheduleService {
  const linked: <Spec extends object>(spec: Spec) => Spec = (spec) => {
    const active = tracer.active();
    return active?.sampled ? { ...spec, madeBy: active.traceparent } : spec;
  };
  return decorate(schedules, {
    create: (spec, id) => schedules.create(linked(spec), id),
    replace: (id, spec) => schedules.replace(id, linked(spec)),
    get: "passes",
    list: "passes",
    pause: "passes",
    resume: "passes",
    remove: "passes",
    trigger: "passes",
    backfill: "passes",
    next: "passes",
    preview: "passes",
    occurrences: "passes",
  });
}

/** Calls `make` in a span of its own, with the trace context for the jobs that it creates. */
async function inSpan<Result extends Made>(
  traces: SpanMaker,
  facts: SpanFacts,
  make: (trace: JobTrace | undefined) => Promise<Result>,
): Promise<Result> {
  const span = beginSpan(traces, facts);
  try {
    const result = await make(span && traceOf(span));
    endSpan(span, result);
    return result;
  } catch (error) {
    endSpan(span, errorOf(error));
    throw error;
  }
}

/** Under an unsampled span no further one is begun. */
function beginSpan(traces: SpanMaker, facts: SpanFacts): Span | undefined {
  if (traces.tracer.active()?.sampled === false) return undefined;
  const { name, attributes } = traces.named(facts);
  return traces.tracer.begin(name, { kind: "producer", attributes });
}

function endSpan(span: Span | undefined, result: Made | Error): void {
  if (result instanceof Error) return span?.end(result);
  span?.setAttributes({ "messaging.message.id": idOf(result) });
  span?.end();
}

/** Results of services that may have created something. */
type Made =
  | { readonly kind: string; readonly record: { readonly id: string } }
  | { readonly kind: string; readonly id?: string };

function idOf(made: Made): string {
  return "record" in made ? made.record.id : made.id ?? "";
}

/** The trace context for jobs that belong to a span; undefined: it is not sampled (trace.JT1). */
export function traceOf(
  { sampled, traceId, spanId }: Pick<Span, "sampled" | "traceId" | "spanId">,
): JobTrace | undefined {
  return sampled ? { traceId, parentSpanId: spanId } : undefined;
}
