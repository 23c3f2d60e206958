/**
 * SystemClock: the machine's time as a {@link Clock}.
 * @module
 */
import { builtinModule } from "../builtin_module_driver.ts";
import type { Clock, Timer } from "../clock.ts";

/** Longest delay of one platform timer; for a longer one several follow each other. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** The processor time that this process has used, ms. */
export function processorMs(): number {
  const { user, system } = builtinModule("node:process").cpuUsage();
  return (user + system) / 1_000;
}

/** The wall clock, the monotonic clock and the timers of this process. */
export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after(delayMs, fire) {
    if (delayMs === 0) { // A timer would wait a millisecond.
      const immediate = setImmediate(fire);
      return { cancel: () => clearImmediate(immediate) };
    }
    return new PlatformTimer(Math.min(Math.max(0, delayMs), TIMER_MS_MAX), fire);
  },
};

/** Forgets its callback when it ends. Deno's table of timers keeps ended ones, and with them whole finished jobs. */
class PlatformTimer implements Timer {
  readonly #timer: ReturnType<typeof setTimeout>;
  #fire: (() => void) | undefined;

  constructor(delayMs: number, fire: () => void) {
    this.#fire = fire;
    this.#timer = setTimeout(() => {
      const fire = this.#fire;
      this.#fire = undefined;
      fire?.();
    }, delayMs);
  }

  cancel(): void {
    this.#fire = undefined;
    clearTimeout(this.#timer);
  }
}
