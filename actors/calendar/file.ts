/**
 * CalendarFile: the dates that a file's text names: a list or a table of dates, a JSON array, or iCalendar's
 * whole-day events.
 *
 * Intuition: if a holiday is missed, a job runs on it. So a file with anything that cannot be parsed is refused, with
 * the line; only cancelled events, and those that a filter leaves out, are skipped.
 * Not here: reading files; the parts of iCalendar (ics.ts).
 * @module
 */
import { shorten } from "../../runtime/cut.ts";
import { LINE_END, trimmed } from "../../runtime/files/text.ts";
import { CalendarTextError } from "./ics.ts";
import { icsDays, icsEvents, type ListedEvent } from "./ics_days.ts";
import type { EventFilter } from "./ics_filter.ts";
import { CALENDAR_DATES_MAX, inOrder, isDate } from "./state.ts";

/** The dates, in order, or the problem as text. */
export type CalendarRead =
  | { readonly ok: true; readonly dates: readonly string[] }
  | { readonly ok: false; readonly problem: string };

/**
 * Reads the text of a calendar file; its format follows from the file's extension: `.ics`, `.json`, `.csv` or `.txt`. 1
 * to `CALENDAR_DATES_MAX` dates.
 */
export function readCalendar(path: string, text: string, filter: EventFilter = {}): CalendarRead {
  try {
    const dates = inOrder(datesOf(path, withoutMark(text), filter));
    if (dates.length > CALENDAR_DATES_MAX) {
      return wrong(`has ${dates.length} dates; the limit is ${CALENDAR_DATES_MAX}`);
    }
    if (dates.length > 0) return { ok: true, dates };
    return wrong(isFiltering(filter) ? "has no date among the chosen events" : "has no date");
  } catch (error) {
    if (error instanceof CalendarTextError) return wrong(error.message);
    throw error;
  }
}

/** The events of an `.ics` file; undefined for other formats. Throws {@link CalendarTextError}. */
export function listEvents(
  path: string,
  text: string,
  filter: EventFilter,
): readonly ListedEvent[] | undefined {
  return isIcs(path) ? icsEvents(withoutMark(text), filter) : undefined;
}

function isIcs(path: string): boolean {
  return /\.ics$/i.test(path);
}

function isFiltering({ include, exclude }: EventFilter): boolean {
  return Object.values({ ...include, ...exclude }).some((texts) => texts !== undefined);
}

function withoutMark(text: string): string {
  return text.replace(/^\uFEFF/, "");
}

function datesOf(path: string, text: string, filter: EventFilter): Iterable<string> {
  if (isFiltering(filter) && !isIcs(path)) {
    throw new CalendarTextError("has no events to include or exclude: that needs an .ics file");
  }
  const [, ending] = /\.([a-z]+)$/i.exec(path) ?? [];
  switch (ending?.toLowerCase()) {
    case "ics":
      return icsDays(text, filter);
    case "json":
      return fromJson(text);
    case "csv":
      return fromTable(text);
    case "txt":
      return fromList(text);
    default:
      throw new CalendarTextError("must end in .ics, .json, .csv or .txt");
  }
}

/** One date per line; `#` begins a comment. */
function* fromList(text: string): Generator<string> {
  for (const [at, line] of text.split(LINE_END).entries()) {
    const text = trimmed(line.replace(/#.*/, ""));
    if (text === "") continue;
    const date = dateOf(text);
    if (date === undefined) throw new CalendarTextError(`not a date: ${shown(text)}`, at + 1);
    yield date;
  }
}

/** Text that looks like a date, in any order of its parts. */
const DATE_LIKE = /^\d{1,4}[-/. ]+\w+[-/. ,]+\d{1,4}/;

/** One date per row, as spreadsheets save it; there may be titles above the first. */
function* fromTable(text: string): Generator<string> {
  let begun = false;
  for (const [at, line] of text.split(LINE_END).entries()) {
    const cells = (line.match(/"(?:[^"]|"")*"|[^",;|\t]+/g) ?? [])
      .map((cell) => trimmed(cell.replace(/^"|"$/g, "")));
    const [date, ...others] = new Set(cells.flatMap((cell) => dateOf(cell) ?? []));
    const odd = cells.find((cell) => DATE_LIKE.test(cell) && dateOf(cell) === undefined);
    if (odd !== undefined) {
      throw new CalendarTextError(`not a date: ${shown(odd)}; write it like 2027-12-25`, at + 1);
    }
    if (others.length > 0) {
      throw new CalendarTextError("has several dates: use one per row", at + 1);
    }
    if (date !== undefined) yield date;
    else if (begun && cells.some((cell) => cell !== "")) {
      throw new CalendarTextError(`has no date: ${shown(line)}`, at + 1);
    }
    begun ||= date !== undefined;
  }
  if (!begun) throw new CalendarTextError("has no date like 2027-12-25 or 25.12.2027");
}

/** The date in its stored form; spreadsheets also write `25.12.2027` and `2027/12/25`. */
function dateOf(text: string): string | undefined {
  const parts = /^(\d{1,2})\.(\d{1,2})\.(\d{4})$/.exec(text)?.slice(1).reverse() ??
    /^(\d{4})\/(\d{1,2})\/(\d{1,2})$/.exec(text)?.slice(1);
  const date = parts?.map((part) => part.padStart(2, "0")).join("-") ?? text;
  return isDate(date) ? date : undefined;
}

function fromJson(text: string): readonly string[] {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new CalendarTextError(`is not JSON: ${error instanceof Error ? error.message : error}`);
  }
  // The API's answer about a calendar has them in a field.
  const dates = (value as { readonly dates?: unknown } | null)?.dates ?? value;
  if (!Array.isArray(dates)) throw new CalendarTextError("must contain a JSON array of dates");
  return dates.map((date, at) => {
    if (typeof date === "string" && isDate(date)) return date;
    throw new CalendarTextError(`[${at}] is not a date: ${shown(JSON.stringify(date))}`);
  });
}

function shown(text: string): string {
  return shorten(text, 41);
}

function wrong(problem: string): CalendarRead {
  return { ok: false, problem };
}
