/**
 * DelayBudget: how much longer a probation may keep jobs waiting for other workers.
 *
 * Intuition: a node can't tell a broken worker from a sound one that has met bad jobs, unless another worker succeeds
 * with such jobs. One that is merely connected may be busy for hours, or paused.
 *
 * Invariants: worker.PB2. Until other workers have both taken a job and succeeded with one, a probation keeps this node's
 * jobs waiting for `DELAY_MS_MAX` in all, and once more for a worker that connects in that time. Then it is suspended.
 * worker.PB4. Last attempts wait for a further minute, and again after each job that another worker takes. So a backlog
 * survives beside sound workers whose jobs are long.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { Countdown } from "./countdown_driver.ts";
import type { Withheld } from "./probation.ts";

/** Long enough for a worker's restart, and short enough that a false probation costs less than ten seconds, ms. */
export const DELAY_MS_MAX = 7_000;
const LAST_ATTEMPT_DELAY_MS_MAX = DELAY_MS_MAX + 60_000;

/** One for each worker and handler. It outlasts a probation, so that many short ones can't add up to a standstill. */
export class DelayBudget {
  readonly #forAll: Countdown;
  readonly #forLastAttempts: Countdown;
  /** What other workers have done since the last refill. They took their first jobs before the budget existed. */
  #others = { haveTaken: true, haveSucceeded: false };
  #mayWaitForNewcomer = true;

  /** `onChange` is called when `withheld` may have changed. */
  constructor(clock: Clock, onChange: () => void) {
    this.#forAll = new Countdown(DELAY_MS_MAX, clock, onChange);
    this.#forLastAttempts = new Countdown(LAST_ATTEMPT_DELAY_MS_MAX, clock, onChange);
  }

  get withheld(): Withheld {
    if (!this.#forAll.isOver) return "all";
    return this.#forLastAttempts.isOver ? "none" : "last";
  }

  /** From now on, jobs wait that the worker could have had. */
  start(): void {
    this.#forAll.start();
    this.#forLastAttempts.start();
  }

  stop(): void {
    this.#forAll.stop();
    this.#forLastAttempts.stop();
  }

  /** A success during a suspension shows that the jobs were at fault, so their last attempts need not wait. */
  workerSucceeded(): void {
    if (this.#forAll.isOver) this.#forLastAttempts.finish();
  }

  otherTook(): void {
    this.#forLastAttempts.reset();
    this.#others.haveTaken = true;
    this.#refillIfEarned();
  }

  otherSucceeded(): void {
    this.#others.haveSucceeded = true;
    this.#refillIfEarned();
  }

  /** A new worker gets the time to finish its first job, but a crash loop can't prolong the wait. */
  otherConnected(): void {
    if (this.#forAll.isOver || !this.#mayWaitForNewcomer) return;
    this.#mayWaitForNewcomer = false;
    this.#forAll.reset();
  }

  #refillIfEarned(): void {
    if (!this.#others.haveTaken || !this.#others.haveSucceeded) return;
    this.#others = { haveTaken: false, haveSucceeded: false };
    this.#mayWaitForNewcomer = true;
    this.#forAll.reset();
  }
}
