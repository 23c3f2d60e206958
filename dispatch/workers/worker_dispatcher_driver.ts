/**
 * WorkerDispatcher: gives this node's due jobs to remote workers.
 *
 * Intuition: when a pool has jobs, the node announces that, first to its own polls and then to the other nodes. A poll
 * that follows the announcement sends a take, for which the matcher is asked with the worker's pools. So a worker's free
 * slots are offered to one node at a time, and never booked twice.
 *
 * Invariants: worker.T1. A job starts for a worker only within its queue's limits, and takes none of the node's slots.
 * worker.T2. Jobs are not announced while a limit is known to refuse them, and not at once again after a take that got
 * none, so that takes don't come back empty again and again. worker.T4. A take leaves the pools alone that its worker may
 * not get now (trials_driver.ts). worker.T5. A take gets only its worker's part of the due jobs, and of a concurrency
 * limit, so that a burst is divided. If the others are busy, its next poll gets more.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { baseLane, laneWithoutKey } from "../../runtime/snapshot.ts";
import type { NoRoom, Run } from "../../runtime/wakeups/wake_admission.ts";
import { type Hold, holdSlots } from "../hold_driver.ts";
import type { Matching, Reservation } from "../runner.ts";
import type { Slots } from "../slots.ts";
import type { WaitCause } from "../wait_causes_driver.ts";
import { queueOfLane } from "../../actors/job/codec.ts";
import { groupSizeOf } from "../../actors/job/suspicion.ts";
import { Announcer } from "./announcer.ts";
import type { Leases } from "./leases_driver.ts";
import { ANSWER_CHARS_MAX, POLL_ATTEMPTS_MAX } from "./limits.ts";
import {
  type Announcement,
  type DueJobs,
  type HandedAttempt,
  processOf,
  type WorkerInfo,
} from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";
import { charsOf, Take, type TakeRequest } from "./take_driver.ts";
import type { Trials } from "./trials_driver.ts";
import { type WorkerPool, WorkerPools } from "./worker_pools.ts";

/** Polls of one node that may follow an announcement: more would hide its delay, but hang with a node that freezes. */
const FOLLOWERS_MAX = 4;
/** Suspects that limits have kept back for this long no longer count as waiting for a worker, ms. */
const WAITING_MS = 2_500;
/** Kinds of jobs whose sizes are remembered; beyond it they are learnt anew. */
const SIZES_MAX = 1_000;

export interface WorkerDispatcherOptions {
  readonly clock: Clock;
  readonly nodes: Pick<Nodes, "self" | "others">;
  /** With the queues' limits, but without the node's (worker.T1). */
  readonly slots: Slots;
  readonly registry: Pick<WorkerRegistry, "get" | "onChange" | "isPaused">;
  readonly trials: Pick<Trials, "treatmentOf" | "isAwaited" | "allows" | "admit">;
  readonly leases: Pick<Leases, "start" | "giveBack" | "giveBackUnready">;
  /** Both lead to a match, soon, if `mayWork`. */
  readonly system: { capacityFreed(): void; regroup(): void };
  readonly mayWork: () => boolean;
  readonly announce: (to: InstanceId, announcement: Announcement) => void;
}

/** Jobs of one lane that are being woken for a take. */
interface Woken {
  readonly take: Take;
  readonly jobs: DueJobs;
  left: number;
}

/** One per node. */
export class WorkerDispatcher {
  /** Announcements to its own polls so far. */
  calls = 0;
  readonly #options: WorkerDispatcherOptions;
  readonly #pools = new WorkerPools();
  readonly #announcer = new Announcer();
  /** Takes that are not answered yet, by id. */
  readonly #takes = new ChurnMap<string, Take>();
  /** Those that have come since the last match ended. */
  #open: Take[] = [];
  readonly #woken = new ChurnMap<Woken, true>();
  /** By queue and handler: the size of the last attempt, if it was large, as the guess for the next. */
  readonly #chars = new Map<string, number>();
  /** When each pool of suspects last had jobs that waited only for a worker (monotonic, ms). */
  readonly #suspects = new Map<WorkerPool, number>();

  constructor(options: WorkerDispatcherOptions) {
    this.#options = options;
    options.registry.onChange(({ worker, state }) => {
      // A take that came before its worker was known here has used up an announcement.
      this.#announcer.keepOnly([], options.clock.monotonicMs());
      const takesJobs = state === "working" && !options.registry.isPaused(worker.id);
      if (!this.#pools.update(worker, { takesJobs })) return options.system.capacityFreed();
      this.#suspects.clear();
      options.system.regroup();
    });
  }

  /** Of a lane of the handler `name`; undefined: no worker takes such jobs. */
  poolOf(lane: string, name: string): string | undefined {
    return this.#pools.ofLane(lane, name)?.name;
  }

  /** Why such jobs wait although their limits have room. */
  causeOf(lane: string, name: string): WaitCause | undefined {
    const pool = this.#pools.ofLane(lane, name);
    if (pool === undefined) return undefined;
    const groupSize = this.#groupSizeOf(pool.jobs);
    return groupSize === Infinity ? { kind: "worker" } : { kind: "suspect", groupSize };
  }

  /** Starts due jobs for a poll at the node `from`, and resolves with their attempts. */
  take(request: TakeRequest, from: InstanceId): Promise<HandedAttempt[]> {
    const { clock, registry, leases, system, mayWork } = this.#options;
    const worker = registry.get(request.workerId)?.worker;
    if (worker === undefined || !mayWork()) return Promise.resolve([]);
    this.#announcer.answered(
      (pool) => this.#pools.partOf(worker.id, pool) > 0,
      clock.monotonicMs(),
    );
    return new Promise((resolve) => {
      const answer = (attempts: HandedAttempt[]) => {
        this.#takes.delete(request.id);
        resolve(attempts);
      };
      const take = new Take(request, { clock, leases, worker, from, answer });
      this.#takes.set(request.id, take);
      this.#open.push(take);
      system.capacityFreed();
    });
  }

  /** Nobody waits for the answer to this take any more. Attempts that it has already are given back by their leases. */
  abandon(takeId: string): void {
    this.#takes.get(takeId)?.answer();
  }

  /** Serves the takes, and those that this node's own polls send when they hear of the jobs that are left. */
  match(due: Matching): void {
    let served = 0;
    do {
      while (served < this.#open.length) this.#serve(this.#open[served++]!, due);
      this.calls += this.#announce(due, () => [this.#options.nodes.self]);
    } while (served < this.#open.length);
  }

  /** Ends a match: the takes get no more, and the other nodes hear of the jobs that are left. */
  conclude(due: Matching): void {
    for (const take of this.#open.splice(0)) take.close();
    this.#announce(due, () => this.#options.nodes.others().map(({ boot }) => boot));
  }

  /** The pools whose workers may have a free slot. `isLast`: also those whose polls may be on their way. */
  wanting(due: Pick<Matching, "pools">, { isLast }: { readonly isLast: boolean }): string[] {
    const nowMs = this.#options.clock.monotonicMs();
    return this.#pools.among(due.pools()).filter((pool) => {
      if (this.#groupSizeOf(pool.jobs) !== Infinity) {
        return this.#options.trials.isAwaited(pool.jobs);
      }
      return !this.#announcer.isCalled(pool, nowMs) ||
        isLast && this.#announcer.mayAnswer(pool, nowMs) ||
        this.#open.some(({ isOpen, worker }) => isOpen && this.#pools.partOf(worker.id, pool) > 0);
    }).map(({ name }) => name);
  }

  /** This node's suspects that wait for a worker like this one, as they are treated now, the highest level first. */
  suspectsFor({ id }: WorkerInfo): DueJobs[] {
    const { clock, trials } = this.#options;
    const sinceMs = clock.monotonicMs() - WAITING_MS;
    return [...this.#suspects]
      .filter(([pool, atMs]) => atMs > sinceMs && this.#pools.partOf(id, pool) > 0)
      .map(([{ jobs }]) => trials.treatmentOf(jobs))
      .sort((one, other) => other.level! - one.level!);
  }

  /** The kinds of the jobs that are being woken for the workers of this process, but for one that is to run alone. */
  wokenFor(process: string): DueJobs[] {
    return this.#woken.keys()
      .filter(({ take, jobs }) =>
        processOf(take.worker.id) === process && this.#groupSizeOf(jobs) > 1
      )
      .flatMap(({ jobs, left }) => new Array<DueJobs>(left).fill(jobs));
  }

  #groupSizeOf(jobs: DueJobs): number {
    return groupSizeOf(this.#options.trials.treatmentOf(jobs).level ?? 0);
  }

  #serve(take: Take, due: Matching): void {
    if (!take.isOpen) return;
    const { worker, request, from, woken } = take;
    let withJobs = this.#poolsWithJobs(due);
    // The choice includes the jobs that have yielded in an earlier contest.
    if (due.reconsider()) withJobs = this.#pools.among(due.pools());
    const pools = withJobs.filter((pool) =>
      this.#pools.partOf(worker.id, pool) > 0 && this.#options.trials.allows(take, pool.jobs)
    ); // (worker.T4)
    const part = pools.reduce(
      (sum, one) => sum + this.#partOf(take, one) * due.sizeOf(one.name),
      0,
    );
    const count = Math.min(request.free, Math.ceil(part)) - woken; // (worker.T5)
    const names = pools.map(({ name }) => name);
    due.take(
      { pools: names, count },
      (run, name) => this.#reserve(run, { take, pool: pools[names.indexOf(name)]! }),
    );
    if (take.woken === woken) return; // (worker.T2)
    for (const pool of pools) this.#announcer.followed(pool, from);
    if (take.woken - woken === count) take.close();
  }

  /** A poll of a worker without a library may be its only one, so it gets what is there when it comes (worker.T5). */
  #partOf({ worker, request }: Take, pool: WorkerPool): number {
    return worker.sdk === null && !request.hasWaited ? 1 : this.#pools.partOf(worker.id, pool);
  }

  #reserve(run: Run, { take, pool }: { take: Take; pool: WorkerPool }): Reservation | NoRoom {
    const { slots, trials } = this.#options;
    const { jobs } = pool;
    const lane = baseLane(run[0].lane);
    if (!take.isOpen || !trials.allows(take, jobs)) return "no-slot";
    if (jobs.needsNewPoll && take.request.isOld) {
      const refusal = slots.check(lane);
      if (refusal !== undefined) return refusal;
      // Later jobs must not overtake this one while its worker polls again.
      take.close();
      this.#announcer.followed(pool, take.from);
      return "no-slot";
    }
    const chars = this.#chars.size === 0 ? 0 : this.#chars.get(laneWithoutKey(run[0].lane)) ?? 0;
    const { name = "", concurrency = Infinity } = slots.tightestOf(lane) ?? {};
    const under = take.wokenUnder?.get(name) ?? 0;
    const part = Math.ceil(Math.max(1, concurrency) * this.#partOf(take, pool)) - under; // (worker.T5)
    const wanted = Math.min(take.roomFor(run, chars), part, jobs.level ? 1 : Infinity);
    const hold = wanted > 0 ? holdSlots(slots, { lane, wanted }) : slots.check(lane) ?? "pass";
    if (typeof hold === "string") return hold;
    if (concurrency < Infinity) (take.wokenUnder ??= new Map()).set(name, under + hold.count);
    take.expect(run, { count: hold.count, chars });
    this.#suspects.delete(pool);
    return this.#reservation(run[0].lane, { take, jobs, hold });
  }

  #reservation(
    dueIn: string,
    { take, jobs, hold }: { take: Take; jobs: DueJobs; hold: Hold },
  ): Reservation {
    const { slots, trials, leases } = this.#options;
    const lane = baseLane(dueIn);
    const { worker: { id, leaseMs }, request } = take;
    const worker = { id, leaseMs, poll: request.poll, isLimited: slots.countsAttempts(lane) };
    const ready = (attempt?: HandedAttempt) => {
      if (attempt !== undefined) this.#noteSize(dueIn, charsOf(attempt));
      take.settled(attempt);
    };
    const trial = trials.admit(take, jobs);
    const terms = {
      worker,
      lane,
      queue: queueOfLane(lane) ?? "",
      takeId: request.id,
      ready,
      trial,
    };
    const woken: Woken = { take, jobs, left: hold.count };
    const over = () => --woken.left === 0 && this.#woken.delete(woken);
    this.#woken.set(woken, true);
    return {
      count: hold.count,
      start: { kind: "start", lane: dueIn, worker },
      beforeWake: () =>
        trial?.isReady?.then(async (isReady) => {
          const decision = await hold.decision ?? "wake";
          return isReady ? decision : "again";
        }) ?? hold.decision,
      run: (effect) => {
        over();
        trial?.begin(effect.trialMs ?? 0);
        leases.start(effect, terms);
      },
      release: () => {
        over();
        trial?.end();
        take.settled();
        hold.release();
      },
    };
  }

  #noteSize(lane: string, chars: number): void {
    if (this.#chars.size >= SIZES_MAX) this.#chars.clear();
    if (chars > ANSWER_CHARS_MAX / POLL_ATTEMPTS_MAX) this.#chars.set(laneWithoutKey(lane), chars);
    else if (this.#chars.size > 0) this.#chars.delete(laneWithoutKey(lane));
  }

  /** The others will be announced anew when they have some again. */
  #poolsWithJobs(due: Matching): WorkerPool[] {
    const pools = this.#pools.among(due.pools());
    this.#announcer.keepOnly(pools, this.#options.clock.monotonicMs());
    return pools;
  }

  /** Tells those of these nodes that don't know yet which pools have jobs; returns how many announcements that made. */
  #announce(due: Matching, nodesOf: () => readonly InstanceId[]): number {
    const { clock, trials, announce } = this.#options;
    const pools = this.#poolsWithJobs(due);
    if (pools.length === 0) return 0;
    const nowMs = clock.monotonicMs();
    const nodes = nodesOf();
    let made = 0;
    for (const pool of pools) {
      const untold = nodes.filter((node) => this.#announcer.isDue(pool, { node, nowMs }));
      const polls = untold.length === 0 ? 0 : this.#followersOf(pool, due);
      if (polls > 0 && pool.jobs.level) this.#suspects.set(pool, nowMs);
      for (const node of polls > 0 ? untold : []) {
        this.#announcer.told(pool, { node, nowMs });
        announce(node, { ...trials.treatmentOf(pool.jobs), polls });
        made++;
      }
    }
    return made;
  }

  /** How many polls should follow an announcement of the pool. What limits are known to refuse is blocked (worker.T2). */
  #followersOf({ name }: WorkerPool, due: Matching): number {
    const { slots } = this.#options;
    let room = 0;
    due.take({ pools: [name], count: 1 }, ([first]) => {
      const lane = baseLane(first.lane);
      const refusal = slots.check(lane);
      if (refusal === undefined) room = Math.max(1, slots.tightestOf(lane)?.room ?? Infinity);
      return refusal ?? "no-slot";
    });
    return Math.min(room, due.sizeOf(name), FOLLOWERS_MAX);
  }
}
