/**
 * Unique: the routes that find and cancel a job by its unique key. A key may be any text, so it is in the query.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { CommandOutcome } from "../../services/jobs/requests.ts";
import type { Caller } from "../auth/access_requirements.ts";
import { invalid, Problem } from "../http/problem.ts";
import { type Route, route } from "../http/route.ts";
import { simpleName } from "../schemas/fields.ts";
import { sharedKey } from "./job_request.ts";
import { CANCELLED, cancelResult } from "./job_routes.ts";
import { jobJson, jobResponseSchema } from "./job_view.ts";

/** So many jobs of a key may end just before their cancellation. Then the caller is told to try again. */
const CANCEL_TRIES_MAX = 20;
const QUEUE_RULE = "is required: an API key with namespaces has its unique keys by queue";

/** The query of `/jobs/unique`. */
export const uniqueQuery = z.strictObject({
  key: sharedKey.meta({ description: "The job's `unique.key`." }),
  queue: simpleName.optional().meta({
    description: "The queue that it was submitted to. Required for an API key with namespaces.",
  }),
});

const COMMON = {
  path: "/jobs/unique",
  tag: "jobs",
  description:
    "This is the latest job of the key, while it is unfinished or holds the key for its window.",
  query: uniqueQuery,
} as const;

const NO_JOB = { 404: { description: "No job has this key" } };

/** `GET|DELETE /jobs/unique`. */
export function uniqueRoutes(clock: Clock): Route[] {
  return [
    route({
      ...COMMON,
      method: "GET",
      access: { scope: "read", over: "queues" },
      id: "getUniqueJob",
      summary: "Get the job that has a unique key",
      responses: { 200: { description: "The job", schema: jobResponseSchema }, ...NO_JOB },
      handle: async ({ query }, caller) => {
        const id = await find(query, caller);
        if (id instanceof Problem) return id;
        const record = await caller.jobs.get(id);
        return record === undefined ? noJob(query.key) : jobJson(record, clock.wallMs());
      },
    }),
    route({
      ...COMMON,
      method: "DELETE",
      access: { scope: "write", over: "queues" },
      id: "cancelUniqueJob",
      summary: "Cancel the job that has a unique key",
      responses: { ...CANCELLED, ...NO_JOB },
      handle: async ({ query }, caller) => {
        const found = await find(query, caller);
        if (found instanceof Problem) return found;
        const { id, outcome } = await cancelLatest(found, query, caller);
        if (outcome.kind === "missing") return noJob(query.key);
        return cancelResult(outcome, { id, nowMs: clock.wallMs() });
      },
    }),
  ];
}

/** If the job `id` has just ended, and the key has gone to another one such as its successor, that one is cancelled. */
async function cancelLatest(
  id: string,
  query: z.output<typeof uniqueQuery>,
  { jobs }: Caller,
): Promise<{ readonly id: string; readonly outcome: CommandOutcome }> {
  for (let tries = 0; tries < CANCEL_TRIES_MAX; tries++) {
    const outcome = await jobs.command(id, "cancel", {});
    const hasEnded = outcome.kind === "refused" || outcome.kind === "missing";
    const next = hasEnded ? await jobs.findUnique(query) : undefined;
    if (next === undefined || next === id) return { id, outcome };
    id = next;
  }
  return { id, outcome: { kind: "busy" } };
}

async function find(
  query: z.output<typeof uniqueQuery>,
  { jobs, principal }: Caller,
): Promise<string | Problem> {
  if (principal.namespaces !== null && query.queue === undefined) {
    return invalid([{ path: "queue", message: QUEUE_RULE }]);
  }
  return await jobs.findUnique(query) ?? noJob(query.key);
}

/** Its member tells it from the 404 of a node that doesn't have these routes. */
function noJob(uniqueKey: string): Problem {
  return new Problem("not-found", `no job has the unique key ${uniqueKey}`, {
    members: { uniqueKey },
  });
}
