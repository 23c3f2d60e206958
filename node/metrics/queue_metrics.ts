/**
 * QueueMetrics: jobs in the store by queue and state, and the age of each queue's oldest due job.
 *
 * Intuition: these are the cluster's numbers, not this node's: every node reads the same store, and gives the same
 * numbers as `GET /jobs/counts`. They are read for a scrape, and once for all scrapes within a second.
 *
 * Invariants: node.QM1. The store is read at most every `READING_EVERY_MS`. node.QM2. A scrape waits at most
 * `READING_WAIT_MS`; metrics that could not be read are absent, never outdated.
 * @module
 */
import { HANDLER_LANE_LABELS, JOB_KIND, parseTally } from "../../actors/job/codec.ts";
import { withoutControlMarks } from "../../actors/job/stored/indexing.ts";
import type { DueReader } from "../../actors/job/oldest_due_driver.ts";
import type { JobStateName } from "../../actors/job/state.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Store } from "../../runtime/store/port.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { Metric, Sample } from "../../runtime/telemetry/meters.ts";
import { DueJobs } from "../../services/backlogs/due_jobs.ts";
import { withZeros } from "./job_metrics.ts";
import type { JobSeriesRegistry } from "./job_series.ts";
import { DUE_COUNT_WAIT_MS, HANDLER_LANES_COUNTED_MAX, OTHER, QUEUES_SHOWN_MAX } from "./limits.ts";
import { sharedReading } from "./shared_reading.ts";

export interface QueueMetricsOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly store: DueReader & Pick<Store, "tallies">;
  readonly registry: JobSeriesRegistry;
  /** Alerts leave out paused queues, so a cooldown, which jobs can renew for ever, must not count. */
  readonly isPaused: (queue: string) => boolean;
  readonly hasCooldown: (queue: string) => boolean;
  readonly isOrdered: (queue: string) => boolean;
  /** Tells whether no live node has this handler. */
  readonly isMissing: (handler: string, queue: string) => boolean;
}

/** The store's numbers at one moment, by the queues' labels. */
interface Reading {
  readonly counts: ReadonlyMap<string, ReadonlyMap<JobStateName, number>>;
  /** The due jobs of each queue, and when the oldest was due, ms; queues without jobs are left out. */
  readonly depths: ReadonlyMap<string, number>;
  readonly oldestMs: ReadonlyMap<string, number>;
  /** Due jobs whose handler no node has; queues without one are left out. */
  readonly withoutHandler: ReadonlyMap<string, number>;
  readonly atMs: number;
}

/** Reads the store at most once per `READING_EVERY_MS`, however many requests arrive. */
export class QueueMetrics {
  readonly #options: QueueMetricsOptions;
  readonly #due: DueJobs;
  /** The latest reading, or a new one (node.QM1, node.QM2). */
  readonly #read: () => Promise<Reading>;
  #hasWarned = false;

  constructor(options: QueueMetricsOptions) {
    this.#options = options;
    this.#due = new DueJobs(options);
    this.#read = sharedReading(() => this.#readStore(), options.clock);
  }

  metrics(): Metric[] {
    const { registry, isPaused, hasCooldown } = this.#options;
    const oneWhere = (holds: (queue: string) => boolean) => async () => {
      // The store may have queues that this node doesn't know yet.
      await this.#read().catch(reportIfBug);
      return registry.queues().map((queue) => ({ labels: { queue }, value: holds(queue) ? 1 : 0 }));
    };
    return [
      {
        kind: "gauge",
        name: "orrery_jobs",
        help: "Jobs in the store of the whole cluster.",
        read: () => this.#samples((reading) => jobSamples(reading)),
      },
      {
        kind: "gauge",
        name: "orrery_queue_depth",
        help: "Due jobs that are waiting for any reason, across the cluster.",
        read: () =>
          this.#samples(({ counts, depths }) =>
            [...counts.keys()].map((queue) => ({
              labels: { queue },
              value: depths.get(queue) ?? 0,
            }))
          ),
      },
      {
        kind: "gauge",
        name: "orrery_queue_without_handler",
        help: "Waiting jobs whose handler is not loaded on any node.",
        read: () =>
          this.#samples(({ counts, withoutHandler }) =>
            [...counts.keys()].map((queue) => ({
              labels: { queue },
              value: withoutHandler.get(queue) ?? 0,
            }))
          ),
      },
      {
        kind: "gauge",
        name: "orrery_queue_oldest_age_seconds",
        help: "How long the oldest due job has waited, across the cluster; 0 if none is waiting.",
        read: () =>
          this.#samples(({ counts, oldestMs, atMs }) =>
            [...counts.keys()].map((queue) => ({
              labels: { queue },
              value: Math.max(0, atMs - (oldestMs.get(queue) ?? atMs)) / 1_000,
            }))
          ),
      },
      {
        kind: "gauge",
        name: "orrery_queue_paused",
        help: "1 while the queue is paused.",
        read: oneWhere(isPaused),
      },
      {
        kind: "gauge",
        name: "orrery_queue_cooldown",
        help: "1 during the queue's cooldown, which doesn't count as paused.",
        read: oneWhere(hasCooldown),
      },
    ];
  }

  async #samples(of: (reading: Reading) => Sample[]): Promise<readonly Sample[]> {
    return of(await this.#read());
  }

  async #readStore(): Promise<Reading> {
    const { clock, store, registry } = this.#options;
    const counts = new Map<string, Map<JobStateName, number>>();
    for (const queue of registry.queues()) counts.set(queue, new Map());
    const tallies = withoutControlMarks(await store.tallies(JOB_KIND));
    for (const [tally, count] of tallies) {
      const parsed = parseTally(tally);
      if (parsed === undefined) continue;
      const queue = registry.queueOf(parsed.queue);
      const states = counts.get(queue) ?? new Map<JobStateName, number>();
      counts.set(queue, states.set(parsed.state, (states.get(parsed.state) ?? 0) + count));
    }
    const atMs = clock.wallMs();
    const isWanted = (queue: string) => registry.queueOf(queue) === queue;
    const oldestMs = new Map<string, number>();
    const depths = new Map<string, number>();
    const query = { tallies, nowMs: atMs, isWanted, patienceMs: DUE_COUNT_WAIT_MS };
    for (const [queue, due] of await this.#due.read(query)) {
      const shown = registry.queueOf(queue);
      if (shown !== queue && due.count > 0) this.#warnOfUnlabelled(queue);
      depths.set(shown, (depths.get(shown) ?? 0) + due.count);
      oldestMs.set(shown, Math.min(due.oldestMs, oldestMs.get(shown) ?? Infinity));
    }
    return { counts, atMs, depths, oldestMs, withoutHandler: await this.#withoutHandler() };
  }

  #warnOfUnlabelled(queue: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const message = `only ${QUEUES_SHOWN_MAX} queues have metrics of their own; this one and ` +
      `further ones count as "${OTHER}", whose depth and age can be too low. Name the queues that ` +
      "you monitor under queues in the configuration, or use an alert rule on queue.backlog";
    this.#options.log("warn", message, { event: "metrics.unlabelled", queue });
  }

  async #withoutHandler(): Promise<ReadonlyMap<string, number>> {
    const { store, registry, isMissing } = this.#options;
    const prefix = HANDLER_LANE_LABELS;
    const lanes = await store.labelCounts({
      kind: JOB_KIND,
      prefix,
      limit: HANDLER_LANES_COUNTED_MAX,
    });
    const counts = new Map<string, number>();
    for (const [label, count] of lanes) {
      const [handler = "", queue = ""] = label.slice(prefix.length).split(" ");
      const shown = registry.queueOf(queue);
      if (isMissing(handler, queue)) counts.set(shown, (counts.get(shown) ?? 0) + count);
    }
    return counts;
  }
}

function jobSamples({ counts }: Reading): Sample[] {
  return [...counts].flatMap(([queue, states]) =>
    withZeros(states).map(([state, value]) => ({ labels: { queue, state }, value }))
  );
}
