/**
 * Cron: the local times of a cron text, in the dialects of crontab(5), Quartz and EventBridge.
 *
 * Intuition: the fields for days give a mask for each month, those for the time of day one table. The next time is
 * the next bit of the one with the first entry of the other.
 *
 * As in crontab(5), of two given days either matches; a field that begins with `*` is not given, so that
 * `1-7 * *\/7` are the first Sundays of months. With `+` before the weekday both must match: `13 * +FRI`.
 *
 * Cost: about 0.2 µs per time; 2 ms where nothing ever matches (`0 0 30 2 *`, used for "never").
 * @module
 */
import type { CronDialect } from "../spec.ts";
import { monthDays, monthOf, weekDays } from "./cron/days.ts";
import {
  fieldKinds,
  type FieldName,
  type FieldTexts,
  fieldTexts,
  quoted,
} from "./cron/dialects.ts";
import { FieldFault, type FieldKind, numbersOf } from "./cron/field.ts";
import { InvalidRuleError, type RuleTimes } from "./occurrence.ts";
import { dateOf, DAY_SECONDS, dayNumber, modulo } from "./rrule/calendar.ts";
import { ClockTimes } from "./rrule/times.ts";

/** The last year of a search. */
const YEAR_MAX = 2999;
/** Years without a match after which there is none: the calendar repeats. */
const YEARS_LOOKED_AT = 400;

/** A parsed text. */
interface CronPattern {
  /** It means an interval of at most an hour: by a step or a star, or because it has all hours. */
  readonly steady: boolean;
  readonly clock: ClockTimes;
  readonly months: ReadonlySet<number>;
  /** Null: all. */
  readonly years: ReadonlySet<number> | null;
  /** The days of a month, with the lowest bit for its first. */
  readonly daysOf: (year: number, month: number) => number;
}

/** The local times that `text` names, whole seconds, up to the year 2999. Throws InvalidRuleError. */
export function cronTimes(text: string, dialect: CronDialect = "crontab"): RuleTimes {
  const pattern = patternOf(fieldTexts(text, dialect), fieldKinds(dialect));
  return {
    steady: pattern.steady,
    after: (afterMs) => {
      const second = firstFrom(pattern, Math.floor(afterMs / 1_000) + 1);
      return second === null ? null : second * 1_000;
    },
  };
}

/** A warning about surprising days of a text, for its author; null: none. Never throws. */
export function dayCaution(text: string): string | null {
  const fields = text.trim().split(/\s+/);
  const [day = "*", weekday = "*"] = [fields.at(-3), fields.at(-1)];
  const days = [day, weekday];
  if (days.some((field) => field === "*" || field === "?")) return null;
  // With `*/7` for the weekday people mean the first Sunday.
  if (!days.some((field) => field.startsWith("*")) || /^(\*\/7$|\+)/.test(weekday)) return null;
  return `a day must match both "${quoted(day)}" and "${
    quoted(weekday)
  }", because one begins with ` +
    "*; to match either one, use a range instead, as in 1-31/2";
}

/** A warning about a weekday with a step, such as `1/2`, which people write for "every other Monday". Never throws. */
export function weekdayStepCaution(text: string, dialect: CronDialect = "crontab"): string | null {
  try {
    const item = fieldTexts(text, dialect).weekday.split(",").find((one) => /^\w+\/\d+$/.test(one));
    if (item === undefined) return null;
    const kind = fieldKinds(dialect).weekday;
    const days = new Set(numbersOf(item, kind).map((day) => kind.names?.[(day - kind.min) % 7]));
    return `day of week "${quoted(item)}" means ${[...days].join(", ")} of every week; ` +
      'to skip weeks, use an rrule such as "FREQ=WEEKLY;INTERVAL=2;BYDAY=MO"';
  } catch {
    return null; // The text is refused when its times are read.
  }
}

function patternOf(
  fields: FieldTexts,
  kinds: Readonly<Record<FieldName, FieldKind>>,
): CronPattern {
  const read = <T>(name: FieldName, parse: (text: string, kind: FieldKind) => T): T => {
    try {
      return parse(fields[name] === "?" ? "*" : fields[name], kinds[name]);
    } catch (error) {
      if (!(error instanceof FieldFault)) throw error;
      const shown = `${kinds[name].name} "${quoted(fields[name])}"`;
      throw new InvalidRuleError("cron", `${shown} ${error.message}`);
    }
  };
  const sorted = (name: FieldName) =>
    read(name, (text, kind) => [...new Set(numbersOf(text, kind))].sort((a, b) => a - b));
  const [seconds, minutes, hours] = [sorted("second"), sorted("minute"), sorted("hour")];
  const inMonth = read("day", monthDays);
  const months = new Set(sorted("month"));
  const inWeek = read(
    "weekday",
    // Dialects with `?` can't combine the two day fields.
    (text, kind) => weekDays(kind.wraps ? text : text.replace(/^\+/, ""), kind, kind.min),
  );
  const either = !/^[*?]/.test(fields.day) && !/^[*?+]/.test(fields.weekday);
  const stepped = (name: FieldName, { length }: readonly number[]) =>
    length > 1 && /^(\*|[0-9]+\/)/.test(fields[name]);
  return {
    steady: hours.length === 24 || stepped("minute", minutes) || stepped("second", seconds),
    clock: new ClockTimes({ hours, minutes, seconds }),
    months,
    years: fields.year === "*" ? null : new Set(sorted("year")),
    daysOf: (year, number) => {
      const month = monthOf(year, number);
      return either ? inMonth(month) | inWeek(month) : inMonth(month) & inWeek(month);
    },
  };
}

/** The first time from `second` on, in seconds of the wall clock. */
function firstFrom({ clock, months, years, daysOf }: CronPattern, second: number): number | null {
  const today = Math.floor(second / DAY_SECONDS);
  const left = clock.from(modulo(second, DAY_SECONDS));
  let { year, month, day } = dateOf(left < 0 ? today + 1 : today);
  const yearMax = Math.min(YEAR_MAX, year + YEARS_LOOKED_AT);
  for (; year <= yearMax; month === 12 ? (year++, month = 1) : month++, day = 1) {
    if (!months.has(month) || years?.has(year) === false) continue;
    const coming = daysOf(year, month) >> day - 1;
    if (coming === 0) continue;
    const found = dayNumber({ year, month, day: day + 31 - Math.clz32(coming & -coming) });
    return found * DAY_SECONDS + (found === today ? left : clock.from(0));
  }
  return null;
}
