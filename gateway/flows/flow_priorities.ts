/**
 * FlowPriorities: marks the later jobs of a flow that have no priority, so that they can get their parents' (place.KP5).
 * @module
 */
import type { FlowJobPlan, FlowPlan } from "../../actors/flow/spec.ts";
import { followsPriority, type JobDefaults } from "../jobs/job_request.ts";
import type { FlowRequest } from "./flow_request.ts";

export function withPassedPriorities(
  plan: FlowPlan,
  { jobs, callback }: FlowRequest,
  defaults: JobDefaults,
): FlowPlan {
  if (!defaults.inheritsPriority) return plan;
  const marked = <Planned extends FlowJobPlan>(
    planned: Planned,
    request: Parameters<typeof followsPriority>[0],
  ): Planned =>
    followsPriority(request, planned.job.queue, defaults)
      ? { ...planned, job: { ...planned.job, followsPriority: true } }
      : planned;
  return {
    ...plan,
    nodes: plan.nodes.map((node, at) => node.edges.length > 0 ? marked(node, jobs[at]!.job) : node),
    callback: plan.callback && marked(plan.callback, callback!),
  };
}
