/**
 * RandomRules: rules of every dialect, each with a function that tells whether it includes a local minute.
 *
 * Intuition: that function checks one minute by Date's own fields, independently of the program's search. Hours are at
 * night, when clocks are changed.
 * @module
 */
import { fc } from "../../../../runtime/testing/fast_check.ts";
import type { CronDialect, ScheduleRule } from "../../spec.ts";

/** A rule, and its meaning. */
export interface JudgedRule {
  readonly rule: ScheduleRule;
  /** It means an interval of at most an hour. */
  readonly steady: boolean;
  /** Tells whether it includes the local minute `date`, whose UTC fields are those of the wall clock. */
  readonly names: (date: Date) => boolean;
}

/** A field: its text, and its values. */
interface Field {
  readonly text: string;
  readonly holds: (date: Date) => boolean;
}

const WEEKDAYS = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];
const DAY_MS = 86_400_000;

/** `a`, `a,b`, `a-b` or `a-b/2` of the numbers up to `max`. */
function numbers(max: number, read: (date: Date) => number): fc.Arbitrary<Field> {
  const pair = fc.tuple(fc.nat(max), fc.nat(max)).map((two) => two.sort((a, b) => a - b));
  return fc.tuple(pair, fc.constantFrom("a", "a,b", "a-b", "a-b/2")).map((
    [[a = 0, b = 0], form],
  ) => ({
    text: form.replace("a", `${a}`).replace("b", `${b}`),
    holds: (date) => {
      const value = read(date);
      if (form === "a") return value === a;
      if (form === "a,b") return value === a || value === b;
      return value >= a && value <= b && (form === "a-b" || (value - a) % 2 === 0);
    },
  }));
}

const minutes = fc.oneof(
  numbers(59, (date) => date.getUTCMinutes()).map((field) => ({ ...field, steps: false })),
  fc.constantFrom(1, 7, 20, 30).map((step) => ({
    text: `*/${step}`,
    holds: (date: Date) => date.getUTCMinutes() % step === 0,
    steps: true,
  })),
);
const hours = fc.oneof(
  {
    weight: 3,
    arbitrary: numbers(4, (date) => date.getUTCHours()).map((field) => ({ ...field, all: false })),
  },
  { weight: 1, arbitrary: fc.constant({ text: "*", holds: () => true, all: true }) },
);

const monthLength = (date: Date) =>
  new Date(Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1, 0)).getUTCDate();
const days = fc.constantFrom<Field>(
  { text: "*/2", holds: (date) => date.getUTCDate() % 2 === 1 },
  { text: "8-14", holds: (date) => date.getUTCDate() >= 8 && date.getUTCDate() <= 14 },
  { text: "L", holds: (date) => date.getUTCDate() === monthLength(date) },
  { text: "L-3", holds: (date) => date.getUTCDate() === monthLength(date) - 3 },
);

/** Weekdays, most of them Sundays; `sunday` is the number of that day. */
function weekdays(sunday: number): fc.Arbitrary<Field> {
  const isSunday = (date: Date) => date.getUTCDay() === 0;
  return fc.constantFrom<Field>(
    { text: "SUNL", holds: (date) => isSunday(date) && date.getUTCDate() + 7 > monthLength(date) },
    { text: "SUN#2", holds: (date) => isSunday(date) && Math.ceil(date.getUTCDate() / 7) === 2 },
    { text: `${sunday}`, holds: isSunday },
    { text: `${sunday + 5}-${sunday + 6}`, holds: (date) => date.getUTCDay() >= 5 },
    { text: WEEKDAYS.slice(0, 4).join(), holds: (date) => date.getUTCDay() <= 3 },
  );
}

const ANY: Field = { text: "*", holds: () => true };

function crons(dialect: CronDialect): fc.Arbitrary<JudgedRule> {
  const isCrontab = dialect === "crontab";
  const both = fc.tuple(fc.option(days), fc.option(weekdays(isCrontab ? 0 : 1)));
  return fc.tuple(minutes, hours, both).map(([minute, hour, [day, weekday]]) => {
    const one = isCrontab || day === null || weekday === null;
    const [inMonth, inWeek] = [day ?? ANY, one ? weekday ?? ANY : ANY];
    // As in crontab(5): either of two given days matches, but a field that begins with a star is not given.
    const either = isCrontab && [inMonth, inWeek].every(({ text }) => !text.startsWith("*"));
    const shown = (field: Field, other: Field) =>
      isCrontab || field !== ANY || other === ANY && field === inMonth ? field.text : "?";
    const parts = [minute.text, hour.text, shown(inMonth, inWeek), "*", shown(inWeek, inMonth)];
    if (dialect === "quartz") parts.unshift("0");
    if (dialect === "eventbridge") parts.push("*");
    return {
      rule: { kind: "cron", text: parts.join(" "), ...(!isCrontab && { dialect }) },
      steady: hour.all || minute.steps,
      names: (date) => {
        const [a, b] = [inMonth.holds(date), inWeek.holds(date)];
        return minute.holds(date) && hour.holds(date) && (either ? a || b : a && b);
      },
    };
  });
}

const rrules: fc.Arbitrary<JudgedRule> = fc.oneof(
  fc.tuple(fc.nat(4), fc.nat(59), fc.constantFrom("DAILY", "WEEKLY;BYDAY=SU,TH")).map(
    ([hour, minute, frequency]): JudgedRule => ({
      rule: { kind: "rrule", text: `FREQ=${frequency};BYHOUR=${hour};BYMINUTE=${minute}` },
      steady: false,
      names: (date) =>
        date.getUTCHours() === hour && date.getUTCMinutes() === minute &&
        (frequency === "DAILY" || [0, 4].includes(date.getUTCDay())),
    }),
  ),
  fc.constantFrom(5, 15, 60).map((every): JudgedRule => ({
    rule: { kind: "rrule", text: every === 60 ? "FREQ=HOURLY" : `FREQ=MINUTELY;INTERVAL=${every}` },
    steady: true,
    names: (date) => date.getUTCMinutes() % every === 0,
  })),
  fc.integer({ min: 2, max: 4 }).map((every): JudgedRule => ({
    rule: { kind: "rrule", text: `FREQ=HOURLY;INTERVAL=${every};BYMINUTE=30` },
    steady: false,
    names: (date) =>
      date.getUTCMinutes() === 30 && Math.floor(date.getTime() / (DAY_MS / 24)) % every === 0,
  })),
);

/** Rules by their dialects; those of an rrule begin at some midnight. */
export const JUDGED_RULES: Readonly<Record<string, fc.Arbitrary<JudgedRule>>> = {
  crontab: crons("crontab"),
  quartz: crons("quartz"),
  eventbridge: crons("eventbridge"),
  rrule: rrules,
};
