/**
 * BlockedJobs: how far a test node may skip while due jobs wait for a paused queue or for a rate.
 *
 * Intuition: a skip moves only the wall clock, but rates, retention and the history depend on timers. So only the middle
 * of a long wait is skipped. The timers run before and after it, and a test finds what it would find without the skip.
 * @module
 */

/** The period of the slower timers, ms. Skips are multiples of it, so that these fire at the same times of day. */
const PERIOD_MS = 10_000;
/** Every timer fires in this time, which is left between a skip and the next event, ms. */
const MARGIN_MS = 2 * PERIOD_MS;
/** Less than the 10 s after which a client that awaits a result asks again, ms. */
const LOOK_EVERY_MS = 5_000;

/** All times are wall clock ms. */
export class BlockedJobs {
  #lookAtMs = -Infinity;
  /** The time of the next event, as the last look found it. */
  #eventMs: number | undefined;

  /**
   * Returns the time to skip to, which is `nowMs` unless two looks in a row have found the same next event.
   * That comes at `untilMs` at the latest. `nextDueMs` reads past all blocked jobs, so it is called rarely.
   */
  async targetMs(
    { nowMs, untilMs }: { readonly nowMs: number; readonly untilMs: number },
    nextDueMs: () => Promise<number>,
  ): Promise<number> {
    if (nowMs < this.#lookAtMs || untilMs - nowMs < MARGIN_MS + PERIOD_MS) return nowMs;
    const before = this.#eventMs;
    const eventMs = this.#eventMs = Math.min(untilMs, await nextDueMs());
    // Without any event, the test itself may still resume the queue.
    const spanMs = eventMs === before && eventMs < Infinity ? eventMs - MARGIN_MS - nowMs : 0;
    const targetMs = nowMs + Math.max(0, Math.floor(spanMs / PERIOD_MS)) * PERIOD_MS;
    this.#lookAtMs = targetMs + LOOK_EVERY_MS;
    return targetMs;
  }
}
