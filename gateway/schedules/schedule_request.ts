/**
 * ScheduleRequest: what a user may send about schedules, and the spec that a request becomes.
 *
 * Not here: when it fires (schedule_timing.ts), its job (job_request.ts).
 * @module
 */
import { isScheduleId } from "../../actors/schedule/ids.ts";
import { SCHEDULE_ID_CHARS_MAX, type ScheduleSpec } from "../../actors/schedule/spec.ts";
import type { ScheduleStateName } from "../../actors/schedule/state.ts";
import { z } from "../../deps.ts";
import {
  LIST_LIMIT_MAX,
  NEXT_COUNT_MAX,
  OCCURRENCES_MAX,
  PAUSE_NOTE_CHARS_MAX,
} from "../limits.ts";
import {
  booleanText,
  expiresOfEachFire,
  instant,
  simpleName,
  wholeText,
} from "../schemas/fields.ts";
import { cursor } from "../jobs/job_filter.ts";
import {
  type JobDefaults,
  jobShape,
  jobTemplate,
  type JobTemplateRequest,
} from "../jobs/job_request.ts";
import { checkTiming, scheduleTiming, type TimingRequest, timingShape } from "./schedule_timing.ts";
import type { FieldError } from "../schemas/validate.ts";

const ID_RULE =
  `must be 1 to ${SCHEDULE_ID_CHARS_MAX} characters from A-Z a-z 0-9 . _ : ~ + = - and not ` +
  '"." or ".."';
/** A schedule's id. `.` and `..` would vanish from a URL's path. */
export const scheduleId = z.string()
  .refine((text) => isScheduleId(text) && text !== "." && text !== "..", ID_RULE)
  .meta({ id: "ScheduleId", description: ID_RULE });

const OF_EACH_FIRE_RULE = "is set by the schedule for each run; remove it";
const OF_NO_FIRE_RULE =
  "only applies to single jobs: remove it, and use the schedule's overlap policy";

const ofEachFire = z.never(OF_EACH_FIRE_RULE).optional().meta({ description: OF_EACH_FIRE_RULE });

const ofNoFire = z.never(OF_NO_FIRE_RULE).optional().meta({ description: OF_NO_FIRE_RULE });

/** The job of a schedule: what each of its fires submits. */
const jobTemplateSchema = z.strictObject({
  ...jobShape,
  expires: expiresOfEachFire.optional(),
  id: ofEachFire,
  runAt: ofEachFire,
  delay: ofEachFire,
  schedule: ofEachFire,
  unique: ofNoFire,
  signal: ofNoFire,
  debounce: ofNoFire,
  throttle: ofNoFire,
}).meta({ id: "JobTemplateRequest" });

const flow = z.record(
  z.string(),
  z.unknown(),
  'must be an object, such as {"jobs":[{"job":{"name":"send-invoice"}}]}',
).optional().meta({
  description:
    "The flow to start on each run instead of a job, as for `POST /flow` but without `id`.",
});

/** The body of `POST /schedule` and `PUT /schedule/{id}`. */
export const scheduleRequestSchema = z.strictObject({
  id: scheduleId.optional(),
  ...timingShape,
  job: jobTemplateSchema.optional().meta({
    description: "The job to create on each run. Required unless `flow` is given.",
  }),
  flow,
}).superRefine((request, context) => {
  checkTiming(request, context);
  const { job, flow } = request;
  if ((job === undefined) !== (flow === undefined)) return;
  const message = job === undefined
    ? "is required, unless flow is given"
    : "job and flow can't be used together";
  context.addIssue({ code: "custom", path: [job === undefined ? "job" : "flow"], message });
}).meta({ id: "ScheduleRequest" });

/** The body of `POST /schedule/preview`: id and job may be there, and make no difference. */
export const schedulePreviewSchema = z.strictObject({
  id: scheduleId.optional(),
  ...timingShape,
  job: jobTemplateSchema.optional(),
  flow,
}).superRefine(checkTiming).meta({ id: "SchedulePreviewRequest" });

/** States that users see: a deleted schedule is gone for them. */
const SHOWN_STATES = ["active", "paused", "ended"] as const satisfies ScheduleStateName[];

/** The query of `GET /schedules`. */
export const scheduleListQuery = z.strictObject({
  state: z.enum(SHOWN_STATES, `must be one of ${SHOWN_STATES.join(", ")}`).optional(),
  name: simpleName.optional().meta({ description: "The name of the schedule's job." }),
  queue: simpleName.optional().meta({
    description: "The queue of its job, or of its flow's first job.",
  }),
  calendar: simpleName.optional().meta({ description: "A calendar that it excludes." }),
  problems: booleanText.optional().meta({
    description: "If true, only schedules that have `problems`.",
  }),
  search: z.string().min(1).max(SCHEDULE_ID_CHARS_MAX).optional()
    .meta({ description: "Case-insensitive text to find in the schedule's id or job name." }),
  limit: wholeText(1, LIST_LIMIT_MAX).optional(),
  cursor,
});

/** The query of `GET /schedule/{id}/next` and of previews. */
export const nextQuery = z.strictObject({
  count: wholeText(1, NEXT_COUNT_MAX).optional(),
  after: instant.optional().meta({ description: "Only times after this one. Defaults to now." }),
});

/** The query of `GET /schedule/{id}/occurrences`. */
export const occurrencesQuery = z.strictObject({
  after: wholeText(0, Number.MAX_SAFE_INTEGER).optional()
    .meta({ description: "Continue after the entry with this number, in the list's order." }),
  limit: wholeText(1, OCCURRENCES_MAX).optional(),
  order: z.enum(["newest", "oldest"], "must be newest or oldest").optional()
    .meta({ default: "newest" }),
});

/** The query of `POST /schedule/{id}/trigger`. */
export const triggerQuery = z.object({
  unlessRunSince: instant.optional().meta({
    description:
      "Create no job if the schedule has a run of this time or later, so that the call can be repeated.",
  }),
});

/** The body of `POST /schedule/{id}/pause`, which may do without one. */
export const pauseSchema = z.strictObject({
  note: z.string().max(PAUSE_NOTE_CHARS_MAX, `must be at most ${PAUSE_NOTE_CHARS_MAX} characters`)
    .nullable().optional().meta({ description: "A note that explains why." }),
}).meta({ id: "SchedulePause" });

/** The body of `POST /schedule/{id}/backfill`. */
export const backfillSchema = z.strictObject({
  from: instant.meta({ description: "The first scheduled time, inclusive." }),
  to: instant.meta({ description: "The last scheduled time, inclusive." }),
  dryRun: z.boolean().optional().meta({ description: "Name the jobs without creating them." }),
}).superRefine(({ from, to }, context) => {
  if (to >= from) return;
  context.addIssue({ code: "custom", path: ["to"], message: "must not be before from" });
}).meta({ id: "ScheduleBackfill" });

/** A spec, or why there can be none: its job's payload is too large. */
export type ScheduleSpecResult =
  | { readonly ok: true; readonly spec: ScheduleSpec }
  | { readonly ok: false; readonly errors: readonly FieldError[] };

/** Fills in every default. The payload's nesting must be bounded. */
export function scheduleSpec(
  { timing, job }: { readonly timing: TimingRequest; readonly job: JobTemplateRequest },
  defaults: JobDefaults,
): ScheduleSpecResult {
  const made = jobTemplate(job, defaults);
  if (!made.ok) return made;
  return { ok: true, spec: { ...scheduleTiming(timing), job: made.template } };
}
