/**
 * FlowView: a flow as users see it: in short for lists, and with its jobs.
 * @module
 */
import { firstJobOf, readFlowJob } from "../../actors/flow/codec.ts";
import { callbackId, flowJobId } from "../../actors/flow/ids.ts";
import type { FlowNode } from "../../actors/flow/spec.ts";
import {
  countsOf,
  type FlowState,
  idTaken,
  NODE_STATES,
  type NodeStatus,
} from "../../actors/flow/state.ts";
import { iso, isoOrNull } from "../schemas/moment.ts";
import type { FlowRecord } from "../../services/flows/service.ts";

/** A flow without its jobs. */
export function flowSummaryView({ id, version, flow }: FlowRecord) {
  const { state, createdAtMs, endedAtMs, run, nodes, spec } = flow;
  const ended = endedAtMs !== null && spec.callback !== null;
  return {
    id,
    state,
    createdAt: iso(createdAtMs),
    endedAt: isoOrNull(endedAtMs),
    run,
    counts: countsOf(nodes),
    onFailure: spec.onFailure,
    ...(spec.jobIds && { upfront: true as const }),
    callbackJobId: ended ? callbackId(id, run) : null,
    ...scheduleView(flow),
    version,
  };
}

/** Only for a flow that a schedule started. */
function scheduleView(flow: FlowState) {
  const { scheduleId } = firstJobOf(flow);
  const { fire } = flow.spec;
  return {
    ...(scheduleId !== undefined && { scheduleId }),
    ...(fire && { scheduledFor: iso(fire.nominalAtMs) }),
    ...(fire?.succeedByMs != null &&
      { succeedBy: iso(fire.succeedByMs), late: flow.late ?? false }),
  };
}

/** A flow with its jobs, in the order of the request. */
export function flowView(record: FlowRecord) {
  const { id, flow } = record;
  return {
    ...flowSummaryView(record),
    jobs: flow.spec.nodes.map((node, at) => nodeView(node, { id, flow, at })),
  };
}

/** `jobId`: null while there is no job; `error`: why there can be none. */
function nodeView(
  { key, job, edges }: FlowNode,
  { id, flow, at }: { readonly id: string; readonly flow: FlowState; readonly at: number },
) {
  const { createdAtMs, spec } = flow;
  const status = flow.nodes[at] as NodeStatus;
  const isTaken = flow.taken?.includes(at) ?? false;
  const { name } = readFlowJob(job, { createdAtMs, nowMs: createdAtMs });
  const jobId = spec.jobIds?.[at] ?? flowJobId(id, key);
  const exists = flow.isMade || "orcfx".includes(status);
  return {
    key,
    name,
    state: NODE_STATES[flow.isMade && status === "r" ? "w" : status],
    jobId: exists && !isTaken ? jobId : null,
    ...(isTaken && { error: idTaken(jobId) }),
    dependsOn: edges.map(({ parent, policy, isEarly }) => ({
      key: spec.nodes[parent]!.key,
      onFailure: policy,
      ...(isEarly && { early: isEarly }),
    })),
  };
}
