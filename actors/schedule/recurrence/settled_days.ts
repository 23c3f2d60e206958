/**
 * SettledDays: what a schedule that moves fires took its recent days for, when it decided about their times.
 *
 * Intuition: a moved time concerns two days, and is decided on both. If the excluded days change in between, the first
 * decision must stand, or the time would get two runs, or none.
 *
 * Invariant: recurrence.SD1. A span has only times that were decided, or whose run was moved ahead of them. So the
 * present exclusions apply to all others, also if a node that keeps no spans has decided them.
 * @module
 */
import type { ScheduleSpec } from "../spec.ts";
import type { Occurrence } from "./occurrence.ts";
import { weekdayOf } from "./rrule/calendar.ts";
import { DAY_MS } from "./zone.ts";

/** Longest run of days without a workday; times in a longer one are dropped. */
export const DAYS_OFF_MAX = 31;
/** Exclusions that change many times a day can't make a schedule's record large. */
const SPANS_MAX = 4 * DAYS_OFF_MAX;

/** Local times of one day, including both ends, at which that day was excluded, or was not. */
export type SettledSpan = readonly [fromMs: number, toMs: number, isExcluded: boolean];

/** What the spans say of the day at a local time; undefined: nothing. */
export function settledAt(spans: readonly SettledSpan[], localMs: number): boolean | undefined {
  return spans.findLast(([fromMs, toMs]) => fromMs <= localMs && localMs <= toMs)?.[2];
}

/** `spans` after the decision about an occurrence (recurrence.SD1). */
export function withSettled(
  spans: readonly SettledSpan[],
  { localMs, note, movedByMs = 0 }: Occurrence,
  { dates }: ScheduleSpec["exclude"],
): readonly SettledSpan[] {
  const isExcluded = note === "excluded";
  const time = new Date(localMs).toISOString().slice(0, "yyyy-mm-ddThh:mm".length);
  if (isExcluded && dates.includes(time)) return spans;
  const recent = spans.filter(([, toMs]) => toMs >= localMs - (DAYS_OFF_MAX + 1) * DAY_MS);
  let next = withTime(recent, localMs, isExcluded);
  const originMs = localMs - movedByMs;
  for (let offMs = originMs; offMs > localMs; offMs -= DAY_MS) {
    if (offMs === originMs || !isWeekend(offMs)) next = withTime(next, offMs, true);
  }
  return next.slice(-SPANS_MAX);
}

function withTime(
  spans: readonly SettledSpan[],
  localMs: number,
  isExcluded: boolean,
): readonly SettledSpan[] {
  if (settledAt(spans, localMs) === isExcluded) return spans;
  const at = spans.findLastIndex(([fromMs]) => dayOf(fromMs) === dayOf(localMs));
  const last = spans[at];
  return last?.[2] === isExcluded && last[1] < localMs
    ? spans.with(at, [last[0], localMs, isExcluded])
    : [...spans, [localMs, localMs, isExcluded]];
}

/** When the day of a local time begins. */
export function dayOf(localMs: number): number {
  return Math.floor(localMs / DAY_MS) * DAY_MS;
}

/** Tells whether a local time is on a Saturday or Sunday. */
export function isWeekend(localMs: number): boolean {
  return weekdayOf(Math.floor(localMs / DAY_MS)) >= 5;
}
