/**
 * CalendarFiles: the calendars that the configuration keeps in files.
 * @module
 */
import { readCalendar } from "../actors/calendar/file.ts";
import type { EventFilter } from "../actors/calendar/ics_filter.ts";
import { TextError } from "../runtime/files/text.ts";
import type { Problem } from "./problem.ts";

/** The calendars in the files, and the problems of unreadable files. */
export interface CalendarFiles {
  /** Dates by the calendar's name. */
  readonly calendars: ReadonlyMap<string, readonly string[]>;
  readonly problems: readonly Problem[];
}

/**
 * Reads the files that `paths` names by calendar. `readFile` returns a file's text, undefined when there is no such
 * file, and may throw when it can't be read.
 */
export function readCalendarFiles(
  paths: Readonly<Record<string, string | { readonly file: string } & EventFilter>>,
  readFile: (path: string) => string | undefined,
): CalendarFiles {
  const calendars = new Map<string, readonly string[]>();
  const problems: Problem[] = [];
  for (const [name, given] of Object.entries(paths)) {
    const { file: path, ...filter } = typeof given === "string" ? { file: given } : given;
    const read = readOne(path, filter, readFile);
    if (typeof read !== "string") calendars.set(name, read);
    else problems.push({ path: `calendars.${name}`, message: `${path}: ${read}` });
  }
  return { calendars, problems };
}

/** The dates, or the problem. */
function readOne(
  path: string,
  filter: EventFilter,
  readFile: (path: string) => string | undefined,
): readonly string[] | string {
  let text: string | undefined;
  try {
    text = readFile(path);
  } catch (error) {
    if (error instanceof TextError) return error.message;
    return `can't be read: ${error instanceof Error ? error.message : error}`;
  }
  if (text === undefined) return "there is no such file";
  const read = readCalendar(path, text, filter);
  return read.ok ? read.dates : read.problem;
}
