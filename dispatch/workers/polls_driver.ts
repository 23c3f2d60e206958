/**
 * Polls: the polls of remote workers that wait at this node, and the nodes that have announced jobs for them.
 *
 * Intuition: a waiting poll costs nothing. An announcement is passed to the polls that have waited longest, which take
 * from that node; if more jobs are due there, the node announces them again (worker_dispatcher_driver.ts). Nodes that have jobs take
 * turns.
 *
 * Invariants: worker.P1. A poll takes from one node at a time. worker.P2. A take whose attempts may not reach their
 * worker is abandoned, so that they are given back at once. worker.P3. A worker may go without closing its
 * poll. So a library's poll that has waited gets no job that a loss could fail: it is answered without attempts, and
 * the job goes to the poll that follows it. worker.P4. Not every worker has room for suspects, so every new poll asks for them once.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { ALONE_LEVEL } from "../../actors/job/suspicion.ts";
import { KeyShares } from "./key_shares.ts";
import { POLL_ATTEMPTS_MAX, POLLS_MAX } from "./limits.ts";
import {
  type Announcement,
  type HandedAttempt,
  type LostTake,
  processOf,
  takes,
  type WorkerInfo,
} from "./protocol.ts";
import type { Reservations } from "./reservations_driver.ts";
import type { TakeRequest } from "./take_driver.ts";

/** An announcement that isn't repeated for this long is outdated, ms. */
const ANNOUNCEMENT_KEPT_MS = 2_500;
/** The same after a take has followed it: its node has no more jobs, or hangs. */
const FOLLOWED_KEPT_MS = 100;
/** Takes that a poll may still try after its time is up: one for each node that may have jobs. */
const LATE_TAKES_MAX = 8;
/** If no new poll has come after this long, twice as many are ended, ms (worker.P3). */
const NEW_POLL_MS = 100;

export interface PollsOptions {
  readonly clock: Clock;
  readonly self: InstanceId;
  readonly take: (from: InstanceId, request: TakeRequest) => Promise<HandedAttempt[]>;
  readonly abandon: (from: InstanceId, request: TakeRequest) => void;
  /** For when `abandon` doesn't arrive. */
  readonly lost: (take: LostTake) => void;
  readonly reservations: Pick<Reservations, "holderOf" | "withholds">;
  /** The polls of a paused worker wait, and follow no announcement. */
  readonly isPaused: (workerId: string) => boolean;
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
  /** Its time is up: it takes what has been announced, and waits no longer. */
  stopWaiting(): void;
  /** Its answer won't reach the worker (worker.P2). */
  abandon(): void;
}

interface Poll extends PollRequest {
  waits: boolean;
  readonly answer: (attempts: readonly HandedAttempt[]) => void;
  /** Infinity while it may wait. */
  takesLeft: number;
  /** It has waited, and its worker is a library, which polls again after any answer (worker.P3). */
  isOld: boolean;
  hasWaited: boolean;
  /** The nodes that it has taken from (worker.P4). */
  readonly asked: InstanceId[];
  /** The take that is under way, or that brought its attempts. */
  take: { readonly from: InstanceId; readonly request: TakeRequest } | null;
}

/** An announcement that this node has got. */
interface Call {
  readonly jobs: Announcement;
  readonly from: InstanceId;
  /** Polls that may still follow it. */
  polls: number;
  /** Monotonic, ms. */
  untilMs: number;
}

/** One per node. */
export class Polls {
  readonly #options: PollsOptions;
  /** Polls without a take under way, the longest waiting first. */
  readonly #idle = new Set<Poll>();
  /** Those that were followed longest ago come first. */
  readonly #calls = new Map<string, Call>();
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
    const { promise: attempts, resolve: answer } = Promise.withResolvers<
      readonly HandedAttempt[]
    >();
    const poll: Poll = {
      worker,
      number,
      free,
      waits,
      answer,
      takesLeft: Infinity,
      isOld: false,
      hasWaited: false,
      asked: [],
      take: null,
    };
    this.#open.add(worker.key.name, 1);
    void attempts.then(() => this.#open.add(worker.key.name, -1));
    this.#continue(poll);
    return {
      attempts,
      keepWaiting: () => {
        poll.waits = true;
        if (this.#idle.delete(poll)) this.#continue(poll);
      },
      stopWaiting: () => {
        poll.takesLeft = Math.min(poll.takesLeft, LATE_TAKES_MAX);
        if (this.#idle.delete(poll)) answer([]);
      },
      abandon: () => this.#abandon(poll),
    };
  }

  /** The node `from` has jobs of this kind that could start. */
  announced(jobs: Announcement, from: InstanceId): void {
    const { queue, name, level, needsNewPoll, polls = 1, process } = jobs;
    const nowMs = this.#options.clock.monotonicMs();
    const key = `${from} ${name} ${queue}${needsNewPoll ? ` ${level} ${process}` : ""}`;
    const call = { jobs, from, polls, untilMs: nowMs + ANNOUNCEMENT_KEPT_MS };
    if (!this.#calls.has(key)) this.#dropOutdated(nowMs);
    this.#calls.set(key, call);
    this.#wake(key, call, polls);
  }

  /** Tells whether a node has announced jobs that must run alone, and that this worker takes. */
  hasLoneJobsFor(worker: WorkerInfo): boolean {
    for (const { jobs } of this.#calls.values()) {
      if ((jobs.level ?? 0) >= ALONE_LEVEL && takes(worker, jobs)) return true;
    }
    return false;
  }

  /** The process is no longer held back, so its polls follow the announcements that they have let pass. */
  released(process: string): void {
    for (const poll of [...this.#idle]) {
      if (processOf(poll.worker.id) !== process || !this.#idle.delete(poll)) continue;
      poll.asked.length = 0;
      this.#continue(poll);
    }
  }

  /** Ends the worker's polls up to this number: it has given them up or is silent, although their connections may be open. */
  finished(workerId: string, finishedPoll: number): void {
    for (const poll of this.#idle) {
      if (poll.worker.id === workerId && poll.number <= finishedPoll) this.#abandon(poll);
    }
  }

  /** Ends all polls that wait. */
  endAll(): void {
    for (const poll of this.#idle) this.#abandon(poll);
  }

  /** Lets `count` waiting polls follow the call. If it needs new ones, it ends more until one has come (worker.P3). */
  #wake(key: string, call: Call, count: number): void {
    const woken: Poll[] = [];
    for (const poll of this.#idle) if (this.#isFor(poll, call) && woken.push(poll) === count) break;
    const { polls } = call;
    for (const poll of woken) if (this.#idle.delete(poll)) this.#follow(poll, call);
    if (woken.length === 0 || call.polls < polls) return;
    this.#options.clock.after(NEW_POLL_MS, () => {
      if (this.#calls.get(key) === call && call.polls === polls) this.#wake(key, call, 2 * count);
    });
  }

  #isFor({ worker }: Poll, { jobs, from }: Call): boolean {
    if (!takes(worker, jobs) || this.#options.isPaused(worker.id)) return false;
    const { reservations } = this.#options;
    const { level = 0, process } = jobs;
    if (process !== undefined && process !== processOf(worker.id)) return false;
    if (level < ALONE_LEVEL) return !reservations.withholds(worker.id, jobs);
    return (reservations.holderOf(worker.id) ?? from) === from;
  }

  #abandon(poll: Poll): void {
    poll.takesLeft = 0;
    this.#idle.delete(poll);
    if (poll.take !== null) {
      const { self, abandon, lost } = this.#options;
      const { from, request } = poll.take;
      abandon(from, request);
      if (from !== self) {
        lost({ id: request.id, from, workerId: poll.worker.id, poll: poll.number });
      }
    }
    poll.take = null;
    poll.answer([]);
  }

  /** Follows the oldest announcement for the poll, or lets it wait, or ends it. */
  #continue(poll: Poll): void {
    this.#dropOutdated(this.#options.clock.monotonicMs());
    for (const call of poll.takesLeft > 0 ? this.#calls.values() : []) {
      const isOpen = call.jobs.level ? !poll.asked.includes(call.from) : true; // (worker.P4)
      if (isOpen && this.#isFor(poll, call)) return this.#follow(poll, call);
    }
    if (poll.takesLeft !== Infinity) return poll.answer([]);
    poll.isOld = poll.waits && poll.worker.sdk !== null;
    poll.hasWaited = poll.waits;
    this.#idle.add(poll);
  }

  #follow(poll: Poll, { jobs, from }: Call): void {
    if (jobs.needsNewPoll && poll.isOld) poll.answer([]); // (worker.P3)
    else void this.#take(poll, from);
  }

  /** (worker.P1) */
  async #take(poll: Poll, from: InstanceId): Promise<void> {
    const { clock, self, take, abandon } = this.#options;
    const { worker, number, isOld, hasWaited } = poll;
    for (const [key, call] of [...this.#calls]) {
      const { needsNewPoll, level } = call.jobs;
      if (call.from !== from || needsNewPoll && isOld || !this.#isFor(poll, call)) continue;
      this.#calls.delete(key);
      if (--call.polls > 0 || level) this.#calls.set(key, call);
      if (!level) call.untilMs = Math.min(call.untilMs, clock.monotonicMs() + FOLLOWED_KEPT_MS);
    }
    if (!isOld && !poll.asked.includes(from)) poll.asked.push(from);
    const free = Math.min(poll.free, POLL_ATTEMPTS_MAX);
    const id = `${self}.${++this.#takes}`;
    const request = { id, workerId: worker.id, poll: number, free, isOld, hasWaited };
    poll.takesLeft--;
    poll.take = { from, request };
    try {
      const attempts = await take(from, request);
      if (attempts.length > 0) return poll.answer(attempts);
    } catch (error) {
      // It may have started attempts. Their next supervisor knows only the poll, so that must get no others.
      const isLost = error instanceof Fault && error.ambiguous;
      if (isLost && poll.take !== null) return this.#abandon(poll);
      abandon(from, request); // (worker.P2)
    }
    poll.take = null;
    this.#continue(poll);
  }

  #dropOutdated(nowMs: number): void {
    for (const [key, { untilMs }] of this.#calls) if (untilMs < nowMs) this.#calls.delete(key);
  }
}
