/**
 * Dialects: the formats of cron texts, and the detection of a text in another format.
 *
 *     crontab      (second) minute hour day month weekday      days of the week from 0 = Sunday, 7 too
 *     quartz       second minute hour day month weekday (year)   from 1 = Sunday
 *     eventbridge  minute hour day month weekday year            from 1 = Sunday
 *
 * Intuition: the same text means other times in another dialect, which a user who pastes it may not notice. So a text
 * that can only be, or may also be, of another dialect than the given one is refused, with the way to name its dialect.
 * @module
 */
import { shorten } from "../../../../runtime/cut.ts";
import type { CronDialect } from "../../spec.ts";
import { InvalidRuleError } from "../occurrence.ts";
import type { FieldKind } from "./field.ts";

/** The fields of a cron text. */
export type FieldName = "second" | "minute" | "hour" | "day" | "month" | "weekday" | "year";

/** The text of each field, in capitals, with defaults for missing fields. */
export type FieldTexts = Readonly<Record<FieldName, string>>;

const MONTHS = ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];
const WEEKDAYS = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];
const LEFT_OUT = { second: "0", year: "*" };
const FIVE: readonly FieldName[] = ["minute", "hour", "day", "month", "weekday"];
const MACROS: Readonly<Record<string, string>> = {
  "@YEARLY": "0 0 1 1 *",
  "@ANNUALLY": "0 0 1 1 *",
  "@MONTHLY": "0 0 1 * *",
  "@WEEKLY": "0 0 * * SUN",
  "@DAILY": "0 0 * * *",
  "@MIDNIGHT": "0 0 * * *",
  "@HOURLY": "0 * * * *",
};
/** The possible orders of a dialect's fields. */
const ORDERS: Readonly<Record<CronDialect, readonly (readonly FieldName[])[]>> = {
  crontab: [FIVE, ["second", ...FIVE]],
  quartz: [["second", ...FIVE], ["second", ...FIVE, "year"]],
  eventbridge: [[...FIVE, "year"]],
};

/** The allowed values of each field in a dialect. */
export function fieldKinds(dialect: CronDialect): Readonly<Record<FieldName, FieldKind>> {
  const wraps = dialect !== "crontab";
  const sixty = { min: 0, max: 59, holds: "0 to 59", wraps };
  const week = wraps
    ? { min: 1, max: 7, holds: "1 to 7 (1 is Sunday) or SUN to SAT, 6L or 6#3" }
    : { min: 0, max: 7, holds: "0 to 7 or SUN to SAT, 5L or 5#3" };
  return {
    second: { name: "second", ...sixty },
    minute: { name: "minute", ...sixty },
    hour: { name: "hour", min: 0, max: 23, holds: "0 to 23", wraps },
    day: { name: "day of month", min: 1, max: 31, holds: "1 to 31, L, L-3, LW or 15W", wraps },
    month: { name: "month", min: 1, max: 12, holds: "1 to 12 or JAN to DEC", names: MONTHS, wraps },
    weekday: { name: "day of week", ...week, names: WEEKDAYS, wraps },
    year: { name: "year", min: 1970, max: 2199, holds: "1970 to 2199" },
  };
}

/** The fields of `text`. Throws InvalidRuleError if it is not, or may not be, of the dialect. */
export function fieldTexts(text: string, dialect: CronDialect): FieldTexts {
  const parts = partsOf(text, dialect);
  const order = ORDERS[dialect].find(({ length }) => length === parts.length);
  if (order === undefined) throw wrong(countFault(parts, dialect));
  const fields = {
    ...LEFT_OUT,
    ...Object.fromEntries(order.map((name, at) => [name, parts[at]])),
  } as FieldTexts;
  const odd = order.find((name) =>
    name !== "day" && name !== "weekday" && fields[name].includes("?")
  );
  if (odd !== undefined) {
    const name = fieldKinds(dialect)[odd].name;
    throw wrong(
      `"?" is only allowed in the day fields, not for the ${name}${likely(parts, dialect)}`,
    );
  }
  if (dialect === "crontab") {
    // No other dialect has five fields.
    if (parts.length > FIVE.length) refuseForeignWeekdays(fields);
  } else if (![fields.day, fields.weekday].some((days) => days === "?" || days === "*")) {
    throw wrong('either day of month or day of week must be "?"');
  }
  return fields;
}

function partsOf(text: string, dialect: CronDialect): readonly string[] {
  const plain = text.trim().toUpperCase();
  if (/^RATE\(/.test(plain)) throw wrong('"rate(…)" is an interval: use every instead, as in "5m"');
  const wrapped = /^CRON\((.*)\)$/.exec(plain)?.[1];
  if (wrapped !== undefined && dialect !== "eventbridge") {
    throw wrong('"cron(…)" is EventBridge syntax: add "dialect": "eventbridge"');
  }
  if (/^(CRON_)?TZ=/.test(plain)) {
    throw wrong(
      `"${quoted(text.trim().split(/\s/)[0] ?? "")}" is not a cron field: use the timezone option`,
    );
  }
  if (plain.startsWith("@") && dialect === "crontab") {
    const macro = MACROS[plain];
    if (macro !== undefined) return macro.split(" ");
    const [, interval] = /^@EVERY\s+(\S{1,20})$/.exec(plain) ?? [];
    if (interval !== undefined) throw wrong(`write "every": "${interval.toLowerCase()}" instead`);
    const known = Object.keys(MACROS).join(", ").toLowerCase();
    throw wrong(`"${quoted(text.trim())}" is not one of ${known}`);
  }
  return (wrapped ?? plain).match(/\S+/g) ?? [];
}

/** In a text with `?`, a weekday's number probably means another day than here. */
function refuseForeignWeekdays({ day, weekday }: FieldTexts): void {
  if (!day.includes("?") || !/[0-9]/.test(weekday.replace(/#[0-9]|\/[0-9]+/g, ""))) return;
  throw wrong(
    `day of week "${quoted(weekday)}": with "?" it looks like Quartz, where 1 is Sunday; ` +
      `here 1 is Monday. If it is Quartz, ${say("quartz")}; otherwise write names such as ` +
      'MON-FRI, or "*" for "?"',
  );
}

function countFault(parts: readonly string[], dialect: CronDialect): string {
  const kinds = fieldKinds(dialect);
  const [first = [], more] = ORDERS[dialect];
  const names = (more ?? first).map((name) => kinds[name].name).join(", ");
  const counts = more === undefined
    ? `${first.length} fields`
    : dialect === "crontab"
    ? "5 fields, or 6 with seconds"
    : "6 fields, or 7 with the year";
  const what = dialect === "crontab" ? "a cron expression" : `a cron expression for ${dialect}`;
  return `${what} has ${counts} (${names}); this one has ${parts.length}${likely(parts, dialect)}`;
}

/** The dialect that the text probably has, by its `?`, and how to name it. */
function likely(parts: readonly string[], dialect: CronDialect): string {
  const found = (["quartz", "eventbridge"] as const).find((other) => {
    const order = ORDERS[other].find(({ length }) => length === parts.length);
    return other !== dialect &&
      order?.some((name, at) => parts[at] === "?" && (name === "day" || name === "weekday"));
  });
  return found === undefined ? "" : `. If it is ${TITLES[found]}, ${say(found)}`;
}

const TITLES = {
  quartz: "Quartz's",
  eventbridge: "EventBridge's, with the minute first and the year last",
};

function say(dialect: CronDialect): string {
  return `add "dialect": "${dialect}"`;
}

function wrong(message: string): InvalidRuleError {
  return new InvalidRuleError("cron", message);
}

/** A short quotation of the text. */
export function quoted(text: string): string {
  return shorten(text, 61);
}
