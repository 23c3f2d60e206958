/**
 * CrossedFlows: finds jobs that would wait for each other, once a new upfront flow adds its edges to those of others, or
 * a job that was free to run begins to wait for its parents.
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
import { mustPark } from "../../actors/job/upfront.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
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
      if (job.finishedAtMs !== null || !isParkedNow && !isParked(job)) {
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

type JobVersion = Pick<Snapshot, "id" | "version">;

/** The circles that the dependencies of stored flows form with one job. */
export interface Circles {
  /** One whose other jobs all wait already. Each waits for the next, and that job is the first. */
  readonly closed?: readonly ActorId[] | undefined;
  /** The jobs of all those circles that are free to run, with that job. */
  readonly free: readonly JobVersion[];
}

/** An unfinished job, and the parents that it would wait for. */
interface Dependent extends JobVersion {
  readonly isFree: boolean;
  readonly parents: readonly ActorId[];
}

/** Rejects with `Fault`. */
export async function circlesThrough(system: Reader, start: ActorId): Promise<Circles> {
  const jobs = await readAncestry(system, start);
  const dependents = new Map<ActorId, Dependent[]>();
  for (const job of jobs) for (const id of job.parents) dependents.getOrInsert(id, []).push(job);
  /** For each job that leads to `start`, the next one on its way. */
  const waysBack = (counts: (job: Dependent) => boolean) => {
    const next = new Map<ActorId, ActorId>();
    const reached = new Set([start]);
    for (const id of reached) {
      for (const job of dependents.get(id)?.filter(counts) ?? []) {
        next.getOrInsert(job.id, id);
        reached.add(job.id);
      }
    }
    return next;
  };
  const possible = waysBack(() => true);
  const free = jobs.filter(({ id, isFree }) => isFree && possible.has(id));
  const next = waysBack(({ id, isFree }) => id === start || !isFree);
  if (!next.has(start)) return { free };
  const closed = [start];
  for (let id = next.get(start)!; id !== start; id = next.get(id)!) closed.push(id);
  return { closed, free };
}

/** The job and its ancestors, as far as they are unfinished. */
async function readAncestry(system: Reader, start: ActorId): Promise<Dependent[]> {
  const jobs: Dependent[] = [];
  const flows = new Map<string, FlowState | undefined>();
  const seen = new Set([start]);
  for (let unread = [start]; unread.length > 0;) {
    const found: ActorId[] = [];
    for await (const stored of readEach(system, unread)) {
      const job = ownJob(stored, {});
      if (job?.finishedAtMs !== null) continue;
      const parents = await awaitedBy(system, job, flows);
      jobs.push({ id: stored.id, version: stored.version, isFree: !isParked(job), parents });
      for (const id of parents) if (!seen.has(id) && seen.add(id)) found.push(id);
    }
    unread = found;
  }
  return jobs;
}

/** Also while its present attempt goes on. */
function isParked(job: JobState): boolean {
  return mustPark(job) || isBlockedBy(job, "parents");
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
