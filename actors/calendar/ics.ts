/**
 * Ics: an iCalendar file's events, as their properties.
 *
 * Not here: their days (ics_days.ts).
 * Source: RFC 5545, 3.1 (lines), 3.6.1 (events).
 * @module
 */

import { firstChars } from "../../runtime/cut.ts";
import { LINE_END } from "../../runtime/files/text.ts";

/** Raised for a text that cannot be parsed; the message is for its author. */
export class CalendarTextError extends Error {
  override readonly name = "CalendarTextError";

  constructor(problem: string, line?: number) {
    super(line === undefined ? problem : `line ${line}: ${problem}`);
  }
}

/** One property: `NAME;PARAM=x:value`, and the line on which it begins, from 1. */
export interface Property {
  readonly name: string;
  readonly value: string;
  readonly line: number;
}

const PARAM_VALUE = '(?:"[^"]*"|[^";:,]*)';
const PROPERTY = new RegExp(
  `^([A-Za-z0-9-]+)(?:;[A-Za-z0-9-]+=${PARAM_VALUE}(?:,${PARAM_VALUE})*)*:(.*)$`,
);

/** The contents of a file. */
export interface IcsFile {
  /** Each with its `BEGIN` first, in the file's order. */
  readonly events: readonly (readonly Property[])[];
  /** The time zone of the whole calendar; absent: none. */
  readonly timezone?: string;
}

/** Reads the text of a file. Throws {@link CalendarTextError}. */
export function parseIcs(text: string): IcsFile {
  const events: Property[][] = [];
  let timezone: string | undefined;
  const open: string[] = [];
  let event: Property[] = [];
  let begun = false;
  for (const property of propertiesOf(text)) {
    const { name, value, line } = property;
    if (!begun && !isBegin(property, "VCALENDAR")) {
      throw new CalendarTextError("must begin with BEGIN:VCALENDAR", line);
    }
    begun = true;
    if (name === "BEGIN") {
      open.push(value.trim().toUpperCase());
      if (open.at(-1) === "VEVENT") event = [property];
    } else if (name === "END") {
      const ended = value.trim().toUpperCase();
      if (open.pop() !== ended) {
        throw new CalendarTextError(`ends ${ended}, which is not open`, line);
      }
      if (ended === "VEVENT") events.push(event);
    } else if (open.at(-1) === "VEVENT") event.push(property);
    else if (name === "X-WR-TIMEZONE") timezone = value.trim();
  }
  if (!begun) throw new CalendarTextError("must begin with BEGIN:VCALENDAR");
  if (open.length > 0) throw new CalendarTextError(`ends unexpectedly inside ${open.at(-1)}`);
  return { events, ...(timezone !== undefined && { timezone }) };
}

function isBegin({ name, value }: Property, component: string): boolean {
  return name === "BEGIN" && value.trim().toUpperCase() === component;
}

/** The properties, with lines that begin with a space joined to the one before (3.1). */
function* propertiesOf(text: string): Generator<Property> {
  let [unfolded, from] = ["", 0];
  for (const [at, line] of text.split(LINE_END).entries()) {
    if (/^[ \t]/.test(line) && unfolded !== "") {
      unfolded += line.slice(1);
      continue;
    }
    if (unfolded !== "") yield propertyOf(unfolded, from);
    [unfolded, from] = [line.trimEnd(), at + 1];
  }
  if (unfolded !== "") yield propertyOf(unfolded, from);
}

function propertyOf(text: string, line: number): Property {
  const [, name, value] = PROPERTY.exec(text) ?? [];
  if (name === undefined || value === undefined) {
    throw new CalendarTextError(`not iCalendar: ${firstChars(text, 40)}`, line);
  }
  return { name: name.toUpperCase(), value, line };
}
