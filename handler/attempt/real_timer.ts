/**
 * RealTimer: the timer of attempts whose runner has no clock.
 * @module
 */

/** A handler may replace them later. */
const { setTimeout, clearTimeout } = globalThis;

/** Returns the function that cancels it. */
export function afterRealTime(ms: number, run: () => void): () => void {
  const timer = setTimeout(run, ms);
  return () => clearTimeout(timer);
}
