/**
 * JobResponses: what is answered about jobs, beside the job itself (job_view.ts).
 * @module
 */
import { JOB_STATES } from "../../actors/job/state.ts";
import { RERUN_EFFECTS } from "../../services/jobs/rerun/effects.ts";
import { LISTED_IDS_MAX } from "../../services/jobs/removal/side_effects.ts";
import { z } from "../../deps.ts";
import { fieldErrorsSchema } from "../schemas/field_errors.ts";
import { NAMED_LABELS_MAX, NAMES_COUNTED_MAX } from "../../services/jobs/find/waiting_for.ts";
import { jobId, jobStateName } from "../schemas/fields.ts";
import {
  cursorResponseSchema,
  moment,
  problemResponseSchema,
  warnings,
} from "../schemas/responses.ts";
import { jobResponseSchema } from "./job_view.ts";

/** What became of a submission: the whole job, or its id for clients that prefer so. */
export const submitResponseSchema = z.union([
  jobResponseSchema,
  z.strictObject({ id: jobId, warnings }).meta({
    id: "AcceptedJob",
    description: "With `Prefer: return=minimal`, the answer has only these fields of the job.",
  }),
]);

/** A page of jobs. */
export const jobPageResponseSchema = z.strictObject({
  jobs: z.array(jobResponseSchema),
  cursor: cursorResponseSchema,
  previous: z.string().nullable().meta({
    description: "Pass as `before` to get the previous page; null on the first page.",
  }),
})
  .meta({ id: "JobPage" });

/** What became of a bulk submission. */
export const bulkResponseSchema = z.strictObject({
  accepted: z.int(),
  rejected: z.int(),
  jobs: z.array(z.strictObject({ index: z.int(), id: jobId, warnings })),
  errors: z.array(z.strictObject({
    index: z.int(),
    status: z.int(),
    title: z.string(),
    detail: z.string(),
    errors: fieldErrorsSchema,
    takenBy: z.enum(["others", "handler"]).optional().meta({
      description: "Set on a 409. others: the id is in use by something other than one of your " +
        "jobs. handler: a job of another handler has the key.",
    }),
    repeatable: z.literal(false).optional().meta({
      description: "Set on a 504 if the job may have run and been deleted; see `Retry-Age`.",
    }),
  })),
  omitted: z.strictObject({ jobs: z.int(), errors: z.int() }).optional()
    .meta({
      description: "Items that are counted but not listed, because the lists have a size limit.",
    }),
  incomplete: z.string().optional()
    .meta({ description: "Why the node stopped reading before the stream's end." }),
  warnings,
}).meta({ id: "BulkAnswer" });

/** What became of each submission of a batch. */
export const batchResponseSchema = z.strictObject({
  outcomes: z.array(z.strictObject({
    status: z.int().meta({ description: "The status that `POST /job` would return." }),
    id: jobId.optional().meta({ description: "The job, with status 200 or 202." }),
    deduplicated: z.enum(["kept", "replaced", "debounced", "throttled", "collected"])
      .optional(),
    warnings,
    problem: problemResponseSchema.optional(),
    retryAfterS: z.int().optional().meta({ description: "As the header `Retry-After`." }),
  })),
  early: z.literal(true).optional().meta({
    description: "Nothing was accepted, because the batch in `after` has not begun on this node.",
  }),
  warnings,
}).meta({ id: "BatchAnswer" });

/** What submitting the rows of a file would do. */
export const previewResponseSchema = z.strictObject({
  outcomes: z.array(z.strictObject({
    status: z.int().meta({
      description: "202: the row is new. 200: its job or item exists. Otherwise it would be " +
        "refused; with 409 and `id`, because that job or item differs from it.",
    }),
    id: jobId.optional().meta({ description: "The `id` to submit the job with." }),
    isItem: z.literal(true).optional()
      .meta({ description: "It is an item for a list, so `id` is its idempotency key." }),
    warnings,
    problem: problemResponseSchema.optional(),
  })),
}).meta({ id: "RowsPreview" });

const stateCounts = z.record(z.enum(JOB_STATES), z.int());

/** How many jobs there are. */
export const countsResponseSchema = z.strictObject({
  states: stateCounts,
  queues: z.record(z.string(), stateCounts),
  total: z.int(),
}).meta({ id: "JobCounts" });

/** How many jobs a filter means. */
export const matchesResponseSchema = z.strictObject({
  states: stateCounts,
  total: z.int(),
  waiting: z.int().meta({
    description: "How many of the scheduled jobs wait for a signal, a child or a sleep.",
  }),
  waits: z.array(
    z.strictObject({
      waitingFor: z.string().meta({ description: "A value for the filter of this name." }),
      count: z.int(),
    }).meta({ id: "WaitCount" }),
  ).optional().meta({
    description: "With `by=waitingFor`: job counts per kind of wait and per name, largest first. " +
      `A job counts for up to ${NAMED_LABELS_MAX} names. Without a filter, the first ` +
      `${NAMES_COUNTED_MAX} names of each kind in alphabetical order are counted.`,
  }),
  priorities: z.array(z.strictObject({ priority: z.int(), count: z.int() })).optional().meta({
    description: "With `by=priority`: job counts per priority, highest first.",
  }),
  keys: z.array(
    z.strictObject({ queue: z.string(), concurrencyKey: z.string(), states: stateCounts }),
  )
    .optional().meta({
      description: "With `by=concurrencyKey`: job counts per concurrency key and queue.",
    }),
  at: moment.meta({
    description:
      "The current time, or `to` if earlier. Pass it as `to` to exclude jobs created later.",
  }),
  cursor: cursorResponseSchema,
}).meta({ id: "JobMatches" });

const cancels = z.array(z.string()).optional().meta({
  description: "The other jobs that are cancelled, because they wait for these in upfront flows. " +
    `At most ${LISTED_IDS_MAX} are listed, and several pages may list the same one.`,
});
const undos = z.array(z.strictObject({ name: z.string(), step: z.string(), count: z.int() }));

/** A job that is deleted for good. */
export const purgedResponseSchema = z.strictObject({ id: jobId, cancels, warnings }).meta({
  id: "PurgedJob",
});

/** What became of a command on all jobs of a filter. */
export const actionResponseSchema = z.strictObject({
  matched: z.int(),
  done: z.int(),
  refused: z.int(),
  refusals: z.array(
    z.strictObject({
      reason: z.string(),
      count: z.int(),
      unanswered: z.boolean().meta({ description: "The jobs didn't answer: try them again." }),
      permanent: z.boolean().optional().meta({
        description:
          "With `fromStep`: true if repeating the request won't cure it, false if it may.",
      }),
      ids: z.array(z.string()).optional().meta({ description: "The jobs of a permanent refusal." }),
      example: z.strictObject({ id: z.string(), reason: z.string() }).optional(),
    }).meta({ id: "RefusalGroup" }),
  ).optional().meta({ description: "Why jobs were refused." }),
  warnings: z.array(z.string()).optional().meta({
    description: "What may be unintended, such as retrying cancelled jobs.",
  }),
  starts: z.array(z.string()).optional().meta({
    description: "Of a purge of queued jobs: the jobs that get their keys, listed like `cancels`.",
  }),
  cancels,
  undos: undos.optional().meta({ description: "Of a purge: the undos that it starts." }),
  spared: z.int().optional().meta({ description: "Further jobs, left alone because of `asOf`." }),
  alreadyRerun: z.int().optional().meta({
    description: "With `fromStep`: further jobs, left alone because they have had this rerun.",
  }),
  withoutStep: z.int().optional().meta({
    description: "With `fromStep`: further jobs, left alone because they have not run that step.",
  }),
  outsidePeriod: z.int().optional().meta({
    description:
      "With `stepBefore`: further jobs, left alone because they ran that step at another time.",
  }),
  withoutFailedItems: z.int().optional().meta({
    description:
      "With `onlyFailed`: further jobs, left alone because no item of that fan-out has failed.",
  }),
  handled: z.int().optional().meta({
    description:
      "Of a retry: further jobs, left alone because their parents have handled their errors.",
  }),
  flowJobs: z.int().optional().meta({
    description:
      "Of a retry: how many of its jobs have a flow that goes on only with `resumeFlow`. With that field, all whose flows go on.",
  }),
  descendants: z.strictObject({
    total: z.int().meta({ description: "How many were deleted, or in a dry run, would be." }),
    refused: z.int().meta({ description: "How many stay; `refusals` says why." }),
    unfinished: z.array(z.string()).meta({
      description: "The ids of the descendants that stay because they have not finished.",
    }),
  }).meta({ id: "PurgedDescendants" }).optional().meta({
    description: "Of a purge with `descendants`. The numbers leave out those that have matched.",
  }),
  preview: z.strictObject({
    total: z.int().meta({ description: "The number of jobs that would be changed." }),
    states: z.array(z.strictObject({ state: jobStateName, count: z.int() })),
    examples: z.array(
      z.strictObject({
        id: z.string(),
        name: z.string(),
        state: jobStateName,
        payloadStart: z.string(),
      }),
    ),
    children: z.int().meta({
      description: "Further jobs that would be cancelled with their parents.",
    }),
    undos: undos.meta({ description: "The undos that would run, by handler and step." }),
    parents: z.array(z.strictObject({ id: z.string(), undos: z.int() })).meta({
      description:
        "Further jobs that would fail, and run so many undos, unless they catch their child's error. Several pages may list the same one.",
    }),
    rerun: z.array(
      z.strictObject({
        effect: z.enum(RERUN_EFFECTS),
        name: z.string().meta({
          description: "Of a step or wait without its key, or of a handler.",
        }),
        count: z.int(),
        description: z.string().meta({
          description: "The rest of a sentence that begins with the name.",
        }),
      }).meta({ id: "RerunEffect" }),
    ).optional().meta({
      description: "With `fromStep`: what would become of steps, signals, children and undos.",
    }),
  }).meta({ id: "ActionPreview" }).optional(),
  asOf: moment.optional().meta({ description: "For the next request: when the action began." }),
  cursor: cursorResponseSchema,
}).meta({ id: "JobActionAnswer" });

/** A page of a job's log. */
export const logResponseSchema = z.strictObject({
  lines: z.array(z.strictObject({ n: z.int(), text: z.string() })),
  next: z.int().meta({ description: "Pass as `after` to get later lines." }),
}).meta({ id: "JobLog" });

/** The steps of a job. */
export const stepsResponseSchema = z.strictObject({
  steps: z.array(z.strictObject({ name: z.string(), result: z.unknown() })),
  next: z.int().optional().meta({
    description:
      "Only if the page was cut at 8 MiB: pass it as `after` to get the following steps.",
  }),
}).meta({ id: "JobSteps" });
