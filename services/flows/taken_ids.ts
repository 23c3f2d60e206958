/**
 * TakenIds: warns of the jobs that an upfront flow can neither create nor use, because jobs in other queues have their ids.
 * @module
 */
import type { FlowPlan } from "../../actors/flow/spec.ts";
import { queueOfTally } from "../../actors/job/codec.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { readEach } from "../jobs/read_each.ts";

const NAMED_MAX = 10;

/** Rejects with `Fault`. */
export async function takenIdWarnings(
  system: Pick<ActorSystem, "readAll">,
  { nodes, jobIds = [] }: FlowPlan,
  nowMs: number,
): Promise<string[]> {
  const queues = new Map(jobIds.map((id, at) => [id, nodes[at]!.job.queue]));
  const taken: string[] = [];
  for await (const { id, index } of readEach(system, jobIds, { indexOnly: true })) {
    const isKept = (index.expireAtMs ?? Infinity) > nowMs;
    if (isKept && queueOfTally(index.tally) !== queues.get(id)) taken.push(id);
  }
  if (taken.length === 0) return [];
  const ids = taken.slice(0, NAMED_MAX).join(", ") +
    (taken.length > NAMED_MAX ? " and others" : "");
  return [
    `jobs in other queues have these ids: ${ids}. The flow counts its own jobs with these ids as ` +
    "failed, without running them: submit it again with other ids",
  ];
}
