/**
 * MovedToWorkdays: moves times on excluded days to the next or the previous workday.
 *
 * Intuition: a workday is Monday to Friday and not excluded. It gets the times of the excluded days between it and the
 * workday before (or after) it. So the times of a day are searched on it and on those days.
 *
 * Invariant: recurrence.MV1. The search does not go beyond the rule's own next time, unless there is none.
 * @module
 */
import type { Occurrence, Recurrence, RuleTimes } from "./occurrence.ts";
import { weekdayOf } from "./rrule/calendar.ts";
import { DAY_MS, firstInstantOf, type TimeZone } from "./zone.ts";

/** Longest run of days without a workday; times in a longer one are dropped. */
const DAYS_OFF_MAX = 31;

/** The direction of the move, and the excluded days. */
export interface MoveOptions {
  readonly times: RuleTimes;
  readonly zone: TimeZone;
  readonly to: "next-workday" | "previous-workday";
  /** Tells whether the whole date of a local time is excluded. */
  readonly excluded: (localMs: number) => boolean;
}

/** `recurrence`, of the same times, together with those that are moved. */
export function withMovedToWorkdays(recurrence: Recurrence, options: MoveOptions): Recurrence {
  const { zone } = options;
  return {
    after(afterMs) {
      const own = recurrence.after(afterMs);
      const fromMs = zone.localOf(afterMs);
      const lastMs = own === null ? fromMs + DAYS_OFF_MAX * DAY_MS : zone.localOf(own.atMs);
      for (let dayMs = dayOf(fromMs); dayMs <= lastMs; dayMs += DAY_MS) {
        const found = movedTo(dayMs, { afterMs, ...options });
        if (found !== null) return own === null || found.atMs < own.atMs ? found : own;
      }
      return own;
    },
  };
}

/** The first time after `afterMs` that is moved to the day that begins at `dayMs`. */
function movedTo(
  dayMs: number,
  { afterMs, times, zone, to, excluded }: MoveOptions & { readonly afterMs: number },
): Occurrence | null {
  if (isWeekend(dayMs) || excluded(dayMs)) return null;
  const step = to === "next-workday" ? -DAY_MS : DAY_MS;
  let first: Occurrence | null = null;
  for (let off = 1; off <= DAYS_OFF_MAX; off++) {
    const offMs = dayMs + off * step;
    const isOut = excluded(offMs);
    if (!isOut && !isWeekend(offMs)) break;
    if (!isOut) continue;
    const shiftMs = offMs - dayMs;
    let localMs = times.after(Math.max(offMs - 1, zone.localOf(afterMs) + shiftMs));
    for (; localMs !== null && localMs < offMs + DAY_MS; localMs = times.after(localMs)) {
      const atMs = firstInstantOf(localMs - shiftMs, zone);
      if (atMs <= afterMs) continue;
      if (first === null || atMs < first.atMs) {
        first = { atMs, localMs: localMs - shiftMs, note: "moved", fires: true };
      }
      break;
    }
  }
  return first;
}

function dayOf(localMs: number): number {
  return Math.floor(localMs / DAY_MS) * DAY_MS;
}

/** Tells whether a local time is on a Saturday or Sunday. */
export function isWeekend(localMs: number): boolean {
  return weekdayOf(Math.floor(localMs / DAY_MS)) >= 5;
}
