/**
 * SteadyClock: the time by which a client measures ages, which must never come out too small.
 *
 * Intuition: the wall clock can be set back, and the monotonic one stands still while the machine is suspended. So this
 * one follows the wall clock, but leaves out its steps backwards.
 * @module
 */

/** The two clocks may move against each other by so much between two readings, ms. */
const SLACK_MS = 1_000;

let originMs = -Infinity;
let setBackMs = 0;

/** As `Date.now()`, until that is set back. */
export function steadyMs(): number {
  const [nowMs, beforeMs] = [Date.now(), originMs];
  originMs = nowMs - performance.now();
  if (beforeMs - originMs > SLACK_MS) setBackMs += beforeMs - originMs;
  return nowMs + setBackMs;
}
