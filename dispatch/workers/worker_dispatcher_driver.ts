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
import { ChurnMap, ChurnSet } from "../../runtime/memory/churn_map.ts";
import { baseLane, isLargeLane, laneWithoutKey } from "../../runtime/snapshot.ts";
import type { DueActors, NoRoom, Run } from "../../runtime/wakeups/wake_admission.ts";
import { forceSlots, holdSlots, passesGroups } from "../hold_driver.ts";
import type { Matching, Reservation } from "../runner.ts";
import type { Slots } from "../slots.ts";
import type { WaitCause } from "../wait_causes_driver.ts";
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
import { type ReservationHost, TakeReservation } from "./take_reservation_driver.ts";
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

/** The due jobs, for those who only look. */
type Due = Pick<DueActors, "pools" | "sizeOf" | "frontOf">;

const NO_TAKES: readonly Take[] = [];

/** One per node. */
export class WorkerDispatcher {
  readonly #options: WorkerDispatcherOptions;
  readonly #pools: WorkerPools;
  readonly #host: MatchHost;
  readonly #reservationHost: ReservationHost;
  readonly #remote = new Map<WorkerPool, RemotePolls>();
  /** Takes that are not answered yet, by id. */
  readonly #takes = new ChurnMap<string, Take>();
  /** Those that other nodes have sent since the last match. */
  readonly #arrived: { readonly take: Take; readonly from: InstanceId }[] = [];
  /** Nodes that have sent a take for a worker of which this one had not heard yet. */
  readonly #early = new Set<InstanceId>();
  /** Those whose jobs are being woken. */
  readonly #woken = new ChurnSet<TakeReservation>();
  /** By queue and handler: the size of the last attempt, if it was large, as the guess for the next. */
  readonly #chars = new Map<string, number>();
  /** When each pool of suspects last had jobs that waited only for a worker (monotonic, ms). */
  readonly #suspects = new Map<WorkerPool, number>();

  constructor(options: WorkerDispatcherOptions) {
    this.#options = options;
    const { clock, pools, polls, slots, trials, leases, registry, histories } = options;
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
    this.#reservationHost = {
      slots,
      trials,
      leases,
      histories,
      noteSize: (lane, attempt) => this.#noteSize(lane, charsOf(attempt)),
      over: (reservation) => this.#woken.delete(reservation),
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
    if (pool === undefined) {
      return this.#pools.awaitsUpgrade(lane, name) ? { kind: "old-workers" } : undefined;
    }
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
  take(request: TakeRequest, from: InstanceId): Promise<readonly HandedAttempt[]> {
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
    return this.#attemptsOf(take, from);
  }

  /** Nobody waits for the answer to this take any more. Attempts that it has already are given back by their leases. */
  abandon(takeId: string, from: InstanceId): void {
    this.#takes.get(takeId)?.answer();
    this.#offerAgain(from, { isRefused: false });
  }

  /** Returns the takes that other nodes have sent since the last match. {@link endMatch} must follow. */
  beginMatch(due: Due): readonly Take[] {
    const { self, polls } = this.#options;
    const takes = this.#arrived.length === 0 ? NO_TAKES : this.#arrivedTakes(due);
    const newPolls = polls.beforeMatch(due, this.#ownJobsFor);
    if (newPolls.size === 0 || this.#remote.size === 0) return takes;
    for (const poll of newPolls) {
      const { worker, isOld } = poll;
      this.#polled({ worker, request: poll, woken: 0 }, due, { from: self, isOld });
    }
    return takes;
  }

  /** The consumers for the due jobs: those takes, and the polls at this node. */
  pollsFor(takes: readonly Take[], due: Matching): PollMatch {
    return new PollMatch(due, takes, this.#host);
  }

  /** The takes get no more, and other nodes hear of the jobs that are left. Without `match`, no job was due. */
  endMatch(takes: readonly Take[], due: Due, match?: PollMatch): void {
    const { polls, probations } = this.#options;
    takes.forEach((take) => take.close());
    if (match !== undefined) this.#endOwnTakes(match);
    polls.afterMatch();
    const surplus = match?.surplus;
    this.#remote.forEach((remote, pool) => {
      if (due.sizeOf(pool.name) === 0) remote.satisfied();
      else if (surplus?.has(pool)) this.#offer(pool, due, surplus.get(pool)!);
    });
    probations.matched(surplus?.keys() ?? []);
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
    return this.#woken.values()
      .filter(({ worker, jobs }) =>
        processOf(worker.id) === process && this.#options.trials.groupSizeOf(jobs) > 1
      )
      .flatMap(({ jobs, left }) => new Array<DueJobs>(left).fill(jobs));
  }

  #changed({ worker, state }: ConnectedWorker): void {
    const { registry, polls, matchAgain } = this.#options;
    const takesJobs = state === "working" && !registry.isPaused(worker.id);
    const isIdle = !takesJobs && state !== "stopped";
    if (this.#pools.update(worker, { takesJobs, isIdle })) this.regroup();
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

  #arrivedTakes(due: Due): Take[] {
    return this.#arrived.splice(0).map(({ take, from }) => {
      this.#polled(take, due, { from, isOld: take.request.isOld });
      return take;
    });
  }

  /** A poll has used up the offers that it could follow (worker.OF2). */
  #polled(
    asker: Asker,
    due: Due,
    { from, isOld }: { from: InstanceId; isOld: boolean | undefined },
  ): void {
    const { self, trials } = this.#options;
    for (const pool of this.#remote.keys()) {
      const { jobs } = pool;
      if (from === self && !jobs.needsNewPoll) continue;
      const { id } = asker.worker;
      if (this.#pools.partOf(id, pool) === 0 && !pool.probations?.has(id)) continue;
      const isRefused = due.sizeOf(pool.name) > 0 && !trials.allows(asker, jobs);
      if (isRefused && isOld && jobs.needsNewPoll) continue;
      this.#remoteOf(pool).polled(from, { isRefused });
    }
  }

  readonly #ownJobsFor = ({ id }: WorkerInfo, due: Due): OwnJobs | undefined => {
    const [first, second] = this.#pools.among(due.pools())
      .filter((pool) => this.#pools.partOf(id, pool) > 0);
    return first && { front: second ? undefined : due.frontOf(first.name) };
  };

  #endOwnTakes({ ownTakes, tooOld }: PollMatch): void {
    const { self: from, polls } = this.#options;
    ownTakes.forEach((take, poll) => {
      if (take.woken > 0) {
        take.close();
        polls.takes(poll, { from, request: take.request }, this.#attemptsOf(take, from));
      } else if (!take.isOpen) {
        polls.end(poll); // (worker.P3)
        for (const pool of tooOld?.keys() ?? []) this.#remoteOf(pool).expectNewPoll();
      }
    });
  }

  #offer(pool: WorkerPool, due: Due, left: Surplus): void {
    if (pool.jobs.level) this.#suspects.set(pool, this.#options.clock.monotonicMs());
    this.#remoteOf(pool).offer(() => this.#offerOf(pool, due, left), left);
  }

  #offerOf(
    { name, jobs, fleets, probations }: WorkerPool,
    due: Due,
    { isScarce }: Surplus,
  ): Offer {
    const { trials, polls } = this.#options;
    const throughputs = Object.fromEntries(
      fleets.map((fleet) => [fleet.id, polls.throughputOf(fleet)]),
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

  #attemptsOf(take: Take, via: InstanceId): Promise<readonly HandedAttempt[]> {
    this.#takes.set(take.request.id, take);
    return take.attempts().then((attempts) => this.#handOut(take, attempts, via));
  }

  #handOut(
    { request }: Take,
    attempts: HandedAttempt[],
    via: InstanceId,
  ): readonly HandedAttempt[] {
    const { leases, peers } = this.#options;
    const { id, workerId, isOld = false } = request;
    this.#takes.delete(id);
    const chars = attempts.reduce((sum, attempt) => sum + charsOf(attempt), 0);
    // Taken out, because their leases keep the take in memory.
    return leases.handOut(attempts.splice(0), { workerId, isOld, chars, via, nodes: peers.all() });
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
    const isExempt = passesGroups(slots, run[0].lane);
    const { name = "", concurrency = Infinity } = !isExempt && slots.tightestOf(lane) || {};
    const under = take.wokenUnder?.get(name) ?? 0;
    const share = Math.ceil(Math.max(1, concurrency) * part) - under; // (worker.T5)
    const wanted = Math.min(
      take.roomFor(run, chars),
      share,
      jobs.level || probation ? 1 : Infinity,
    );
    if (isLarge && wanted > 0 && !histories.admits(run[0])) return "no-key";
    const hold = wanted > 0
      ? (isExempt ? forceSlots : holdSlots)(slots, { lane, wanted })
      : !isExempt && slots.check(lane) || "pass";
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
    const room = new TakeReservation(run[0].lane, { take, jobs, hold }, this.#reservationHost);
    this.#woken.add(room);
    return probation ? probations.admit(room, probation, run[0]) : room;
  }

  #noteSize(lane: string, chars: number): void {
    if (this.#chars.size >= SIZES_MAX) this.#chars.clear();
    if (chars > ANSWER_CHARS_MAX / POLL_ATTEMPTS_MAX) this.#chars.set(laneWithoutKey(lane), chars);
    else if (this.#chars.size > 0) this.#chars.delete(laneWithoutKey(lane));
  }
}
