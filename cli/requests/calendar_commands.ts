/**
 * CalendarCommands: what the command line can do about the calendars that schedules exclude.
 * @module
 */
import { listEvents, readCalendar } from "../../actors/calendar/file.ts";
import { EVENT_FIELDS, type EventFilter } from "../../actors/calendar/ics_filter.ts";
import { CALENDAR_DATES_MAX, isDate } from "../../actors/calendar/state.ts";
import {
  type Answer,
  type Commands,
  EXIT,
  jsonBody,
  type RunProgram,
  type Values,
} from "../command.ts";
import { table } from "../table.ts";
import type { ReadText } from "../world.ts";

const FILTER = {
  options: ["include", "exclude"],
  meanings: { exclude: "FIELD=TEXT: skip events of an .ics file that contain this text" },
} as const;

const showEvents: RunProgram = ({ operands: [path = ""], values, json }, { print, readText }) => {
  const events = listEvents(path, readText(path), filterOf(values));
  if (events === undefined) throw new Error(`${path}: only an .ics file has events`);
  const rows = events.map(({ start, chosen, summary, categories, location, description }) => [
    start,
    chosen ? "yes" : "no",
    summary,
    categories.join(", "),
    location,
    description,
  ]);
  const columns = ["START", "CHOSEN", "SUMMARY", "CATEGORY", "LOCATION", "DESCRIPTION"];
  print(json ? JSON.stringify({ events }) : table(rows, columns));
  return Promise.resolve(EXIT.done);
};

/** The commands by their names. */
export const CALENDAR_COMMANDS: Commands = {
  "calendars": {
    summary: "list the calendars that schedules can exclude",
    examples: ["calendars"],
    request: () => ({
      path: "/calendars",
      show: ({ calendars }) =>
        table(
          (calendars as Answer[]).map(({ name, source, dates }) => [
            ...[String(name), String(source), String(dates)],
          ]),
          ["NAME", "FROM", "DATES"],
        ),
    }),
  },
  "calendar put": {
    operands: [2, CALENDAR_DATES_MAX + 1],
    takes: "NAME DATE\u2026|FILE",
    summary: "create a calendar or replace its dates; FILE is .ics, .json, .csv or .txt",
    examples: ["calendar put de-holidays 2027-12-25 2027-12-26"],
    ...FILTER,
    request: ([name, ...given], values, readText) => ({
      method: "PUT",
      path: calendar(name),
      show: line,
      ...jsonBody({ dates: datesOf(given, values, readText) }),
    }),
  },
  "calendar events": {
    takes: "FILE",
    summary: "list the events of an .ics file and show which ones the filters select",
    examples: ["calendar events holidays.ics --include location=Bayern"],
    ...FILTER,
    run: showEvents,
  },
  "calendar get": {
    takes: "NAME",
    summary: "show a calendar's dates",
    examples: ["calendar get de-holidays"],
    request: ([name]) => ({
      path: calendar(name),
      show: ({ dates }) => (dates as string[]).join("\n"),
    }),
  },
  "calendar delete": {
    takes: "NAME",
    summary: "delete a calendar that no schedule names",
    examples: ["calendar delete de-holidays"],
    request: ([name]) => ({ method: "DELETE", path: calendar(name), show: line }),
  },
};

function calendar(name = ""): string {
  return `/calendar/${encodeURIComponent(name)}`;
}

/** Dates as they are; one thing that is no date is a file's name. Throws when the file cannot be read. */
function datesOf(given: readonly string[], values: Values, readText: ReadText): readonly string[] {
  const [path = ""] = given;
  if (given.length > 1 || isDate(path)) {
    if (values.include === undefined && values.exclude === undefined) return given;
    throw new Error("--include and --exclude only apply to an .ics file, not to a list of dates");
  }
  const read = readCalendar(path, readText(path), filterOf(values));
  if (!read.ok) throw new Error(`${path}: ${read.problem}`);
  return read.dates;
}

/** Throws when an option is not FIELD=TEXT. */
function filterOf(values: Values): EventFilter {
  const textsOf = (option: "include" | "exclude") => {
    const texts: Record<string, string[]> = {};
    for (const pair of values[option] ?? []) {
      const field = EVENT_FIELDS.find((name) => pair.startsWith(`${name}=`));
      if (field === undefined) {
        throw new Error(`--${option} takes FIELD=TEXT, where FIELD is ${EVENT_FIELDS.join(", ")}`);
      }
      (texts[field] ??= []).push(pair.slice(field.length + 1));
    }
    return texts;
  };
  return { include: textsOf("include"), exclude: textsOf("exclude") };
}

function line({ name, source, dates }: Answer): string {
  return `${name}  ${source}  ${(dates as string[]).length} dates`;
}
