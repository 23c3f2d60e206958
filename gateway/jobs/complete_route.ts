/**
 * CompleteRoute: `POST /job/{id}/complete`, by which a person gives a job its result.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { unmetProblem } from "../http/refusals.ts";
import { IDEMPOTENCY_KEY } from "../http/request_headers.ts";
import { type Route, route } from "../http/route.ts";
import { jobBodyBytesMax } from "../limits.ts";
import { payloadText, templateProblem } from "./job_request.ts";
import { jobParams } from "./job_routes.ts";
import { jobJson, jobResponseSchema } from "./job_view.ts";

const completionSchema = z.strictObject({
  result: z.unknown().refine((value) => value !== undefined, "is required: use null for none")
    .meta({ description: "What its handler would have returned: any JSON value." }),
  dropSubmissions: z.boolean().optional().meta({
    description: "Complete it although the jobs that its steps have submitted are never created.",
  }),
}).meta({ id: "JobCompletion" });

export function completeRoute(clock: Pick<Clock, "wallMs">, valueBytesMax: number): Route {
  return route({
    method: "POST",
    path: "/job/{id}/complete",
    access: { scope: "write", over: "queues" },
    id: "completeJob",
    tag: "jobs",
    summary: "Complete a waiting, held or failed job by hand",
    description:
      "The job ends as if its handler had returned the result, so its parent, flow and key go on. " +
      "The rest of its handler never runs, and its attached children are cancelled. While its " +
      "parent is held at a result that was given by hand, this replaces that result.",
    params: jobParams,
    headers: {
      "Idempotency-Key": {
        ...IDEMPOTENCY_KEY,
        description: "1 to 255 visible characters; a repetition with this key and result succeeds",
      },
    },
    body: {
      schema: completionSchema,
      bytesMax: jobBodyBytesMax(valueBytesMax),
      hasPayload: true,
      valueFields: ["result"],
    },
    responses: {
      200: { description: "Completed", schema: jobResponseSchema },
      409: {
        description:
          "The job is running, cancelled or completed, undos have run, or its parent has gone on without it",
      },
    },
    handle: async ({ params: { id }, body, headers }, { jobs }) => {
      const result = payloadText(body.result, valueBytesMax, "result");
      if (typeof result !== "string") return templateProblem(result.errors);
      const outcome = await jobs.complete(id, {
        result,
        key: headers["Idempotency-Key"] ?? undefined,
        dropsSubmissions: body.dropSubmissions,
      });
      return "record" in outcome
        ? jobJson(outcome.record, clock.wallMs(), outcome.warnings)
        : unmetProblem(outcome, "job", id);
    },
  });
}
