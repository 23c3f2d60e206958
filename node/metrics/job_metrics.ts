/**
 * JobMetrics: counts the transitions of jobs, on the node that commits them.
 *
 * Intuition: a job's owner counts the decisions that it commits, so every event is counted once in the cluster; sums
 * over all nodes are the cluster's numbers. A crash between a commit and its counting loses that count: metrics are for
 * rates, exact numbers are in the store.
 * @module
 */
import { wasPostponed } from "../../actors/job/attempt/postponement.ts";
import { isCancelledByDeadline } from "../../actors/job/deadlines/cancel_time.ts";
import { stepRetriesIn } from "../../actors/job/waits/step_backoff.ts";
import type { JobEvent } from "../../actors/job/events.ts";
import { JOB_STATES, type JobState, type JobStateName } from "../../actors/job/state.ts";
import { JOB_KIND, label } from "../../actors/job/codec.ts";
import type { SubmitOutcome } from "../../services/jobs/service.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import {
  type Histogram,
  HistogramMetric,
  type Labels,
  type Metric,
  type NumberMetric,
  type Sample,
} from "../../runtime/telemetry/meters.ts";
import {
  type Cause,
  CAUSES,
  type JobSeries,
  type JobSeriesRegistry,
  LEVELS,
  type Origin,
  ORIGINS,
} from "./job_series.ts";
import { LAG_BOUNDS } from "./limits.ts";

const NAME = label.name("");
const QUEUE = label.queue("");
const SCHEDULE = label.schedule("");

export class JobMetrics {
  readonly #registry: JobSeriesRegistry;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #submitSeconds = new HistogramMetric({
    name: "orrery_job_submit_seconds",
    help: "Duration of submissions, by outcome: `accepted` is durable; `fault` was not " +
      "accepted, or got 504 and may have been.",
    bounds: LAG_BOUNDS,
  });
  readonly #submits = new Map<SubmitOutcome["kind"] | "fault", Histogram>();

  constructor(registry: JobSeriesRegistry, clock: Pick<Clock, "monotonicMs">) {
    this.#registry = registry;
    this.#clock = clock;
  }

  /** An actor was inserted. */
  created({ kind, index: { labels } }: Draft): void {
    if (kind !== JOB_KIND) return;
    let queue = "";
    let name = "";
    let origin: Origin = "request";
    for (const label of labels) {
      if (label.startsWith(QUEUE)) queue = label.slice(QUEUE.length);
      else if (label.startsWith(NAME)) name = label.slice(NAME.length);
      else if (label.startsWith(SCHEDULE)) origin = "schedule";
    }
    this.#registry.of(queue, name).created[origin]++;
  }

  /** Jobs of ours changed. Cost for what is no transition, such as progress: three comparisons. */
  changed(events: readonly Pick<JobEvent, "before" | "after">[]): void {
    for (const event of events) this.#count(event);
  }

  #count(event: Pick<JobEvent, "before" | "after">): void {
    const { before, after: job } = event;
    const moved = job.state !== before.state;
    const stepRetries = stepRetriesIn(event);
    if (!moved && job.breached === before.breached && stepRetries === 0) return;
    const series = this.#registry.of(job.spec.queue, job.spec.name);
    series.retries.error += stepRetries;
    for (let at = before.breached.length; at < job.breached.length; at++) {
      series.breaches[job.breached[at]!]++;
    }
    if (!moved) return;
    series.transitions[job.state]++;
    if (job.state === "failed") series.failures[causeOf(job, before)]++;
    else if (isCancelledByDeadline(job)) series.failures.timeout++;
    // An attempt that never began left no trace, and its repetition is not counted.
    const again = job.state === "retrying" || job.state === "pending" && !wasPostponed(job);
    if (again && before.running !== null && job.attempts !== before.attempts) {
      series.retries[causeOf(job, before)]++;
    }
  }

  /** Measures submissions that begin now: the function that it returns takes the result of each. */
  submitting(): (result: SubmitOutcome | Error) => void {
    const beganMs = this.#clock.monotonicMs();
    return (result) =>
      this.#submitOf(result instanceof Error ? "fault" : result.kind)
        .observe((this.#clock.monotonicMs() - beganMs) / 1_000);
  }

  metrics(): Metric[] {
    return [
      this.#counter({
        name: "orrery_jobs_created_total",
        help: "Jobs created, by origin.",
        by: "origin",
        keys: ORIGINS,
        of: ({ created }) => created,
      }),
      this.#counter({
        name: "orrery_job_transitions_total",
        help: "Jobs that entered each state, on this node's shards.",
        by: "state",
        keys: JOB_STATES,
        of: ({ transitions }) => transitions,
      }),
      this.#counter({
        name: "orrery_job_retries_total",
        help: "Attempts and steps that will be retried, by outcome.",
        by: "cause",
        keys: CAUSES,
        of: ({ retries }) => retries,
      }),
      this.#counter({
        name: "orrery_job_failures_total",
        help: "Jobs that failed with no retries left, by the outcome of their last attempt. " +
          "Those that their `sla.cancelAfter` has cancelled count as `timeout`.",
        by: "cause",
        keys: CAUSES,
        of: ({ failures }) => failures,
      }),
      this.#counter({
        name: "orrery_job_sla_breaches_total",
        help: "Deadlines that jobs missed.",
        by: "level",
        keys: LEVELS,
        of: ({ breaches }) => breaches,
      }),
      this.#submitSeconds,
    ];
  }

  #submitOf(outcome: SubmitOutcome["kind"] | "fault"): Histogram {
    let histogram = this.#submits.get(outcome);
    if (histogram === undefined) {
      histogram = this.#submitSeconds.series({ outcome });
      this.#submits.set(outcome, histogram);
    }
    return histogram;
  }

  #counter<Key extends string>(
    { name, help, by, keys, of }: {
      readonly name: string;
      readonly help: string;
      readonly by: string;
      readonly keys: readonly Key[];
      readonly of: (series: JobSeries) => Readonly<Record<Key, number>>;
    },
  ): NumberMetric {
    // Always the same objects, because labels are rendered once for each object.
    const labels = new Map<JobSeries, readonly Labels[]>();
    const labelsOf = (series: JobSeries): readonly Labels[] => {
      const { queue, name } = series;
      return labels.getOrInsertComputed(
        series,
        () => keys.map((key) => ({ queue, name, [by]: key })),
      );
    };
    const samplesOf = (series: JobSeries): Sample[] =>
      labelsOf(series).map((labels, at) => ({ labels, value: of(series)[keys[at] as Key] }));
    return { kind: "counter", name, help, read: () => this.#registry.all().flatMap(samplesOf) };
  }
}

/** The end of the attempt that caused a job's step; `other` when there was none, or it was not the cause. */
function causeOf(job: JobState, before: JobState): Cause {
  const outcome = job.attempts === before.attempts ? undefined : job.attempts.at(-1)?.outcome;
  return CAUSES.find((cause) => cause === outcome) ?? "other";
}

/** Every state with its count, the zeros too. */
export function withZeros(
  counts: ReadonlyMap<JobStateName, number> | undefined,
): [JobStateName, number][] {
  return JOB_STATES.map((state) => [state, counts?.get(state) ?? 0]);
}
