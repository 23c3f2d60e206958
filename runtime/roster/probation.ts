/**
 * Probation: how long a link or a node must work before it is trusted again. It doubles with each relapse, so no node flaps.
 * @module
 */

const FIRST_MS = 10_000;
export const PROBATION_MS_MAX = 160_000;
/** After so long without a fault, the next probation is a first one, ms. */
const FORGIVEN_MS = 300_000;

/** `sinceLastMs`: the time since the last probation, which took `lastMs`, has ended. */
export function nextProbationMs(lastMs: number, sinceLastMs: number): number {
  return sinceLastMs < FORGIVEN_MS ? Math.min(PROBATION_MS_MAX, 2 * lastMs) : FIRST_MS;
}
