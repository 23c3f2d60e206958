/**
 * FlowResponses: the shapes of flows that the gateway sends.
 * @module
 */
import { EDGE_POLICIES } from "../../actors/flow/spec.ts";
import { FLOW_STATES, NODE_STATES } from "../../actors/flow/state.ts";
import { z } from "../../deps.ts";
import { cursorResponseSchema, moment, warnings } from "../schemas/responses.ts";
import { jobId } from "../schemas/fields.ts";
import { flowId } from "./flow_request.ts";

export const nodeState = z.enum([...new Set(Object.values(NODE_STATES))]).meta({
  id: "FlowNodeState",
});
const onFailure = z.enum(EDGE_POLICIES);
const count = z.int().min(0);

const summaryShape = {
  id: flowId,
  state: z.enum(FLOW_STATES).meta({ id: "FlowStateName" }),
  createdAt: moment,
  endedAt: moment.nullable(),
  run: z.int().meta({ description: "Starts at 1 and increases with every retry." }),
  counts: z.strictObject({
    total: count,
    waiting: count,
    active: count,
    completed: count,
    failed: count,
    cancelled: count,
    skipped: count,
  }),
  onFailure,
  upfront: z.literal(true).optional(),
  callbackJobId: jobId.nullable(),
  scheduleId: z.string().optional().meta({ description: "The schedule that started the flow." }),
  scheduledFor: moment.optional().meta({ description: "The scheduled time of that run." }),
  succeedBy: moment.optional().meta({ description: "The deadline for the flow to complete." }),
  late: z.boolean().optional().meta({ description: "Whether the flow has missed `succeedBy`." }),
  version: z.int().meta({ description: "Increases with every change." }),
};

/** A flow. */
export const flowResponseSchema = z.strictObject({
  ...summaryShape,
  jobs: z.array(z.strictObject({
    key: z.string(),
    name: z.string(),
    state: nodeState,
    jobId: jobId.nullable().meta({ description: "Null if no job has been created for it." }),
    error: z.strictObject({ name: z.string(), message: z.string() }).optional()
      .meta({ description: "Why the job could not be created: another job has its id." }),
    dependsOn: z.array(
      z.strictObject({ key: z.string(), onFailure, early: z.boolean().optional() }),
    ),
  })),
  warnings,
}).meta({ id: "Flow" });

/** A page of flows, without their jobs. */
export const flowPageResponseSchema = z.strictObject({
  flows: z.array(z.strictObject(summaryShape).meta({ id: "FlowSummary" })),
  cursor: cursorResponseSchema,
}).meta({ id: "FlowPage" });
