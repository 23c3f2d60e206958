/**
 * FailureStreaks: finds the workers that keep failing one handler's jobs while other workers don't.
 *
 * Intuition: a streak is a worker's failures since its last success. It is the worker's fault if the others would hardly
 * ever fail so many such jobs in a row. Jobs are alike if they have the same base lane, that is, queue and key.
 *
 * Invariants: worker.FS1. A streak counts only for its own lanes, so one tenant's failures cost the others no worker. One
 * in many lanes counts for all keys of their queues once another worker succeeds in one, or they are too many to keep.
 * worker.FS2. A broken worker fails a backlog before a sound one ends its first job. So workers without a streak
 * are presumed to do better if they are at least half of all; fewer must have succeeded since the streak began.
 * worker.FS3. An attempt that reaches a wait ends a streak only if it has got further than one of the streak's failures.
 * Not here: what follows from it (probations_driver.ts).
 * @module
 */
import { laneWithoutKey } from "../../runtime/snapshot.ts";
import { hasPassed, type LaneEnd } from "./worker_ends.ts";

/** Failures in a lane from which a streak counts there, and lanes from which their failures count together. */
const STREAK_MIN = 5;
/** The ends that are kept of a worker, and the failures that count in each lane. */
const KEPT_MAX = 32;
/** The lanes that are kept of a streak. */
const LANES_MAX = 256;
/** A streak that is less likely than this is no accident. */
const CHANCE_MAX = 1e-4;
/** Any job is taken to fail at least so often: then `STREAK_MIN` failures are just enough. */
const SHARE_MIN = 0.15;
/** Bounds the cost of a judgement. Streaks that would need further comparisons don't count. */
const COMPARISONS_MAX = 64;

/** The lanes in which a worker does worse than the others. */
export interface Blame {
  readonly lanes: ReadonlySet<string>;
  /** They have no keys, and stand for their whole queues (worker.FS1). */
  readonly hasAllKeys: boolean;
  /** The fewest waits after which it has failed (worker.FS3). */
  readonly waits: number;
}

/** The ids of the workers that take a lane's jobs now; the same array for the same workers. */
export type TakersOf = (lane: string) => readonly string[];

interface History {
  /** The latest, numbered across all workers. */
  readonly ends: (LaneEnd & { readonly number: number })[];
  /** Failures by lane. */
  readonly streak: Map<string, number>;
  /** The number of its first. */
  streakSince: number;
  /** The number of the latest success of another worker in a lane of its streak. */
  outdoneAt: number;
  /** As in {@link Blame}. */
  waits: number;
}

/** How the workers without a streak do. */
interface Comparison {
  /** They do better only than streaks that began before the end of this number (worker.FS2). */
  readonly provenAt: number;
  readonly failureShareIn: (lane: string) => number;
}

/** One for each handler that has failed lately. */
export class FailureStreaks {
  readonly #histories = new Map<string, History>();
  /** Those whose last end is a failure. */
  readonly #failing = new Map<string, History>();
  /** Sound workers that have stopped, but still count in comparisons. */
  readonly #absent = new Map<string, History>();
  #ends = 0;
  #keptFailures = 0;

  get workerCount(): number {
    return this.#histories.size;
  }

  get hasStreaks(): boolean {
    return this.#failing.size > 0;
  }

  /** False: it knows nothing worth keeping. */
  get hasFailures(): boolean {
    return this.#keptFailures > 0;
  }

  add(workerId: string, end: LaneEnd): void {
    const { lane, failed, waits = 0 } = end;
    let history = this.#histories.get(workerId);
    if (history === undefined) {
      history = { ends: [], streak: new Map(), streakSince: 0, outdoneAt: 0, waits: 0 };
      this.#histories.set(workerId, history);
    }
    const { ends, streak } = history;
    if (!failed && streak.size > 0 && !hasPassed(end, history.waits)) return; // (worker.FS3)
    ends.push({ lane, failed, number: ++this.#ends });
    if (ends.length > KEPT_MAX && ends.shift()!.failed) this.#keptFailures--;
    if (!failed) {
      if (this.#failing.delete(workerId)) streak.clear();
      for (const other of this.#failing.values()) {
        if (other.streak.has(lane) && hasPassed(end, other.waits)) other.outdoneAt = this.#ends;
      }
      return;
    }
    this.#keptFailures++;
    this.#failing.set(workerId, history);
    if (streak.size === 0) history.streakSince = this.#ends;
    history.waits = streak.size === 0 ? waits : Math.min(history.waits, waits);
    streak.set(lane, Math.min(KEPT_MAX, (streak.get(lane) ?? 0) + 1));
    if (streak.size > LANES_MAX) streak.delete(streak.keys().next().value!);
  }

  /** Lets a stopping worker count where it has succeeded, until it is forgotten. Returns false if it has no such record. */
  keepAbsent(workerId: string): boolean {
    const history = this.#histories.get(workerId);
    if (!history?.ends.some(({ failed }) => !failed)) return false;
    this.#absent.set(workerId, history);
    return true;
  }

  forget(workerId: string): void {
    const { ends = [] } = this.#histories.get(workerId) ?? {};
    this.#keptFailures -= ends.filter(({ failed }) => failed).length;
    this.#histories.delete(workerId);
    this.#failing.delete(workerId);
    this.#absent.delete(workerId);
  }

  /** The workers that are to blame for their streaks, by id. */
  judge(takersOf: TakersOf): Map<string, Blame> {
    const compare = this.#comparer();
    const blames = new Map<string, Blame>();
    for (const [id, { streak, streakSince, outdoneAt, waits }] of this.#failing) {
      const isWide = streak.size >= STREAK_MIN;
      const hasAllKeys = isWide && outdoneAt > streakSince || streak.size === LANES_MAX;
      const lanes = new Set<string>();
      let chanceOfAll = 1;
      for (const [lane, failures] of streak) {
        if (!isWide && failures < STREAK_MIN) continue;
        const others = compare(takersOf(lane), isWide ? undefined : lane);
        if (others === undefined || others.provenAt < streakSince) continue;
        const chance = Math.max(SHARE_MIN, others.failureShareIn(lane)) ** failures;
        chanceOfAll *= chance;
        if (isWide || chance < CHANCE_MAX) lanes.add(hasAllKeys ? laneWithoutKey(lane) : lane);
      }
      if (lanes.size > 0 && chanceOfAll < CHANCE_MAX) blames.set(id, { lanes, hasAllKeys, waits });
    }
    return blames;
  }

  /** Makes each comparison once. */
  #comparer(): (takers: readonly string[], lane: string | undefined) => Comparison | undefined {
    const known = new Map<readonly string[], Map<string | undefined, Comparison>>();
    let left = COMPARISONS_MAX;
    return (takers, lane) => {
      const byLane = known.get(takers) ?? new Map<string | undefined, Comparison>();
      if (!byLane.has(lane) && left-- > 0) {
        known.set(takers, byLane.set(lane, this.#compare(takers, lane)));
      }
      return byLane.get(lane);
    };
  }

  /** For streaks in the lane `only`, or without one, for those in many lanes. */
  #compare(present: readonly string[], only: string | undefined): Comparison {
    const isSuccess = ({ lane, failed }: LaneEnd) => !failed && lane === (only ?? lane);
    const absent = [...this.#absent].filter(([, { ends }]) => ends.some(isSuccess));
    const takers = [...present, ...absent.map(([id]) => id)];
    const sound = takers.filter((id) => {
      const streak = this.#failing.get(id)?.streak;
      return !streak || streak.size < STREAK_MIN && (streak.get(only ?? "") ?? 0) < STREAK_MIN;
    });
    const ends = sound.flatMap((id) => this.#histories.get(id)?.ends ?? []);
    const provenAt = sound.length > 0 && 2 * sound.length >= takers.length ? Infinity : ends
      .filter(isSuccess)
      .reduce((latest, { number }) => Math.max(latest, number), 0);
    return { provenAt, failureShareIn: failureShares(ends) };
  }
}

/** Each lane begins with one end at the mean of all lanes, so that a single failure doesn't excuse every streak. */
function failureShares(ends: readonly LaneEnd[]): Comparison["failureShareIn"] {
  const counts = new Map<string, { all: number; failures: number }>();
  for (const { lane, failed } of ends) {
    const { all = 0, failures = 0 } = counts.get(lane) ?? {};
    counts.set(lane, { all: all + 1, failures: failures + Number(failed) });
  }
  const sum = [...counts.values()].reduce((sum, { all, failures }) => sum + failures / all, 0);
  const mean = sum / (counts.size + 2);
  return (lane) => {
    const { all = 0, failures = 0 } = counts.get(lane) ?? {};
    return (failures + mean) / (all + 1);
  };
}
