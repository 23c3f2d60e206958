/**
 * SlowClock: a clock on which all work is long, and which counts the turns of the event loop that it is asked for.
 * @module
 */
import { setImmediate } from "node:timers";
import type { Clock, Timer } from "../clock.ts";
import { PAUSE_MS } from "../pacer.ts";

/** Each look at its monotonic time takes a millisecond. Timers that are longer than a pause never fire. */
export class SlowClock implements Clock {
  turns = 0;
  #nowMs = 0;

  wallMs(): number {
    return Date.UTC(2026, 0, 1);
  }

  monotonicMs(): number {
    return this.#nowMs++;
  }

  after(delayMs: number, fire: () => void): Timer {
    if (delayMs > PAUSE_MS) return { cancel() {} };
    let isCancelled = false;
    setImmediate(() => {
      this.turns++;
      if (!isCancelled) fire();
    });
    return { cancel: () => void (isCancelled = true) };
  }
}
