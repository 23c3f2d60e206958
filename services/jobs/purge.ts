/**
 * Purge: deletes finished jobs for good, with the copies that their flows have of what they held.
 *
 * Intuition: the copies go first, then the job, then the row: whatever breaks off in between, the job is still there
 * to be asked for again. A flow has the payloads of its jobs, and each job that waited for others what they left.
 *
 * Invariant: services.PG1. When a purge is answered as done, no read finds anything of the job.
 * Not here: the jobs that wait for it (removal/), what is left of a job (actors/job/commands/purge.ts), and of its flow
 * (actors/flow/forget.ts).
 * @module
 */
import { decodeFlow, FLOW_KIND } from "../../actors/flow/codec.ts";
import { whyNeeded } from "../../actors/flow/forget.ts";
import { flowActorId, flowAsMaker, flowJobId } from "../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply } from "../../actors/flow/messages.ts";
import { isOver, JOB_KIND, label, PURGED_EXPIRE_AT_MS } from "../../actors/job/codec.ts";
import type { JobMessage, JobReply, OnBehalfOf } from "../../actors/job/messages.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import { unanswered } from "../../runtime/actor/unanswered.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { SWEEP_ACTORS_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { askJob } from "./ask_job.ts";
import { mapConcurrently } from "./concurrently.ts";
import { readEach } from "./read_each.ts";
import type { Unmet } from "./requests.ts";
import { releasingThrottle } from "./throttle_release.ts";

/** What became of the purge of one job. */
export type PurgeOutcome = {
  readonly kind: "purged";
  readonly cancels?: string[];
  readonly warnings?: string[];
} | Unmet;

type System = Pick<ActorSystem, "readAll" | "ref" | "sweep">;

/**
 * Purges jobs; their outcomes in the order of their ids, at most `LOAD_IDS_MAX` (services.PG1, ownership.J20). A caller
 * that has read them names those of flows. Rejects with `Fault`.
 */
export async function purgeJobs(
  system: System,
  ids: readonly ActorId[],
  { onBehalfOf, inFlows }: {
    readonly onBehalfOf?: OnBehalfOf | undefined;
    readonly inFlows?: readonly ActorId[];
  } = {},
): Promise<readonly PurgeOutcome[]> {
  const flows = await flowsOf(system, inFlows ?? await thoseInFlows(system, ids), onBehalfOf);
  const kept = new Map<ActorId, PurgeOutcome>();
  for (const [flowId, jobIds] of flows) {
    const why = await forgetInFlow(system, { flowId, jobIds });
    if (why !== null) { for (const id of jobIds) kept.set(id, why); }
  }
  const outcomes = await mapConcurrently(
    ids,
    async (id) =>
      kept.get(id) ??
        await releasingThrottle(system, id, () => purge(system, id, onBehalfOf)),
  );
  if (outcomes.some(({ kind }) => kind === "purged")) await sweepPurged(system);
  return outcomes;
}

async function thoseInFlows(system: System, ids: readonly ActorId[]): Promise<ActorId[]> {
  return (await system.readAll(ids, { indexOnly: true }))
    .flatMap((one) => one && labelled(one, label.flow("")) !== undefined ? [one.id] : []);
}

/** The finished jobs of each flow. Of others a flow need not hear: they refuse by themselves. */
async function flowsOf(
  system: System,
  inFlows: readonly ActorId[],
  onBehalfOf: OnBehalfOf | undefined,
): Promise<Map<string, ActorId[]>> {
  const flows = new Map<string, ActorId[]>();
  for await (const snapshot of readEach(system, inFlows)) {
    // One that can't be read says so when it is told.
    if (snapshot.kind !== JOB_KIND || !isOver(snapshot)) continue;
    const flowId = labelled(snapshot, label.flow(""));
    if (flowId === undefined) continue;
    if (onBehalfOf !== undefined && ownJob(snapshot, onBehalfOf) === undefined) continue;
    flows.set(flowId, [...flows.get(flowId) ?? [], snapshot.id]);
  }
  return flows;
}

/** The rest of the label that begins so. */
function labelled({ index: { labels } }: Snapshot, start: string): string | undefined {
  return labels.find((label) => label.startsWith(start))?.slice(start.length);
}

/** Has the flow, and those that waited for the jobs, drop what they have of them; why not, or null. */
async function forgetInFlow(
  system: System,
  { flowId, jobIds }: { readonly flowId: string; readonly jobIds: readonly ActorId[] },
): Promise<PurgeOutcome | null> {
  const ref = system.ref<FlowMessage, FlowReply>(FLOW_KIND, flowActorId(flowId));
  const outcome = await ref.ask({ kind: "forget", jobIds });
  if (outcome.kind === "missing") return null;
  if (outcome.kind !== "replied") return unanswered(outcome);
  const { reply } = outcome;
  if (reply.kind === "refused") return refusedByFlow(flowId, reply.why);
  const { graph } = decodeFlow(outcome.snapshot);
  const onBehalfOf = flowAsMaker(outcome.snapshot);
  const purged = new Set<string>(jobIds);
  const told = jobIds.flatMap((jobId) => {
    const key = jobId.slice(flowId.length + 1);
    const node = graph.placeOf(key);
    if (node === undefined) return [];
    return graph.childrenOf(node).map(({ child }) => ({
      key,
      child: flowJobId(flowId, graph.nodes[child]!.key),
    }));
  }).filter(({ child }) => !purged.has(child));
  const answers = await mapConcurrently(told, async ({ key, child }) => {
    const job = system.ref<JobMessage, JobReply>(JOB_KIND, child);
    return await job.ask({ kind: "forget-parent", key, onBehalfOf });
  });
  const failed = answers.find(({ kind }) => kind !== "replied" && kind !== "missing");
  return failed === undefined ? null : unanswered(failed);
}

/** Why the flow would keep its jobs from being purged, as it is stored. Rejects with `Fault`. */
export async function refusalOfFlow(
  system: Pick<ActorSystem, "read">,
  flowId: string,
): Promise<Unmet | undefined> {
  const stored = await system.read(flowActorId(flowId));
  const why = stored === undefined ? null : whyNeeded(decodeFlow(stored));
  return why === null ? undefined : refusedByFlow(flowId, why);
}

function refusedByFlow(flowId: string, general: string): Unmet {
  return { kind: "refused", state: "completed", why: `the flow ${flowId}: ${general}`, general };
}

async function purge(
  system: System,
  id: ActorId,
  onBehalfOf: OnBehalfOf | undefined,
): Promise<PurgeOutcome> {
  const outcome = await askJob(system, id, { kind: "purge", ...(onBehalfOf && { onBehalfOf }) });
  if (outcome.kind !== "replied") return unanswered(outcome);
  const { reply } = outcome;
  if (reply.kind === "refused" || reply.kind === "missing") return reply;
  return { kind: "purged" };
}

/** Those that are left, if the store is away, go with the node's own sweeps. */
export async function sweepPurged(system: Pick<ActorSystem, "sweep">): Promise<void> {
  const query = { nowMs: PURGED_EXPIRE_AT_MS, limit: SWEEP_ACTORS_MAX };
  while (await system.sweep(query) === SWEEP_ACTORS_MAX);
}

/** One job, by whatever name it was asked for. */
export async function purgeJob(
  system: System,
  id: string,
  onBehalfOf?: OnBehalfOf,
): Promise<PurgeOutcome> {
  const [outcome] = await purgeJobs(system, [actorId(id)], { onBehalfOf });
  return outcome ?? { kind: "missing" };
}
