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
 * worker.T4. A take leaves the backlogs alone that its worker may not get (trials_driver.ts), or it would follow their
 * announcements again and again.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { baseLane, type DueEntry } from "../../runtime/snapshot.ts";
import type { NoRoom, Run } from "../../runtime/wakeups/wake_admission.ts";
import type { Reservation } from "../runner.ts";
import type { Slots } from "../slots.ts";
import { isAtMostOnceLane, levelOfLane, queueOfLane } from "../../actors/job/codec.ts";
import { ALONE_LEVEL } from "../../actors/job/suspicion.ts";
import type { Leases } from "./leases_driver.ts";
import { ANSWER_CHARS_MAX, STORE_WAIT_MS } from "./limits.ts";
import { type DueJobs, type HandedAttempt, processOf, takes, type WorkerInfo } from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";
import type { Reservations } from "./reservations_driver.ts";
import type { Trials } from "./trials_driver.ts";

/** An announcement is repeated after this long, ms: shut lanes are tried again every second. */
const ANNOUNCED_MS = 500;
/** So a job that hasn't been tried for this long no longer waits, or its limits keep it back, ms. */
const TRIED_MS = 2_500;
/** A backlog counts as long when more jobs than this were taken since it was last empty. */
const LONG_AFTER = 32;
/** A take opens so many long queues at a time. */
const LONG_QUEUES_MAX = 16;
/** Beyond this many backlogs, a take begins by dropping empty ones, and with them their guess of a size. */
const BACKLOGS_KEPT = 100;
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
  /** The poll has waited, so its worker may have gone (worker.P3). */
  readonly isOld?: boolean;
}

export interface TakesOptions {
  readonly clock: Clock;
  /** With the queues' limits, but without the node's (worker.T1). */
  readonly slots: Slots;
  readonly registry: WorkerRegistry;
  readonly trials: Pick<Trials, "allows" | "admit" | "begin" | "end">;
  readonly reservations: Pick<Reservations, "consider">;
  /** Opens a lane; without one, only looks for jobs to wake. */
  readonly capacityFreed: (lane?: string) => void;
  /** A slot is free again in this lane. */
  readonly slotFreed: (lane: string) => void;
  readonly announce: (jobs: DueJobs) => void;
  /** The start of a job that was taken is committed. */
  readonly started: Leases["start"];
  /** Gives back an attempt that its worker won't get. */
  readonly giveBack: (workerId: string, token: string) => void;
  /** The same for all attempts of a take whose histories are still being read. */
  readonly giveBackUnready: (workerId: string, takeId: string) => void;
}

/** The due jobs of one kind. */
interface Backlog extends DueJobs {
  readonly key: string;
  readonly level: number;
  /** For jobs that must run alone: when one last could have started, but for a worker (monotonic, ms). */
  triedAtMs: number;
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
  /** The backlogs that its worker could not get when it began (worker.T4). */
  readonly barred: readonly Backlog[];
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

/** Jobs of one lane that are being woken for a take. */
interface Woken {
  readonly take: Take;
  readonly backlog: Backlog;
  left: number;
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
  readonly #woken = new Set<Woken>();

  constructor(options: TakesOptions) {
    this.#options = options;
    options.registry.onChange(({ state }) => {
      if (state === "working") return;
      for (const [key, { name, queue }] of this.#backlogs) {
        if (!options.registry.serves(name, queue)) this.#backlogs.delete(key);
      }
    });
  }

  /** Admits jobs of the lane of the handler `name`; undefined: no worker takes such jobs. */
  reserve(run: Run, name: string): Reservation | NoRoom | undefined {
    const { clock, slots, registry } = this.#options;
    const [first] = run;
    const queue = queueOfLane(first.lane) ?? "";
    if (!registry.serves(name, queue)) return undefined;
    const backlog = this.#backlogOf(first.lane, { queue, name });
    const take = this.#takeFor(first, backlog);
    const lane = baseLane(first.lane);
    const isAlone = backlog.level >= ALONE_LEVEL;
    const mayAnnounce = take !== undefined ||
      clock.monotonicMs() - backlog.announcedAtMs >= ANNOUNCED_MS;
    if (mayAnnounce || isAlone) {
      const isTaken = take !== undefined && !(backlog.needsNewPoll && take.request.isOld);
      const count = slots.reserve(lane, isTaken ? this.#roomIn(take, { run, backlog }) : 1);
      if (typeof count === "string") return count;
      if (isTaken) return this.#admit(first, { take, backlog, count });
      slots.settled(lane);
      if (isAlone) backlog.triedAtMs = clock.monotonicMs();
      if (mayAnnounce) this.#announce(backlog); // (worker.T2)
      // Later jobs must not overtake this one while its worker polls again.
      if (take !== undefined) this.#finish(take);
    }
    backlog.lanes.add(first.lane);
    return "no-lane";
  }

  /** This node's jobs of the highest level that wait to run alone, of those that the worker takes. */
  aloneFor(worker: WorkerInfo): DueJobs | undefined {
    return this.#highestAlone(this.#backlogsOf(worker));
  }

  /** A worker may have room for a suspect now. */
  announceSuspects(): void {
    for (const backlog of this.#backlogs.values()) {
      if (backlog.level > 0 && backlog.lanes.size > 0) this.#announce(backlog);
    }
  }

  /** The kinds of the jobs that are being woken for the workers of this process. */
  wokenFor(process: string): DueJobs[] {
    return [...this.#woken].filter(({ take }) => processOf(take.worker.id) === process)
      .flatMap(({ backlog, left }) => new Array<DueJobs>(left).fill(backlog));
  }

  /** Starts due jobs for a poll, and resolves with their attempts. */
  take(request: TakeRequest): Promise<HandedAttempt[]> {
    const { clock, registry, capacityFreed, trials, reservations } = this.#options;
    const worker = registry.get(request.workerId)?.worker;
    if (worker === undefined) return Promise.resolve([]);
    const backlogs = this.#backlogsOf(worker);
    const jobs = this.#highestAlone(backlogs);
    if (jobs && !request.isOld) reservations.consider(worker, { free: request.free, jobs });
    return new Promise((answer) => {
      const take: Take = {
        request,
        worker,
        free: request.free,
        barred: backlogs.filter((jobs) => !trials.allows(worker.id, jobs)),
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
      for (const backlog of backlogs) {
        if (take.barred.includes(backlog)) continue;
        backlog.announcedAtMs = -Infinity;
        if (backlog.lanes.size > 0) continue;
        backlog.taken = 0;
        // Only here: later in a take, a long backlog also looks empty while its lanes are open.
        if (this.#backlogs.size > BACKLOGS_KEPT) this.#backlogs.delete(backlog.key);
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
      if (!this.#options.trials.allows(take.worker.id, backlog)) continue;
      const isDue = wakeAtMs <= (take.firstDueMs ?? Infinity) + DUE_SPREAD_MS ||
        wakeAtMs <= this.#options.clock.wallMs();
      if (isDue && fits(take.expectedChars, backlog.chars)) return take;
      take.hasLeftJob = true;
    }
  }

  /** How many jobs of `run` the take has room for; it has for the first. Suspects are admitted one by one. */
  #roomIn(take: Take, { run, backlog }: { run: Run; backlog: Backlog }): number {
    const nowMs = this.#options.clock.wallMs();
    const firstDueMs = take.firstDueMs ?? Math.max(run[0].wakeAtMs, nowMs);
    const untilMs = Math.max(firstDueMs + DUE_SPREAD_MS, nowMs);
    const most = backlog.level > 0 ? 1 : Math.min(run.length, take.free);
    let count = 1;
    for (let chars = take.expectedChars; count < most; count++) {
      chars = plus(chars, backlog.chars);
      if (run[count]!.wakeAtMs > untilMs || !fits(chars, Math.max(1, backlog.chars))) break;
    }
    return count;
  }

  #admit(
    first: DueEntry,
    { take, backlog, count }: { take: Take; backlog: Backlog; count: number },
  ): Reservation {
    take.firstDueMs ??= Math.max(first.wakeAtMs, this.#options.clock.wallMs());
    if (backlog.level > 0) {
      backlog.triedAtMs = -Infinity;
      this.#options.trials.admit(first.id, { workerId: take.worker.id, level: backlog.level });
    }
    if (this.#backlogs.size > 1 && this.#backlogs.delete(backlog.key)) {
      this.#backlogs.set(backlog.key, backlog);
    }
    backlog.taken += count;
    take.pending += count;
    take.free -= count;
    for (let at = 0; at < count; at++) take.expectedChars = plus(take.expectedChars, backlog.chars);
    if (take.free === 0 || !fits(take.expectedChars, 1)) {
      this.#close(take);
      // There are probably more, and the next poll needn't wait until that is certain.
      if (backlog.lanes.size === 0) this.#announce(backlog);
    }
    return this.#reservation(first.lane, { take, backlog, left: count });
  }

  #reservation(dueIn: string, woken: Woken): Reservation {
    const { slots, trials, started, slotFreed } = this.#options;
    const { take, backlog } = woken;
    const lane = baseLane(dueIn);
    const { id, leaseMs } = take.worker;
    const worker = { id, leaseMs, poll: take.request.poll, isLimited: slots.countsAttempts(lane) };
    const ready = (attempt?: HandedAttempt) => {
      if (attempt !== undefined) this.#add(take, { attempt, backlog });
      this.#settled(take);
    };
    const terms = { worker, lane, queue: backlog.queue, takeId: take.request.id, ready };
    const over = () => --woken.left === 0 && this.#woken.delete(woken);
    this.#woken.add(woken);
    return {
      count: woken.left,
      start: { kind: "start", lane: dueIn, worker },
      run: (effect) => {
        over();
        if (effect.trialMs !== undefined) trials.begin(effect.order.key.jobId, effect.trialMs);
        started(effect, terms);
      },
      release: (entry) => {
        over();
        trials.end(entry.id);
        this.#settled(take);
        slots.settled(lane);
        slotFreed(lane);
      },
    };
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
   * Opens as many lanes of each kind as the take has room for, because a queue may have thousands of keys, and only
   * some of the long queues, of which there may be hundreds; short ones always get their chance.
   */
  #openLanes(take: Take): boolean {
    const { trials } = this.#options;
    const waiting = this.#waitingFor(take)
      .filter((jobs) => trials.allows(take.worker.id, jobs));
    const [queues, long] = [new Set<string>(), new Set<string>()];
    for (const { queue, taken } of waiting) {
      if (taken <= LONG_AFTER) queues.add(queue);
      else if (long.size < LONG_QUEUES_MAX) long.add(queue);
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
      if (goesOn) this.#closeWhenQuiet(take);
      else this.#finish(take);
    });
  }

  #finish(take: Take): void {
    this.#close(take);
    if (take.pending === 0) this.#answer(take);
  }

  #close(take: Take): void {
    if (!this.#open.includes(take)) return;
    this.#open = this.#open.filter((other) => other !== take);
    for (const backlog of this.#waitingFor(take)) this.#announce(backlog);
  }

  /** (worker.T4) */
  #waitingFor({ worker, barred }: Take): Backlog[] {
    return this.#backlogsOf(worker).filter((one) => one.lanes.size > 0 && !barred.includes(one));
  }

  #highestAlone(backlogs: readonly Backlog[]): Backlog | undefined {
    let highest: Backlog | undefined;
    for (const backlog of backlogs) {
      if (backlog.level < (highest?.level ?? ALONE_LEVEL)) continue;
      if (this.#options.clock.monotonicMs() - backlog.triedAtMs < TRIED_MS) highest = backlog;
    }
    return highest;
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
      for (const { queue, name, level, needsNewPoll } of this.#announcing.splice(0)) {
        this.#options.announce(
          needsNewPoll ? { queue, name, level, needsNewPoll } : { queue, name },
        );
      }
    });
  }

  #backlogOf(lane: string, { queue, name }: DueJobs): Backlog {
    const level = levelOfLane(lane);
    const needsNewPoll = level > 0 || isAtMostOnceLane(lane) || undefined;
    const key = needsNewPoll ? `${name} ${queue} ${level}` : `${name} ${queue}`;
    let backlog = this.#backlogs.get(key);
    if (backlog === undefined) {
      backlog = {
        key,
        queue,
        name,
        level,
        needsNewPoll,
        triedAtMs: -Infinity,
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
    return [...this.#backlogs.values()].filter((backlog) => takes(worker, backlog));
  }
}
