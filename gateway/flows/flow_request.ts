/**
 * FlowRequest: what a user may send about flows.
 *
 * Not here: whether its jobs hold together (flows/flow_parser.ts).
 * @module
 */
import { FLOW_ID_CHARS_MAX, isFlowId } from "../../actors/flow/ids.ts";
import { EDGE_POLICIES } from "../../actors/flow/spec.ts";
import { FLOW_STATES } from "../../actors/flow/state.ts";
import { z } from "../../deps.ts";
import { LIST_LIMIT_MAX } from "../limits.ts";
import {
  checkExpires,
  duration,
  instant,
  jobId,
  simpleName,
  wholeText,
} from "../schemas/fields.ts";
import { cursor } from "../jobs/job_filter.ts";
import { EITHER_TIME_RULE, jobShape, parentKey } from "../jobs/job_request.ts";

const ID_RULE =
  `must be 1 to ${FLOW_ID_CHARS_MAX} characters from A-Z a-z 0-9 . _ : ~ + = - and not "." ` +
  'or ".."';
/** A flow's id. `.` and `..` would vanish from a URL's path. */
export const flowId = z.string()
  .refine((text) => isFlowId(text) && text !== "." && text !== "..", ID_RULE)
  .meta({ id: "FlowId", description: ID_RULE });

const NOT_IN_FLOWS_RULE =
  "can't be set in a flow: the job's id is <flow>/<key>, and dependsOn decides when it starts";
const notInFlows = z.never(NOT_IN_FLOWS_RULE).optional().meta({ description: NOT_IN_FLOWS_RULE });

/** A job of a flow; `delay` counts from when it is made. */
const flowJobSchema = z.strictObject({
  ...jobShape,
  parentKey,
  runAt: instant.optional(),
  delay: duration().optional(),
  id: notInFlows,
  schedule: notInFlows,
}).superRefine((request, context) => {
  const refuse = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  const { runAt, delay } = request;
  if (runAt !== undefined && delay !== undefined) refuse("delay", EITHER_TIME_RULE);
  checkExpires(request, refuse);
}).meta({ id: "FlowJobRequest" });

/** A validated job of a flow. */
export type FlowJobRequest = z.output<typeof flowJobSchema>;

const POLICY_RULE = `must be one of ${EDGE_POLICIES.join(", ")}`;
const policy = z.enum(EDGE_POLICIES, POLICY_RULE).meta({
  id: "FlowPolicy",
  description:
    "What happens to a job when its parent does not complete. `fail`: it is skipped, and the " +
    "flow fails; `ignore`: it runs anyway; `compensate`: it runs only in that case.",
});

const parent = z.union([
  simpleName,
  z.strictObject({
    key: simpleName,
    onFailure: policy.optional(),
    early: z.boolean().optional().meta({
      description:
        "In an upfront flow: if this parent fails, the job starts without waiting for its others.",
    }),
  }),
], "must be a key, or {key, onFailure}").meta({ id: "FlowParent" });

const node = z.strictObject({
  key: simpleName.optional().meta({
    description: "Unique in the flow; defaults to the job's name. The job's id is <flow>/<key>.",
  }),
  job: flowJobSchema,
  jobId: jobId.optional().meta({
    description:
      "Required in an upfront flow. If the job's queue has a job with this id, the flow uses that.",
  }),
  existing: z.boolean().optional().meta({
    description:
      "In an upfront flow: never create this job. If it is missing, it counts as deleted.",
  }),
  dependsOn: z.array(parent).optional().meta({
    description: "Jobs that must finish before this one is created.",
  }),
}).meta({ id: "FlowNodeRequest" });

/** The body of `POST /flow`. */
export const flowRequestSchema = z.strictObject({
  id: flowId.refine((text) => !text.includes("@"), ID_RULE).optional(),
  upfront: z.boolean().optional().meta({
    description:
      "Creates all jobs at once. Each waits until its parents have completed or are purged.",
  }),
  jobs: z.array(node).min(1, "must contain at least one job"),
  onFailure: policy.optional().meta({
    description:
      "The default for dependencies without their own policy, and for jobs without children.",
    default: "fail",
  }),
  callback: flowJobSchema.optional().meta({
    description:
      "A job that is created when all others have finished. Its payload must be an object, and " +
      "receives the flow's outcome as `flow`. An `http` job sends the outcome as its body, " +
      "unless it already has one.",
  }),
}).meta({ id: "FlowRequest" });

/** A validated request: durations and moments are ms. */
export type FlowRequest = z.output<typeof flowRequestSchema>;

/** The query of `GET /flows`. */
export const flowListQuery = z.strictObject({
  state: z.enum(FLOW_STATES, `must be one of ${FLOW_STATES.join(", ")}`).optional(),
  limit: wholeText(1, LIST_LIMIT_MAX).optional(),
  cursor,
});
