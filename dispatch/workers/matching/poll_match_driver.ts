/**
 * PollMatch: the polls of workers, as the consumers of one match.
 *
 * A pool's jobs go to the takes that other nodes have sent, then to the polls at this node, the longest waiting first.
 * What is left is offered to the nodes that may have waiting polls.
 *
 * Invariants: worker.T2. Jobs are not offered while a limit is known to refuse them. worker.T4. A poll leaves the pools
 * alone that its worker may not get now (trials_driver.ts). worker.T5. A poll gets only its worker's part of the due
 * jobs, and of a concurrency limit, so that a burst is divided. If the others are busy, its next poll gets more.
 * @module
 */
import { passesGroups } from "../../hold_driver.ts";
import { invariant } from "../../../runtime/fault.ts";
import { pushed } from "../../../runtime/memory/short_lists.ts";
import { baseLane } from "../../../runtime/snapshot.ts";
import type { Demand, NoRoom, Run } from "../../../runtime/wakeups/wake_admission.ts";
import type { Matching, Reservation } from "../../runner.ts";
import type { Slots } from "../../slots.ts";
import type { Poll } from "../polls_driver.ts";
import type { Take } from "../take_driver.ts";
import type { Trials } from "../trials_driver.ts";
import type { WorkerPool, WorkerPools } from "../worker_pools.ts";
import type { RemotePolls, Surplus } from "./remote_polls_driver.ts";

/** With more room under a limit, no job waits for the poll of another: that will find room, too (wakeups.L8). */
const SCARCE_ROOM_MAX = 4;

/** What the matches of a node share. */
export interface MatchHost {
  readonly pools: WorkerPools;
  readonly slots: Slots;
  readonly trials: Pick<Trials, "allows" | "isAwaited" | "groupSizeOf">;
  readonly waitingFor: (pool: WorkerPool) => Iterable<Poll>;
  /** Makes a take for a poll at this node. */
  readonly takeOf: (poll: Poll) => Take;
  readonly remoteOf: (pool: WorkerPool) => RemotePolls;
  /** `part`: the worker's, up to 1. */
  readonly reserve: (
    run: Run,
    terms: { take: Take; pool: WorkerPool; part: number },
  ) => Reservation | NoRoom;
}

export class PollMatch {
  /** Of the polls at this node that were looked at. */
  readonly ownTakes = new Map<Poll, Take>();
  /** Undefined: no jobs are left. */
  surplus: Map<WorkerPool, Surplus> | undefined;
  /** The takes whose next job needs a new poll, by that job's pool (worker.P3); undefined: there are none. */
  tooOld: Map<WorkerPool, Take[]> | undefined;
  readonly #demands = new Map<Take, Demand>();

  /** `takes`: those of other nodes. */
  constructor(
    private readonly due: Matching,
    private readonly takes: readonly Take[],
    private readonly host: MatchHost,
  ) {}

  *waitingFor(name: string): Generator<Demand> {
    const { pools, waitingFor, takeOf, remoteOf } = this.host;
    const pool = pools.named(name);
    if (pool === undefined) return;
    for (const take of this.takes) yield this.#demandOf(take);
    for (const poll of waitingFor(pool)) {
      if (pool.jobs.needsNewPoll && poll.isOld) continue;
      const take = this.ownTakes.getOrInsertComputed(poll, () => takeOf(poll));
      yield this.#demandOf(take);
    }
    if (remoteOf(pool).mayExist || pool.jobs.level || pool.probations) {
      yield this.due.demand({ pools: [name], count: 1 }, (run) => this.#noteSurplus(run, pool));
    }
  }

  #demandOf(take: Take): Demand {
    const known = this.#demands.get(take);
    if (known !== undefined) return known;
    const { due, host: { pools, trials } } = this;
    let names: string[] = [];
    let part = 0;
    for (const name of due.pools()) {
      const pool = pools.named(name);
      if (pool === undefined) continue;
      if (pools.partOf(take.worker.id, pool) === 0 || !trials.allows(take, pool.jobs)) continue; // (worker.T4)
      names = pushed(names, name);
      part += this.#partOf(take, pool) * due.sizeOf(pool.name);
    }
    const demand = due.demand(
      { pools: names, count: Math.min(take.request.free, Math.ceil(part)) }, // (worker.T5)
      (run, name) => this.#reserve(run, take, pools.named(name)),
    );
    this.#demands.set(take, demand);
    return demand;
  }

  /** A poll of a worker without a library may be its only one, so it gets what is there when it comes (worker.T5). */
  #partOf({ worker, request }: Take, pool: WorkerPool): number {
    return worker.sdk === null && !request.hasWaited ? 1 : this.host.pools.partOf(worker.id, pool);
  }

  #reserve(run: Run, take: Take, pool: WorkerPool | undefined): Reservation | NoRoom {
    invariant(pool !== undefined, "pools don't change during a match");
    const { slots, trials, reserve } = this.host;
    if (!take.isOpen || !trials.allows(take, pool.jobs)) return "no-slot";
    if (!pool.jobs.needsNewPoll || !take.request.isOld) {
      return reserve(run, { take, pool, part: this.#partOf(take, pool) });
    }
    const refusal = slots.check(baseLane(run[0].lane));
    if (refusal !== undefined) return refusal;
    const tooOld = this.tooOld?.get(pool) ?? [];
    if (tooOld.length < this.due.sizeOf(pool.name)) {
      // Later jobs must not overtake this one while its worker polls again.
      take.close();
      tooOld.push(take);
      (this.tooOld ??= new Map()).set(pool, tooOld);
    }
    return "no-slot";
  }

  #noteSurplus([first]: Run, pool: WorkerPool): NoRoom | "expected" {
    const { slots, trials, remoteOf } = this.host;
    const lane = baseLane(first.lane);
    const refusal = passesGroups(slots, first.lane) ? undefined : slots.check(lane); // (worker.T2)
    if (refusal !== undefined) return refusal;
    const room = Math.max(1, slots.tightestOf(lane)?.room ?? Infinity);
    const isScarce = room <= SCARCE_ROOM_MAX;
    (this.surplus ??= new Map()).set(pool, {
      count: Math.min(room, this.due.sizeOf(pool.name)),
      isScarce,
    });
    const isExpected = trials.groupSizeOf(pool.jobs) === Infinity
      ? remoteOf(pool).mayExist
      : trials.isAwaited(pool.jobs);
    return isExpected && isScarce ? "expected" : "no-slot";
  }
}
