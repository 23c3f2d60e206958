/**
 * TimelineView: a job's steps and waits as users see them.
 * @module
 */
import { WAIT_KINDS } from "../../actors/job/attempt/waits.ts";
import { z } from "../../deps.ts";
import { JsonPart } from "../../runtime/json/part.ts";
import {
  type StepUndo,
  type Timeline,
  TIMELINE_RESULT_CHARS_MAX,
  type TimelineEntry,
} from "../../services/jobs/timeline.ts";
import { iso, isoOrNull } from "../schemas/moment.ts";
import { moment } from "../schemas/responses.ts";

const countsShape = {
  total: z.int(),
  active: z.int().meta({ description: "Created, and not finished." }),
  completed: z.int(),
  failed: z.int().meta({ description: "Failed or cancelled." }),
  skipped: z.int().optional().meta({
    description:
      "Items that don't run, because `maxFailures` is reached. Absent without that option.",
  }),
};

export const fanOutCountsSchema = z.strictObject({ name: z.string(), ...countsShape }).meta({
  id: "FanOutCounts",
});

const waitShape = {
  name: z.string(),
  turn: z.int().meta({ description: "1 for the first use of this kind and name, and so on." }),
  until: moment.nullable().meta({ description: "The end of a sleep, or a signal's time-out." }),
  signal: z.string().nullable(),
  childId: z.string().nullable().meta({ description: "The job of a call or an undo." }),
  children: z.strictObject({
    idPrefix: z.string().meta({ description: "A child's id is this and the index of its item." }),
    ...countsShape,
  }).meta({ id: "FanOutProgress" }).nullable(),
};

/** A wait that a job's handler awaits. */
export const openWaitSchema = z.strictObject({
  kind: z.enum(WAIT_KINDS),
  ...waitShape,
  startedAt: moment,
}).meta({ id: "OpenWait" });

/** The undo of one step. */
export const undoSchema = z.strictObject({
  name: z.string().meta({ description: "The name of its step." }),
  turn: waitShape.turn,
  state: z.enum(["ready", "running", "completed", "failed"]),
  jobId: z.string().nullable().meta({ description: "Its job; null while it is ready." }),
}).meta({ id: "Undo" });

export const runSchema = z.int().meta({
  description: "1, and one more each time the job continues as new or is retried from the start. " +
    "Only the steps and waits of this run are kept.",
});

export function undoView({ name, turn, state, jobId }: StepUndo): z.output<typeof undoSchema> {
  return { name, turn, state, jobId: jobId ?? null };
}

export const timelineSchema = z.strictObject({
  entries: z.array(
    z.strictObject({
      kind: z.enum(["step", ...WAIT_KINDS, "undo"]),
      ...waitShape,
      try: z.int().meta({
        description: "2 for the second try of a step or its undo, and so on; otherwise 1.",
      }),
      state: z.enum(["waiting", "running", "abandoned", "completed", "timed-out", "failed"]).meta({
        description: "An abandoned wait has lost a race, or was open when its job ended. " +
          "An abandoned step was running when its attempt ended. " +
          "An undo is waiting until its job is created, and then running until that ends.",
      }),
      startedAt: moment.nullable().meta({
        description:
          "Null for steps that a version before 0.6.0 has run, and for undos without a job.",
      }),
      endedAt: moment.nullable(),
      result: z.unknown().meta({ description: "Of a step or a child, or the body of a signal." }),
      resultOmitted: z.boolean().meta({
        description: `The result has more than ${TIMELINE_RESULT_CHARS_MAX} characters.`,
      }),
      error: z.strictObject({ name: z.string(), message: z.string() }).nullable()
        .meta({ description: "For a step's backoff that has not ended: the step's error." }),
    }).meta({ id: "TimelineEntry" }),
  ).meta({
    description:
      "In the order in which the handler got them; then steps that are running or have only failed, then open waits, then undos.",
  }),
  signals: z.array(
    z.strictObject({
      name: z.string(),
      key: z.string().optional(),
      body: z.unknown(),
      receivedAt: moment,
    }),
  )
    .meta({ description: "The mailbox: signals that no wait has taken yet, oldest first." }),
  run: runSchema,
  continuedAt: moment.nullable().meta({
    description: "When this run began, if the job continued as new.",
  }),
  rerun: z.strictObject({ step: z.string(), turn: z.int(), at: moment }).optional().meta({
    description: "The job was last rerun from this step. The entries before it are older.",
  }),
}).meta({ id: "JobTimeline" });

export function openWaitView(entry: TimelineEntry) {
  return {
    kind: entry.kind,
    name: entry.name,
    turn: entry.turn,
    startedAt: isoOrNull(entry.startedAtMs ?? null),
    until: isoOrNull(entry.untilMs ?? null),
    signal: entry.signal ?? null,
    childId: entry.childId ?? null,
    children: entry.children ?? null,
  };
}

/** The JSON text of a timeline. Results keep their digits. */
export function timelineText({ entries, mailbox, run, continuedAtMs, rerun }: Timeline): string {
  return JSON.stringify({
    entries: entries.map((entry) => ({
      ...openWaitView(entry),
      try: entry.try ?? 1,
      state: entry.state,
      endedAt: isoOrNull(entry.endedAtMs ?? null),
      result: new JsonPart(entry.result ?? "null"),
      resultOmitted: entry.result === null,
      error: entry.error ?? null,
    })),
    signals: mailbox.map(({ name, key, body, atMs }) => (
      { name, key, body: new JsonPart(body), receivedAt: iso(atMs) }
    )),
    run,
    continuedAt: isoOrNull(continuedAtMs ?? null),
    rerun: rerun && { step: rerun.step, turn: rerun.turn, at: isoOrNull(rerun.atMs) },
  });
}
