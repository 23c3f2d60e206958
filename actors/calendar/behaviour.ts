/**
 * Calendar: a kind of actor that holds a calendar's dates. It never wakes and has no effects.
 *
 * Not here: the effect of an excluded date on a schedule (schedule/recurrence/), calendars from files (file.ts).
 * @module
 */
import type { Behaviour, Step } from "../../runtime/actor/behaviour.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import {
  type Draft,
  type Indexing,
  passiveIndexing,
  type Snapshot,
} from "../../runtime/snapshot.ts";
import { type Content, decoded, withFields } from "../../runtime/unreadable.ts";
import {
  type CalendarMessage,
  type CalendarReply,
  type CalendarState,
  existsInAnyYear,
  inOrder,
} from "./state.ts";

/** `Snapshot.kind` of a calendar. */
export const CALENDAR_KIND = "calendar";
/** The end of every calendar's id; jobs' own ids must not end so. */
export const CALENDAR_ID_SUFFIX = "@calendar";
/** The label of every calendar, deleted ones included, by which nodes find them among millions of jobs. */
export const LABEL_CALENDAR = "kept=calendar";
/** How long a deleted calendar is kept, ms: longer than any node goes without reading it again. */
export const CALENDAR_KEPT_MS = 86_400_000;

/** The actor of the calendar `name`; throws `InvariantError` when it cannot be one. */
export function calendarActorId(name: string): ActorId {
  return actorId(`${name}${CALENDAR_ID_SUFFIX}`);
}

export const calendarBehaviour: Behaviour<CalendarState, CalendarMessage, CalendarReply, never> = {
  kind: CALENDAR_KIND,
  decode: decodeCalendar,
  encode: (state) => ({ head: encodeHead(state), index: indexingOf(state) }),
  receive: (state, message, { nowMs }) =>
    changed(
      state,
      message.kind === "set"
        ? { ...state, dates: inOrder(message.dates), deletedAtMs: null }
        : { ...state, dates: [], deletedAtMs: state.deletedAtMs ?? nowMs },
    ),
};

/** The draft of a calendar that is created at `nowMs`. */
export function draftOfCalendar(
  { name, dates }: Pick<CalendarState, "name" | "dates">,
  nowMs: number,
): Omit<Draft, "shard"> {
  const state: CalendarState = { name, dates: inOrder(dates), deletedAtMs: null };
  return {
    id: calendarActorId(name),
    kind: CALENDAR_KIND,
    createdAtMs: nowMs,
    head: encodeHead(state),
    body: encodeBody(state),
    index: indexingOf(state),
  };
}

/** Reads a calendar's snapshot; throws a `corrupt` fault. */
export function decodeCalendar({ id, head, body }: Snapshot): CalendarState {
  return decoded(id, "a calendar", () => {
    const { name, dates } = withFields(JSON.parse(body), { name: "string", dates: "array" });
    const { deletedAtMs } = JSON.parse(head);
    // Earlier versions accepted years below 100.
    if (!dates.every(existsInAnyYear)) throw new RangeError("a date does not exist");
    if (deletedAtMs !== null && typeof deletedAtMs !== "number") throw new TypeError("no time");
    return { name, dates, deletedAtMs };
  });
}

/** The name of the calendar with this id. */
export function calendarNameOf(id: ActorId): string {
  return id.slice(0, -CALENDAR_ID_SUFFIX.length);
}

/** The record of a calendar that is deleted at `nowMs`. */
export function deletedCalendar({ id }: Pick<Snapshot, "id">, nowMs: number): Content {
  const state = { name: calendarNameOf(id), dates: [], deletedAtMs: nowMs };
  return { head: encodeHead(state), body: encodeBody(state), index: indexingOf(state) };
}

function changed(
  before: CalendarState,
  after: CalendarState,
): Step<CalendarState, CalendarReply, never> {
  const body = encodeBody(after);
  const same = before.deletedAtMs === after.deletedAtMs && encodeBody(before) === body;
  const reply = { kind: "done" } as const;
  if (same) return { state: before, reply, effects: [] };
  return { state: after, reply, effects: [], carries: { body } };
}

function encodeHead({ deletedAtMs }: CalendarState): string {
  return JSON.stringify({ deletedAtMs });
}

function encodeBody({ name, dates }: CalendarState): string {
  return JSON.stringify({ name, dates });
}

function indexingOf({ deletedAtMs }: CalendarState): Indexing {
  return passiveIndexing(CALENDAR_KIND, {
    expireAtMs: deletedAtMs === null ? null : deletedAtMs + CALENDAR_KEPT_MS,
    labels: [LABEL_CALENDAR],
  });
}
