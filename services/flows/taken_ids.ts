/**
 * TakenIds: the jobs that an upfront flow finds under its ids, and can't use, hold back or list.
 * @module
 */
import type { FlowPlan } from "../../actors/flow/spec.ts";
import { isBlockedBy } from "../../actors/job/blockers.ts";
import { isOfBullmq } from "../../actors/job/bullmq.ts";
import { isPurged, label, queueOfTally } from "../../actors/job/codec.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import { isUnderWay } from "../../actors/job/upfront.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { LABELS_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { readEach } from "../jobs/read_each.ts";
import { cycleAcrossFlows } from "./crossed_flows.ts";

const NAMED_MAX = 10;
const IN_OTHER_QUEUE = "choose another jobId, because a job in another queue has this one";
const UNDER_WAY = "wait until this job has ended, or choose another jobId, because the job " +
  "has started, and so can't wait for its parents in this flow";

/** A job for which the flow is refused. */
interface TakenId {
  readonly id: string;
  readonly why: string;
}

type Reader = Pick<ActorSystem, "readAll">;

/** `indexes` need not read more than those. Rejects with `Fault`. */
export async function checkJobIds(
  { indexes, system }: { readonly indexes: Reader; readonly system: Reader },
  plan: FlowPlan,
  nowMs: number,
): Promise<{ readonly taken?: TakenId | undefined; readonly warnings: readonly string[] }> {
  const { nodes, jobIds = [] } = plan;
  const byId = new Map(jobIds.map((id, at) => [id, nodes[at]!]));
  const completed = new Set<ActorId>();
  const joining: ActorId[] = [];
  const unlisted: ActorId[] = [];
  for await (const { id, index } of readEach(indexes, jobIds, { indexOnly: true })) {
    if (isPurged({ index }) || (index.expireAtMs ?? Infinity) <= nowMs) continue;
    if (queueOfTally(index.tally) !== byId.get(id)!.job.queue) {
      return { taken: { id, why: IN_OTHER_QUEUE }, warnings: [] };
    }
    if (index.labels.includes(label.state("completed"))) completed.add(id);
    else joining.push(id);
    if (!completed.has(id) && index.labels.length >= LABELS_MAX) unlisted.push(id);
  }
  // With `existing`, a running job gives itself parents, and then asks to wait for them.
  const mustWait = joining.filter((id) => {
    const { edges, isExisting } = byId.get(id)!;
    return !isExisting && edges.some(({ parent }) => !completed.has(jobIds[parent]!));
  });
  // A new cycle needs a job that begins to wait, or a second existing job to lead back to it.
  const mayCross = mustWait.length > 0 ||
    joining.length > 1 && joining.some((id) => byId.get(id)!.edges.length > 0);
  const taken = await firstUnderWay(system, mustWait) ??
    (mayCross
      ? inCycle(await cycleAcrossFlows(system, plan, [...joining, ...completed]))
      : undefined);
  return { taken, warnings: unlistedWarnings(unlisted) };
}

function inCycle(ids: readonly string[] | null): TakenId | undefined {
  if (ids === null) return undefined;
  const why = "remove one of the dependencies, because with those of other flows, " +
    `${named(ids.slice(1))} would wait for each other`;
  return { id: ids[0]!, why };
}

/** (upfront.J2) */
async function firstUnderWay(
  system: Reader,
  ids: readonly ActorId[],
): Promise<TakenId | undefined> {
  for await (const stored of readEach(system, ids)) {
    const job = ownJob(stored, {});
    if (job === undefined || isOfBullmq(job.spec.metadata) || isBlockedBy(job, "parents")) continue;
    if (isUnderWay(job)) return { id: stored.id, why: UNDER_WAY };
  }
  return undefined;
}

export function named(ids: readonly string[]): string {
  return ids.slice(0, NAMED_MAX).join(", ") + (ids.length > NAMED_MAX ? " and others" : "");
}

function unlistedWarnings(ids: readonly string[]): string[] {
  return ids.length === 0 ? [] : [
    "these jobs are in so many flows that lists and bulk actions with the filter flowId won't " +
    `find them under this one: ${named(ids)}. They run as planned, and the flow itself shows them`,
  ];
}
