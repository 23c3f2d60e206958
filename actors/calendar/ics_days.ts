/**
 * IcsDays: the days of an iCalendar file's whole-day events.
 *
 * Whole days are written as dates, or from midnight to midnight (or a minute before it), as mail programs do. Events
 * may repeat (`RRULE`, `RDATE`, `EXDATE`), and single repetitions be moved or cancelled (`RECURRENCE-ID`); rules
 * without an end count from 2020 to 2059. An event with a time of day is refused, because ignoring it would lose its
 * days. Cancelled events are left out.
 * Source: RFC 5545, 3.6.1 (events), 3.3.4 (dates), 3.8.4.4 (single repetitions), 3.8.5 (repetition).
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { InvalidRuleError } from "../schedule/recurrence/occurrence.ts";
import { parseRrule } from "../schedule/recurrence/rrule.ts";
import { DAY_MS, timeZone } from "../schedule/recurrence/zone.ts";
import { CalendarTextError, type IcsFile, parseIcs, type Property } from "./ics.ts";
import {
  checkIncluded,
  type EventFilter,
  type EventTexts,
  isChosen,
  textsOf,
} from "./ics_filter.ts";
import { CALENDAR_DATES_MAX } from "./state.ts";

const REPEATS_FROM_MS = Date.UTC(2020, 0, 1);
const REPEATS_TO_MS = Date.UTC(2060, 0, 1);
/** An end this shortly before midnight means midnight. */
const NEARLY_MS = 60_000;

type Event = readonly Property[];

/** An event as users are shown it, so that they can choose. */
export interface ListedEvent extends EventTexts {
  /** Its first date; empty if it has none. */
  readonly start: string;
  readonly chosen: boolean;
}

/** All events that are not cancelled, also those whose days can't be read. Throws {@link CalendarTextError}. */
export function icsEvents(text: string, filter: EventFilter): readonly ListedEvent[] {
  const file = parseIcs(text);
  return heldEvents(file).map((event) => {
    const texts = textsOf(event);
    return { start: startOf(event, file), ...texts, chosen: isChosen(texts, filter) };
  });
}

function startOf(event: Event, file: IcsFile): string {
  const start = find(event, "DTSTART");
  if (start === undefined) return "";
  try {
    return new Date(dayOf(start.value.trim(), start, file)).toISOString().slice(
      0,
      "yyyy-mm-dd".length,
    );
  } catch {
    return start.value.trim().replace(/^(\d{4})(\d\d)(\d\d).*/, "$1-$2-$3");
  }
}

function heldEvents({ events }: IcsFile): readonly Event[] {
  return events.filter((event) => valueOf(event, "STATUS")?.toUpperCase() !== "CANCELLED");
}

/** The days of every chosen event, in the file's order. Throws {@link CalendarTextError}. */
export function* icsDays(text: string, filter: EventFilter = {}): Generator<string> {
  const file = parseIcs(text);
  const replaced = replacedDays(file);
  const events = heldEvents(file);
  checkIncluded(events.map(textsOf), filter);
  for (const event of events) {
    if (!isChosen(textsOf(event), filter)) continue;
    const start = find(event, "DTSTART");
    if (start === undefined) {
      throw new CalendarTextError("the event has no DTSTART", event[0]?.line);
    }
    const [fromMs = 0] = daysIn(start, file);
    const lengthMs = lengthOf(event, fromMs, file);
    const isSingle = find(event, "RECURRENCE-ID") !== undefined;
    const out = isSingle ? undefined : replaced.get(valueOf(event, "UID") ?? "");
    for (const firstMs of new Set(startsOf(event, fromMs, file))) {
      if (out?.has(firstMs)) continue;
      for (let ms = firstMs; ms < firstMs + lengthMs; ms += DAY_MS) {
        yield new Date(ms).toISOString().slice(0, "yyyy-mm-dd".length);
      }
    }
  }
}

/** The days whose repetition is a separate event, by the `UID` of their event. */
function replacedDays(file: IcsFile): ReadonlyMap<string, ReadonlySet<number>> {
  const days = new Map<string, Set<number>>();
  for (const event of file.events) {
    const single = find(event, "RECURRENCE-ID");
    if (single === undefined) continue;
    const uid = valueOf(event, "UID") ?? "";
    days.set(uid, new Set([...days.get(uid) ?? [], ...daysIn(single, file)]));
  }
  return days;
}

/** The first day of the event, and of each of its repetitions, ms. */
function* startsOf(event: Event, fromMs: number, file: IcsFile): Generator<number> {
  const named = (name: string) =>
    event.filter((property) => property.name === name)
      .flatMap((property) => daysIn(property, file));
  const excluded = new Set(named("EXDATE"));
  for (const ms of [fromMs, ...named("RDATE"), ...repeats(event, fromMs)]) {
    if (!excluded.has(ms)) yield ms;
  }
}

function* repeats(event: Event, fromMs: number): Generator<number> {
  for (const { value, line } of event.filter(({ name }) => name === "RRULE")) {
    try {
      const times = parseRrule(value.trim(), {
        startLocalMs: fromMs,
        untilLocalMsOf: (utcMs) => utcMs + DAY_MS / 2,
      });
      let next = times.after(Math.max(fromMs, REPEATS_FROM_MS) - 1);
      for (let count = 0; next !== null && next < REPEATS_TO_MS; count++) {
        if (count > CALENDAR_DATES_MAX) {
          throw new CalendarTextError(`the event has more than ${CALENDAR_DATES_MAX} days`, line);
        }
        yield Math.floor(next / DAY_MS) * DAY_MS;
        next = times.after(next);
      }
    } catch (error) {
      if (!(error instanceof InvalidRuleError)) throw error;
      throw new CalendarTextError(`RRULE: ${error.message}`, line);
    }
  }
}

/** The length of the event, ms, in whole days: one by default (3.6.1), also when it ends at its start. */
function lengthOf(event: Event, fromMs: number, file: IcsFile): number {
  const [end, duration] = [find(event, "DTEND"), find(event, "DURATION")];
  let lengthMs = DAY_MS;
  if (end !== undefined) {
    const [endMs = fromMs] = daysIn(end, file);
    if (endMs < fromMs) throw new CalendarTextError("DTEND is before DTSTART", end.line);
    lengthMs = Math.max(endMs - fromMs, DAY_MS);
  } else if (duration !== undefined) {
    lengthMs = parseDuration(duration.value.replace(/^\s*\+/, "")) ?? 0;
    if (lengthMs === 0 || lengthMs % DAY_MS !== 0) {
      throw new CalendarTextError("DURATION must be days or weeks, as in P2D", duration.line);
    }
  }
  if (lengthMs <= CALENDAR_DATES_MAX * DAY_MS) return lengthMs;
  throw new CalendarTextError(`the event has more than ${CALENDAR_DATES_MAX} days`, event[0]?.line);
}

/** The days that a property names, ms of UTC. */
function daysIn(property: Property, file: IcsFile): readonly number[] {
  return property.value.split(",").map((text) => dayOf(text.trim(), property, file));
}

function dayOf(text: string, { name, line }: Property, { timezone }: IcsFile): number {
  const [, year, month, day, hour = "00", minute = "00", second = "00", utc] =
    /^(\d{4})(\d{2})(\d{2})(?:T(\d{2})(\d{2})(\d{2})(Z)?)?$/.exec(text) ?? [];
  const date = `${year}-${month}-${day}`;
  const ms = year === undefined ? NaN : Date.parse(`${date}T${hour}:${minute}:${second}Z`);
  if (Number.isNaN(ms) || !new Date(Date.parse(date)).toISOString().startsWith(date)) {
    throw new CalendarTextError(`${name} is not a date: ${firstChars(text, 40)}`, line);
  }
  const localMs = utc !== undefined && timezone !== undefined ? localOf(ms, timezone) : ms;
  const isEnd = name === "DTEND" && (localMs + NEARLY_MS) % DAY_MS < NEARLY_MS;
  const midnightMs = isEnd ? Math.ceil(localMs / DAY_MS) * DAY_MS : localMs;
  if (midnightMs % DAY_MS === 0) return midnightMs;
  throw new CalendarTextError(`${name} has a time of day: only all-day events are supported`, line);
}

function localOf(atMs: number, timezone: string): number {
  try {
    return timeZone(timezone).localOf(atMs);
  } catch {
    return atMs;
  }
}

function find(event: Event, name: string): Property | undefined {
  return event.find((property) => property.name === name);
}

function valueOf(event: Event, name: string): string | undefined {
  return find(event, name)?.value.trim();
}
