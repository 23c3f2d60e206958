/**
 * FanOutCounts: how far a job's fan-outs have come, for its timeline and its events.
 * @module
 */
import type { FanOutResult } from "../attempt/waits.ts";
import type { JobState } from "../state.ts";
import { awaitedOf, completedItemsOf, type FanOut, skippedItemsOf } from "./state.ts";

/** A node keeps thousands of events in memory, so an event names no more fan-outs than this. */
export const FAN_OUTS_PER_EVENT_MAX = 20;

export interface FanOutCounts {
  readonly name: string;
  readonly total: number;
  readonly active: number;
  readonly completed: number;
  readonly failed: number;
  /** Absent: it has no `maxFailures`. */
  readonly skipped?: number;
}

export function countsOf(fanOut: FanOut): Omit<FanOutCounts, "name"> {
  const { total, active, failed, maxFailures } = fanOut;
  const counts = { total, active: active.length, completed: completedItemsOf(fanOut), failed };
  return maxFailures === undefined ? counts : { ...counts, skipped: skippedItemsOf(fanOut) };
}

/** The counts of a fan-out that has ended. */
export function countsOfResult(
  { total, failed, skipped }: FanOutResult,
): Omit<FanOutCounts, "name"> {
  const counts = { total, active: 0, completed: total - failed, failed };
  return skipped === undefined ? counts : { ...counts, failed: failed - skipped, skipped };
}

/** Returns the counts of the fan-outs that the job awaits, or undefined if it awaits none. */
export function awaitedFanOuts({ waits, finishedAtMs }: JobState): FanOutCounts[] | undefined {
  if (waits === undefined || finishedAtMs !== null) return undefined;
  const all = awaitedOf(waits).flatMap(({ name, fanOut }) =>
    fanOut ? { name, ...countsOf(fanOut) } : []
  );
  return all.length === 0 ? undefined : all.slice(0, FAN_OUTS_PER_EVENT_MAX);
}
