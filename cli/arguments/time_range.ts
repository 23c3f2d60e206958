/**
 * TimeRange: past times as people say them: `yesterday`, `monday 14:00`, `2h`, `last week`, a date.
 *
 * Days are those of `--timezone`, or of this machine; weeks begin on Monday.
 * @module
 */
import { namedZone } from "../../actors/schedule/recurrence/zone.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { parseInstant } from "../../runtime/instant.ts";
import type { Values } from "../command.ts";

const WEEKDAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const FORMS = "yesterday, 'monday 14:00', 2h, 'last week', 2027-01-31 or 2027-01-31T09:00:00Z";

/** The options of a range. */
export const RANGE_OPTIONS = ["during", "from", "to", "timezone"] as const;

/** A moment has no end. */
type Span = readonly [start: Temporal.ZonedDateTime, end?: Temporal.ZonedDateTime];

/** The times as the API takes them, and how they were understood. Throws when one cannot be read; `prefix` is how its options begin. */
export function timeRange(
  { during, from, to, timezone, prefix = "--" }:
    & { readonly prefix?: string }
    & {
      readonly [Name in (typeof RANGE_OPTIONS)[number]]?: Values[Name] | undefined;
    },
  nowMs = Date.now(),
): {
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly notes: string[];
} {
  if (during !== undefined && (from ?? to) !== undefined) {
    throw new Error(`${prefix}during can't be combined with ${prefix}from or ${prefix}to`);
  }
  if (timezone !== undefined) namedZone(timezone);
  const read = (text: string | undefined, side: 0 | 1): string | undefined => {
    if (text === undefined || (side === 0 && parseInstant(text) !== undefined)) return text;
    const now = Temporal.Instant.fromEpochMilliseconds(nowMs)
      .toZonedDateTimeISO(timezone ?? Temporal.Now.timeZoneId());
    const time = spanOf(text, now)[side];
    if (time === undefined) {
      throw new Error(`${text} is a point in time, not a period: use ${prefix}from or ${prefix}to`);
    }
    return time.toString({ timeZoneName: "never" });
  };
  const range = { from: read(during ?? from, 0), to: read(during, 1) ?? read(to, 0) };
  const said = Object.entries(range).flatMap(([name, time]) => time ? [name, time] : []).join(" ");
  if (range.from === from && range.to === to) return { ...range, notes: [] };
  if (Date.parse(range.from ?? "") >= Date.parse(range.to ?? "")) {
    throw new Error(`the range ${said} is empty: ${prefix}from must be before ${prefix}to`);
  }
  return { ...range, notes: [said] };
}

/** The same for commands that leave it to the API to refuse a time, so that they exit with 1. */
export function lenientRange(
  options: Parameters<typeof timeRange>[0],
): ReturnType<typeof timeRange> {
  try {
    return timeRange(options);
  } catch (error) {
    return { from: options.from, to: options.to, notes: [(error as Error).message] };
  }
}

function spanOf(text: string, now: Temporal.ZonedDateTime): Span {
  try {
    const span = namedSpan(text.trim().replace(/\s+/g, " "), now);
    if (span !== undefined) return span;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  throw new Error(
    `"${text}" is not a valid time, or is ambiguous in ${now.timeZoneId}: use a form such as ` +
      `${FORMS}`,
  );
}

/** Throws a RangeError for a date that doesn't exist, and a time that clocks skip or repeat. */
function namedSpan(written: string, now: Temporal.ZonedDateTime): Span | undefined {
  const [text, today, zone] = [written.toLowerCase(), now.toPlainDate(), now.timeZoneId];
  if (text === "now") return [now];
  const days = (
    first: Temporal.PlainDate,
    length: Temporal.DurationLike,
  ): Span => [first.toZonedDateTime(zone), first.add(length).toZonedDateTime(zone)];
  const [, which, unit] = /^(this|last)[ -](week|month)$/.exec(text) ?? [];
  if (unit !== undefined) {
    const length = unit === "week" ? { weeks: 1 } : { months: 1 };
    const first = today.subtract({ days: (unit === "week" ? today.dayOfWeek : today.day) - 1 });
    return days(which === "last" ? first.subtract(length) : first, length);
  }
  // A bare number would be milliseconds, which nobody means.
  const agoMs = /[a-z]/.test(text)
    ? parseDuration(written.replace(/^last | ago$/i, ""))
    : undefined;
  if (agoMs !== undefined) return [now.subtract({ milliseconds: agoMs }), now];
  const [, day = "", hour, rest] = /^(.*?)(?:(?:^| |t)(\d\d?)(:\d\d(?::\d\d)?))?$/.exec(text) ?? [];
  const date = day === "" && hour !== undefined ? today : dateOf(day, today);
  if (date === undefined) return undefined;
  if (hour === undefined) return days(date, { days: 1 });
  const local = date.toPlainDateTime(hour.padStart(2, "0") + rest);
  return [local.toZonedDateTime(zone, { disambiguation: "reject" })];
}

/** A weekday is the latest one, today included. */
function dateOf(text: string, today: Temporal.PlainDate): Temporal.PlainDate | undefined {
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return Temporal.PlainDate.from(text);
  const weekday = WEEKDAYS.indexOf(text) + 1;
  const days = weekday > 0
    ? (today.dayOfWeek - weekday + 7) % 7
    : ["today", "yesterday"].indexOf(text);
  return days < 0 ? undefined : today.subtract({ days });
}
