/**
 * Polls: the polls of remote workers that wait at this node, and the nodes that have announced jobs for them.
 *
 * Intuition: a waiting poll costs nothing. An announcement is passed to the poll that has waited longest, which takes
 * from that node; if more jobs are due there, the node announces them again (takes_driver.ts).
 *
 * Invariants: worker.P1. A poll takes from one node at a time. worker.P2. A take whose attempts may not reach their
 * worker is abandoned, so that they are given back at once. worker.P3. A worker may go without closing its
 * poll. So a library's poll that has waited gets no job that a loss could fail: it is answered without attempts, and
 * the job goes to the poll that follows it.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { ALONE_LEVEL } from "../../actors/job/suspicion.ts";
import { KeyShares } from "./key_shares.ts";
import { POLL_ATTEMPTS_MAX, POLLS_MAX } from "./limits.ts";
import { type DueJobs, type HandedAttempt, processOf, takes, type WorkerInfo } from "./protocol.ts";
import type { Reservations } from "./reservations_driver.ts";
import type { TakeRequest } from "./takes_driver.ts";

/** An announcement that isn't repeated for this long is outdated, ms. */
const ANNOUNCEMENT_KEPT_MS = 5_000;
const DROP_EVERY_MS = 100;
/** Takes that a poll may still try after its time is up: one for each node that may have jobs. */
const LATE_TAKES_MAX = 8;
/** If no new poll has come after this long, twice as many are ended, ms (worker.P3). */
const NEW_POLL_MS = 100;

export interface PollsOptions {
  readonly clock: Clock;
  readonly self: InstanceId;
  readonly take: (from: InstanceId, request: TakeRequest) => Promise<HandedAttempt[]>;
  readonly abandon: (from: InstanceId, request: TakeRequest) => void;
  readonly reservations: Pick<Reservations, "holderOf" | "withholds">;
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
  /** Its time is up: it takes what has been announced, and waits no longer. */
  stopWaiting(): void;
  /** Its answer won't reach the worker (worker.P2). */
  abandon(): void;
}

interface Poll extends PollRequest {
  readonly answer: (attempts: readonly HandedAttempt[]) => void;
  /** Infinity while it may wait. */
  takesLeft: number;
  /** It has waited, and its worker is a library, which polls again after any answer (worker.P3). */
  isOld: boolean;
  /** The take that is under way, or that brought its attempts. */
  take: { readonly from: InstanceId; readonly request: TakeRequest } | null;
}

interface Announcement extends DueJobs {
  readonly from: InstanceId;
  atMs: number;
}

/** One per node. */
export class Polls {
  readonly #options: PollsOptions;
  /** Polls without a take under way, the longest waiting first. */
  readonly #idle = new Set<Poll>();
  /** Announcements that no poll has followed yet, oldest first. */
  readonly #announced = new Map<string, Announcement>();
  readonly #open = new KeyShares(POLLS_MAX);
  #takes = 0;
  #droppedAtMs = -Infinity;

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
      take: null,
    };
    this.#open.add(worker.key.name, 1);
    void attempts.then(() => this.#open.add(worker.key.name, -1));
    this.#continue(poll);
    return {
      attempts,
      stopWaiting: () => {
        poll.takesLeft = Math.min(poll.takesLeft, LATE_TAKES_MAX);
        if (this.#idle.delete(poll)) answer([]);
      },
      abandon: () => this.#abandon(poll),
    };
  }

  /** The node `from` has jobs of this kind that could start. */
  announced({ queue, name, level, needsNewPoll }: DueJobs, from: InstanceId): void {
    const atMs = this.#options.clock.monotonicMs();
    const key = `${from} ${name} ${queue}${needsNewPoll ? ` ${level}` : ""}`;
    const known = this.#announced.get(key);
    if (known !== undefined) return void (known.atMs = atMs);
    const announcement = { queue, name, level, needsNewPoll, from, atMs };
    for (const poll of this.#idle) {
      if (!this.#isFor(poll, announcement)) continue;
      if (needsNewPoll && poll.isOld) break;
      return void this.#take(poll, from);
    }
    this.#dropOutdated(atMs);
    this.#announced.set(key, announcement);
    if (needsNewPoll) this.#renewPolls(key, announcement, 1);
  }

  /** The process is no longer held back, so its polls follow the announcements that they have let pass. */
  released(process: string): void {
    for (const poll of [...this.#idle]) {
      if (processOf(poll.worker.id) === process && this.#idle.delete(poll)) this.#continue(poll);
    }
  }

  /** Ends the worker's polls up to this number: it has given them up or is silent, although their connections may be open. */
  finished(workerId: string, finishedPoll: number): void {
    for (const poll of this.#idle) {
      if (poll.worker.id === workerId && poll.number <= finishedPoll) this.#abandon(poll);
    }
  }

  /** Ends `count` of the polls that could follow the announcement, and more until a new one has (worker.P3). */
  #renewPolls(key: string, announcement: Announcement, count: number): void {
    if (this.#announced.get(key) !== announcement) return;
    const polls = this.#idle.values().filter((poll) => this.#isFor(poll, announcement))
      .take(count).toArray();
    if (polls.length === 0) return;
    for (const poll of polls) if (this.#idle.delete(poll)) this.#continue(poll);
    this.#options.clock.after(NEW_POLL_MS, () => this.#renewPolls(key, announcement, 2 * count));
  }

  #isFor({ worker }: Poll, announcement: Announcement): boolean {
    if (!takes(worker, announcement)) return false;
    const { reservations } = this.#options;
    const { from, level = 0 } = announcement;
    if (level < ALONE_LEVEL) return !reservations.withholds(worker.id, announcement);
    return (reservations.holderOf(worker.id) ?? from) === from;
  }

  #abandon(poll: Poll): void {
    poll.takesLeft = 0;
    this.#idle.delete(poll);
    if (poll.take !== null) this.#options.abandon(poll.take.from, poll.take.request);
    poll.take = null;
    poll.answer([]);
  }

  /** Follows the oldest announcement for the poll, or lets it wait, or ends it. */
  #continue(poll: Poll): void {
    this.#dropOutdated(this.#options.clock.monotonicMs());
    for (const announcement of poll.takesLeft > 0 ? this.#announced.values() : []) {
      if (!this.#isFor(poll, announcement)) continue;
      if (announcement.needsNewPoll && poll.isOld) return poll.answer([]); // (worker.P3)
      return void this.#take(poll, announcement.from);
    }
    if (poll.takesLeft !== Infinity) return poll.answer([]);
    poll.isOld = poll.waits && poll.worker.sdk !== null;
    this.#idle.add(poll);
  }

  /** (worker.P1) */
  async #take(poll: Poll, from: InstanceId): Promise<void> {
    const { self, take, abandon } = this.#options;
    const { worker, number, isOld } = poll;
    this.#idle.delete(poll);
    for (const [key, announcement] of this.#announced) {
      if (announcement.from !== from || announcement.needsNewPoll && isOld) continue;
      if (this.#isFor(poll, announcement)) this.#announced.delete(key);
    }
    const free = Math.min(poll.free, POLL_ATTEMPTS_MAX);
    const id = `${self}.${++this.#takes}`;
    const request = { id, workerId: worker.id, poll: number, free, isOld };
    poll.takesLeft--;
    poll.take = { from, request };
    try {
      const attempts = await take(from, request);
      if (attempts.length > 0) return poll.answer(attempts);
    } catch {
      abandon(from, request); // (worker.P2)
    }
    poll.take = null;
    this.#continue(poll);
  }

  /** Not at every call: hundreds of queues may be announced after each take. */
  #dropOutdated(nowMs: number): void {
    if (nowMs - this.#droppedAtMs < DROP_EVERY_MS) return;
    this.#droppedAtMs = nowMs;
    for (const [key, { atMs }] of this.#announced) {
      if (nowMs - atMs > ANNOUNCEMENT_KEPT_MS) this.#announced.delete(key);
    }
  }
}
