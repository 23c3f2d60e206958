/**
 * AttemptMetrics: how late attempts start, and how long they run, counted where they run.
 *
 * Intuition: this class sits between the executor and the receiver of its reports, sees attempts begin and end, and
 * passes everything on. Attempts that never began are not measured.
 * @module
 */
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { isPostponed } from "../../actors/job/attempt/postponement.ts";
import type {
  AttemptKey,
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
} from "../../actors/job/attempt/attempt.ts";
import { withEnds } from "../../executor/reports.ts";
import { queueOfLane } from "../../actors/job/codec.ts";
import type { Clock } from "../../runtime/clock.ts";
import { type Histogram, HistogramMetric, type Metric } from "../../runtime/telemetry/meters.ts";
import type { AttemptEnding, JobSeries, JobSeriesRegistry } from "./job_series.ts";
import { LAG_BOUNDS, RUN_BOUNDS } from "./limits.ts";

export interface AttemptMetricsOptions {
  readonly clock: Clock;
  readonly registry: JobSeriesRegistry;
  /** The lane of an attempt under way; undefined when it is not known. */
  readonly laneOf: (token: string) => string | undefined;
}

interface Run {
  readonly series: JobSeries;
  readonly beganMs: number;
}

export class AttemptMetrics {
  readonly #options: AttemptMetricsOptions;
  /** By token. Bounded, because the executor ends every order. */
  readonly #runs = new ChurnMap<string, Run>();
  readonly #lags = new Map<string, Histogram>();
  readonly #lagSeconds = new HistogramMetric({
    name: "orrery_job_start_lag_seconds",
    help: "Delay between the due time of an attempt and its start.",
    bounds: LAG_BOUNDS,
  });
  readonly #runSeconds = new HistogramMetric({
    name: "orrery_job_run_seconds",
    help: "Duration of attempts on this node, by outcome.",
    bounds: RUN_BOUNDS,
  });

  constructor(options: AttemptMetricsOptions) {
    this.#options = options;
  }

  /** An attempt is passed to the executor. */
  began({ key: { token }, name, notBeforeMs, lateFromMs = 0, submitter }: AttemptOrder): void {
    const { clock, registry, laneOf } = this.#options;
    const series = registry.of(submitter?.queue ?? queueOfLane(laneOf(token) ?? "") ?? "", name);
    const lagMs = Math.max(0, clock.wallMs() - Math.max(notBeforeMs, lateFromMs));
    this.#lagOf(series.queue).observe(lagMs / 1_000);
    this.#runs.set(token, { series, beganMs: clock.monotonicMs() });
  }

  /** Wraps `reports`: an end is measured before it is passed on. */
  before(reports: AttemptReports): AttemptReports {
    return withEnds(reports, (key, outcome) => {
      this.#ended(key, outcome);
      reports.ended(key, outcome);
    });
  }

  metrics(): Metric[] {
    return [this.#lagSeconds, this.#runSeconds];
  }

  #ended({ token }: AttemptKey, outcome: AttemptOutcome): void {
    const run = this.#runs.get(token);
    if (run === undefined) return;
    this.#runs.delete(token);
    const seconds = (this.#options.clock.monotonicMs() - run.beganMs) / 1_000;
    const ending = isPostponed(outcome) ? "postponed" : outcome.kind;
    this.#runOf(run.series, ending).observe(seconds);
  }

  #runOf(series: JobSeries, outcome: AttemptEnding): Histogram {
    let histogram = series.runs.get(outcome);
    if (histogram === undefined) {
      const { queue, name } = series;
      histogram = this.#runSeconds.series({ queue, name, outcome });
      series.runs.set(outcome, histogram);
    }
    return histogram;
  }

  #lagOf(queue: string): Histogram {
    let histogram = this.#lags.get(queue);
    if (histogram === undefined) {
      histogram = this.#lagSeconds.series({ queue });
      this.#lags.set(queue, histogram);
    }
    return histogram;
  }
}
