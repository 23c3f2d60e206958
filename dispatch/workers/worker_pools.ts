/**
 * WorkerPools: sorts the lanes of jobs into pools by the workers that take them.
 *
 * Intuition: the workers of a deployment have the same handlers and queues, and form a fleet. Lanes that the same fleets
 * take are one pool, so a worker has few pools however many handlers it has. Jobs that not every poll may get have pools
 * of their own: at-most-once jobs, suspects by their level, and those with which a worker is on probation.
 *
 * Invariants: worker.WP1. While a connected worker declares `collect` for a kind, its lists go only to workers that do.
 * worker.WP2. A job with `otherStepsKey` never goes to a library that ignores it.
 * @module
 */
import {
  isAtMostOnceLane,
  isKeptKeysLane,
  isListLane,
  levelOfLane,
  queueOfLane,
} from "../../actors/job/codec.ts";
import { fnv1a } from "../../runtime/ids.ts";
import { baseLane, isLargeLane, laneWithoutKey } from "../../runtime/snapshot.ts";
import type { TakersOf } from "./failure_streaks.ts";
import { POLL_ATTEMPTS_MAX } from "./limits.ts";
import type { Probation } from "./probation.ts";
import { type DueJobs, hasOldLibrary, type JobKind, takes, type WorkerInfo } from "./protocol.ts";

/** Pairs of queue and handler whose pools are remembered; beyond it they are found anew. */
const KINDS_KEPT_MAX = 32_768;

/** Workers that take the same jobs. */
export interface Fleet {
  /** The same on all nodes. Two fleets that have the same by chance only share their balancing. */
  readonly id: string;
  readonly number: number;
  readonly signature: string;
  /** Any of them. */
  readonly worker: WorkerInfo;
  /** Of all together. */
  slots: number;
}

export interface WorkerPool {
  readonly name: string;
  /** Stands for all of its jobs: a worker that takes this kind takes the others. */
  readonly jobs: DueJobs;
  readonly fleets: readonly Fleet[];
  /** Of the workers that get its jobs only as probes, by id; and their slots together. */
  readonly probations?: ReadonlyMap<string, Probation>;
  readonly slotsOnProbation?: number;
}

/** The lanes of one queue and handler. */
interface Kind {
  readonly jobs: JobKind;
  /** Those that take them, the oldest first. */
  fleets: readonly Fleet[];
  /** Undefined: it is not found yet, or there are no fleets. */
  pool: WorkerPool | undefined;
}

type Takers = Pick<Kind, "jobs" | "fleets">;

/** And then by the worker's id. */
type ProbationsByHandler = ReadonlyMap<string, ReadonlyMap<string, Probation>>;

/** One per node. */
export class WorkerPools {
  /** By signature. */
  readonly #fleets = new Map<string, Fleet>();
  /** By the worker's id. */
  readonly #members = new Map<string, { readonly fleet: Fleet; readonly slots: number }>();
  /** The connected workers that collect, but take no jobs now. */
  readonly #idleCollectors = new Map<string, WorkerInfo>();
  readonly #pools = new Map<string, WorkerPool>();
  readonly #byKind = new Map<string, Kind>();
  #probations: ProbationsByHandler = new Map();
  #made = 0;

  /** A worker has connected, changed or gone. True: all pools are void, and lanes must be sorted anew. */
  update(worker: WorkerInfo, { takesJobs, isIdle }: {
    readonly takesJobs: boolean;
    /** It is connected, but paused or stopping. */
    readonly isIdle?: boolean;
  }): boolean {
    const before = this.#members.get(worker.id);
    this.#members.delete(worker.id);
    const isNew = takesJobs && this.#join(worker);
    const isGone = before !== undefined && (before.fleet.slots -= before.slots) === 0;
    if (isGone) this.#fleets.delete(before.fleet.signature);
    const wasIdleCollector = this.#idleCollectors.delete(worker.id);
    if (isIdle && collectingIn(worker).length > 0) this.#idleCollectors.set(worker.id, worker);
    const isIdleCollector = this.#idleCollectors.has(worker.id);
    if (!isNew && !isGone && !wasIdleCollector && !isIdleCollector) return false;
    this.#pools.clear();
    const added = isNew ? this.fleetOf(worker.id) : undefined;
    for (const kind of this.#byKind.values()) {
      kind.pool = undefined;
      if (isGone) kind.fleets = kind.fleets.filter((fleet) => fleet !== before.fleet);
      if (added && takes(worker, kind.jobs)) kind.fleets = [...kind.fleets, added];
    }
    return true;
  }

  /** Of a lane of the handler `name`; undefined: no worker takes its jobs. */
  ofLane(lane: string, name: string): WorkerPool | undefined {
    const key = laneWithoutKey(lane);
    let kind = this.#byKind.get(key);
    if (kind === undefined) {
      if (this.#byKind.size >= KINDS_KEPT_MAX) this.#byKind.clear();
      const jobs = { queue: queueOfLane(lane) ?? "", name };
      this.#byKind.set(key, kind = { jobs, fleets: this.#fleetsFor(jobs), pool: undefined });
    }
    const pool = kind.pool ??= this.#find(lane, this.#narrowed(lane, kind));
    return pool && this.#probations.has(name) ? this.#withProbations(pool, { lane, name }) : pool;
  }

  /** All pools are void then. */
  setProbations(probations: ProbationsByHandler): void {
    this.#probations = probations;
    this.#pools.clear();
    for (const kind of this.#byKind.values()) kind.pool = undefined;
  }

  /** For the lanes of the handler `name`, until a worker changes. */
  takersOf(name: string): TakersOf {
    const known = new Map<string, string[]>();
    return (lane) => {
      const jobs = { queue: queueOfLane(lane) ?? "", name };
      const { fleets } = this.#narrowed(lane, { jobs, fleets: this.#fleetsFor(jobs) });
      const key = fleets.map(({ number }) => number).join();
      return known.getOrInsertComputed(
        key,
        () =>
          [...this.#members].filter(([, { fleet }]) => fleets.includes(fleet)).map(([id]) => id),
      );
    };
  }

  /** Tells whether workers would take the jobs of that lane, but none of them obeys their keys. */
  awaitsUpgrade(lane: string, name: string): boolean {
    if (!isKeptKeysLane(lane)) return false;
    const fleets = this.#fleetsFor({ queue: queueOfLane(lane) ?? "", name });
    return fleets.length > 0 && fleets.every(({ worker }) => hasOldLibrary(worker));
  }

  /** Undefined: the worker takes no jobs now. */
  fleetOf(workerId: string): Fleet | undefined {
    return this.#members.get(workerId)?.fleet;
  }

  named(name: string): WorkerPool | undefined {
    return this.#pools.get(name);
  }

  /** Those of these pools that are for workers. */
  among(names: readonly string[]): WorkerPool[] {
    return names.map((name) => this.#pools.get(name)).filter((pool) => pool !== undefined);
  }

  /** The worker's part of all slots for the pool's jobs, up to 1; 0: it doesn't take them now. */
  partOf(workerId: string, { fleets, probations, slotsOnProbation = 0 }: WorkerPool): number {
    const member = this.#members.get(workerId);
    if (member === undefined || !fleets.includes(member.fleet)) return 0;
    if (probations?.get(workerId)?.isProbeDue === false) return 0;
    return member.slots / Math.max(member.slots, fleets.reduce(plusSlots, 0) - slotsOnProbation);
  }

  #fleetsFor(jobs: JobKind): Fleet[] {
    return [...this.#fleets.values()].filter(({ worker }) => takes(worker, jobs));
  }

  #narrowed(lane: string, all: Takers): Takers {
    const able = isKeptKeysLane(lane) ? keepingKeys(all) : all;
    return isListLane(lane) ? this.#collecting(able) : able;
  }

  /** (worker.WP1) */
  #collecting(all: Takers): Takers {
    const jobs = { ...all.jobs, needsCollect: true } as const;
    const fleets = all.fleets.filter(({ worker }) => takes(worker, jobs));
    const isDeclared = fleets.length > 0 ||
      this.#idleCollectors.values().some((worker) => takes(worker, jobs));
    return isDeclared && fleets.length < all.fleets.length ? { jobs, fleets } : all;
  }

  #withProbations(pool: WorkerPool, of: { lane: string; name: string }): WorkerPool {
    const lane = baseLane(of.lane);
    const probations = new Map<string, Probation>();
    let slotsOnProbation = 0;
    for (const [id, probation] of this.#probations.get(of.name) ?? []) {
      if (probation.withheld === "none") continue;
      const member = this.#members.get(id);
      if (!member || !pool.fleets.includes(member.fleet) || !probation.covers(lane)) continue;
      probations.set(id, probation);
      slotsOnProbation += member.slots;
    }
    if (probations.size === 0) return pool;
    const name = `${pool.name} ${of.name} without ${[...probations.keys()]}`;
    if (!this.#pools.has(name)) {
      this.#pools.set(name, { ...pool, name, probations, slotsOnProbation });
    }
    return this.#pools.get(name)!;
  }

  /** True: it is the first of its fleet. */
  #join(worker: WorkerInfo): boolean {
    const names = worker.handlers.map(({ name }) => name).sort();
    const taken = worker.fallback ? { fallback: worker.key.handlers } : names;
    const signature = JSON.stringify(
      [taken, worker.queues?.toSorted(), worker.key.namespaces, ...collectingIn(worker)],
    ) + (hasOldLibrary(worker) ? " old" : "");
    const known = this.#fleets.get(signature);
    const fleet = known ??
      { id: `f${fnv1a(signature)}`, number: ++this.#made, signature, worker, slots: 0 };
    // A poll gets no more, whatever its worker declares.
    const slots = Math.min(worker.concurrency ?? 1, POLL_ATTEMPTS_MAX);
    fleet.slots += slots;
    this.#fleets.set(signature, fleet);
    this.#members.set(worker.id, { fleet, slots });
    return known === undefined;
  }

  #find(lane: string, { jobs: kind, fleets }: Takers): WorkerPool | undefined {
    if (fleets.length === 0) return undefined;
    const level = levelOfLane(lane);
    const needsNewPoll = level > 0 || isAtMostOnceLane(lane);
    // A refusal for lack of memory blocks its key in the whole pool.
    const own = `${needsNewPoll ? level : ""}${isLargeLane(lane) ? " large" : ""}`;
    const name = `job/workers ${fleets.map(({ number }) => number)} ${own}`;
    const jobs = needsNewPoll ? { ...kind, level, needsNewPoll } : kind;
    if (!this.#pools.has(name)) this.#pools.set(name, { name, jobs, fleets });
    return this.#pools.get(name);
  }
}

/** (worker.WP2) */
function keepingKeys(all: Takers): Takers {
  const jobs = { ...all.jobs, keepsKeys: true } as const;
  const fleets = all.fleets.filter(({ worker }) => takes(worker, jobs));
  return fleets.length < all.fleets.length ? { jobs, fleets } : all;
}

function plusSlots(sum: number, { slots }: Fleet): number {
  return sum + slots;
}

/** The names of its handlers that declare `collect`. */
function collectingIn({ handlers }: WorkerInfo): string[] {
  return handlers.filter(({ options }) => options?.collect !== undefined).map(({ name }) => name)
    .sort();
}
