/**
 * ScheduleResponses: the shapes that the gateway sends about schedules (see answers.ts).
 * @module
 */
import { DECISIONS } from "../../actors/schedule/ledger.ts";
import { PROBLEM_KINDS } from "../../actors/schedule/problems.ts";
import { SCHEDULE_STATES } from "../../actors/schedule/state.ts";
import { z } from "../../deps.ts";
import { cursorResponseSchema, moment, ms, warnings } from "../schemas/responses.ts";
import { jobResponseSchema, slaTermsShape, termsShape } from "../jobs/job_view.ts";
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
  sla: z.strictObject(slaTermsShape),
}).meta({ id: "JobTemplate" });

const bound = z.iso.datetime({ precision: 3, offset: true }).meta({
  description:
    "In UTC. A local time that daylight saving skips has the offset from before the change.",
});

/** What a fire made. */
const made = {
  jobId: jobId.nullable(),
  flowId: z.string().optional().meta({ description: "Set if the schedule starts flows." }),
};

/** A schedule. */
export const scheduleResponseSchema = z.strictObject({
  id: scheduleId,
  reading: z.int().meta({
    description: "The version of the rule semantics: 1 is the original, 2 is the current one.",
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
  overlap: z.enum(["skip", "queue-one", "queue-all", "allow", "cancel-previous", "skip-unstarted"]),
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
    .meta({ description: "The flow to start on each run, as it was submitted." }),
  state: z.enum(SCHEDULE_STATES),
  pauseNote: z.string().nullable(),
  createdAt: moment,
  nextAt: moment.nullable()
    .meta({ description: "The next run time; null if the schedule has ended or is paused." }),
  fired: z.int().meta({
    description: "The number of runs so far, excluding manual triggers and backfills.",
  }),
  last: z.strictObject({
    nominalAt: moment,
    ...made,
    state: z.string().optional().meta({
      description: "The state of that job or flow, while it is retained. Only in GET responses.",
    }),
  }).nullable()
    .meta({ description: "The latest job that the schedule created." }),
  waiting: z.int().meta({ description: "Runs that are waiting for the previous run to finish." }),
  declaredBy: z.string().optional()
    .meta({ description: "The handler that declared it; absent if it was made through the API." }),
  orphaned: z.boolean().optional().meta({
    description:
      "With `declaredBy`: true if no node or connected worker declares it any more. It keeps " +
      "running until it is paused or deleted.",
  }),
  problems: z.array(z.strictObject({
    kind: z.enum(PROBLEM_KINDS),
    since: moment,
    message: z.string().meta({ description: "What is wrong, and why." }),
    advice: z.string().meta({ description: "What to do about it." }),
    ...made,
  })).optional().meta({
    description:
      "`blocked`: its times keep passing without a run; `jobId` or `flowId` is the run that " +
      "blocks it. `undeclared`: it has been `orphaned` for longer than a deploy takes. Only in " +
      "GET responses, and absent if there are none.",
  }),
  failures: z.int().optional()
    .meta({
      description:
        "Consecutive failed runs. Counted with `pauseAfterFailures` or `alertAfterFailures`.",
    }),
  version: z.int().meta({ description: "Increases with every change." }),
  warnings,
}).meta({ id: "Schedule" });

/** A schedule as the body of a PUT. */
export const scheduleRequestResponseSchema = z.strictObject({
  id: z.string(),
  request: z.record(z.string(), z.unknown())
    .meta({ description: "The fields of a `ScheduleRequest`, without `id`." }),
});

/** A page of schedules. */
export const schedulePageResponseSchema = z.strictObject({
  schedules: z.array(scheduleResponseSchema),
  cursor: cursorResponseSchema,
}).meta({ id: "SchedulePage" });

/** What became of a trigger. */
export const triggerResponseSchema = z.strictObject(made).meta({
  id: "ScheduleTriggered",
});

/** What became of a backfill. */
export const backfillResponseSchema = z.strictObject({
  jobIds: z.array(jobId).meta({ description: "The flow ids, if the schedule starts flows." }),
  next: moment.nullable().meta({
    description:
      "If the range was too large for one request, repeat it from this time. Null when complete.",
  }),
}).meta({ id: "ScheduleBackfilled" });

/** Coming times. */
export const nextResponseSchema = z.strictObject({
  next: z.array(z.strictObject({
    at: moment,
    local: z.string().meta({ description: "The local time in the schedule's time zone." }),
    fires: z.boolean(),
    note: z.enum(["dst-gap", "dst-overlap", "excluded", "moved"]).optional()
      .meta({ description: "Why this time was moved or skipped, if it was." }),
  })),
}).meta({ id: "ScheduleNext" });

/** The same of a schedule that is not stored. */
export const previewResponseSchema = nextResponseSchema.extend({
  change: z.enum(["created", "changed", "unchanged"]).optional()
    .meta({ description: "The effect that saving this schedule would have." }),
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
    node: z.string().meta({ description: "The node that made the decision." }),
    at: moment.meta({ description: "When it was decided." }),
  })),
  cursor: cursorResponseSchema.meta({
    description: "Pass as `after` to get the next page; null on the last page.",
  }),
}).meta({ id: "ScheduleOccurrences" });
