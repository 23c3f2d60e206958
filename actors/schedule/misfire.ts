/**
 * Misfire: which missed fires are made up for, after an outage.
 * @module
 */
import { unreachable } from "../../runtime/fault.ts";
import type { MisfirePolicy } from "./spec.ts";
import type { TimedOccurrence } from "./timetable.ts";

/** A fire that comes later than this after it was due was missed, ms: a failover takes less. */
export const MISSED_AFTER_MS = 10_000;

/** Tells whether a fire was missed. */
export function isMissed({ dueAtMs }: Pick<TimedOccurrence, "dueAtMs">, nowMs: number): boolean {
  return nowMs - dueAtMs > MISSED_AFTER_MS;
}

/**
 * Those of `missed` (oldest first) that fire nevertheless, oldest first. `inTime`: the first fire in time directly
 * after them, which `fire-once` prefers.
 */
export function madeUpFor(
  missed: readonly TimedOccurrence[],
  { policy, nowMs, inTime }: {
    readonly policy: MisfirePolicy;
    readonly nowMs: number;
    readonly inTime: TimedOccurrence | undefined;
  },
): readonly TimedOccurrence[] {
  const { windowMs, max } = policy;
  const recent = windowMs === null
    ? missed
    : missed.filter(({ dueAtMs }) => nowMs - dueAtMs <= windowMs);
  switch (policy.policy) {
    case "skip":
      return [];
    case "fire-once":
      return recent.length > 0 && inTime !== undefined ? [inTime] : recent.slice(-1);
    case "catch-up":
      return recent.slice(-max);
    default:
      return unreachable(policy.policy);
  }
}
