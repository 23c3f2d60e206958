/**
 * Codec: converts a schedule between its actor's state and its stored form. The spec is its body, the rest its head.
 *
 * Invariant: schedule.C3. `decodeSchedule` of what `draftOfSchedule` and `encodeSchedule` wrote is the state they were
 * given.
 * @module
 */
import type { Stored } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft, Indexing, Snapshot } from "../../runtime/snapshot.ts";
import { decoded, type FieldTypes, withFields } from "../../runtime/unreadable.ts";
import { label, queueOfTally, tallyOf } from "../job/codec.ts";
import type { OnBehalfOf } from "../job/messages.ts";
import { scheduleActorId } from "./ids.ts";
import type { ScheduleSpec } from "./spec.ts";
import {
  DECLARED_PAUSE_NOTE,
  type ScheduleState,
  type ScheduleStateName,
  UNDECLARED_PAUSE_NOTE,
} from "./state.ts";

/** `Snapshot.kind` of a schedule. */
export const SCHEDULE_KIND = "schedule";
/** The lane in which due schedules wait to be woken. */
const SCHEDULE_LANE = "schedule/due";
/** How long a deleted schedule's ledger can still be read, ms. */
export const DELETED_KEPT_MS = 3 * 86_400_000;

/** What a schedule's head holds. */
type Head = Omit<ScheduleState, "spec">;
/** What its body holds. Versions up to 0.10.0 stored a `dst` with `auto` as `dstAsked`. */
type Body = ScheduleSpec & { readonly dstAsked?: ScheduleSpec["dst"] };

/** The label of schedules in one state. */
export function stateLabel(state: ScheduleStateName): string {
  return `state=${state}`;
}

/** The label of schedules whose jobs have this name. */
export function jobNameLabel(name: string): string {
  return `name=${name}`;
}

/** The label of every schedule that users see. */
export const LABEL_KEPT = "kept=yes";
/** The label of schedules that have a problem (problems.ts). */
export const LABEL_PROBLEM = "problem=yes";
/** The label of those, of the active ones that a handler has declared, and of those paused as undeclared. */
export const LABEL_MONITORED = "monitored=yes";

/** Reads a schedule's snapshot; throws a `corrupt` fault. */
export function decodeSchedule(snapshot: Snapshot): ScheduleState {
  return decoded(snapshot.id, "a schedule", () => {
    const { dstAsked, ...stored } = withFields(JSON.parse(snapshot.body) as Body, BODY_FIELDS);
    withFields(stored.rule, { kind: "string" });
    withFields(stored.exclude, { dates: "array", calendars: "array" });
    withFields(stored.job, JOB_FIELDS);
    const spec = dstAsked === undefined ? stored : { ...stored, dst: dstAsked };
    const head = withFields(JSON.parse(snapshot.head) as Head, HEAD_FIELDS);
    return { spec, ...head };
  });
}

const BODY_FIELDS: FieldTypes = {
  timezone: "string",
  startAtMs: "number?",
  endAtMs: "number?",
  jitterMs: "number",
  overlap: "string",
  misfire: "object",
  dst: "object",
  flow: "object?",
};
const JOB_FIELDS: FieldTypes = {
  name: "string",
  queue: "string",
  payload: "string",
  retry: "object",
  sla: "object",
  tags: "array",
  retention: "object",
};
const HEAD_FIELDS: FieldTypes = {
  createdAtMs: "number",
  state: "string",
  decidedToMs: "number",
  fired: "number",
  last: "object?",
  open: "array",
  waiting: "array",
  blockage: "object?",
  undeclared: "object?",
  unreadable: "object?",
};

/** Writes the part of a schedule that changes with every fire. */
export function encodeSchedule(schedule: ScheduleState): Stored {
  const { spec: _, ...head } = schedule;
  return { head: JSON.stringify(head satisfies Head), index: indexingOf(schedule) };
}

/** Writes a schedule's spec. */
export function encodeBody(spec: ScheduleSpec): string {
  return JSON.stringify(spec);
}

/** The draft of a schedule that begins at `nowMs`: it is woken at once, and finds its first occurrence. */
export function draftOfSchedule(
  spec: ScheduleSpec,
  { id, nowMs }: { readonly id: string; readonly nowMs: number },
): Omit<Draft, "shard"> {
  const isPaused = spec.declared?.paused === true;
  const schedule: ScheduleState = {
    spec,
    createdAtMs: nowMs,
    state: isPaused ? "paused" : "active",
    pauseNote: isPaused ? DECLARED_PAUSE_NOTE : null,
    deletedAtMs: null,
    decidedToMs: nowMs,
    wakeAtMs: isPaused ? null : nowMs,
    fired: 0,
    last: null,
    open: [],
    waiting: [],
  };
  return {
    id: scheduleActorId(id),
    kind: SCHEDULE_KIND,
    createdAtMs: nowMs,
    body: encodeBody(spec),
    ...encodeSchedule(schedule),
  };
}

function indexingOf(
  { state, spec, wakeAtMs, deletedAtMs, blockage, pauseNote, undeclared, unreadable }:
    ScheduleState,
): Indexing {
  const isKept = state !== "deleted";
  const { name, queue } = spec.job;
  const labels = [stateLabel(state)];
  if (isKept) labels.push(LABEL_KEPT, jobNameLabel(name), label.queue(queue));
  if (blockage?.isProblem || unreadable?.isProblem || undeclared) {
    labels.push(LABEL_PROBLEM, LABEL_MONITORED);
  } else if (state === "active" && spec.declared) labels.push(LABEL_MONITORED);
  else if (pauseNote === UNDECLARED_PAUSE_NOTE) labels.push(LABEL_MONITORED);
  return {
    wakeAtMs,
    lane: SCHEDULE_LANE,
    rank: 0,
    expireAtMs: deletedAtMs === null ? null : deletedAtMs + DELETED_KEPT_MS,
    labels,
    tally: isKept ? tallyOf(queue, state) : state,
  };
}

/** Tells whether the tally of a schedule that users see lacks its queue, as in earlier versions. */
export function isWithoutQueue(tally: string): boolean {
  return queueOfTally(tally) === undefined && tally !== "deleted";
}

/** The identity of a schedule in messages to its jobs; throws a `corrupt` fault. */
export function scheduleAsMaker(schedule: Snapshot): OnBehalfOf {
  return makerOf(schedule.id, decodeSchedule(schedule).spec);
}

/** The same for a schedule that has been read. */
export function makerOf(id: ActorId, { job: { namespaces } }: ScheduleSpec): OnBehalfOf {
  return { maker: id, ...(namespaces && { namespaces }) };
}
