/**
 * CrossedFlows: finds jobs that would wait for each other, once a new upfront flow adds its edges to those of others.
 * @module
 */
import { decodeFlow } from "../../actors/flow/codec.ts";
import { cycleOf } from "../../actors/flow/graph.ts";
import { flowActorId } from "../../actors/flow/ids.ts";
import type { FlowPlan } from "../../actors/flow/spec.ts";
import { type FlowState, isSettled, type NodeStatus } from "../../actors/flow/state.ts";
import { isBlockedBy } from "../../actors/job/blockers.ts";
import { isOfBullmq } from "../../actors/job/bullmq.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobState } from "../../actors/job/state.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { readEach } from "../jobs/read_each.ts";

type Reader = Pick<ActorSystem, "readAll">;

/** The ids of such jobs, the first one repeated at the end. `existing`: the plan's jobs that are stored. Rejects with `Fault`. */
export async function cycleAcrossFlows(
  system: Reader,
  { nodes, jobIds = [] }: FlowPlan,
  existing: readonly ActorId[],
): Promise<readonly string[] | null> {
  const planned = new Map(jobIds.map((id, at) => [id, nodes[at]!]));
  const parents = new Map(
    jobIds.map((id, at) => [id, nodes[at]!.edges.map(({ parent }) => jobIds[parent]!)]),
  );
  const flows = new Map<string, FlowState | undefined>();
  for (let unread = existing; unread.length > 0;) {
    const found: ActorId[] = [];
    for await (const stored of readEach(system, unread)) {
      const job = ownJob(stored, {});
      if (job === undefined) continue;
      const node = planned.get(stored.id);
      const isParkedNow = node?.edges.length && !node.isExisting && !isOfBullmq(job.spec.metadata);
      if (job.finishedAtMs !== null || !isParkedNow && !isBlockedBy(job, "parents")) {
        parents.set(stored.id, []);
        continue;
      }
      for (const parent of await awaitedBy(system, job, flows)) {
        parents.get(stored.id)!.push(parent);
        if (parents.has(parent)) continue;
        parents.set(parent, []);
        found.push(parent);
      }
    }
    unread = found;
  }
  const places = new Map([...parents.keys()].map((id, at) => [id, at]));
  return cycleOf([...parents].map(([key, ids]) => ({
    key,
    edges: ids.map((id) => ({ parent: places.get(id)!, policy: "fail" })),
  })));
}

/** The parents for which a job waits in its stored flows. `flows` keeps those that were read. */
async function awaitedBy(
  system: Reader,
  job: JobState,
  flows: Map<string, FlowState | undefined>,
): Promise<ActorId[]> {
  const awaited: ActorId[] = [];
  for (const { id, node, waits } of job.upfront?.flows ?? []) {
    if (!waits) continue;
    if (!flows.has(id)) {
      const [stored] = await system.readAll([flowActorId(id)]);
      flows.set(id, stored && decodeFlow(stored));
    }
    const flow = flows.get(id);
    if (flow?.spec.jobIds === undefined) continue;
    for (const { parent } of flow.graph.edgesOf(node)) {
      if (!isSettled(flow.nodes[parent] as NodeStatus)) awaited.push(flow.spec.jobIds[parent]!);
    }
  }
  return awaited;
}
