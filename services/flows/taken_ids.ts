/**
 * TakenIds: the jobs that an upfront flow finds under its ids, and can't use, hold back or list.
 * @module
 */
import type { FlowPlan } from "../../actors/flow/spec.ts";
import { label, queueOfTally } from "../../actors/job/codec.ts";
import { waitLabel } from "../../actors/job/stored/wait_labels.ts";
import { LABELS_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { readEach } from "../jobs/read_each.ts";

const NAMED_MAX = 10;
const UNFINISHED = (["scheduled", "pending", "running", "retrying"] as const).map(label.state);

/** `taken`: the ids of jobs in other queues. Rejects with `Fault`. */
export async function checkJobIds(
  system: Pick<ActorSystem, "readAll">,
  { nodes, jobIds = [] }: FlowPlan,
  nowMs: number,
): Promise<{ readonly taken: readonly string[]; readonly warnings: readonly string[] }> {
  const byId = new Map(jobIds.map((id, at) => [id, nodes[at]!]));
  const taken: string[] = [];
  const free: string[] = [];
  const unlisted: string[] = [];
  for await (const { id, index } of readEach(system, jobIds, { indexOnly: true })) {
    if ((index.expireAtMs ?? Infinity) <= nowMs) continue;
    const { job, edges, isExisting } = byId.get(id)!;
    const isFree = UNFINISHED.some((one) => index.labels.includes(one)) &&
      !index.labels.includes(waitLabel("flow"));
    if (queueOfTally(index.tally) !== job.queue) taken.push(id);
    else if (isFree && edges.length > 0 && !isExisting) free.push(id);
    const joins = taken.at(-1) !== id && !index.labels.includes(label.state("completed"));
    if (joins && index.labels.length >= LABELS_MAX) unlisted.push(id);
  }
  const warnings = [
    ...naming(
      free,
      (ids) =>
        `these jobs exist already, and don't wait for their parents in this flow: ${ids}. To make ` +
        "their next attempts wait, amend them with awaitParents: true",
    ),
    ...naming(
      unlisted,
      (ids) =>
        "these jobs are in so many flows that lists and bulk actions with the filter flowId won't " +
        `find them under this one: ${ids}. They run as planned, and the flow itself shows them`,
    ),
  ];
  return { taken, warnings };
}

function naming(ids: readonly string[], textOf: (ids: string) => string): string[] {
  const more = ids.length > NAMED_MAX ? " and others" : "";
  return ids.length === 0 ? [] : [textOf(ids.slice(0, NAMED_MAX).join(", ") + more)];
}
