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
import { dayOf, DAYS_OFF_MAX, isWeekend, settledAt, type SettledSpan } from "./settled_days.ts";
import { DAY_MS, firstInstantOf, type TimeZone } from "./zone.ts";

/** The direction of the move, and the excluded days. */
export interface MoveOptions {
  readonly times: RuleTimes;
  readonly zone: TimeZone;
  readonly to: "next-workday" | "previous-workday";
  /** Tells whether the whole date of a local time is excluded. */
  readonly excluded: (localMs: number) => boolean;
  /** The times at which their days counted otherwise. */
  readonly settled: readonly SettledSpan[];
}

/** `recurrence`, of the same times, together with those that are moved. */
export function withMovedToWorkdays(recurrence: Recurrence, options: MoveOptions): Recurrence {
  const { zone } = options;
  return {
    after(afterMs) {
      const own = recurrence.after(afterMs);
      const fromMs = zone.localOf(afterMs);
      const lastMs = own === null ? fromMs + DAYS_OFF_MAX * DAY_MS : zone.localOf(own.atMs);
      // Only settled times are tried one by one.
      const untilMs = own !== null && options.settled.length > 0 ? lastMs : Infinity;
      for (let dayMs = dayOf(fromMs); dayMs <= lastMs; dayMs += DAY_MS) {
        const found = movedTo(dayMs, { afterMs, lastMs: untilMs, ...options });
        if (found !== null) return own === null || found.atMs < own.atMs ? found : own;
      }
      return own;
    },
  };
}

/** The first time after `afterMs`, and until the local time `lastMs`, that is moved to the day that begins at `dayMs`. */
function movedTo(
  dayMs: number,
  options: MoveOptions & { readonly afterMs: number; readonly lastMs: number },
): Occurrence | null {
  const { afterMs, lastMs, times, zone, to, excluded, settled } = options;
  /** Tells whether the day is excluded, or is not, at any of its times. */
  const isEver = (ms: number, isOut: boolean) =>
    excluded(ms) === isOut || settled.some(([fromMs]) => dayOf(fromMs) === ms);
  if (isWeekend(dayMs) || !isEver(dayMs, false)) return null;
  const step = to === "next-workday" ? -DAY_MS : DAY_MS;
  let first: Occurrence | null = null;
  for (let off = 1; off <= DAYS_OFF_MAX; off++) {
    const offMs = dayMs + off * step;
    const isOut = isEver(offMs, true);
    if (!isOut && !isWeekend(offMs)) break;
    if (!isOut) continue;
    const shiftMs = offMs - dayMs;
    const endMs = Math.min(offMs + DAY_MS, lastMs + shiftMs + 1);
    let localMs = times.after(Math.max(offMs - 1, zone.localOf(afterMs) + shiftMs));
    for (; localMs !== null && localMs < endMs; localMs = times.after(localMs)) {
      if (settled.length > 0 && !isMovedBy(localMs, -shiftMs, options)) continue;
      const atMs = firstInstantOf(localMs - shiftMs, zone);
      if (atMs <= afterMs) continue;
      if (first === null || atMs < first.atMs) {
        first = {
          atMs,
          localMs: localMs - shiftMs,
          note: "moved",
          movedByMs: -shiftMs,
          fires: true,
        };
      }
      break;
    }
  }
  return first;
}

/** Tells whether a local time is moved by so much, if each day counts as what it was at that time of day. */
function isMovedBy(localMs: number, byMs: number, { excluded, settled }: MoveOptions): boolean {
  const isOut = (ms: number) => settledAt(settled, ms) ?? excluded(ms);
  if (!isOut(localMs)) return false;
  const step = Math.sign(byMs) * DAY_MS;
  for (let ms = localMs + step; ms !== localMs + byMs; ms += step) {
    if (!isWeekend(ms) && !isOut(ms)) return false;
  }
  return !isOut(localMs + byMs);
}
