/**
 * TestClock: time that passes as fast as the work is done, and is skipped when there is none.
 *
 * Intuition: a node has timers that fire several times a second, so a simulated year would take long. So only the wall
 * clock jumps, to the next time at which anything is due; the monotonic clock and its timers are not affected.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import { VirtualTime } from "../../sim/world/virtual_time.ts";

/** The clock of one test node. */
export class TestClock implements Clock {
  readonly isManual = true;
  readonly #time = new VirtualTime();
  #offsetMs: number;

  constructor(startMs: number) {
    this.#offsetMs = startMs;
  }

  wallMs(): number {
    return this.#offsetMs + this.#time.nowMs;
  }

  monotonicMs(): number {
    return this.#time.nowMs;
  }

  after(delayMs: number, fire: () => void): Timer {
    return this.#time.after(delayMs, fire);
  }

  /** Lets the next timers fire, and the code run that they cause. */
  async tick(): Promise<void> {
    await this.#time.tick();
  }

  /** Skips to `wallMs`, unless that has passed. */
  skipTo(wallMs: number): void {
    this.#offsetMs += Math.max(0, wallMs - this.wallMs());
  }
}
