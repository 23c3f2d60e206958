/**
 * DeadlockRoute: `POST /job/{id}/deadlock-check`, which libraries ask while a handler waits for other jobs.
 * @module
 */
import { z } from "../../deps.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Deadlocks } from "../../services/deadlocks/deadlocks_driver.ts";
import { Problem } from "../http/problem.ts";
import { missing } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import { jobId } from "../schemas/fields.ts";

const requestSchema = z.strictObject({
  attempt: z.int().min(1).meta({ description: "The number of the attempt that waits." }),
  awaited: z.array(jobId).min(1).max(100)
    .meta({ description: "The jobs whose ends it waits for; of more than 100, the first ones." }),
  mayGiveUp: z.boolean().optional().meta({
    description: "The wait has a time limit, or is a polling loop. It is refused only for jobs " +
      "that have inherited the job's `concurrencyKey`, and need its place under that key's limit.",
  }),
}).meta({ id: "DeadlockCheck" });

const answerSchema = z.strictObject({
  running: z.boolean().meta({
    description: "False: the attempt is over or is being stopped, so stop asking.",
  }),
}).meta({ id: "DeadlockChecked" });

/** Each waiting attempt asks once a second. */
const BUCKET = { name: "deadlock checks", rate: { requests: 500, perMs: 1_000, burst: 1_000 } };

export function deadlockRoute(deadlocks: Pick<Deadlocks, "check">): Route {
  return route({
    method: "POST",
    path: "/job/{id}/deadlock-check",
    access: { scope: "read", over: "queues", ownBucket: BUCKET },
    id: "checkDeadlock",
    tag: "jobs",
    summary: "Check that a running job can go on although it waits for other jobs",
    description: "Libraries send this every second while a handler waits for a job's result. " +
      "It stores nothing, but if the key has the scope `write` or `work`, the job counts as " +
      "waiting in the checks of others for 2.5 s.",
    params: z.strictObject({ id: jobId }),
    body: { schema: requestSchema },
    responses: {
      200: { description: "No deadlock is known", schema: answerSchema },
      409: { description: "None of the awaited jobs can end while this one waits" },
    },
    handle: async ({ params: { id }, body }, { jobs, principal }) => {
      const { attempt, awaited, mayGiveUp = false } = body;
      const record = await jobs.get(id);
      if (record === undefined) return missing("job", id);
      const { running } = record.job;
      if (running?.number !== attempt || running.cancelling) return { running: false };
      // A job outside the key's namespaces is like a missing one, for which no wait lasts.
      for (const one of principal.namespaces === null ? [] : awaited) {
        if (await jobs.get(one) === undefined) return { running: true };
      }
      // A wait that counts can get another one refused, which a reader must not bring about.
      const counts = principal.scopes.has("write") || principal.scopes.has("work");
      const waiter = { id: actorId(id), job: record.job };
      const why = await deadlocks.check(waiter, awaited.map((one) => actorId(one)), {
        counts,
        mayGiveUp,
      });
      return why === undefined ? { running: true } : new Problem("deadlock", why);
    },
  });
}
