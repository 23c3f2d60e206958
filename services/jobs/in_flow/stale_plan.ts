/**
 * StalePlan: warns when a retried job of an ordinary flow can't get what the flow would give it now: a callback its
 * summary, or a dependent job its delay. It also says what a callback or stored steps make of parents that run again.
 * @module
 */
import { afterReruns, summaryIn, summaryOf } from "../../../actors/flow/callback.ts";
import { callbackId, flowJobId } from "../../../actors/flow/ids.ts";
import { isCallback, readFlow } from "../../../actors/flow/rerun_driver.ts";
import { endInFlow } from "../../../actors/flow/job_end.ts";
import type { FlowState, NodeOutcome } from "../../../actors/flow/state.ts";
import { stepStream } from "../../../actors/job/attempt/step_journal.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { readEach } from "../read_each.ts";
import type { RetryOptions } from "../requests.ts";
import { FLOW_WARNINGS } from "./warnings.ts";

type System = Pick<ActorSystem, "read" | "readAll">;

/** With `followsParent`, the job waits for a parent that runs again. Rejects with `Fault`. */
export async function stalePlanWarnings(
  system: System,
  { id, job, followsParent }: {
    readonly id: string;
    readonly job: JobState;
    readonly followsParent: boolean;
  },
  { fromStart, fromStep, payload, onBehalfOf = {} }: RetryOptions,
): Promise<string[]> {
  const { flowId, runAtMs } = job.spec;
  if (flowId === undefined) return [];
  const keepsSummary = isCallback(id, flowId) && !followsParent && payload === undefined;
  const summary = keepsSummary ? summaryIn(job.spec, flowId) : undefined;
  // Only in its first run does a job's time tell of a delay.
  const hasDelay = followsParent && job.run === undefined && runAtMs > job.createdAtMs;
  if (summary === undefined && !hasDelay) return [];
  const flow = await readFlow(system, flowId);
  if (flow === undefined || flow.createdAtMs > job.createdAtMs) {
    if (hasDelay) return [`the flow ${FLOW_WARNINGS.noDelay}`];
    return fromStart || fromStep ? [`the flow ${FLOW_WARNINGS.callbackAlone}`] : [];
  }
  // An earlier callback reports an earlier run of the flow.
  if (summary === undefined || id !== callbackId(flowId, flow.run)) return [];
  const ends = await readEnds(system, flow, { flowId, onBehalfOf });
  const { failed, state } = summaryOf(afterReruns(flow, ends), { id: flowId, endedAtMs: 0 });
  const isSame = state === summary.state && String(failed) === String(summary.failed);
  return isSame ? [] : [`the flow ${FLOW_WARNINGS.oldSummary}`];
}

/** For a job that waits for a parent that runs again. Rejects with `Fault`. */
export async function followerWarnings(
  system: System & Pick<ActorSystem, "journal">,
  { id, job }: { readonly id: ActorId; readonly job: JobState },
  { fromStart, fromStep }: RetryOptions,
): Promise<string[]> {
  const { flowId } = job.spec;
  const keepsSteps = async () =>
    !fromStart && !fromStep &&
    (await system.journal({ id, stream: stepStream(job.run), after: 0, limit: 1 })).length > 0;
  if (flowId === undefined || !isCallback(id, flowId)) {
    return await keepsSteps() ? [`the flow ${FLOW_WARNINGS.newResult}`] : [];
  }
  const flow = await readFlow(system, flowId);
  // A later callback takes its place.
  const isReplaced = id !== callbackId(flowId, flow?.run ?? 1) ||
    flow?.state === "failed";
  if (isReplaced) return [];
  const isStale = summaryIn(job.spec, flowId) !== undefined && await keepsSteps();
  return isStale ? [`the flow ${FLOW_WARNINGS.newSummary}`] : [];
}

/** By node, how those of the flow's jobs have ended that are still stored. */
async function readEnds(
  system: System,
  { graph }: FlowState,
  { flowId, onBehalfOf }: { readonly flowId: string } & Required<Pick<RetryOptions, "onBehalfOf">>,
): Promise<Map<number, NodeOutcome>> {
  const nodes = new Map(graph.nodes.map(({ key }, node) => [flowJobId(flowId, key), node]));
  const ends = new Map<number, NodeOutcome>();
  for await (const stored of readEach(system, [...nodes.keys()])) {
    const job = ownJob(stored, onBehalfOf ?? {});
    const end = job?.spec.flowId === flowId ? endInFlow(job) : undefined;
    if (end !== undefined) ends.set(nodes.get(stored.id)!, end);
  }
  return ends;
}
