/**
 * JobSeries: the metrics of the jobs with one queue and name, in a bounded number of series.
 *
 * Intuition: names and queues are what users type, so there may be any number of them. The first ones get series of
 * their own; later ones are counted under `other`, so that sums stay right. A pair is found by two look-ups; the rest
 * are plain numbers. All counters of a series begin at zero with it, so that a first failure shows as a rise.
 *
 * Invariants: node.JS1. At most `QUEUES_SHOWN_MAX` queues and `PAIRS_SHOWN_MAX` pairs, and `other` besides them.
 * node.JS2. A name with series of its own keeps them.
 * @module
 */
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { JOB_STATES, type JobStateName, type ServiceLevel } from "../../actors/job/state.ts";
import type { Histogram } from "../../runtime/telemetry/meters.ts";
import { handlerLabel, OTHER, PAIRS_SHOWN_MAX, QUEUES_SHOWN_MAX } from "./limits.ts";

/** Why an attempt failed: how it ended; `other`: no attempt was the cause. */
export const CAUSES = ["error", "timeout", "lost", "interrupted", "other"] as const;
/** One of {@link CAUSES}. */
export type Cause = typeof CAUSES[number];
/** The origins of jobs. */
export const ORIGINS = ["request", "schedule"] as const;
/** One of {@link ORIGINS}. */
export type Origin = typeof ORIGINS[number];

/** How an attempt ended; interrupted ones that postponed their job are separate, because they are no failures. */
export type AttemptEnding = AttemptOutcome["kind"] | "postponed";

/** Service levels that a job can miss. */
export const LEVELS: readonly ServiceLevel[] = ["start", "finish", "success"];

/** Counts since the start of the process. */
export class JobSeries {
  readonly created: Record<Origin, number> = zeros(ORIGINS);
  /** By the state that jobs entered. */
  readonly transitions: Record<JobStateName, number> = zeros(JOB_STATES);
  readonly retries: Record<Cause, number> = zeros(CAUSES);
  readonly failures: Record<Cause, number> = zeros(CAUSES);
  /** By the missed service level. */
  readonly breaches: Record<ServiceLevel, number> = zeros(LEVELS);
  /** Run times by outcome, created with the first of each kind. */
  readonly runs = new Map<AttemptEnding, Histogram>();

  constructor(readonly queue: string, readonly name: string) {}
}

/** All series of a node (node.JS1, node.JS2). */
export class JobSeriesRegistry {
  readonly #queues = new Map<string, Map<string, JobSeries>>();
  readonly #all: JobSeries[] = [];

  /** `queues`: those that always have series of their own. */
  constructor(queues: readonly string[] = []) {
    for (const queue of queues) this.queueOf(queue);
  }

  /** The series of a queue's jobs of that name. Cost: two look-ups. */
  of(queue: string, name: string): JobSeries {
    return this.#queues.get(queue)?.get(name) ?? this.#open(queue, handlerLabel(name));
  }

  /** The label of a queue. */
  queueOf(queue: string): string {
    if (this.#queues.has(queue)) return queue;
    if (this.#queues.size >= QUEUES_SHOWN_MAX) return OTHER;
    this.#queues.set(queue, new Map());
    return queue;
  }

  /** The queues with labels of their own, oldest first; `other` only once it is needed. */
  queues(): readonly string[] {
    return [...this.#queues.keys()];
  }

  /** Every series. */
  all(): readonly JobSeries[] {
    return this.#all;
  }

  #open(queue: string, name: string): JobSeries {
    const shown = this.queueOf(queue);
    const names = this.#namesOf(shown);
    const label = names.has(name) || this.#all.length < PAIRS_SHOWN_MAX ? name : OTHER;
    let series = names.get(label);
    if (series === undefined) {
      series = new JobSeries(shown, label);
      names.set(label, series);
      this.#all.push(series);
    }
    return series;
  }

  #namesOf(queue: string): Map<string, JobSeries> {
    let names = this.#queues.get(queue);
    if (names === undefined) this.#queues.set(queue, names = new Map());
    return names;
  }
}

function zeros<Key extends string>(keys: readonly Key[]): Record<Key, number> {
  return Object.fromEntries(keys.map((key) => [key, 0])) as Record<Key, number>;
}
