/**
 * WorkerPools: sorts the lanes of jobs into pools by the workers that take them.
 *
 * Intuition: the workers of a deployment have the same handlers and queues, and form a fleet. Lanes that the same fleets
 * take are one pool, so a worker has few pools however many handlers it has. Jobs that not every poll may get have pools
 * of their own: at-most-once jobs, and suspects by their level.
 * @module
 */
import { isAtMostOnceLane, levelOfLane, queueOfLane } from "../../actors/job/codec.ts";
import { fnv1a } from "../../runtime/ids.ts";
import { isLargeLane, laneWithoutKey } from "../../runtime/snapshot.ts";
import { POLL_ATTEMPTS_MAX } from "./limits.ts";
import { type DueJobs, takes, type WorkerInfo } from "./protocol.ts";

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
  readonly fleets: ReadonlySet<Fleet>;
}

/** One per node. */
export class WorkerPools {
  /** By signature. */
  readonly #fleets = new Map<string, Fleet>();
  /** By the worker's id. */
  readonly #members = new Map<string, { readonly fleet: Fleet; readonly slots: number }>();
  readonly #pools = new Map<string, WorkerPool>();
  readonly #byKind = new Map<string, WorkerPool | undefined>();
  #made = 0;

  /** A worker has connected, changed or gone. True: all pools are void, and lanes must be sorted anew. */
  update(worker: WorkerInfo, { takesJobs }: { readonly takesJobs: boolean }): boolean {
    const before = this.#members.get(worker.id);
    this.#members.delete(worker.id);
    const isNew = takesJobs && this.#join(worker);
    const isGone = before !== undefined && (before.fleet.slots -= before.slots) === 0;
    if (isGone) this.#fleets.delete(before.fleet.signature);
    if (!isNew && !isGone) return false;
    this.#pools.clear();
    this.#byKind.clear();
    return true;
  }

  /** Of a lane of the handler `name`; undefined: no worker takes its jobs. */
  ofLane(lane: string, name: string): WorkerPool | undefined {
    const kind = laneWithoutKey(lane);
    if (!this.#byKind.has(kind)) {
      if (this.#byKind.size >= KINDS_KEPT_MAX) this.#byKind.clear();
      this.#byKind.set(kind, this.#find(lane, name));
    }
    return this.#byKind.get(kind);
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

  /** The worker's part of all slots for the pool's jobs, up to 1; 0: it doesn't take them. */
  partOf(workerId: string, { fleets }: WorkerPool): number {
    const member = this.#members.get(workerId);
    if (member === undefined || !fleets.has(member.fleet)) return 0;
    let slots = 0;
    for (const fleet of fleets) slots += fleet.slots;
    return member.slots / slots;
  }

  /** True: it is the first of its fleet. */
  #join(worker: WorkerInfo): boolean {
    const names = worker.handlers.map(({ name }) => name).sort();
    const taken = worker.fallback ? { fallback: worker.key.handlers } : names;
    const signature = JSON.stringify([taken, worker.queues?.toSorted(), worker.key.namespaces]);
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

  #find(lane: string, handler: string): WorkerPool | undefined {
    const kind = { queue: queueOfLane(lane) ?? "", name: handler };
    const fleets = [...this.#fleets.values()].filter(({ worker }) => takes(worker, kind));
    if (fleets.length === 0) return undefined;
    const level = levelOfLane(lane);
    const needsNewPoll = level > 0 || isAtMostOnceLane(lane);
    // A refusal for lack of memory blocks its key in the whole pool.
    const own = `${needsNewPoll ? level : ""}${isLargeLane(lane) ? " large" : ""}`;
    const name = `job/workers ${fleets.map(({ number }) => number)} ${own}`;
    const jobs = needsNewPoll ? { ...kind, level, needsNewPoll } : kind;
    if (!this.#pools.has(name)) this.#pools.set(name, { name, jobs, fleets: new Set(fleets) });
    return this.#pools.get(name);
  }
}
