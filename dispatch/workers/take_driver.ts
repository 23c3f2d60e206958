/**
 * Take: one request of a poll for attempts, on the node that owns their jobs: which jobs fit into its answer, and when
 * that is complete.
 *
 * Invariant: worker.T3. Every attempt that is started for a take is in its answer, or is given back as never begun.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import { pushed } from "../../runtime/memory/short_lists.ts";
import type { Run } from "../../runtime/wakeups/wake_admission.ts";
import { NOT_READY, SURPLUS } from "./lease_driver.ts";
import type { Leases } from "./leases_driver.ts";
import { ANSWER_CHARS_MAX } from "./limits.ts";
import type { HandedAttempt, WorkerInfo } from "./protocol.ts";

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

/** The size of an attempt with its history, characters. */
export function charsOf(attempt: HandedAttempt): number {
  const { payload, parents = "", checkpoint = "", historyChars = 0 } = attempt;
  return payload.length + parents.length + checkpoint.length + historyChars;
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
  /** The same, also if its worker is no library. */
  readonly hasWaited?: boolean;
}

export interface TakeParts {
  readonly clock: Clock;
  readonly leases: Pick<Leases, "giveBack" | "giveBackUnready" | "storeTimeouts">;
  readonly worker: WorkerInfo;
}

export class Take {
  readonly worker: WorkerInfo;
  /** Jobs may be woken for it. */
  isOpen = true;
  /** The jobs that were woken for it: in all, and by the name of their tightest limit. */
  woken = 0;
  wokenUnder: Map<string, number> | undefined;
  readonly #parts: TakeParts;
  readonly #answer = Promise.withResolvers<HandedAttempt[]>();
  #timer: Timer | undefined;
  /** Null once it is answered. */
  #attempts: HandedAttempt[] | null = [];
  /** The expected size of the jobs that were woken for it, and the real size of its attempts. */
  #expectedChars = 0;
  #chars = 0;
  /** Jobs that were woken for it, and are neither among its attempts nor known not to start. */
  #pending = 0;
  /** When its first job is due, or was taken if that is later. */
  #firstDueMs: number | undefined;

  constructor(readonly request: TakeRequest, parts: TakeParts) {
    this.worker = parts.worker;
    this.#parts = parts;
  }

  /** Its attempts, after `STORE_WAIT_MS` at the latest. */
  attempts(): Promise<HandedAttempt[]> {
    if (this.#attempts !== null) {
      this.#timer ??= this.#parts.leases.storeTimeouts.set(() => this.answer());
    }
    return this.#answer.promise;
  }

  /** How many jobs of `run` fit into the answer, if each has `chars`. The first job of a take always does. */
  roomFor(run: Run, chars: number): number {
    const nowMs = this.#parts.clock.wallMs();
    const firstDueMs = this.#firstDueMs ?? Math.max(run[0].wakeAtMs, nowMs);
    const untilMs = Math.max(firstDueMs + DUE_SPREAD_MS, nowMs);
    let count = 0;
    for (let total = this.#expectedChars; count < run.length; count++) {
      if (run[count]!.wakeAtMs > untilMs || !fits(total, Math.max(1, chars))) break;
      total = plus(total, chars);
    }
    return count;
  }

  /** The first `count` jobs of `run` are woken for it. {@link settled} follows for each. */
  expect([first]: Run, { count, chars }: { count: number; chars: number }): void {
    this.#firstDueMs ??= Math.max(first.wakeAtMs, this.#parts.clock.wallMs());
    this.woken += count;
    this.#pending += count;
    for (let at = 0; at < count; at++) this.#expectedChars = plus(this.#expectedChars, chars);
  }

  /** One of these jobs has started, with this attempt, or won't. */
  settled(attempt?: HandedAttempt): void {
    if (attempt !== undefined) this.#add(attempt);
    if (--this.#pending === 0 && !this.isOpen) this.answer();
  }

  /** No more jobs are woken for it. */
  close(): void {
    this.isOpen = false;
    if (this.#pending === 0) this.answer();
  }

  /** Answers with what it has. */
  answer(): void {
    const attempts = this.#attempts;
    this.#attempts = null;
    this.isOpen = false;
    this.#timer?.cancel();
    if (attempts !== null) this.#answer.resolve(attempts);
  }

  /** (worker.T3) */
  #add(attempt: HandedAttempt): void {
    const { clock, leases, worker } = this.#parts;
    const chars = charsOf(attempt);
    if (this.#attempts === null || !fits(this.#chars, chars)) {
      const why = this.#chars < ANSWER_CHARS_MAX ? NOT_READY : SURPLUS;
      return leases.giveBack(worker.id, { token: attempt.token }, why);
    }
    this.#chars = plus(this.#chars, chars);
    this.#attempts = pushed(this.#attempts, attempt);
    if (this.#chars !== ANSWER_CHARS_MAX) return;
    // It has just become full, and doesn't wait for further histories to be read.
    clock.after(0, () => {
      this.answer();
      leases.giveBackUnready(worker.id, this.request.id);
    });
  }
}
