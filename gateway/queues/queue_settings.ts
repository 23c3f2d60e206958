/**
 * QueueSettings: what can be set for a queue.
 * @module
 */
import type { Rate } from "../../actors/limiter/limits.ts";
import { WEIGHT_MAX, WEIGHT_RULE } from "../../actors/queue/weight.ts";
import { z } from "../../deps.ts";
import { NAMED_SPANS } from "../../runtime/duration.ts";
import { duration, tagText, whole } from "../schemas/fields.ts";

/** Largest concurrency of a queue: more than any cluster's slots. */
export const CONCURRENCY_MAX = 100_000;
/** Most starts in the span of a rate. */
const RATE_LIMIT_MAX = 1_000_000;
const BURST_RULE = "must be a whole number from 1 to the rate's limit";
const SPAN_RULE = "must be second, minute, hour, day, or a duration of 1 s to 1 day";
const boundedSpan = duration({ minMs: NAMED_SPANS.second, maxMs: NAMED_SPANS.day });
const span = z.union([
  z.enum(Object.keys(NAMED_SPANS) as (keyof typeof NAMED_SPANS)[]).transform((name) =>
    NAMED_SPANS[name]
  ),
  boundedSpan,
  // A unit alone is one of it, as in `100/min`.
  z.string().regex(/^[a-z]+$/, SPAN_RULE).transform((unit): string | number => `1${unit}`).pipe(
    boundedSpan,
  ),
], SPAN_RULE);

export const rateLimit = z.strictObject({
  limit: whole(1, RATE_LIMIT_MAX).meta({
    description: "The maximum number of job starts in any interval of this length.",
  }),
  per: span,
  burst: z.int(BURST_RULE).min(1, BURST_RULE).optional().meta({
    description:
      "How many jobs may start at once after idle time, from 1 to `limit`; 1 spaces all starts evenly. " +
      "If omitted: 10, or `limit` if that is less, and more at high rates.",
  }),
}).refine(({ limit, burst = limit }) => burst <= limit, { path: ["burst"], error: BURST_RULE })
  .transform(({ limit, per, burst }): Rate => ({
    limit,
    perMs: per,
    ...(burst !== undefined && { burst }),
  }));

const rate = rateLimit.nullable().optional()
  .meta({ description: "Rate limit for starting jobs; null: no limit." });

const concurrency = whole(1, CONCURRENCY_MAX).nullable().optional();

const keys = z.preprocess(
  (given, context) => {
    // A record would leave it out without a word.
    if (Object.hasOwn(Object(given), "__proto__")) {
      context.addIssue({ code: "custom", message: "__proto__ can't have limits of its own" });
    }
    return given;
  },
  z.record(tagText, z.strictObject({ concurrency, rate }).nullable(), {
    error: 'must map concurrency keys to limits, such as {"acme":{"concurrency":1}}; ' +
      "keys use the characters A-Z a-z 0-9 . _ : @ / ~ + = -",
  }),
);

/** The field `for` of the requests that pause. */
export const pauseLength = duration({ minMs: 1, about: "The pause ends by itself after this time" })
  .optional();

/** That field, in a body that may also be one of resuming, ms. */
export function lengthIn(body: object): number | undefined {
  return "for" in body && typeof body.for === "number" ? body.for : undefined;
}

/** The body of `PUT /queue/{name}`: fields that are left out stay as they are. */
export const queueSettingsSchema = z.strictObject({
  paused: z.boolean().optional().meta({ description: "A paused queue starts no jobs." }),
  for: pauseLength,
  concurrency: concurrency
    .meta({
      description: "The maximum number of jobs running at once across all nodes; null: no limit.",
    }),
  rate,
  weight: z.int(WEIGHT_RULE).min(1, WEIGHT_RULE).max(WEIGHT_MAX, WEIGHT_RULE).nullable().optional()
    .meta({
      description:
        "While jobs wait for slots, the queue gets this many turns for each turn of a queue of weight 1; null: 1.",
    }),
  perKey: z.strictObject({
    concurrency: concurrency.meta({
      description: "The maximum number of jobs running at once per concurrency key.",
    }),
    rate,
    ordered: z.boolean().optional().meta({
      description:
        "The jobs of each `concurrencyKey` run one at a time, in the order in which they were accepted.",
    }),
    inherit: z.boolean().optional().meta({
      description:
        "Jobs that a handler calls or submits into this queue get its job's `concurrencyKey`, unless it names one. On by default.",
    }),
  }).nullable().optional().meta({
    description:
      "Limits that apply to each concurrency key; null: no limits, no order and no inheriting.",
  }),
  keys: keys.optional().meta({
    description:
      "Limits for individual concurrency keys, which override `perKey`. Omitted keys stay " +
      "unchanged; null removes all of a key's limits, or one of them.",
  }),
}).superRefine((settings, context) => {
  if (settings.for !== undefined && settings.paused !== true) {
    context.addIssue({ code: "custom", path: ["for"], message: "needs paused: true" });
  }
  if (Object.keys(settings).length === 0) {
    const message = "set at least one of paused, concurrency, rate, weight, perKey or keys";
    context.addIssue({ code: "custom", path: [], message });
  }
}).meta({ id: "QueueUpdate" });
