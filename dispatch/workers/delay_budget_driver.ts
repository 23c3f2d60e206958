/**
 * DelayBudget: how much longer a probation may keep jobs waiting for other workers.
 *
 * Intuition: a node can't tell a broken worker from a sound one that has met bad jobs, unless another worker succeeds
 * with such jobs. One that is merely connected may be busy for hours, or paused.
 *
 * Invariant: worker.PB2. Between two successes of other workers, a probation keeps this node's jobs waiting for
 * `DELAY_MS_MAX` in all, and once more for a worker that connects in that time. Then it is suspended.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";

/** Long enough for a worker's restart, and short enough that a false probation costs less than ten seconds, ms. */
export const DELAY_MS_MAX = 7_000;

/** One for each worker and handler. It outlasts a probation, so that many short ones can't add up to a standstill. */
export class DelayBudget {
  #leftMs = DELAY_MS_MAX;
  #mayWaitForNewcomer = true;
  /** Present while jobs are kept waiting. */
  #spending: { readonly sinceMs: number; readonly timer: Timer } | undefined;

  /** `onChange` is called when `isSpent` changes. */
  constructor(private readonly clock: Clock, private readonly onChange: () => void) {}

  get isSpent(): boolean {
    return this.#leftMs === 0;
  }

  /** From now on, jobs wait that the worker could have had. */
  start(): void {
    if (this.#spending !== undefined || this.isSpent) return;
    const timer = this.clock.after(this.#leftMs, () => this.#set(0));
    this.#spending = { sinceMs: this.clock.monotonicMs(), timer };
  }

  stop(): void {
    if (this.#spending === undefined) return;
    this.#set(Math.max(0, this.#leftMs - (this.clock.monotonicMs() - this.#spending.sinceMs)));
  }

  otherSucceeded(): void {
    this.#mayWaitForNewcomer = true;
    this.#refill();
  }

  /** A new worker gets the time to finish its first job, but a crash loop can't prolong the wait. */
  otherConnected(): void {
    if (this.isSpent || !this.#mayWaitForNewcomer) return;
    this.#mayWaitForNewcomer = false;
    this.#refill();
  }

  #refill(): void {
    const wasSpending = this.#spending !== undefined;
    this.#set(DELAY_MS_MAX);
    if (wasSpending) this.start();
  }

  #set(leftMs: number): void {
    const wasSpent = this.isSpent;
    this.#spending?.timer.cancel();
    this.#spending = undefined;
    this.#leftMs = leftMs;
    if (this.isSpent !== wasSpent) this.onChange();
  }
}
