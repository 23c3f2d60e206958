/**
 * CronDays: the days of a month that the two day fields of a cron text name.
 *
 * Day of the month: numbers, `L` for the last, `L-3` for the third before it, `15W` for the workday (Monday to
 * Friday) nearest to the 15th within its month, `LW` for the last one. Day of the week: numbers or names, `FRI#3` for
 * the third Friday, `FRIL` or `FRI#L` for the last; `MON-WED#2` for the second of each.
 *
 * Invariant: a month's days are a mask, whose lowest bit is its first.
 * @module
 */
import { dayNumber, modulo, monthLength, weekdayOf } from "../rrule/calendar.ts";
import { FieldFault, type FieldKind, itemNumbers, numberOf, unfit } from "./field.ts";

/** A month, as needed to find its days. */
export interface Month {
  readonly length: number;
  /** The weekday of its first day, 0 for Sunday. */
  readonly first: number;
}

/** Selects days of each month. */
export type DayRule = (month: Month) => number;

/** The month, 1 to 12, of a year. */
export function monthOf(year: number, month: number): Month {
  const first = modulo(weekdayOf(dayNumber({ year, month, day: 1 })) + 1, 7);
  return { length: monthLength(year, month), first };
}

const OFFSET_MAX = 30;

/** The rule of a field for days of the month, in capitals. Throws {@link FieldFault}. */
export function monthDays(text: string, kind: FieldKind): DayRule {
  return anyOf(
    text.split(",").map((item) => {
      const [, last, before, workday] = /^(L)(?:-([0-9]{1,2}))?(W)?$/.exec(item) ?? [];
      if (last !== undefined) {
        const offset = Number(before ?? 0);
        if (offset > OFFSET_MAX) {
          throw new FieldFault(`is more than ${OFFSET_MAX} days before the last`);
        }
        return (month) => dayMask(month.length - offset, { month, workday: workday !== undefined });
      }
      const nearest = /^([0-9]+)W$/.exec(item)?.[1];
      if (nearest !== undefined) {
        const day = numberOf(nearest, kind);
        return (month) => dayMask(day, { month, workday: true });
      }
      const mask = itemNumbers(item, kind).reduce((mask, day) => mask | 1 << day - 1, 0);
      return () => mask;
    }),
  );
}

/** The rule of a field for days of the week, in capitals; `sunday` is the first number of that day. */
export function weekDays(text: string, kind: FieldKind, sunday: number): DayRule {
  const weekday = (number: number) => modulo(number - sunday, 7);
  return anyOf(
    text.split(",").map((item) => {
      const [, named, nth = "L"] = /^([0-9A-Z]+(?:-[0-9A-Z]+)?)(?:#([1-5L])|L)$/.exec(item) ?? [];
      if (item === "L" && sunday === 0) {
        throw new FieldFault("needs a weekday, as in FRIL for the last Friday");
      }
      if (item === "L") return (month) => weekdayMask([6], month);
      if (named !== undefined) {
        const days = itemNumbers(named, kind).map(weekday);
        const which = nth === "L" ? null : Number(nth);
        return (month) => days.reduce((mask, day) => mask | nthWeekday(month, day, which), 0);
      }
      if (item.includes("#")) throw unfit(kind);
      const days = itemNumbers(item, kind).map(weekday);
      return (month) => weekdayMask(days, month);
    }),
  );
}

/** The days 1, 8, 15, 22 and 29. */
const EVERY_SEVENTH = 0b10000001000000100000010000001;

function weekdayMask(days: readonly number[], { first }: Month): number {
  return days.reduce((mask, day) => mask | EVERY_SEVENTH << modulo(day - first, 7), 0);
}

function anyOf(rules: readonly DayRule[]): DayRule {
  // Days that the month does not have are dropped.
  return (month) => rules.reduce((mask, rule) => mask | rule(month), 0) & (1 << month.length) - 1;
}

/** The `nth` of a weekday; null: the last. */
function nthWeekday({ first, length }: Month, weekday: number, nth: number | null): number {
  const day = modulo(weekday - first, 7) + 1;
  const last = day + 7 * Math.floor((length - day) / 7);
  const found = nth === null ? last : day + 7 * (nth - 1);
  return found <= length ? 1 << found - 1 : 0;
}

/** One day, or the workday nearest to it; none when the month does not have it. */
function dayMask(
  day: number,
  { month: { first, length }, workday }: { readonly month: Month; readonly workday: boolean },
): number {
  if (day < 1 || day > length) return 0;
  const weekday = modulo(first + day - 1, 7);
  let nearest = day;
  if (workday && weekday === 6) nearest = day === 1 ? 3 : day - 1;
  if (workday && weekday === 0) nearest = day === length ? day - 2 : day + 1;
  return 1 << nearest - 1;
}
