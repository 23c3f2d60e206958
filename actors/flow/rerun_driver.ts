/**
 * RerunDriver: checks a job of an ordinary flow that waits while its parents run again, and gives it their new results.
 * A callback gets a new summary instead. If a parent fails, the logs of its dependents and of the callback say that they
 * go on waiting.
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
import { endInFlow } from "./job_end.ts";
import { admits, type FlowState, type NodeOutcome } from "./state.ts";

export interface Reader {
  /** Rejects with `Fault`. */
  read(id: ActorId): Promise<Snapshot | undefined>;
}

type Send = (to: ActorId, message: JobMessage) => Promise<JobReply | undefined>;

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
export async function checkParents(system: Reader, id: ActorId, send: Send): Promise<void> {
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
  const ends = new Map<number, NodeOutcome>();
  let endedAtMs = 0;
  // The last parents tend to end last.
  const parents = parentsOf(id, job, flow);
  for (const one of parents.toReversed()) {
    const parent = ownJob(await system.read(one.id), {});
    if (parent === undefined || parent.spec.flowId !== flowId) continue;
    const { finishedAtMs, result, error } = parent;
    const seen = endInFlow(parent);
    const end = seen?.end;
    if (end === undefined || one.policy === "fail" && end !== "c") {
      const reply = await send(one.id, { kind: "follow", follower: id, finishedAtMs });
      if (reply?.kind !== "done") return await checkParents(system, id, send);
      if (end !== undefined) {
        const callback = flow && callbackId(flowId!, flow.run);
        await tellOfFailure(system, { failed: one.id, follower: id, callback }, send);
      } else if (isCallback(id, flowId!) && parent.afterParentsMs !== undefined) {
        await tellOfEarlierFailure(system, { callback: id, parents }, send);
      }
      return;
    }
    isNeedless ||= !admits(one.policy, end);
    if (flow) ends.set(flow.graph.placeOf(one.key)!, seen!);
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

/** `follower` now waits for a parent that has failed or was cancelled. Only the first of those tells the callback. */
async function tellOfFailure(
  system: Reader,
  { failed, follower, callback }: {
    readonly failed: ActorId;
    readonly follower: ActorId;
    readonly callback: ActorId | undefined;
  },
  send: Send,
): Promise<void> {
  const parent = ownJob(await system.read(failed), {});
  if (!holdsBack(parent)) return;
  await send(follower, stillWaiting(failed, parent));
  if (callback === undefined || parent.followers?.[0] !== follower) return;
  const isWaiting = ownJob(await system.read(callback), {})?.afterParentsMs !== undefined;
  if (isWaiting) await send(callback, stillWaiting(failed, parent));
}

/** A callback of a later batch may begin to wait when a job has already failed. */
async function tellOfEarlierFailure(
  system: Reader,
  { callback, parents }: { readonly callback: ActorId; readonly parents: readonly FlowParent[] },
  send: Send,
): Promise<void> {
  for (const { id } of parents) {
    const job = ownJob(await system.read(id), {});
    if (holdsBack(job)) return void await send(callback, stillWaiting(id, job));
  }
}

/** Tells whether the job has ended without success, and others wait until it has run again. */
function holdsBack(job: JobState | undefined): job is JobState {
  return job?.followers !== undefined && (job.state === "failed" || job.state === "cancelled");
}

function stillWaiting(id: ActorId, { state }: JobState): JobMessage {
  const ended = state === "failed" ? "has failed" : "was cancelled";
  const line =
    `this job goes on waiting, because ${id} ${ended}. To go on, run: orrery retry ${id}. ` +
    "To give up, cancel the jobs that wait for it";
  return { kind: "amend", amendment: { log: [line] } };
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
