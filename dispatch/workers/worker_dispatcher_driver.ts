/**
 * WorkerDispatcher: gives this node's due jobs to remote workers.
 *
 * Intuition: the matcher pairs jobs with the polls at this node, and with the takes that polls at other nodes have
 * sent. Jobs that are left are offered to those nodes. A poll takes from one node at a time, so a worker's free slots
 * are never booked twice.
 *
 * Invariant: worker.T1. A job starts for a worker only within its queue's limits, and takes none of the node's slots.
 * @module
 */
import { fnv1a, type InstanceId } from "../../runtime/ids.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { baseLane, isLargeLane, laneWithoutKey } from "../../runtime/snapshot.ts";
import type { Consumers, NoRoom, Run } from "../../runtime/wakeups/wake_admission.ts";
import { type Hold, holdSlots } from "../hold_driver.ts";
import type { Matching, Reservation } from "../runner.ts";
import type { Slots } from "../slots.ts";
import type { WaitCause } from "../wait_causes_driver.ts";
import { queueOfLane } from "../../actors/job/codec.ts";
import type { HistoryGate } from "../history_gate_driver.ts";
import type { Leases } from "./leases_driver.ts";
import { ANSWER_CHARS_MAX, POLL_ATTEMPTS_MAX } from "./limits.ts";
import { type MatchHost, PollMatch } from "./matching/poll_match_driver.ts";
import {
  RemotePolls,
  type RemotePollsOptions,
  type Surplus,
} from "./matching/remote_polls_driver.ts";
import type { OwnJobs, Polls } from "./polls_driver.ts";
import type { Probations } from "./probations_driver.ts";
import {
  type DueJobs,
  type HandedAttempt,
  type Offer,
  processOf,
  type WorkerInfo,
} from "./protocol.ts";
import type { ConnectedWorker, WorkerRegistry } from "./registry_driver.ts";
import { charsOf, Take, type TakeRequest } from "./take_driver.ts";
import type { Asker, Trials } from "./trials_driver.ts";
import type { WorkerPool, WorkerPools } from "./worker_pools.ts";

/** Suspects that limits have kept back for this long no longer count as waiting for a worker, ms. */
const WAITING_MS = 2_500;
/** Kinds of jobs whose sizes are remembered; beyond it they are learnt anew. */
const SIZES_MAX = 1_000;

export interface WorkerDispatcherOptions extends RemotePollsOptions {
  /** With the queues' limits, but without the node's (worker.T1). */
  readonly slots: Slots;
  readonly histories: Pick<HistoryGate, "admits" | "withdrawn">;
  readonly pools: WorkerPools;
  readonly polls: Polls;
  readonly registry: Pick<WorkerRegistry, "get" | "onChange" | "isPaused">;
  readonly trials: Trials;
  readonly probations: Pick<Probations, "admit" | "matched">;
  readonly leases: Pick<
    Leases,
    "start" | "handOut" | "giveBack" | "giveBackUnready" | "storeTimeouts"
  >;
  /** Lanes must be sorted into pools anew. */
  readonly regroup: () => void;
  readonly mayWork: () => boolean;
}

/** The polls of one match. */
export interface MatchedPolls extends Pick<Consumers, "waitingFor"> {
  /** The takes get no more, and other nodes hear of the jobs that are left. */
  end(): void;
}

/** Jobs of one lane that are being woken for a take. */
interface Woken {
  readonly take: Take;
  readonly jobs: DueJobs;
  left: number;
}

/** One per node. */
export class WorkerDispatcher {
  readonly #options: WorkerDispatcherOptions;
  readonly #pools: WorkerPools;
  readonly #host: MatchHost;
  readonly #remote = new Map<WorkerPool, RemotePolls>();
  /** Takes that are not answered yet, by id. */
  readonly #takes = new ChurnMap<string, Take>();
  /** Those that other nodes have sent since the last match. */
  readonly #arrived: { readonly take: Take; readonly from: InstanceId }[] = [];
  /** Nodes that have sent a take for a worker of which this one had not heard yet. */
  readonly #early = new Set<InstanceId>();
  readonly #woken = new ChurnMap<Woken, true>();
  /** By queue and handler: the size of the last attempt, if it was large, as the guess for the next. */
  readonly #chars = new Map<string, number>();
  /** When each pool of suspects last had jobs that waited only for a worker (monotonic, ms). */
  readonly #suspects = new Map<WorkerPool, number>();

  constructor(options: WorkerDispatcherOptions) {
    this.#options = options;
    const { clock, pools, polls, slots, trials, leases, registry } = options;
    this.#pools = pools;
    this.#host = {
      pools,
      slots,
      trials,
      waitingFor: ({ fleets }) => polls.waitingIn(fleets),
      takeOf: (poll) => new Take(polls.requestOf(poll), { clock, leases, worker: poll.worker }),
      remoteOf: (pool) => this.#remoteOf(pool),
      reserve: (run, terms) => this.#reserve(run, terms),
    };
    registry.onChange((changed) => this.#changed(changed));
  }

  /** Of a lane of the handler `name`; undefined: no worker takes such jobs. */
  poolOf(lane: string, name: string): string | undefined {
    return this.#pools.ofLane(lane, name)?.name;
  }

  /** Why such jobs wait although their limits have room. */
  causeOf(lane: string, name: string): WaitCause | undefined {
    const pool = this.#pools.ofLane(lane, name);
    if (pool === undefined) return undefined;
    const groupSize = this.#options.trials.groupSizeOf(pool.jobs);
    if (groupSize < Infinity) return { kind: "suspect", groupSize };
    return { kind: "worker", ...(pool.probations && { hasProbation: true }) };
  }

  /** All pools are void: sorts the lanes anew. */
  regroup(): void {
    this.#suspects.clear();
    this.#remote.clear();
    this.#options.regroup();
  }

  /** Starts due jobs for a poll at the node `from`, and resolves with their attempts. */
  take(request: TakeRequest, from: InstanceId): Promise<HandedAttempt[]> {
    const { clock, registry, leases, matchAgain, mayWork } = this.#options;
    const worker = registry.get(request.workerId)?.worker;
    if (worker === undefined || !this.#pools.fleetOf(worker.id) || !mayWork()) {
      this.#early.add(from);
      this.#offerAgain(from, { isRefused: worker === undefined || !mayWork() });
      return Promise.resolve([]);
    }
    const take = new Take(request, { clock, leases, worker });
    this.#arrived.push({ take, from });
    matchAgain();
    return this.#attemptsOf(take);
  }

  /** Nobody waits for the answer to this take any more. Attempts that it has already are given back by their leases. */
  abandon(takeId: string, from: InstanceId): void {
    this.#takes.get(takeId)?.answer();
    this.#offerAgain(from, { isRefused: false });
  }

  beginMatch(due: Matching): MatchedPolls {
    const { self, polls, probations } = this.#options;
    const arrived = this.#arrived.splice(0);
    for (const { take, from } of arrived) {
      this.#polled(take, due, { from, isOld: take.request.isOld });
    }
    for (const poll of polls.beforeMatch((worker) => this.#ownJobsFor(worker, due))) {
      const { worker, isOld } = poll;
      this.#polled({ worker, request: poll, woken: 0 }, due, { from: self, isOld });
    }
    const takes = arrived.map(({ take }) => take);
    const match = new PollMatch(due, takes, this.#host);
    return {
      waitingFor: (pool) => match.waitingFor(pool),
      end: () => {
        for (const take of takes) take.close();
        this.#endOwnTakes(match);
        polls.afterMatch();
        this.#offer(match, due);
        probations.matched(match.surplus.keys());
      },
    };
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
        processOf(take.worker.id) === process && this.#options.trials.groupSizeOf(jobs) > 1
      )
      .flatMap(({ jobs, left }) => new Array<DueJobs>(left).fill(jobs));
  }

  #changed({ worker, state }: ConnectedWorker): void {
    const { registry, polls, matchAgain } = this.#options;
    const takesJobs = state === "working" && !registry.isPaused(worker.id);
    if (this.#pools.update(worker, { takesJobs })) this.regroup();
    for (const node of this.#early) this.#offerAgain(node, { isRefused: false });
    this.#early.clear();
    polls.changed(worker.id);
    matchAgain();
  }

  /** The offers to that node may no longer stand (worker.OF2). */
  #offerAgain(node: InstanceId, how: { readonly isRefused: boolean }): void {
    for (const remote of this.#remote.values()) remote.polled(node, how);
    this.#options.matchAgain();
  }

  #remoteOf(pool: WorkerPool): RemotePolls {
    let remote = this.#remote.get(pool);
    if (!remote) this.#remote.set(pool, remote = new RemotePolls(pool.jobs, this.#options));
    return remote;
  }

  /** A poll has used up the offers that it could follow (worker.OF2). */
  #polled(
    asker: Asker,
    due: Matching,
    { from, isOld }: { from: InstanceId; isOld: boolean | undefined },
  ): void {
    const { self, trials } = this.#options;
    for (const [pool, remote] of this.#remote) {
      const { jobs } = pool;
      if (from === self && !jobs.needsNewPoll) continue;
      const { id } = asker.worker;
      if (this.#pools.partOf(id, pool) === 0 && !pool.probations?.has(id)) continue;
      const isRefused = due.sizeOf(pool.name) > 0 && !trials.allows(asker, jobs);
      if (!isRefused || !isOld || !jobs.needsNewPoll) remote.polled(from, { isRefused });
    }
  }

  #ownJobsFor({ id }: WorkerInfo, due: Matching): OwnJobs | undefined {
    const [first, second] = this.#pools.among(due.pools())
      .filter((pool) => this.#pools.partOf(id, pool) > 0);
    return first && { front: second ? undefined : due.frontOf(first.name) };
  }

  #endOwnTakes({ ownTakes, tooOld }: PollMatch): void {
    const { self: from, polls } = this.#options;
    for (const [poll, take] of ownTakes) {
      if (take.woken > 0) {
        take.close();
        void polls.takes(poll, { from, request: take.request }, this.#attemptsOf(take));
      } else if (!take.isOpen) {
        polls.end(poll); // (worker.P3)
        for (const pool of tooOld.keys()) this.#remoteOf(pool).expectNewPoll();
      }
    }
  }

  #offer({ surplus }: PollMatch, due: Matching): void {
    for (const [pool, remote] of this.#remote) {
      const left = surplus.get(pool);
      if (due.sizeOf(pool.name) === 0) remote.satisfied();
      else if (left !== undefined) {
        if (pool.jobs.level) this.#suspects.set(pool, this.#options.clock.monotonicMs());
        remote.offer(() => this.#offerOf(pool, due, left), left);
      }
    }
  }

  #offerOf(
    { name, jobs, fleets, probations }: WorkerPool,
    due: Matching,
    { isScarce }: Surplus,
  ): Offer {
    const { trials, polls } = this.#options;
    const throughputs = Object.fromEntries(
      Array.from(fleets, (fleet) => [fleet.id, polls.throughputOf(fleet)]),
    );
    const isContested = isScarce && this.#pools.among(due.pools()).length > 1;
    const offer = {
      ...trials.treatmentOf(jobs),
      throughputs,
      front: due.frontOf(name),
      isContested,
    };
    if (probations === undefined) return offer;
    const workerIds = [...probations].filter(([, one]) => one.isPausing).map(([id]) => id);
    return { ...offer, except: { pool: fnv1a(name), workerIds } };
  }

  async #attemptsOf(take: Take): Promise<HandedAttempt[]> {
    const { leases, peers } = this.#options;
    const { id, workerId, isOld = false } = take.request;
    this.#takes.set(id, take);
    // Taken out, because their leases keep the take in memory.
    const attempts = (await take.attempts()).splice(0);
    this.#takes.delete(id);
    const chars = attempts.reduce((sum, attempt) => sum + charsOf(attempt), 0);
    return leases.handOut(attempts, { workerId, isOld, chars, nodes: peers.all() });
  }

  #reserve(
    run: Run,
    { take, pool, part }: { take: Take; pool: WorkerPool; part: number },
  ): Reservation | NoRoom {
    const { slots, histories, probations } = this.#options;
    const workerId = take.worker.id;
    const probation = pool.probations?.get(workerId);
    if (probation?.isProbeDue === false) return "no-slot";
    const { jobs } = pool;
    const lane = baseLane(run[0].lane);
    const isLarge = isLargeLane(run[0].lane);
    const known = this.#chars.size === 0 ? 0 : this.#chars.get(laneWithoutKey(run[0].lane)) ?? 0;
    // A large one fills its answer.
    const chars = isLarge ? ANSWER_CHARS_MAX : known;
    const { name = "", concurrency = Infinity } = slots.tightestOf(lane) ?? {};
    const under = take.wokenUnder?.get(name) ?? 0;
    const share = Math.ceil(Math.max(1, concurrency) * part) - under; // (worker.T5)
    const wanted = Math.min(
      take.roomFor(run, chars),
      share,
      jobs.level || probation ? 1 : Infinity,
    );
    if (isLarge && wanted > 0 && !histories.admits(run[0])) return "no-key";
    const hold = wanted > 0 ? holdSlots(slots, { lane, wanted }) : slots.check(lane) ?? "pass";
    if (typeof hold === "string") {
      if (isLarge) histories.withdrawn(run[0].id);
      const isTooLarge = hold === "pass" && share > 0 && take.roomFor(run, 0) > 0;
      if (!isTooLarge || run[0].rank === 0) return hold;
      // Jobs of a lower priority must not take its slot while its worker polls again.
      take.close();
      return "no-slot";
    }
    if (concurrency < Infinity) (take.wokenUnder ??= new Map()).set(name, under + hold.count);
    take.expect(run, { count: hold.count, chars });
    this.#suspects.delete(pool);
    const room = this.#reservation(run[0].lane, { take, jobs, hold });
    return probation ? probations.admit(room, probation, run[0]) : room;
  }

  #reservation(
    dueIn: string,
    { take, jobs, hold }: { take: Take; jobs: DueJobs; hold: Hold },
  ): Reservation {
    const { slots, trials, leases, histories } = this.#options;
    const lane = baseLane(dueIn);
    const isLarge = isLargeLane(dueIn);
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
        if (isLarge) histories.withdrawn(effect.order.key.jobId);
      },
      release: ({ id }) => {
        over();
        if (isLarge) histories.withdrawn(id);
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
}
