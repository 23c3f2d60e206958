/**
 * Times: the moments that the cells of a table show.
 *
 * Intuition: spreadsheets show the first of February as `01.02.2027`, `2/1/2027` or `01/02/2027`. Which number with a
 * slash is the month one cell does not tell, but one of the table may: there is no month 13.
 *
 * Not here: moments with a zone, which mean one thing everywhere (runtime/instant.ts).
 * @module
 */
import { namedZone } from "../../actors/schedule/recurrence/zone.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { parseInstant, parseLocalTime } from "../../runtime/instant.ts";
import type { Cell } from "./cells.ts";
import { FileError } from "./file_error.ts";

/** What comes first in dates whose year is last. */
export type DateOrder = "day" | "month";

const YEAR_FIRST = /^(?<year>\d{4})[-/.](?<month>\d{1,2})[-/.](?<day>\d{1,2})/;
const DOTTED = /^(?<day>\d{1,2})\.(?<month>\d{1,2})\.(?<year>\d{4})/;
const YEAR_LAST = {
  day: /^(?<day>\d{1,2})([-/])(?<month>\d{1,2})\2(?<year>\d{4})/,
  month: /^(?<month>\d{1,2})([-/])(?<day>\d{1,2})\2(?<year>\d{4})/,
};
/** `2 Feb 2027`, `02-Feb-2027` and `February 2, 2027`. */
const NAMED_MONTH = [
  /^(?<day>\d{1,2})\.?[ -](?<month>[a-z]{3,9})\.?[ -](?<year>\d{4})/i,
  /^(?<month>[a-z]{3,9})\.? (?<day>\d{1,2}),? (?<year>\d{4})/i,
];
const MONTH_NAMES =
  "january february march april may june july august september october november december".split(
    " ",
  );
const MONTHS = 12;
const TIME_CHARS_MAX = 64;
const CLOCK = /^(?:,? |T)(\d{1,2})(:\d{2}(?::\d{2}(?:[.,]\d{1,9})?)?)(?: ?([AP])M)?$/i;

/** What comes first in the table's dates. Throws {@link FileError} where it cannot be told. */
export function dateOrderOf(cells: readonly Cell[]): DateOrder {
  const proof: Partial<Record<DateOrder, Cell>> = {};
  let unclear: Cell | undefined;
  for (const cell of cells) {
    const { day, month } = YEAR_LAST.day.exec(cell.text)?.groups ?? {};
    if (Number(day) === Number(month) || day === undefined) continue;
    if (Number(day) > MONTHS) proof.day ??= cell;
    else if (Number(month) > MONTHS) proof.month ??= cell;
    else unclear ??= cell;
  }
  const { day, month } = proof;
  if (day !== undefined && month !== undefined) {
    throw new FileError(
      `${day.text} (line ${day.line}) begins with the day and ${month.text} (line ${month.line}) with the ` +
        "month: write them as 2027-02-01",
    );
  }
  if (day !== undefined) return "day";
  if (month !== undefined || unclear === undefined) return "month";
  throw new FileError(
    `line ${unclear.line}: ${unclear.text} may begin with the day or the month: write dates as 2027-02-01`,
  );
}

/** Whose clock a time is of, and how its table writes dates. */
export interface TimeTerms {
  readonly timezone: string | undefined;
  readonly order: DateOrder;
}

/** Tells whether `text` is a time on somebody's clock, which {@link timeOf} reads only with a zone. */
export function needsZone(text: string, order: DateOrder): boolean {
  return parseInstant(text) === undefined && parseLocalTime(plainTime(text, order)) !== undefined;
}

/** A moment, or a duration, as the API takes it. `title` is for the message. Throws {@link FileError}. */
export function timeOf(title: string, text: string, { timezone, order }: TimeTerms): string {
  if (parseInstant(text) !== undefined || parseDuration(text) !== undefined) return text;
  const localMs = parseLocalTime(plainTime(text, order));
  if (localMs === undefined) {
    throw new FileError(
      `${title} is ${text}, which is not a valid time: write it as 2027-02-01 09:00`,
    );
  }
  if (timezone === undefined) {
    throw new FileError(
      `${title} is ${text}, without a time zone: specify one, as in --timezone Europe/Berlin`,
    );
  }
  const [atMs, second] = namedZone(timezone).instantsOf(localMs);
  if (atMs !== undefined && second === undefined) return new Date(atMs).toISOString();
  const why = atMs === undefined
    ? "daylight saving skips that time"
    : "daylight saving repeats that time; add an offset, as in 2027-10-31T02:30:00+01:00";
  throw new FileError(`${title} is ${text}, but in ${timezone} ${why}`);
}

/**
 * One text for all spellings of a time, whatever the zone and the other cells are; undefined: it is no time. A date that
 * may begin with the day or the month counts as one that begins with the month.
 */
export function timeKeyOf(text: string): string | undefined {
  if (text.length > TIME_CHARS_MAX || !/\d{4}/.test(text)) return undefined;
  const atMs = parseInstant(text);
  if (atMs !== undefined) return `${atMs} UTC`;
  const localMs = parseLocalTime(plainTime(text, "month")) ??
    parseLocalTime(plainTime(text, "day"));
  return localMs === undefined ? undefined : `${localMs} local`;
}

/** A date, or a date and a time, with its numbers in the order and length of ISO 8601; else what is none. */
function plainTime(text: string, order: DateOrder): string {
  const found = [YEAR_FIRST, DOTTED, YEAR_LAST[order], ...NAMED_MONTH].map((pattern) =>
    pattern.exec(text)
  ).find((
    match,
  ) => match !== null);
  const { year, month = "", day = "" } = found?.groups ?? {};
  const number = Number(month) ||
    MONTH_NAMES.findIndex((name) => name.startsWith(month.toLowerCase())) + 1;
  const date = `${year}-${String(number).padStart(2, "0")}-${day.padStart(2, "0")}`;
  const rest = text.slice(found?.[0].length);
  if (rest === "") return date;
  const [, hour, minutes = "", half] = CLOCK.exec(rest) ?? [];
  const hours = half === undefined ? Number(hour) : Number(hour) % 12 + (/p/i.test(half) ? 12 : 0);
  return `${date} ${String(hours).padStart(2, "0")}${minutes}`;
}
