/**
 * EndingClock: a clock whose timers end together.
 *
 * Intuition: a node's parts set many timers: to try again, to repeat a report, to check. Each part can cancel its own,
 * but a forgotten one keeps a stopped node's process alive, and runs code whose store is closed. So the node's parts
 * share this clock, and the last thing a stop does is to end it.
 *
 * Invariants: runtime.EC1. After `end` no timer fires and none is set; time goes on. runtime.EC2. A timer is held only
 * until it fires or is cancelled.
 * Not here: the timers of parts that are closed by themselves (store, transport): they have the machine's clock.
 * @module
 */
import type { Clock, Timer } from "./clock.ts";
import { ChurnSet } from "./memory/churn_map.ts";

/** Nothing to cancel. */
const NO_TIMER: Timer = { cancel() {} };

class HeldTimer implements Timer {
  constructor(private readonly among: ChurnSet<Timer>, private readonly inner: Timer) {}

  cancel(): void {
    this.among.delete(this);
    this.inner.cancel();
  }
}

/** See the module's header. */
export class EndingClock implements Clock {
  readonly #clock: Clock;
  readonly #timers = new ChurnSet<Timer>();
  #ended = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  after(delayMs: number, fire: () => void): Timer {
    if (this.#ended) return NO_TIMER; // (runtime.EC1)
    const timer: Timer = new HeldTimer(
      this.#timers,
      this.#clock.after(delayMs, () => {
        this.#timers.delete(timer);
        fire();
      }),
    );
    this.#timers.add(timer);
    return timer;
  }

  /** Cancels every timer; promises that wait for one never settle, and are collected. Idempotent. */
  end(): void {
    this.#ended = true;
    for (const timer of this.#timers.values()) timer.cancel();
  }
}
