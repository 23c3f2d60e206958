/**
 * RerunDriver: checks a job of an ordinary flow that waits while its parents run again, and gives it their new results.
 * A callback gets a new summary instead.
 *
 * Not here: the job's side (actors/job/rerun_order.ts).
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import { ownJob } from "../job/ownership.ts";
import type { JobState } from "../job/state.ts";
import { afterReruns, summaryIn, summaryOf, withSummary } from "./callback.ts";
import { decodeFlow, delayOf, FLOW_KIND } from "./codec.ts";
import { callbackId, flowActorId, flowJobId } from "./ids.ts";
import { outcomesIn, parentsText, withinBound } from "./parents.ts";
import type { EdgePolicy } from "./spec.ts";
import { admits, type FlowState, JOB_ENDS, type JobEnd } from "./state.ts";

export interface Reader {
  /** Rejects with `Fault`. */
  read(id: ActorId): Promise<Snapshot | undefined>;
}

/** A dependency of a job of an ordinary flow. */
export interface FlowParent {
  readonly id: ActorId;
  readonly key: string;
  readonly policy: EdgePolicy;
}

/** Undefined: it is deleted, or can't be read. */
export async function readFlow(system: Reader, id: string): Promise<FlowState | undefined> {
  const stored = await system.read(flowActorId(id));
  return stored?.kind === FLOW_KIND ? ifReadable(() => decodeFlow(stored)) : undefined;
}

/** Tells whether `id` is that of a callback of the flow, after any of its runs. */
export function isCallback(id: string, flowId: string): boolean {
  return id.startsWith(callbackId(flowId, 1));
}

/** A callback depends on all jobs. Once the flow is deleted, only the job's copy of its parents' outcomes names them. */
export function parentsOf(id: string, job: JobState, flow: FlowState | undefined): FlowParent[] {
  const { flowId, parents = "{}" } = job.spec;
  if (flowId === undefined) return [];
  const parent = (key: string, policy: EdgePolicy) => ({ id: flowJobId(flowId, key), key, policy });
  if (flow === undefined || flow.createdAtMs > job.createdAtMs) {
    return outcomesIn(parents).map(({ key, end }) => parent(key, end === "c" ? "fail" : "ignore"));
  }
  const { graph } = flow;
  if (isCallback(id, flowId)) {
    return graph.nodes.map(({ key }) => parent(key, "ignore"));
  }
  const node = graph.placeOf(id.slice(flowId.length + 1));
  const edges = node === undefined ? [] : graph.edgesOf(node);
  return edges.map((edge) => parent(graph.nodes[edge.parent]!.key, edge.policy));
}

/** Ends the job's wait, or makes it follow a parent that holds it back (job.O1). Rejects if it has to be repeated. */
export async function checkParents(
  system: Reader,
  id: ActorId,
  send: (to: ActorId, message: JobMessage) => Promise<JobReply | undefined>,
): Promise<void> {
  const job = ownJob(await system.read(id), {});
  if (job?.afterParentsMs === undefined) return;
  const { flowId, parents: copy } = job.spec;
  let outcomes = outcomesIn(copy ?? "{}");
  let isNeedless = false;
  const found = await readFlow(system, flowId!);
  const flow = found && found.createdAtMs <= job.createdAtMs ? found : undefined;
  const ended = { kind: "parents-ended", ifAfterParentsMs: job.afterParentsMs } as const;
  if (flow && isCallback(id, flowId!) && id !== callbackId(flowId!, flow.run)) {
    return void await send(id, { ...ended, isNeedless: true });
  }
  const ends = new Map<number, JobEnd>();
  let endedAtMs = 0;
  // The last parents tend to end last.
  for (const one of parentsOf(id, job, flow).toReversed()) {
    const parent = ownJob(await system.read(one.id), {});
    if (parent === undefined || parent.spec.flowId !== flowId) continue;
    const { state, finishedAtMs, result, error } = parent;
    const end = JOB_ENDS[state];
    if (end === undefined || one.policy === "fail" && end !== "c") {
      const reply = await send(one.id, { kind: "follow", follower: id, finishedAtMs });
      return reply?.kind === "done" ? undefined : await checkParents(system, id, send);
    }
    isNeedless ||= !admits(one.policy, end);
    if (flow) ends.set(flow.graph.placeOf(one.key)!, end);
    endedAtMs = Math.max(endedAtMs, finishedAtMs ?? 0);
    const outcome = { key: one.key, end, result: end === "c" ? result : null, error };
    outcomes = withinBound(outcomes.map((old) => old.key === one.key ? outcome : old));
  }
  if (isNeedless) return void await send(id, { ...ended, isNeedless });
  const hasSummary = flow && isCallback(id, flowId!) && summaryIn(job.spec, flowId!);
  const summary = hasSummary && summaryOf(afterReruns(flow, ends), { id: flowId!, endedAtMs });
  await send(id, {
    ...ended,
    ...(copy !== undefined && { parents: parentsText(outcomes) }),
    ...(summary && { payload: withSummary(job.spec, summary) }),
    ...(flow && { delayMs: plannedDelayMs(flow, { id, flowId: flowId! }) }),
  });
}

function plannedDelayMs(
  flow: FlowState,
  { id, flowId }: { readonly id: string; readonly flowId: string },
): number {
  const { spec, graph } = flow;
  const node = graph.placeOf(id.slice(flowId.length + 1));
  const planned = node === undefined ? spec.callback : spec.nodes[node]?.job;
  return planned ? delayOf(planned, flow) : 0;
}
