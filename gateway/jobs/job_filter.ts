/**
 * JobFilter: which jobs a list, a bulk retry or a bulk cancel means.
 * @module
 */
import { FAN_OUT_ITEMS_MAX } from "../../actors/job/attempt/waits.ts";
import { FAILURE_ID } from "../../actors/job/failure/group.ts";
import { z } from "../../deps.ts";
import { invalid, type Problem } from "../http/problem.ts";
import type { JobFilter } from "../../services/jobs/requests.ts";
import { ACTION_LIMIT_MAX, LIST_LIMIT_MAX, LOG_LINES_MAX } from "../limits.ts";
import { TERM_KINDS } from "../../services/jobs/find/waiting_for.ts";
import { parseCondition } from "../../services/jobs/find/where.ts";
import { given } from "../schemas/validate.ts";
import { acceptChange, fromStart, keepTime, resumeFlow } from "./job_request.ts";
import { checkRerun, rerunShape } from "./rerun_request.ts";
import {
  duration,
  durationText,
  instant,
  jobId,
  jobStateName,
  simpleName,
  tagText,
  whole,
  wholeText,
} from "../schemas/fields.ts";

/** The id of a failure group. */
export const failureId = z.string().regex(FAILURE_ID, "must be an id from GET /failures");

const SEARCH_RULE = "must be 1 to 200 characters";

/** Longer than the name of any wait, and short enough for a label. */
const WAITING_FOR = new RegExp(`^(any|nothing|(${TERM_KINDS.join("|")})(:[\\s\\S]{1,250})?)$`);
const WAITING_FOR_RULE =
  "must be any, nothing, flow, signal, child or sleep; the last three may be " +
  "followed by a colon and a name, as in signal:approval";

const WHERE_RULE =
  "must be a text such as customer.id=17 of up to 500 characters, or a list of 1 to 10";
const condition = z.string().max(500, WHERE_RULE);
const where = z.union(
  [condition, z.array(condition).min(1, WHERE_RULE).max(10, WHERE_RULE)],
  WHERE_RULE,
)
  .transform((written, context) =>
    [written].flat().map(parseCondition).map((one) => {
      if (typeof one !== "string") return one;
      context.addIssue({ code: "custom", message: one });
      return z.NEVER;
    })
  );

const filterShape = {
  state: jobStateName.optional(),
  name: simpleName.optional(),
  queue: simpleName.optional(),
  tag: tagText.optional(),
  concurrencyKey: tagText.optional(),
  scheduleId: jobId.optional(),
  flowId: jobId.optional(),
  failure: failureId.optional().meta({ description: "Only the jobs of this failure group." }),
  waitingFor: z.string().regex(WAITING_FOR, WAITING_FOR_RULE).optional().meta({
    description:
      "Only scheduled jobs whose handlers wait: for `any` thing, a `signal`, a `child` " +
      "or a `sleep`, or for one with a name, as in `signal:approval`. `nothing` selects all other jobs.",
  }),
  search: z.string().min(1, SEARCH_RULE).max(200, SEARCH_RULE).optional()
    .meta({
      description: "Case-insensitive text to find in the id, payload, error, name or tags.",
    }),
  where: where.optional().meta({
    description:
      "The exact value of a field of the payload, as in `customer.id=17`. All of several must hold.",
  }),
  worker: z.string().min(1, SEARCH_RULE).max(200, SEARCH_RULE).optional()
    .meta({ description: "Only jobs with an attempt on the worker with this id." }),
  level: z.enum(["top", "child"], "must be top or child").optional().meta({
    description: "`child` selects the jobs of `ctx.call` and `ctx.callEach`, and `top` all others.",
  }),
  finishedFrom: instant.optional().meta({ description: "Ended at or after." }),
  finishedTo: instant.optional().meta({ description: "Ended before." }),
  from: instant.optional().meta({ description: "Created at or after." }),
  to: instant.optional().meta({ description: "Created before." }),
};

const queuedText = z.literal("true", "must be true").optional().meta({
  description: "Only jobs that are scheduled, pending or retrying.",
});

/** Where a list goes on. */
export const cursor = z.string().min(1).max(2_000).optional()
  .meta({ description: "The cursor from the previous page. The last page has a null cursor." });
const ORDER_RULE = "must be newest or oldest";
const ALL_RULE = "an empty filter matches every job: confirm with all: true";

/** The query of `GET /jobs`. */
export const jobListQuery = z.strictObject({
  ...filterShape,
  queued: queuedText,
  idPrefix: z.string().min(1, SEARCH_RULE).max(200, SEARCH_RULE).optional().meta({
    description: "Only jobs whose ids begin with this text, such as the children of one fan-out.",
  }),
  idCount: wholeText(1, FAN_OUT_ITEMS_MAX).optional().meta({
    description: "Only jobs whose ids are `idPrefix` and a number below this one, in the order " +
      "of these numbers. No other job is read.",
  }),
  tookAtLeast: durationText().optional().meta({
    description: "Only jobs that took at least this long from their first start to their end, or " +
      "until now, as in 5s. A retry by hand starts the time again.",
  }),
  order: z.enum(["newest", "oldest"], ORDER_RULE).optional().meta({ default: "newest" }),
  limit: wholeText(1, LIST_LIMIT_MAX).optional(),
  cursor,
  before: cursor.meta({ description: "To page backwards, pass a page's `previous` value." }),
}).refine(({ cursor, before }) => cursor === undefined || before === undefined, {
  path: ["before"],
  message: "cursor and before can't be used together",
}).refine(({ idPrefix, idCount }) => idCount === undefined || idPrefix !== undefined, {
  path: ["idCount"],
  message: "needs idPrefix",
});

/** The query of `GET /jobs/matches`. */
export const matchesQuery = z.strictObject({
  ...filterShape,
  id: jobId.optional(),
  ids: z.array(z.union([jobId, z.literal("")])).max(ACTION_LIMIT_MAX).optional().meta({
    description: "Only these jobs. Repeat the parameter for each id. An empty one names no job.",
  }),
  asOf: instant.optional().meta({
    description: "Leave out jobs that were submitted or have ended since this time.",
  }),
  queued: queuedText,
  by: z.enum(
    ["concurrencyKey", "priority", "waitingFor"],
    "must be concurrencyKey, priority or waitingFor",
  ).optional()
    .meta({
      description:
        "Also count the jobs of each concurrency key or priority; or count only jobs that wait, " +
        "and also by what they wait for.",
    }),
  cursor,
});

/** The filters that counts and all commands on many jobs share. */
export const selectionSchema = z.strictObject({
  ...filterShape,
  ids: z.array(jobId).min(1).max(ACTION_LIMIT_MAX).optional().meta({
    description: "Only these jobs.",
  }),
});

const actionShape = {
  ...selectionSchema.shape,
  all: z.boolean().optional().meta({ description: ALL_RULE }),
  limit: whole(1, ACTION_LIMIT_MAX).optional().meta({
    description: "The maximum number of jobs to change in one call.",
  }),
  cursor,
  dryRun: z.boolean().optional().meta({ description: "Change nothing, and return a preview." }),
  asOf: instant.optional().meta({
    description: "Leave jobs alone that were submitted or have ended since this time.",
  }),
};

const spread = duration({ minMs: 1_000, about: "Spread the starts over this period" }).optional();

/** All jobs are meant only where that is said. */
function checkAll(
  action: FilterFields & {
    readonly all?: boolean | undefined;
    readonly ids?: unknown;
    readonly limit?: unknown;
  },
  context: z.RefinementCtx,
): void {
  const filtered = Object.keys(jobFilter({ ...action, queued: undefined })).length > 0 ||
    action.ids !== undefined;
  if (action.ids !== undefined && action.limit !== undefined) {
    context.addIssue({
      code: "custom",
      path: ["limit"],
      message: "ids and limit can't be used together",
    });
  }
  const refuse = (message: string) => context.addIssue({ code: "custom", path: ["all"], message });
  if (!filtered && action.all !== true) refuse(ALL_RULE);
  else if (filtered && action.all === true) refuse("all: true and a filter can't be used together");
}

function checkStepPeriod(
  { fromStep, stepBefore, stepAfter }: {
    readonly fromStep?: unknown;
    readonly stepBefore?: number | undefined;
    readonly stepAfter?: number | undefined;
  },
  context: z.RefinementCtx,
): void {
  const refuse = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  if (stepBefore !== undefined && fromStep === undefined) refuse("stepBefore", "needs fromStep");
  if (stepAfter === undefined) return;
  if (stepBefore === undefined) refuse("stepAfter", "needs stepBefore");
  else if (stepAfter >= stepBefore) refuse("stepAfter", "must be before stepBefore");
}

/** The body of `POST /jobs/cancel|dismiss|restore`. */
export const jobActionSchema = z.strictObject(actionShape).superRefine(
  checkAll,
)
  .meta({ id: "JobAction" });

/** The body of `POST /jobs/retry`. */
export const jobRetryActionSchema = z.strictObject({
  ...actionShape,
  fromStart,
  acceptChange,
  resumeFlow,
  ...rerunShape,
  stepBefore: instant.optional().meta({
    description:
      "With `fromStep`: only jobs that began that step before this time, which must have passed.",
  }),
  stepAfter: instant.optional().meta({
    description: "With `stepBefore`: only jobs that ended that step at or after this time.",
  }),
  keepTime,
  spread,
})
  .superRefine(checkAll).superRefine(checkRerun).superRefine(checkStepPeriod).meta({
    id: "JobRetryAction",
  });

/** The body of `POST /jobs/purge`. */
export const jobPurgeActionSchema = z.strictObject({
  ...actionShape,
  queued: z.literal(true, "must be true").optional().meta({
    description: "Cancel and delete the jobs that are scheduled, pending or retrying, instead of " +
      "finished ones. A job stays if it runs, or an attempt of it has ended since `asOf`.",
  }),
  descendants: z.boolean().optional().meta({
    description: "Also delete their children, their undos and the jobs that they have submitted, " +
      "at any depth. A job stays while a descendant stays. Follow the cursor, also with `ids`.",
  }),
}).superRefine(checkAll).refine(({ descendants, limit }) => !descendants || limit === undefined, {
  path: ["limit"],
  message: "descendants and limit can't be used together",
}).refine(({ descendants, queued }) => !(descendants && queued), {
  path: ["queued"],
  message: "descendants and queued can't be used together",
}).meta({ id: "JobPurgeAction" });

/** The body of `POST /jobs/run`. */
export const jobRunActionSchema = z.strictObject({ ...actionShape, spread }).superRefine(checkAll)
  .meta({ id: "JobRunAction", description: "Without `state` or `ids`, it means retrying jobs." });

/** The query of `GET /job/{id}/logs`. */
export const logQuery = z.strictObject({
  after: wholeText(0, Number.MAX_SAFE_INTEGER).optional()
    .meta({ description: "Only lines after this number." }),
  limit: wholeText(1, LOG_LINES_MAX).optional(),
});

/** The query of `GET /job/{id}/steps`. Other parameters are passed over, as they have always been. */
export const stepsQuery = z.object({
  after: wholeText(0, Number.MAX_SAFE_INTEGER).optional()
    .meta({ description: "Only steps after this number." }),
});

/** The query of `GET /jobs/counts`. Its route refuses the other filters of lists. */
export const countsQuery = z.object({
  queue: simpleName.optional(),
  waitingFor: z.string().optional().describe(
    "`any`: only jobs that wait for a signal, a child or a sleep.",
  ),
});

type FilterName = keyof typeof filterShape | "idPrefix" | "idCount" | "tookAtLeast";
type FilterFields = Pick<z.output<typeof jobListQuery>, FilterName> & {
  readonly queued?: true | "true" | undefined;
};

/** The service's terms for the filter in a validated request. */
export function jobFilter(fields: FilterFields): JobFilter {
  const { state, name, queue, tag, flowId, scheduleId, failure, search } = fields;
  const { concurrencyKey, waitingFor, from: fromMs, to: toMs } = fields;
  return given({
    state,
    name,
    queue,
    tag,
    concurrencyKey,
    flowId,
    scheduleId,
    failure,
    waitingFor,
    search,
    fromMs,
    toMs,
    where: fields.where,
    worker: fields.worker,
    level: fields.level,
    idPrefix: fields.idPrefix,
    idCount: fields.idCount,
    tookAtLeastMs: fields.tookAtLeast,
    finishedFromMs: fields.finishedFrom,
    finishedToMs: fields.finishedTo,
    queued: fields.queued && true as const,
  });
}

/** The refusal of a query with a filter of lists that its route can't apply; undefined: it has only those of `applied`. */
export function otherFilterProblem(
  url: string,
  applied: readonly string[],
  advice: string,
): Problem | undefined {
  const errors = [...new Set(new URL(url).searchParams.keys())]
    .filter((name) => Object.hasOwn(filterShape, name) && !applied.includes(name))
    .map((path) => ({ path, message: `this route can't apply that filter: ${advice}` }));
  return errors.length === 0 ? undefined : invalid(errors);
}
