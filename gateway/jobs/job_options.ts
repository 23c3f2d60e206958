/**
 * JobOptions: the one schema of how a job is to run, for submissions, handlers, schedules, flows and children.
 *
 * Invariant: gateway.JO1. Every place that describes jobs takes all of these options, or says why not
 * (tests/virtual/job_options_test.ts).
 * @module
 */
import {
  declaredFormOf,
  DEFAULT_OPTIONS,
  type DefaultOptionName,
  type DefaultOptions,
} from "../../actors/job/default_options.ts";
import { QUEUE_DEFAULT, RETRY_RULES, TAGS_MAX } from "../../actors/job/spec.ts";
import { z } from "../../deps.ts";
import { exceedsBytes } from "../../runtime/json/text.ts";
import { duration, expires, tagText, userDefinedName, whole } from "../schemas/fields.ts";
import { type Checked, refused } from "../schemas/validate.ts";
import { collectOption, declaredCollectOption } from "./collect_request.ts";

/** Longest time-out of an attempt, ms: a week, well within one platform timer. */
export const TIMEOUT_MS_MAX = 7 * 86_400_000;

const errorNames = z.array(z.string().min(1).max(200)).max(20);

const retrySchema = z.strictObject({
  attempts: whole(1, 100).optional().meta({
    description: "Maximum attempts, including the first.",
  }),
  backoff: z.enum(["exponential", "fixed"], "must be exponential or fixed").optional()
    .meta({ description: "Backoff strategy between retries." }),
  base: duration({ about: "The delay before the first retry" }).optional(),
  factor: z.number().min(1).max(100).optional().meta({
    description: "Multiplier for exponential backoff.",
  }),
  max: duration({ about: "The longest delay between attempts" }).optional(),
  jitter: z.number().min(0).max(1).optional().meta({
    description: "Fraction by which retry delays vary at random.",
  }),
  on: errorNames.optional().meta({ description: "Retry only errors with these names." }),
  notOn: errorNames.optional().meta({ description: "Never retry errors with these names." }),
  exhausted: z.enum(["fail", "hold"], "must be fail or hold").optional().meta({
    description: "With hold, the job waits for a person instead of failing, unless notOn lists " +
      "its error. Defaults to what its handler declares, or fail.",
  }),
  inherit: z.union(
    [z.boolean(), z.array(z.enum(RETRY_RULES)).max(RETRY_RULES.length)],
    "must be true, false or a list of retry rules",
  ).optional().meta({
    description:
      "Take the other retry rules from the handler, as a new job does by default. A list names the rules to take.",
  }),
}).superRefine((retry, context) => {
  if (retry.base !== undefined && retry.max !== undefined && retry.base > retry.max) {
    context.addIssue({ code: "custom", path: ["base"], message: "must not be longer than max" });
  }
}).meta({ id: "RetryRequest" });

/** Of a job's `metadata`, and of its `traceContext`, as JSON: what servers commonly allow a header. */
const NAMED_TEXTS_BYTES_MAX = 8_192;
export const namedTexts = z.record(
  z.string(),
  z.string("must be a string"),
  'must be an object of strings, such as {"requestId":"r-17"}',
)
  .refine(
    (texts) => !exceedsBytes(JSON.stringify(texts), NAMED_TEXTS_BYTES_MAX),
    {
      error: `must be at most ${NAMED_TEXTS_BYTES_MAX} bytes of JSON`,
      params: { code: "too-large" },
    },
  );

/** A job's priority, without a default. */
export const priority = whole(0, 9).optional().meta({ description: "Priority; 9 runs first." });

/** The options of a job. */
export const jobOptionsShape = {
  // No `default`: generated clients would send it, and so override what a handler or an API key declares.
  queue: userDefinedName.optional().meta({
    description:
      `Queue to run the job in. Defaults to the queue that its handler declares, the API key's queue, or \`${QUEUE_DEFAULT}\`.`,
  }),
  priority: priority.meta({
    description:
      "Priority; 9 runs first. Defaults to the priority that its handler declares, or 0.",
  }),
  retry: retrySchema.optional(),
  timeout: duration({
    minMs: 1,
    maxMs: TIMEOUT_MS_MAX,
    about: "Timeout per attempt",
  }).optional(),
  idleTimeout: duration({
    minMs: 1,
    maxMs: TIMEOUT_MS_MAX,
    about: "End an attempt that has stored no step, checkpoint, cursor or progress for this long",
  }).optional(),
  expires: expires.optional(),
  sla: z.strictObject({
    startWithin: duration({ about: "Alert if the job has not started this long after it is due" })
      .optional(),
    finishWithin: duration({ about: "Alert if the job has not finished this long after it is due" })
      .optional(),
    succeedWithin: duration({
      about: "Alert if the job has not succeeded this long after it is due",
    })
      .optional(),
    cancelAfter: duration({
      minMs: 1,
      about: "Cancel the job if it has not ended this long after it is due",
    }).optional(),
  }).optional().meta({
    description:
      "Deadlines for the job to start, finish (in any state) and succeed, measured from when " +
      "it is due. A missed deadline is recorded immediately and raises an alert. Only " +
      "`cancelAfter` stops the job.",
  }),
  delivery: z.enum(["at-least-once", "at-most-once"], "must be at-least-once or at-most-once")
    .optional().meta({
      description: "Whether to run the job again if an attempt is lost in a crash.",
    }),
  tags: z.array(tagText).max(TAGS_MAX, `must be at most ${TAGS_MAX} tags`).optional()
    .meta({ description: "A tag." }),
  retention: z.strictObject({
    completed: duration({ about: "How long to keep the job after it completes" }).optional(),
    failed: duration({ about: "How long to keep the job after it fails or is cancelled" })
      .optional(),
  }).optional(),
  concurrencyKey: tagText.optional().meta({
    description: "Key for the queue's per-key limits, such as a tenant id.",
  }),
  metadata: namedTexts.optional().meta({
    description: "Your own values, such as a request id. Jobs that this one submits inherit them.",
  }),
  maxPostponements: whole(0, 1_000_000).optional().meta({
    description:
      "Fail the job if its handler postpones it more often than this. Defaults to no limit.",
  }),
  collect: collectOption,
};

/** Validated: durations are ms. */
export type JobOptions = z.output<z.ZodObject<typeof jobOptionsShape>>;

/** The options in a handler's code, which outlasts any one job. */
export const declaredOptionsShape = {
  ...jobOptionsShape,
  priority,
  collect: declaredCollectOption,
  expires: expires.refine((expiry) => "afterMs" in expiry, "must be a duration, not a time")
    .optional(),
};

/** A handler's {@link DefaultOptions}. */
export const defaultOptionsSchema = z.object(declaredOptionsShape).pick(
  Object.fromEntries(DEFAULT_OPTIONS.map((name) => [name, true])) as Record<
    DefaultOptionName,
    true
  >,
);

const validated = new WeakMap<DefaultOptions, JobOptions>();

/** A job's own options, and its handler's where it has none. `sla`, `retention`, `metadata` and `collect` are merged by field. */
export function withDefaults<Own extends JobOptions>(
  own: Own,
  declared: DefaultOptions | undefined,
): Checked<Own> {
  if (declared === undefined) return { ok: true, value: own };
  let defaults = validated.get(declared);
  // They were checked when they were declared.
  if (defaults === undefined) {
    validated.set(declared, defaults = defaultOptionsSchema.parse(declaredFormOf(declared)));
  }
  const value = { ...own };
  for (const name of DEFAULT_OPTIONS) Object.assign(value, { [name]: own[name] ?? defaults[name] });
  for (const name of ["sla", "retention", "metadata", "collect"] as const) {
    if (own[name] && defaults[name]) {
      Object.assign(value, { [name]: { ...defaults[name], ...own[name] } });
    }
  }
  const isMerged = own.metadata !== undefined && defaults.metadata !== undefined;
  if (!isMerged || namedTexts.safeParse(value.metadata).success) return { ok: true, value };
  const rule = `must be at most ${NAMED_TEXTS_BYTES_MAX} bytes of JSON, with that of its handler`;
  return refused("metadata", rule, "too-large");
}
