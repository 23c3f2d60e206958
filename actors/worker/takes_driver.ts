/**
 * Takes: the admission control of jobs that wait for a remote worker, on the node that owns them.
 *
 * Intuition: such jobs wait in their handler's lane, which is shut. When its first job could start, the node announces
 * that to all nodes. One that has a waiting poll then asks to take some, which opens the lanes for a moment. So a
 * worker's free slots are offered to one node at a time, and never booked twice.
 *
 * Invariants: worker.T1. A job starts for a worker only within its queue's limits, and takes none of the node's slots.
 * worker.T2. Jobs are announced only if their limits would let one start, or after a full take, so that takes don't come back empty again and
 * again. worker.T3. Every attempt that is started for a take is in its answer, or is given back as never begun.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { baseLane, type DueEntry } from "../../runtime/snapshot.ts";
import type { AdmissionResult } from "../../runtime/wakeups/wake_admission.ts";
import type { Slots } from "../dispatch/slots.ts";
import { queueOfLane } from "../job/codec.ts";
import type { AssignedWorker } from "../job/state.ts";
import { ANSWER_CHARS_MAX, STORE_WAIT_MS } from "./limits.ts";
import { type HandedAttempt, type JobKind, takes, type WorkerInfo } from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";

/** An announcement is repeated after this long, ms: shut lanes are tried again every second. */
const ANNOUNCED_MS = 500;
/** A backlog counts as long when more jobs than this were taken since it was last empty. */
const LONG_AFTER = 32;
/** So many long queues are opened for any take. */
const LONG_QUEUES_MIN = 16;
/**
 * A take is answered when its last job is due, and jobs are woken ahead of their time. So it takes none that is due
 * more than this after its first, ms.
 */
const DUE_SPREAD_MS = 3;

/** A full answer still has this much room, characters, so that small jobs don't wait behind a backlog of large ones. */
const SPARE_CHARS = 64 * 1024;
/** Jobs that are woken for that room at most: their size may not be known yet. */
const SPARE_JOBS_MAX = 16;

/** Tells whether an answer of `total` characters takes an attempt of `chars`. */
function fits(total: number, chars: number): boolean {
  return total < ANSWER_CHARS_MAX || total + chars <= ANSWER_CHARS_MAX + SPARE_CHARS;
}

/** That total with the attempt. The one that fills the answer leaves its spare room. */
function plus(total: number, chars: number): number {
  if (total < ANSWER_CHARS_MAX) return Math.min(total + chars, ANSWER_CHARS_MAX);
  return total + Math.max(chars, SPARE_CHARS / SPARE_JOBS_MAX);
}

/** A node's request for attempts on behalf of a poll. */
export interface TakeRequest {
  /** Unique in the cluster. */
  readonly id: string;
  readonly workerId: string;
  readonly poll: number;
  readonly free: number;
}

export interface TakesOptions {
  readonly clock: Clock;
  /** With the queues' limits, but without the node's (worker.T1). */
  readonly slots: Slots;
  readonly registry: WorkerRegistry;
  /** Opens a lane; without one, only looks for jobs to wake. */
  readonly capacityFreed: (lane?: string) => void;
  readonly announce: (kind: JobKind) => void;
  /** Gives back an attempt that its worker won't get. */
  readonly giveBack: (workerId: string, token: string) => void;
  /** The same for all attempts of a take whose histories are still being read. */
  readonly giveBackUnready: (workerId: string, takeId: string) => void;
}

/** The due jobs of one kind. */
interface Backlog extends JobKind {
  readonly key: string;
  /** Shut for lack of a take, the longest waiting first. */
  readonly lanes: Set<string>;
  announcedAtMs: number;
  /** Jobs taken since a take found none waiting. */
  taken: number;
  /** The size of its last attempt with its history, characters: the guess for the next. */
  chars: number;
}

interface Take {
  readonly request: TakeRequest;
  readonly worker: WorkerInfo;
  free: number;
  /** The expected size of the jobs that were woken for it, and the real size of `attempts`. */
  expectedChars: number;
  chars: number;
  /** Jobs that were woken for it, and are neither in `attempts` nor known not to start. */
  pending: number;
  readonly attempts: HandedAttempt[];
  /** When its first job is due, or was taken if that is later. */
  firstDueMs: number | null;
  /** It has left a job that is due later, or is too large, to the next take, and waits for no more. */
  hasLeftJob: boolean;
  /** Null once it is answered. */
  answer: ((attempts: HandedAttempt[]) => void) | null;
  readonly timer: Timer;
}

/** One per node. */
export class Takes {
  readonly #options: TakesOptions;
  /** Those that have waited longest for a take come first. */
  readonly #backlogs = new Map<string, Backlog>();
  /** Takes that are not answered yet, by id. */
  readonly #takes = new ChurnMap<string, Take>();
  /** Those of them for which jobs may be woken. */
  #open: Take[] = [];
  readonly #announcing: Backlog[] = [];
  /** Jobs that are being woken. */
  readonly #woken = new ChurnMap<ActorId, { take: Take; backlog: Backlog; lane: string }>();

  constructor(options: TakesOptions) {
    this.#options = options;
    options.registry.onChange(({ state }) => {
      if (state === "working") return;
      for (const [key, { name, queue }] of this.#backlogs) {
        if (!options.registry.serves(name, queue)) this.#backlogs.delete(key);
      }
    });
  }

  /** Admits a job of the lane of the handler `name`; undefined: no worker takes such jobs. */
  reserve(entry: DueEntry, name: string): AdmissionResult | undefined {
    const { clock, slots, registry } = this.#options;
    const queue = queueOfLane(entry.lane) ?? "";
    if (!registry.serves(name, queue)) return undefined;
    const backlog = this.#backlogOf({ queue, name });
    const take = this.#takeFor(entry, backlog);
    const lane = baseLane(entry.lane);
    if (take !== undefined || clock.monotonicMs() - backlog.announcedAtMs >= ANNOUNCED_MS) {
      const room = slots.reserve({ ...entry, lane });
      if (room !== "held") return room;
      if (take !== undefined) return this.#admit(entry, { take, backlog, lane });
      slots.settled(entry.id);
      this.#announce(backlog); // (worker.T2)
    }
    backlog.lanes.add(entry.lane);
    return "no-lane";
  }

  /** The worker for which this job is being woken, if any. */
  workerOf(id: ActorId): AssignedWorker | undefined {
    const woken = this.#woken.get(id);
    if (woken === undefined) return undefined;
    const { worker, request } = woken.take;
    const isLimited = this.#options.slots.countsAttempts(woken.lane);
    return { id: worker.id, leaseMs: worker.leaseMs, poll: request.poll, isLimited };
  }

  /**
   * The job's start is committed. Returns the id of its take, and the function to call with its attempt, or with
   * undefined if that has ended before it was ready.
   */
  started(id: ActorId): { takeId: string; ready: (attempt?: HandedAttempt) => void } | undefined {
    const woken = this.#woken.get(id);
    if (woken === undefined) return undefined;
    this.#woken.delete(id);
    const { take, backlog } = woken;
    const ready = (attempt?: HandedAttempt) => {
      if (attempt !== undefined) this.#add(take, { attempt, backlog });
      this.#settled(take);
    };
    return { takeId: take.request.id, ready };
  }

  /** The wake-up of a job has ended. If it didn't start, returns the lane whose slot is free again. */
  wakeEnded({ id }: DueEntry): string | undefined {
    const woken = this.#woken.get(id);
    if (woken === undefined) return undefined;
    this.#woken.delete(id);
    this.#settled(woken.take);
    return this.#options.slots.settled(id);
  }

  /** Starts due jobs for a poll, and resolves with their attempts. */
  take(request: TakeRequest): Promise<HandedAttempt[]> {
    const { clock, registry, capacityFreed } = this.#options;
    const worker = registry.get(request.workerId)?.worker;
    if (worker === undefined) return Promise.resolve([]);
    return new Promise((answer) => {
      const take: Take = {
        request,
        worker,
        free: request.free,
        expectedChars: 0,
        chars: 0,
        pending: 0,
        attempts: [],
        firstDueMs: null,
        hasLeftJob: false,
        answer,
        timer: clock.after(STORE_WAIT_MS, () => this.#answer(take)),
      };
      this.#takes.set(request.id, take);
      this.#open.push(take);
      // The asking node has used up these announcements.
      for (const backlog of this.#backlogsOf(worker)) {
        backlog.announcedAtMs = -Infinity;
        if (backlog.lanes.size === 0) backlog.taken = 0;
      }
      this.#openLanes(take);
      capacityFreed();
      this.#closeWhenQuiet(take);
    });
  }

  /** Nobody waits for the answer to this take any more. Attempts that it has already are given back by their leases. */
  abandon(takeId: string): void {
    const take = this.#takes.get(takeId);
    if (take !== undefined) this.#answer(take);
  }

  #takeFor({ wakeAtMs }: DueEntry, backlog: Backlog): Take | undefined {
    for (const take of this.#open) {
      if (!takes(take.worker, backlog)) continue;
      const isDue = wakeAtMs <= (take.firstDueMs ?? Infinity) + DUE_SPREAD_MS ||
        wakeAtMs <= this.#options.clock.wallMs();
      if (isDue && fits(take.expectedChars, backlog.chars)) return take;
      take.hasLeftJob = true;
    }
  }

  #admit(
    { id, wakeAtMs }: DueEntry,
    woken: { take: Take; backlog: Backlog; lane: string },
  ): "held" {
    const { take, backlog } = woken;
    take.firstDueMs ??= Math.max(wakeAtMs, this.#options.clock.wallMs());
    this.#woken.set(id, woken);
    if (this.#backlogs.size > 1 && this.#backlogs.delete(backlog.key)) {
      this.#backlogs.set(backlog.key, backlog);
    }
    backlog.taken++;
    take.pending++;
    take.expectedChars = plus(take.expectedChars, backlog.chars);
    if (--take.free > 0 && fits(take.expectedChars, 1)) return "held";
    this.#close(take);
    // There are probably more, and the next poll needn't wait until that is certain.
    if (backlog.lanes.size === 0) this.#announce(backlog);
    return "held";
  }

  /** (worker.T3) */
  #add(take: Take, { attempt, backlog }: { attempt: HandedAttempt; backlog: Backlog }): void {
    const { payload, parents = "", checkpoint = "", historyChars = 0 } = attempt;
    backlog.chars = payload.length + parents.length + checkpoint.length + historyChars;
    if (take.answer === null || !fits(take.chars, backlog.chars)) {
      return this.#options.giveBack(take.worker.id, attempt.token);
    }
    take.chars = plus(take.chars, backlog.chars);
    take.attempts.push(attempt);
    if (take.chars !== ANSWER_CHARS_MAX) return;
    // It has just become full, and doesn't wait for further histories to be read.
    this.#options.clock.after(0, () => {
      this.#answer(take);
      this.#options.giveBackUnready(take.worker.id, take.request.id);
    });
  }

  #settled(take: Take): void {
    if (--take.pending === 0 && !this.#open.includes(take)) this.#answer(take);
  }

  /**
   * Opens as many lanes of each kind as the take has room for, because a queue may have thousands of keys. Likewise
   * for long queues, of which there may be hundreds; short ones always get their chance.
   */
  #openLanes(take: Take): boolean {
    const waiting = this.#backlogsOf(take.worker).filter(({ lanes }) => lanes.size > 0);
    const [queues, long] = [new Set<string>(), new Set<string>()];
    for (const { queue, taken } of waiting) {
      if (taken <= LONG_AFTER) queues.add(queue);
      else if (long.size < Math.max(take.free, LONG_QUEUES_MIN)) long.add(queue);
    }
    for (const { queue, lanes } of waiting) {
      if (!queues.has(queue) && !long.has(queue)) continue;
      let left = take.free;
      for (const lane of lanes) {
        if (left-- === 0) break;
        lanes.delete(lane);
        this.#options.capacityFreed(lane);
      }
    }
    return waiting.length > 0;
  }

  /** A take is open as long as each turn of the event loop brings it a job. */
  #closeWhenQuiet(take: Take): void {
    const { free } = take;
    this.#options.clock.after(0, () => {
      if (!this.#open.includes(take)) return;
      const goesOn = !take.hasLeftJob && (this.#openLanes(take) || take.free < free);
      if (goesOn) return this.#closeWhenQuiet(take);
      this.#close(take);
      if (take.pending === 0) this.#answer(take);
    });
  }

  #close(take: Take): void {
    if (!this.#open.includes(take)) return;
    this.#open = this.#open.filter((other) => other !== take);
    for (const backlog of this.#backlogsOf(take.worker)) {
      if (backlog.lanes.size > 0) this.#announce(backlog);
    }
  }

  #answer(take: Take): void {
    this.#close(take);
    this.#takes.delete(take.request.id);
    take.timer.cancel();
    take.answer?.(take.attempts);
    take.answer = null;
  }

  /** Not at once: the answer may be a take, which must not open lanes while they are being served. */
  #announce(backlog: Backlog): void {
    backlog.announcedAtMs = this.#options.clock.monotonicMs();
    if (this.#announcing.push(backlog) > 1) return;
    queueMicrotask(() => {
      for (const { queue, name } of this.#announcing.splice(0)) {
        this.#options.announce({ queue, name });
      }
    });
  }

  #backlogOf({ queue, name }: JobKind): Backlog {
    const key = `${name} ${queue}`;
    let backlog = this.#backlogs.get(key);
    if (backlog === undefined) {
      backlog = {
        key,
        queue,
        name,
        lanes: new Set(),
        announcedAtMs: -Infinity,
        taken: 0,
        chars: 0,
      };
      this.#backlogs.set(key, backlog);
    }
    return backlog;
  }

  #backlogsOf(worker: WorkerInfo): Backlog[] {
    const backlogs: Backlog[] = [];
    for (const [key, backlog] of this.#backlogs) {
      if (takes(worker, backlog)) backlogs.push(backlog);
      // Queues come and go.
      if (backlog.lanes.size === 0 && this.#backlogs.size > BACKLOGS_KEPT) {
        this.#backlogs.delete(key);
      }
    }
    return backlogs;
  }
}

/** Beyond this many, backlogs without lanes are dropped, and with them their guess of a size. */
const BACKLOGS_KEPT = 100;
