/**
 * ScheduleResponses: the shapes that the gateway sends about schedules (see answers.ts).
 * @module
 */
import { DECISIONS } from "../../actors/schedule/ledger.ts";
import { SCHEDULE_STATES } from "../../actors/schedule/state.ts";
import { z } from "../../deps.ts";
import { cursorResponseSchema, moment, ms, warnings } from "../schemas/responses.ts";
import { jobResponseSchema, termsShape } from "../jobs/job_view.ts";
import { scheduleId } from "./schedule_request.ts";
import { jobId } from "../schemas/fields.ts";

const { name, payload, queue, priority, tags } = jobResponseSchema.shape;

type LeftOut<Shape> = {
  [Key in keyof Shape]: Shape[Key] extends z.ZodNullable<infer Some extends z.ZodType>
    ? z.ZodOptional<Some>
    : Shape[Key];
};

/** What is null with a job is left out here: nobody can ask for it. */
const terms = Object.fromEntries(
  Object.entries(termsShape).map(([name, schema]) => [
    name,
    schema instanceof z.ZodNullable ? schema.unwrap().optional() : schema,
  ]),
) as LeftOut<typeof termsShape>;

const template = z.strictObject({
  name,
  payload,
  queue,
  priority,
  tags,
  ...terms,
  expires: ms.optional(),
  sla: z.strictObject({
    startWithin: ms.optional(),
    finishWithin: ms.optional(),
    succeedWithin: ms.optional(),
  }),
}).meta({ id: "JobTemplate" });

const bound = z.iso.datetime({ precision: 3, offset: true }).meta({
  description: "In UTC. A local time that the clock skips has the offset from before the change.",
});

/** What a fire made. */
const made = {
  jobId: jobId.nullable(),
  flowId: z.string().optional().meta({ description: "Of a schedule that makes flows." }),
};

/** A schedule. */
export const scheduleResponseSchema = z.strictObject({
  id: scheduleId,
  reading: z.int().meta({
    description: "How its rule is read: 1 for the first way, 2 for the present one.",
  }),
  cron: z.string().optional(),
  dialect: z.enum(["quartz", "eventbridge"]).optional(),
  every: ms.optional(),
  rrule: z.string().optional(),
  timezone: z.string(),
  startAt: bound.optional(),
  endAt: bound.optional(),
  count: z.int().optional(),
  jitter: ms,
  overlap: z.enum(["skip", "queue-one", "queue-all", "allow", "cancel-previous"]),
  misfire: z.strictObject({
    policy: z.enum(["fire-once", "skip", "catch-up"]),
    window: ms.optional(),
    max: z.int(),
  }),
  dst: z.strictObject({
    gap: z.enum(["auto", "run-after", "skip"]),
    overlap: z.enum(["auto", "first", "last", "both"]),
  }),
  succeedBy: z.string().optional(),
  pauseAfterFailures: z.int().optional(),
  alertAfterFailures: z.int().optional(),
  daily: z.strictObject({ from: z.string(), to: z.string() }).optional(),
  exclude: z.strictObject({
    dates: z.array(z.string()),
    calendars: z.array(z.string()),
    weekends: z.boolean().optional(),
    move: z.enum(["next-workday", "previous-workday"]).optional(),
  }),
  job: template.optional(),
  flow: z.record(z.string(), z.unknown()).optional()
    .meta({ description: "What each fire makes instead of a job, as it was asked for." }),
  state: z.enum(SCHEDULE_STATES),
  pauseNote: z.string().nullable(),
  createdAt: moment,
  nextAt: moment.nullable()
    .meta({ description: "When it fires next; null: not any more, or not while it is paused." }),
  fired: z.int().meta({ description: "Fires so far, without triggers and backfills." }),
  last: z.strictObject({
    nominalAt: moment,
    ...made,
    state: z.string().optional().meta({
      description: "Of that job or flow, as long as it is kept. Only in answers to GET.",
    }),
  }).nullable()
    .meta({ description: "The latest job that it made." }),
  waiting: z.int().meta({ description: "Fires that wait for the run before them." }),
  failures: z.int().optional()
    .meta({
      description: "Runs that failed in a row, with `pauseAfterFailures` or `alertAfterFailures`.",
    }),
  version: z.int().meta({ description: "One more with every change." }),
  warnings,
}).meta({ id: "Schedule" });

/** A page of schedules. */
export const schedulePageResponseSchema = z.strictObject({
  schedules: z.array(scheduleResponseSchema),
  cursor: cursorResponseSchema,
}).meta({ id: "SchedulePage" });

/** What became of a trigger. */
export const triggerResponseSchema = z.strictObject(made).meta({ id: "ScheduleTriggered" });

/** What became of a backfill. */
export const backfillResponseSchema = z.strictObject({
  jobIds: z.array(jobId).meta({ description: "Of a schedule that makes flows: their ids." }),
  next: moment.nullable().meta({
    description: "Too many for one request: repeat it from here on. Null: it is done.",
  }),
}).meta({ id: "ScheduleBackfilled" });

/** Coming times. */
export const nextResponseSchema = z.strictObject({
  next: z.array(z.strictObject({
    at: moment,
    local: z.string().meta({ description: "The wall clock's time in the schedule's zone." }),
    fires: z.boolean(),
    note: z.enum(["dst-gap", "dst-overlap", "excluded", "moved"]).optional()
      .meta({ description: "What is special about it." }),
  })),
}).meta({ id: "ScheduleNext" });

/** The same of a schedule that is not stored. */
export const previewResponseSchema = nextResponseSchema.extend({
  change: z.enum(["created", "changed", "unchanged"]).optional()
    .meta({ description: "What a PUT would do." }),
  warnings,
}).meta({ id: "SchedulePreviewed" });

/** A page of a schedule's ledger. */
export const occurrencesResponseSchema = z.strictObject({
  occurrences: z.array(z.strictObject({
    n: z.int(),
    nominalAt: moment,
    dueAt: moment,
    decision: z.enum(DECISIONS),
    ...made,
    node: z.string().meta({ description: "Who decided." }),
    at: moment.meta({ description: "When it was decided." }),
  })),
  cursor: cursorResponseSchema.meta({
    description: "Ask with after= this for more; null: no more.",
  }),
}).meta({ id: "ScheduleOccurrences" });
