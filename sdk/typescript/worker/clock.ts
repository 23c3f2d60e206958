/**
 * The application's clock, with timers of any length.
 * @module
 */
import type { Clock } from "../../../runtime/clock.ts";

/** `setTimeout` fires at once for more, ms. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export const CLOCK: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after(delayMs, fire) {
    let timer: ReturnType<typeof setTimeout>;
    const wait = (leftMs: number) => {
      timer = leftMs > TIMER_MS_MAX
        ? setTimeout(() => wait(leftMs - TIMER_MS_MAX), TIMER_MS_MAX)
        : setTimeout(fire, leftMs);
    };
    wait(delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};
