/**
 * FlowPriorities: passes the priorities of a flow's jobs on to the later ones that have none (place.KP5).
 * @module
 */
import type { FlowJobPlan, FlowPlan } from "../../actors/flow/spec.ts";
import { followsPriority, type JobDefaults } from "../jobs/job_request.ts";
import type { FlowRequest } from "./flow_request.ts";

/** Such a job gets the highest priority of those that it depends on, and a callback the highest of all. */
export function withPassedPriorities(
  plan: FlowPlan,
  { jobs, callback }: FlowRequest,
  defaults: JobDefaults,
): FlowPlan {
  if (!defaults.inheritsPriority) return plan;
  const priorities = plan.nodes.map(({ job }) => job.priority);
  const heirsOf = plan.nodes.map((): number[] => []);
  plan.nodes.forEach(({ job, edges }, at) => {
    if (!followsPriority(jobs[at]!.job, job.queue, defaults)) return;
    for (const { parent } of edges) heirsOf[parent]!.push(at);
  });
  // A job comes here again only with a higher priority, so ten times at most.
  const raised = [...priorities.keys()];
  for (const parent of raised) {
    for (const heir of heirsOf[parent]!) {
      if (priorities[heir]! >= priorities[parent]!) continue;
      priorities[heir] = priorities[parent]!;
      raised.push(heir);
    }
  }
  const last = plan.callback;
  return {
    ...plan,
    nodes: plan.nodes.map((node, at) => withPriority(node, priorities[at]!)),
    callback: last && followsPriority(callback!, last.job.queue, defaults)
      ? withPriority(last, Math.max(...priorities))
      : last,
  };
}

function withPriority<Planned extends FlowJobPlan>(planned: Planned, priority: number): Planned {
  return { ...planned, job: { ...planned.job, priority } };
}
