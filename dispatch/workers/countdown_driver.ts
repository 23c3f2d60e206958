/**
 * Countdown: a span of time that runs out only between `start` and `stop`.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";

export class Countdown {
  #leftMs: number;
  #running: { readonly sinceMs: number; readonly timer: Timer } | undefined;

  /** `onChange` is called when `isOver` changes. */
  constructor(
    private readonly wholeMs: number,
    private readonly clock: Clock,
    private readonly onChange: () => void,
  ) {
    this.#leftMs = wholeMs;
  }

  get isOver(): boolean {
    return this.#leftMs === 0;
  }

  start(): void {
    if (this.#running !== undefined || this.isOver) return;
    const timer = this.clock.after(this.#leftMs, () => this.finish());
    this.#running = { sinceMs: this.clock.monotonicMs(), timer };
  }

  stop(): void {
    if (this.#running === undefined) return;
    this.#set(Math.max(0, this.#leftMs - (this.clock.monotonicMs() - this.#running.sinceMs)));
  }

  finish(): void {
    this.#set(0);
  }

  reset(): void {
    const wasRunning = this.#running !== undefined;
    this.#set(this.wholeMs);
    if (wasRunning) this.start();
  }

  #set(leftMs: number): void {
    const wasOver = this.isOver;
    this.#running?.timer.cancel();
    this.#running = undefined;
    this.#leftMs = leftMs;
    if (this.isOver !== wasOver) this.onChange();
  }
}
