/**
 * FugitWords: Fugit's rules in words, such as `every weekday at 9am and 5pm`, as its cron fields.
 *
 * Only the common forms are known; others are refused, never guessed.
 *
 * Source: Fugit 1.5.2, lib/fugit/nat.rb.
 * @module
 */
import { Unsupported } from "../entry.ts";

const HOURS = "midnight one two three four five six seven eight nine ten eleven noon".split(" ");
const DAYS = "sunday monday tuesday wednesday thursday friday saturday".split(" ");
const AND = /,? and |, ?/;
/** Day of the month, month and weekday. */
const NAMED_DAYS = new Map([
  ["day", "* * *"],
  ["weekday", "* * 1-5"],
  ["week", "* * 0"],
  ["month", "1 * *"],
  ["year", "1 1 *"],
]);

/** The fields of a rule in lower case; undefined when it is not understood. Throws {@link Unsupported}. */
export function fieldsOfWords(rule: string): string | undefined {
  const timeFirst = /^at (.+?),? (every .+)$/.exec(rule);
  if (timeFirst !== null) return fieldsOfWords(`${timeFirst[2]} at ${timeFirst[1]}`);
  const [, count = "1", unit, minute] =
    /^every (?:(\d+) )?(second|minute|hour)s?(?:(?<=hours?) (?:at|on) minute (\d\d?))?$/
      .exec(rule) ?? [];
  if (unit !== undefined) {
    const span = unit === "hour" ? 24 : 60;
    if (Number(count) > span) return undefined;
    const step = count === "1" ? "*" : Number(count) === span ? "0" : `*/${count}`;
    return { second: `${step} * * * * *`, minute: `${step} * * * *` }[unit] ??
      `${Number(minute ?? 0)} ${step} * * *`;
  }
  const [, days = "", times = "midnight"] = /^every (.+?)(?: at (.+))?$/.exec(rule) ?? [];
  const dayFields = daysOf(days.replace(/^1 (?=day|week|month|year)/, ""));
  const timeFields = dayFields && timesOf(times);
  return timeFields && `${timeFields} ${dayFields}`;
}

function daysOf(text: string): string | undefined {
  if (NAMED_DAYS.has(text)) return NAMED_DAYS.get(text);
  const [, count, unit] = /^(\d+) (day|month)s$/.exec(text) ?? [];
  if (unit !== undefined) return unit === "day" ? `*/${count} * *` : `1 */${count} *`;
  const [, after, before] = /^month on (?:days?|the) (.+)|^(.+) of the month$/.exec(text) ?? [];
  const monthDays = after ?? before;
  const days = monthDays === undefined
    ? listOf(text.replace(/^week on /, ""), weekdaysOf)
    : listOf(monthDays, monthDayOf);
  return days && (monthDays === undefined ? `* * ${days}` : `${days} * *`);
}

function listOf(text: string, read: (item: string) => string | undefined): string | undefined {
  const items = text.split(AND).map(read);
  return items.includes(undefined) ? undefined : items.join(",");
}

function monthDayOf(text: string): string | undefined {
  const day = text.replace(/^the /, "");
  return day === "first" ? "1" : /^(\d\d?|last)(?:st|nd|rd|th)?$/.exec(day)?.[1];
}

/** One day, or a range. */
function weekdaysOf(text: string): string | undefined {
  const ends = text.split(/ ?- ?| to | through /)
    .map((word) => DAYS.findIndex((day) => word === day || word === day.slice(0, 3)));
  return ends.includes(-1) || ends.length > 2 ? undefined : ends.join("-");
}

/** The fields of minute and hour. One rule has all its minutes in each of its hours. */
function timesOf(text: string): string | undefined {
  const times = text.split(AND).map(clockOf);
  if (!times.every((time) => time !== undefined)) return undefined;
  const minutes = new Set(times.map(({ minute }) => minute));
  const hours = new Set(times.map(({ hour }) => hour));
  if (minutes.size * hours.size > times.length) {
    throw new Unsupported(`"${text}" doesn't fit into one cron rule: give each time its own entry`);
  }
  return `${[...minutes].join(",")} ${[...hours].join(",")}`;
}

/** Releases of Fugit disagree about 12 am and 12 pm. */
function clockOf(text: string): { readonly minute: number; readonly hour: number } | undefined {
  const [, word = "", minute = "0", half] = /^(\d\d?|[a-z]+?)(?::(\d\d))? ?([ap]m)?$/.exec(text) ??
    [];
  const hour = /^\d/.test(word) ? Number(word) : HOURS.indexOf(word);
  if (hour < 0 || (half !== undefined && hour >= 12)) return undefined;
  return { minute: Number(minute), hour: hour + (half === "pm" ? 12 : 0) };
}
