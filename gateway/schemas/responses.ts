/**
 * Responses: the shapes that the gateway sends. OpenAPI is derived from them, and tests hold the real
 * answers against them; nothing validates them at run time.
 * @module
 */
import { z } from "../../deps.ts";

/** An instant. */
export const moment = z.iso.datetime({ precision: 3 });
/** A duration. */
export const ms = z.int().min(0).meta({ format: "int64", description: "Milliseconds." });
/** Of answers to whoever has just asked for a thing: not stored with it. */
export const warnings = z.array(z.string()).optional()
  .meta({ description: "What may surprise whoever asked for it so." });
/** Where a list goes on. */
export const cursorResponseSchema = z.string().nullable().meta({
  description: "Null: this was the last page.",
});

const rate = z.strictObject({
  limit: z.int(),
  per: z.union([z.enum(["second", "minute", "hour", "day"]), z.int()])
    .meta({ description: "A span by name, or ms." }),
}).nullable();

/** A queue's settings. */
export const queueResponseSchema = z.strictObject({
  name: z.string(),
  paused: z.boolean(),
  pausedBy: z.string().optional().meta({
    description: "`*` while all queues are paused, `NAME.*` while those of its namespace are. " +
      "It then starts no job, whatever `paused` says.",
  }),
  concurrency: z.int().nullable(),
  rate,
  perKey: z.strictObject({ concurrency: z.int().nullable(), rate }),
  keys: z.record(z.string(), z.strictObject({ concurrency: z.int().nullable(), rate })).optional()
    .meta({ description: "Keys with limits of their own, if any; null: as in `perKey`." }),
  inUse: z.strictObject({
    running: z.int().meta({ description: "Attempts under way on all nodes." }),
    starts: z.int().nullable().meta({ description: "Starts within the rate's last span." }),
  }),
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
    timeout: ms.nullable(),
    file: z.string().nullable(),
    warnings: z.array(z.string()).optional()
      .describe("What its file may mean otherwise than it was taken"),
  })),
  problems: z.array(z.strictObject({
    file: z.string(),
    problem: z.string(),
    handler: z.string().nullable().describe(
      "The handler that the file gave before, and that goes on with the code that worked",
    ),
    names: z.array(z.string()).describe("The handlers in the file, as far as they were found"),
  })),
  loading: z.array(z.string()).describe("Files that are still being read"),
}).meta({ id: "Handlers" });

/** The nodes and the owners of the shards. */
export const clusterResponseSchema = z.strictObject({
  nodes: z.array(z.strictObject({
    id: z.string(),
    state: z.enum(["alive", "suspect", "dead", "left", "draining"]),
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
  errors: z.array(z.strictObject({ path: z.string(), message: z.string() })).optional(),
  id: z.string().optional().meta({ description: "Of a conflict: the id that is already in use." }),
  signIn: z.string().optional().meta({
    description: "Of a 401 where people sign in: where a browser does.",
  }),
}).meta({ id: "Problem" });
