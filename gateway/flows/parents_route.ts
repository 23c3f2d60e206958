/**
 * ParentsRoute: `GET /flow/{id}/parents`, which takes the place of `ctx.parents` in an upfront flow, and its `DELETE`.
 * @module
 */
import { NODE_STATES } from "../../actors/flow/state.ts";
import { FLOW_NODES_MAX } from "../../actors/flow/spec.ts";
import { z } from "../../deps.ts";
import type { FlowParent } from "../../services/flows/service.ts";
import { Problem } from "../http/problem.ts";
import { missing, unmetProblem } from "../http/refusals.ts";
import { JsonText } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import { jobId, wholeText } from "../schemas/fields.ts";
import { flowId } from "./flow_request.ts";
import { flowResponseSchema, nodeState } from "./flow_responses.ts";
import { flowView } from "./flow_view.ts";

const pageSchema = z.strictObject({
  parents: z.array(z.strictObject({
    key: z.string(),
    jobId,
    state: nodeState,
    deleted: z.boolean(),
    metadata: z.record(z.string(), z.string()).nullable(),
    result: z.unknown().optional(),
    error: z.strictObject({ name: z.string(), message: z.string() }).nullable().optional(),
  })),
  next: z.int().nullable().meta({ description: "The `offset` of the next page." }),
}).meta({ id: "FlowParents" });

export function parentsRoute(): Route {
  return route({
    method: "GET",
    path: "/flow/{id}/parents",
    access: { scope: "read", over: "queues" },
    id: "getFlowParents",
    tag: "flows",
    summary: "Get the outcomes of the jobs that a job of an upfront flow depends on",
    params: z.strictObject({ id: flowId }),
    query: z.strictObject({ job: jobId, offset: wholeText(0, FLOW_NODES_MAX).optional() }),
    responses: {
      200: { description: "A page", schema: pageSchema },
      409: { description: "It is no upfront flow with that job" },
    },
    handle: async ({ params: { id }, query: { job, offset = 0 } }, { flows }) => {
      const page = await flows.parents(id, { jobId: job, offset });
      if (page === undefined) {
        if (await flows.get(id) === undefined) return missing("flow", id);
        return new Problem("conflict", `${id} is no upfront flow with the job ${job}`);
      }
      return new JsonText(`{"parents":[${page.parents.map(textOf)}],"next":${page.next}}`);
    },
  });
}

export function detachRoute(): Route {
  return route({
    method: "DELETE",
    path: "/flow/{id}/parents",
    access: { scope: "write", over: "queues" },
    id: "detachFlowParent",
    tag: "flows",
    summary: "Remove a dependency from an upfront flow",
    params: z.strictObject({ id: flowId }),
    query: z.strictObject({ job: jobId, parent: jobId }),
    responses: {
      200: { description: "Done", schema: flowResponseSchema },
      409: { description: "It is no upfront flow with that dependency" },
    },
    handle: async ({ params: { id }, query: { job, parent } }, { flows }) => {
      const outcome = await flows.detach(id, { jobId: job, parentId: parent });
      return "record" in outcome ? flowView(outcome.record) : unmetProblem(outcome, "flow", id);
    },
  });
}

function textOf({ status, detail, isDeleted, ...known }: FlowParent): string {
  const text = JSON.stringify({ ...known, state: NODE_STATES[status], deleted: isDeleted });
  return `${text.slice(0, -1)},"${status === "c" ? "result" : "error"}":${detail}}`;
}
