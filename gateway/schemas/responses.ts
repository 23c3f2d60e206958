/**
 * Responses: the shapes that the gateway sends. OpenAPI is derived from them, and tests hold the real
 * answers against them; nothing validates them at run time.
 * @module
 */
import { z } from "../../deps.ts";
import { fieldErrorsSchema } from "./field_errors.ts";

/** An instant. */
export const moment = z.iso.datetime({ precision: 3 });
/** A duration. */
export const ms = z.int().min(0).meta({ format: "int64", description: "Milliseconds." });
/** Of answers to whoever has just asked for a thing: not stored with it. */
export const warnings = z.array(z.string()).optional()
  .meta({ description: "Warnings about settings that may not behave as you expect." });
/** Where a list goes on. */
export const cursorResponseSchema = z.string().nullable().meta({
  description: "Null on the last page.",
});

/** A rate limit; null: none. */
export const rate = z.strictObject({
  limit: z.int(),
  per: z.union([z.enum(["second", "minute", "hour", "day"]), z.int()])
    .meta({ description: "A named interval, or a number of milliseconds." }),
  burst: z.int().optional().meta({
    description: "How many jobs may start at once after idle time; absent unless it was set.",
  }),
}).nullable();

/** A queue's settings. */
export const queueResponseSchema = z.strictObject({
  name: z.string(),
  paused: z.boolean(),
  pausedUntil: z.string().optional().meta({
    format: "date-time",
    description: "When `paused` becomes false by itself; absent if it won't.",
  }),
  hasHold: z.boolean().optional().meta({
    description: "True during a cooldown with a `hold`, while jobs are being removed.",
  }),
  cooldownUntil: z.string().optional().meta({
    format: "date-time",
    description: "The end of its cooldown. Until then it starts no jobs, regardless of `paused`.",
  }),
  pausedBy: z.string().optional().meta({
    description:
      "`*` while all queues are paused, `NAME.*` while its namespace is paused. The queue then " +
      "starts no jobs, regardless of `paused`.",
  }),
  concurrency: z.int().nullable(),
  rate,
  weight: z.int().optional().meta({
    description: "Its turns for each turn of a queue of weight 1; absent if its weight is 1.",
  }),
  perKey: z.strictObject({
    concurrency: z.int().nullable(),
    rate,
    ordered: z.boolean().optional().meta({
      description: "True if the jobs of each key run in order; otherwise absent.",
    }),
    inherit: z.boolean().optional().meta({
      description: "True if jobs that handlers create get their parent's key; otherwise absent.",
    }),
  }),
  keys: z.record(z.string(), z.strictObject({ concurrency: z.int().nullable(), rate })).optional()
    .meta({
      description:
        "Concurrency keys with their own limits; null means that the `perKey` limit applies.",
    }),
  namespaceSlots: z.record(z.string(), z.int()).optional().meta({
    description:
      "The `slots` of the namespaces that it is in, by their names: how many jobs of all their " +
      "queues may run at once. Absent if none has that limit.",
  }),
  hasTenantLimits: z.boolean().optional().meta({
    description: "True if tenants have limits over all queues, or over a namespace that it is in.",
  }),
  inUse: z.strictObject({
    running: z.int().meta({ description: "Attempts running across all nodes." }),
    starts: z.int().nullable().meta({
      description: "Job starts in the current rate limit interval.",
    }),
  }),
  limitsFrom: z.enum(["configuration", "store"]).optional().meta({
    description:
      "Only for a queue that has settings in `cluster.json`. `store`: it was changed through the " +
      "API, so the file doesn't apply until the queue is reset.",
  }),
  changes: z.array(z.strictObject({ setting: z.string(), from: z.string(), to: z.string() }))
    .optional().meta({
      description: "Only in the answer to a reset: the settings that it has changed, or would " +
        "change in a dry run. The values are text for people, such as `5 per hour` or `unset`.",
    }),
  warnings,
}).meta({ id: "Queue" });

/** A calendar. */
export const calendarResponseSchema = z.strictObject({
  name: z.string(),
  source: z.enum(["api", "file"]),
  dates: z.array(z.string()),
}).meta({ id: "Calendar" });

/** All calendars. */
export const calendarsResponseSchema = z.strictObject({
  calendars: z.array(
    z.strictObject({ name: z.string(), source: z.enum(["api", "file"]), dates: z.int() }),
  ),
}).meta({ id: "Calendars" });

/** The handlers of a node. */
export const handlersResponseSchema = z.strictObject({
  node: z.string(),
  handlers: z.array(z.strictObject({
    name: z.string(),
    kind: z.enum(["builtin", "module"]),
    isolation: z.enum(["inline", "worker"]),
    idleTimeout: z.int().optional(),
    timeout: ms.nullable(),
    file: z.string().nullable(),
    queue: z.string().optional().describe("The queue that it declares for its jobs"),
    warnings: z.array(z.string()).optional()
      .describe("Warnings about settings in the handler's file that may be mistakes"),
  })),
  problems: z.array(z.strictObject({
    file: z.string(),
    problem: z.string(),
    handler: z.string().nullable().describe(
      "The handler from this file that keeps running its last working version",
    ),
    names: z.array(z.string()).describe("The handlers that were found in the file"),
  })),
  loading: z.array(z.string()).describe("Files that are still loading"),
  replayWarnings: z.array(z.strictObject({
    handler: z.string(),
    queue: z.string(),
    text: z.string(),
    jobId: z.string().describe("The job that logged it last"),
    lastSeenAt: moment,
  })).optional().describe(
    "Of the last 24 hours, from all nodes and workers, the latest first",
  ),
}).meta({ id: "Handlers" });

/** The nodes and the owners of the shards. */
export const clusterResponseSchema = z.strictObject({
  nodes: z.array(z.strictObject({
    id: z.string(),
    state: z.enum(["alive", "suspect", "dead", "left", "draining"]),
    excluded: z.strictObject({ reason: z.string(), message: z.string() }).optional()
      .describe("Why a process that is still running takes no part; its state is `left` then"),
    roles: z.array(z.string()),
    http: z.string().nullable(),
    peer: z.string().nullable(),
    load: z.strictObject({ running: z.int(), slots: z.int() }),
    shards: z.int(),
    version: z.string(),
  })),
  shards: z.array(
    z.strictObject({ shard: z.int(), owner: z.string().nullable(), epoch: z.int() }),
  ),
}).meta({ id: "Cluster" });

/** A refusal, RFC 9457. */
export const problemResponseSchema = z.looseObject({
  type: z.string(),
  title: z.string(),
  status: z.int(),
  detail: z.string(),
  instance: z.string(),
  errors: fieldErrorsSchema,
  id: z.string().optional().meta({ description: "On a conflict: the id that is already in use." }),
  signIn: z.string().optional().meta({
    description: "On a 401 with single sign-on: the URL where a browser signs in.",
  }),
}).meta({ id: "Problem" });
