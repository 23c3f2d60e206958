/**
 * The calendars that a node's configuration names as files.
 * @module
 */
import type { CalendarCache } from "../actors/calendar/cache.ts";
import { readCalendarFiles } from "../config/calendar_files.ts";
import type { Config } from "../config/schema.ts";
import { Fault } from "../runtime/fault.ts";
import { readTextFileIfAny } from "../runtime/files/text_file_driver.ts";
import type { Log } from "../runtime/telemetry/log.ts";

/** The dates in the files, by calendar. Throws a `mismatch` fault when one of them can't be read. */
export function readCalendars(config: Config): ReadonlyMap<string, readonly string[]> {
  const { calendars, problems: [problem] } = readCalendarFiles(config.calendars, readTextFileIfAny);
  if (problem === undefined) return calendars;
  throw new Fault("calendars.read", "mismatch", { message: `${problem.path}: ${problem.message}` });
}

/** Reads the files again; if one of them can't be read, all calendars stay as they were. */
export function reloadCalendars(
  cache: CalendarCache,
  { config, log }: { readonly config: Config; readonly log: Log },
): void {
  const { calendars, problems } = readCalendarFiles(config.calendars, readTextFileIfAny);
  for (const { path, message } of problems) {
    log(
      "error",
      "a calendar file can't be read; keeping the previous dates of all calendar files",
      {
        event: "calendar.unreadable",
        calendar: path,
        error: message,
      },
    );
  }
  if (problems.length === 0) cache.setFiles(calendars);
}
