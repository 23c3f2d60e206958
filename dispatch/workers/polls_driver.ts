/**
 * Polls: the polls of remote workers at this node, from their arrival to their answer.
 *
 * Intuition: a poll waits where this node's matcher sees it, and costs nothing. It takes from another node that has
 * offered jobs if this one has none for it, or for the sake of a priority or a fair share (matching/poll_balancer.ts).
 *
 *     arrived ──match──▶ takes here, takes elsewhere, or waits ──a job, an offer──▶ takes ──no attempts──▶ arrived
 *
 * Invariants: worker.P1. A poll takes from one node at a time. worker.P2. A take whose attempts may not reach their
 * worker is abandoned, so that they are given back at once. worker.P3. A worker may go without closing its
 * poll. So a library's poll that has waited gets no job that a loss could fail: it is answered without attempts, and
 * the job goes to the poll that follows it. worker.P4. Not every worker has room for suspects, so every new poll asks for them once.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault, invariant } from "../../runtime/fault.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import type { PoolFront } from "../../runtime/wakeups/wake_admission.ts";
import { ALONE_LEVEL } from "../../actors/job/suspicion.ts";
import { KeyShares } from "./key_shares.ts";
import { POLL_ATTEMPTS_MAX, POLLS_MAX } from "./limits.ts";
import { mostUrgent, PollBalancer, type Source } from "./matching/poll_balancer.ts";
import { type ReceivedOffer, ReceivedOffers } from "./matching/received_offers.ts";
import { WaitingPolls } from "./matching/waiting_polls.ts";
import {
  type HandedAttempt,
  type LostTake,
  type Offer,
  processOf,
  takes,
  type WorkerInfo,
} from "./protocol.ts";
import type { Reservations } from "./reservations_driver.ts";
import type { TakeRequest } from "./take_driver.ts";
import type { Fleet } from "./worker_pools.ts";

/** Takes that a poll may still try after its time is up: one for each node that may have jobs. */
const LATE_TAKES_MAX = 8;

export interface PollsOptions {
  readonly clock: Clock;
  readonly self: InstanceId;
  /** From another node. */
  readonly take: (from: InstanceId, request: TakeRequest) => Promise<readonly HandedAttempt[]>;
  readonly abandon: (from: InstanceId, request: TakeRequest) => void;
  /** For when `abandon` doesn't arrive, or its node has just lost the job's shard. */
  readonly lost: (take: LostTake) => void;
  readonly reservations: Pick<Reservations, "holderOf" | "withholds">;
  /** An offer may outlive its node. */
  readonly isPeer: (node: InstanceId) => boolean;
  /** Undefined: the worker is paused, and its polls only wait. */
  readonly fleetOf: (workerId: string) => Fleet | undefined;
  /** Leads to a match, soon; false: this node starts no jobs now. */
  readonly match: () => boolean;
}

export interface PollRequest {
  readonly worker: WorkerInfo;
  readonly number: number;
  readonly free: number;
  /** False: it came with reports or a heartbeat, and ends with those. */
  readonly waits: boolean;
}

/** A poll under way. */
export interface OpenPoll {
  readonly attempts: Promise<readonly HandedAttempt[]>;
  /** It came with reports, which have their verdicts now, and goes on waiting. */
  keepWaiting(): void;
  /** Its time is up: it takes what is due, and waits no longer. */
  stopWaiting(): void;
  /** Its answer won't reach the worker (worker.P2). */
  abandon(): void;
}

export interface Poll extends PollRequest {
  waits: boolean;
  /** Undefined once it is answered. */
  resolve: ((attempts: readonly HandedAttempt[]) => void) | undefined;
  /** Infinity while it may wait. */
  takesLeft: number;
  /** It has waited, and its worker is a library, which polls again after any answer (worker.P3). */
  isOld: boolean;
  hasWaited: boolean;
  /** The nodes that it has taken from (worker.P4). */
  readonly asked: InstanceId[];
  /** The take that is under way, or that brought its attempts. */
  take: PollTake | null;
}

interface PollTake {
  readonly from: InstanceId;
  readonly request: TakeRequest;
}

/** This node's jobs for a poll. */
export interface OwnJobs {
  readonly front: PoolFront | undefined;
}

/** One per node. */
export class Polls {
  readonly #options: PollsOptions;
  readonly #waiting = new WaitingPolls<Poll>();
  /** Those of them that no match has seen yet. */
  #arrived = new Set<Poll>();
  /** Those with a take under way, and its answer. */
  readonly #taking = new ChurnMap<Poll, Promise<readonly HandedAttempt[]>>();
  readonly #offers = new ReceivedOffers();
  readonly #balancers = new WeakMap<Fleet, PollBalancer>();
  readonly #open = new KeyShares(POLLS_MAX);
  #takes = 0;

  constructor(options: PollsOptions) {
    this.#options = options;
  }

  /** Tells whether another poll of the worker's key may wait. */
  hasRoom({ key }: WorkerInfo): boolean {
    return this.#open.hasRoom(key.name);
  }

  open({ worker, number, free, waits }: PollRequest): OpenPoll {
    const { promise: attempts, resolve } = Promise.withResolvers<
      readonly HandedAttempt[]
    >();
    const poll: Poll = {
      worker,
      number,
      free: Math.min(free, POLL_ATTEMPTS_MAX),
      waits,
      resolve,
      takesLeft: Infinity,
      isOld: false,
      hasWaited: false,
      asked: [],
      take: null,
    };
    this.#open.add(worker.key.name, 1);
    this.#arrive(poll);
    return {
      attempts,
      keepWaiting: () => {
        poll.waits = true;
        if (this.#waiting.has(poll) && !this.#arrived.has(poll)) this.#wait(poll);
      },
      stopWaiting: () => {
        poll.takesLeft = Math.min(poll.takesLeft, LATE_TAKES_MAX);
        if (!this.#arrived.has(poll)) return this.end(poll);
        // Its match doesn't come if this node has just stopped working.
        this.#options.clock.after(0, () => this.#arrived.delete(poll) && this.#unmatched(poll));
      },
      abandon: () => this.#abandon(poll),
    };
  }

  /** The waiting polls of these fleets, the longest waiting first. */
  waitingIn(fleets: readonly Fleet[]): Iterable<Poll> {
    return this.#waiting.ofFleets(fleets);
  }

  throughputOf(fleet: Fleet): number {
    return this.#balancerOf(fleet).throughput(this.#options.clock.monotonicMs());
  }

  /** Sends those new polls to other nodes whose turn it is, and returns the rest. */
  beforeMatch<Due>(
    due: Due,
    ownJobsFor: (worker: WorkerInfo, due: Due) => OwnJobs | undefined,
  ): ReadonlySet<Poll> {
    if (this.#offers.isEmpty) return this.#arrived;
    for (const poll of this.#arrived) {
      const own = ownJobsFor(poll.worker, due);
      if (own !== undefined) this.#forward(poll, own);
    }
    return this.#arrived;
  }

  afterMatch(): void {
    const arrived = this.#arrived;
    if (arrived.size === 0) return;
    this.#arrived = new Set();
    for (const poll of arrived) this.#unmatched(poll);
  }

  requestOf({ worker, number, free, isOld, hasWaited }: Poll): TakeRequest {
    const id = `${this.#options.self}.${++this.#takes}`;
    return { id, workerId: worker.id, poll: number, free, isOld, hasWaited };
  }

  /** The poll takes from that node, and these will be its attempts (worker.P1). */
  takes(poll: Poll, take: PollTake, answer: Promise<readonly HandedAttempt[]>): void {
    const wasWaiting = this.#leave(poll);
    invariant(wasWaiting && poll.take === null, "only a waiting poll takes");
    poll.takesLeft--;
    poll.take = take;
    this.#taking.set(poll, answer);
    answer.then(
      (attempts) => this.#taken(poll, attempts),
      (error) => this.#takeFailed(poll, take, error),
    );
  }

  /** Answers a waiting poll without attempts. */
  end(poll: Poll): void {
    if (this.#leave(poll)) this.#answer(poll, []);
  }

  /** The node `from` has jobs that could start. True: a poll follows, or a new one will (worker.P3). */
  offered(offer: Offer, from: InstanceId): boolean | Promise<boolean> {
    const { clock, self } = this.#options;
    const received = this.#offers.add(offer, { from, nowMs: clock.monotonicMs() });
    const fleets = this.#waiting.fleets().filter(({ worker }) => takes(worker, offer));
    const followers: Poll[] = [];
    const wanted = Math.min(received.polls, POLLS_MAX);
    for (const poll of this.#waiting.ofFleets(fleets)) {
      if (followers.length >= wanted) break;
      if ((from !== self || poll.isOld) && this.#isFor(poll, received)) followers.push(poll);
    }
    for (const poll of followers) {
      if (offer.needsNewPoll && poll.isOld) this.end(poll);
      else this.#follow(poll, from);
    }
    if (followers.length > 0 || !offer.isContested) return followers.length > 0;
    // A poll whose take brings nothing is still free.
    return new Promise((resolve) => {
      const answers = this.#taking.keys().filter((poll) => this.#isFor(poll, received))
        .map((poll) => this.#taking.get(poll)!.then(({ length }) => length === 0 && resolve(true)));
      void Promise.allSettled(answers).then(() => resolve(false));
    });
  }

  /** Tells whether a node has offered jobs that must run alone, and that this worker takes. */
  hasLoneJobsFor(worker: WorkerInfo): boolean {
    return !this.#offers.isEmpty &&
      this.#offersWhere(({ offer }) => (offer.level ?? 0) >= ALONE_LEVEL && takes(worker, offer))
          .length > 0;
  }

  /** The worker may be in another fleet now, or in none. */
  changed(workerId: string): void {
    this.#restart(this.#waiting.ofWorker(workerId));
  }

  /** The process is no longer held back, so its polls can have the jobs that they have let pass. */
  released(process: string): void {
    const isOfIt = ({ worker }: Poll) => processOf(worker.id) === process;
    for (const poll of this.#taking.keys().filter(isOfIt)) poll.asked.length = 0;
    this.#restart(this.#waiting.all().filter(isOfIt));
    this.#options.match();
  }

  /** Ends the worker's polls up to this number: it has given them up or is silent, although their connections may be open. */
  finished(workerId: string, finishedPoll: number): void {
    for (const poll of this.#waiting.ofWorker(workerId)) {
      if (poll.number <= finishedPoll) this.end(poll);
    }
    for (const poll of this.#taking.keys()) {
      if (poll.worker.id === workerId && poll.number <= finishedPoll) poll.takesLeft = 0;
    }
  }

  /** Ends all polls that wait, and the others after their takes. */
  endAll(): void {
    for (const poll of this.#taking.keys()) poll.takesLeft = 0;
    for (const poll of this.#waiting.all()) this.end(poll);
  }

  #taken(poll: Poll, attempts: readonly HandedAttempt[]): void {
    const { clock, fleetOf } = this.#options;
    this.#taking.delete(poll);
    const fleet = fleetOf(poll.worker.id);
    if (fleet) this.#balancerOf(fleet).count(attempts.length, clock.monotonicMs());
    if (attempts.length > 0) this.#answer(poll, attempts);
    else this.#tryAgain(poll);
  }

  #takeFailed(poll: Poll, take: PollTake, error: unknown): void {
    reportIfBug(error);
    this.#taking.delete(poll);
    this.#offers.drop(({ from }) => from === take.from);
    // It may have started attempts. Their next supervisor knows only the poll, so that must get no others.
    const isLost = error instanceof Fault && error.ambiguous;
    if (isLost && poll.take !== null) return this.#abandon(poll);
    this.#options.abandon(take.from, take.request); // (worker.P2)
    this.#tryAgain(poll);
  }

  #tryAgain(poll: Poll): void {
    poll.take = null;
    if (poll.takesLeft > 0) this.#arrive(poll);
    else this.#answer(poll, []);
  }

  /** Only its first answer counts. */
  #answer(poll: Poll, attempts: readonly HandedAttempt[]): void {
    if (poll.resolve === undefined) return;
    poll.resolve(attempts);
    poll.resolve = undefined;
    this.#open.add(poll.worker.key.name, -1);
  }

  #restart(polls: readonly Poll[]): void {
    for (const poll of polls) {
      this.#leave(poll);
      poll.asked.length = 0;
      this.#arrive(poll);
    }
  }

  #arrive(poll: Poll): void {
    const { fleetOf, match } = this.#options;
    this.#waiting.add(poll, fleetOf(poll.worker.id));
    if (match()) this.#arrived.add(poll);
    else this.#unmatched(poll);
  }

  #leave(poll: Poll): boolean {
    this.#arrived.delete(poll);
    return this.#waiting.delete(poll);
  }

  /** This node has no job for the poll. */
  #unmatched(poll: Poll): void {
    invariant(this.#waiting.has(poll), "an unmatched poll waits");
    if (this.#offers.isEmpty || !this.#forward(poll, undefined)) this.#wait(poll);
  }

  #wait(poll: Poll): void {
    if (poll.takesLeft !== Infinity) return this.end(poll);
    poll.isOld = poll.waits && poll.worker.sdk !== null;
    poll.hasWaited = poll.waits;
  }

  /** Lets the poll follow another node's offer, if it should. */
  #forward(poll: Poll, own: OwnJobs | undefined): boolean {
    const { clock, self, fleetOf, isPeer } = this.#options;
    const fleet = fleetOf(poll.worker.id);
    const offers = this.#offersWhere((one) =>
      isPeer(one.from) && this.#isFor(poll, one) &&
      !(one.offer.level && poll.asked.includes(one.from)) // (worker.P4)
    );
    if (fleet === undefined || offers.length === 0) return false;
    const open = offers.filter(({ polls }) => polls > 0);
    const next = this.#balancerOf(fleet).choose(sourcesOf(offers, fleet), {
      hasJobs: own !== undefined,
      nowMs: clock.monotonicMs(),
    });
    if (next === undefined) return false;
    const fronts = open.map(({ from, offer }) => ({ node: from, front: offer.front }));
    const node = mostUrgent(next, [{ node: self, front: own?.front }, ...fronts]);
    if (node === self) return false;
    const isTooOld = poll.isOld &&
      open.some(({ from, offer }) => from === node && offer.needsNewPoll);
    if (isTooOld) this.end(poll); // (worker.P3)
    else this.#follow(poll, node);
    return true;
  }

  #follow(poll: Poll, from: InstanceId): void {
    const { clock, self, take } = this.#options;
    invariant(from !== self, "this node's own jobs come from its matcher");
    const isUsed = (one: ReceivedOffer) =>
      one.from === from && !(one.offer.needsNewPoll && poll.isOld) && this.#isFor(poll, one);
    for (const one of this.#offersWhere(isUsed)) this.#offers.followed(one, clock.monotonicMs());
    if (!poll.isOld && !poll.asked.includes(from)) poll.asked.push(from);
    const request = this.requestOf(poll);
    this.takes(poll, { from, request }, take(from, request));
  }

  #offersWhere(holds: (received: ReceivedOffer) => boolean): ReceivedOffer[] {
    return this.#offers.where(holds, this.#options.clock.monotonicMs());
  }

  #isFor({ worker }: Poll, { offer, from }: ReceivedOffer): boolean {
    if (!takes(worker, offer) || offer.except?.workerIds.includes(worker.id)) return false;
    const { reservations } = this.#options;
    const { level = 0, process } = offer;
    if (process !== undefined && process !== processOf(worker.id)) return false;
    if (level < ALONE_LEVEL) return !reservations.withholds(worker.id, offer);
    return (reservations.holderOf(worker.id) ?? from) === from;
  }

  #abandon(poll: Poll): void {
    poll.takesLeft = 0;
    this.#leave(poll);
    if (poll.take !== null) {
      const { abandon, lost } = this.#options;
      const { from, request } = poll.take;
      abandon(from, request);
      lost({ id: request.id, from, workerId: poll.worker.id, poll: poll.number });
    }
    poll.take = null;
    this.#answer(poll, []);
  }

  #balancerOf(fleet: Fleet): PollBalancer {
    let balancer = this.#balancers.get(fleet);
    if (!balancer) this.#balancers.set(fleet, balancer = new PollBalancer(this.#options.self));
    return balancer;
  }
}

/** One for each node. */
function sourcesOf(offers: readonly ReceivedOffer[], fleet: Fleet): Source[] {
  const sources = new Map<InstanceId, Source>();
  for (const { from: node, offer, polls } of offers) {
    if (sources.get(node)?.isOpen) continue;
    sources.set(node, { node, throughput: offer.throughputs?.[fleet.id] ?? 0, isOpen: polls > 0 });
  }
  return [...sources.values()];
}
