/**
 * PastDeadline: the jobs that their `sla.cancelAfter` has cancelled, which whoever looks for failed jobs must not miss.
 * @module
 */
import { JOB_KIND, label, queueOfTally } from "../../../actors/job/codec.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { JobFilter, Within } from "../requests.ts";
import { findJobs } from "./find_jobs.ts";

/** More than any store has. Like the tallies that are read beside them, these counts cost O(queues). */
const ALL_QUEUES = 1e9;

/** How many there are in a queue, or in all. Rejects with `Fault`. */
export async function countPastDeadline(
  system: Pick<ActorSystem, "labelCounts">,
  { queue, within }: Within & { readonly queue?: string | undefined },
): Promise<number> {
  const prefix = label.pastDeadline(queue ?? "");
  // A queue's own label sorts before those of the queues whose names begin with its name.
  const limit = queue === undefined ? ALL_QUEUES : 1;
  let sum = 0;
  for (const [name, count] of await system.labelCounts({ kind: JOB_KIND, prefix, limit })) {
    const own = name.slice(label.pastDeadline("").length);
    if ((queue ?? own) === own && covers(within ?? null, own)) sum += count;
  }
  return sum;
}

/** Tells whether one may meet `filter` but for its state. A search that doesn't come to its end counts. Rejects with `Fault`. */
export async function mayHavePastDeadline(
  system: Pick<ActorSystem, "find" | "tallies" | "labelCounts">,
  filter: JobFilter,
  whose: Within,
): Promise<boolean> {
  if (await countPastDeadline(system, { queue: filter.queue, ...whose }) === 0) return false;
  const { snapshots, cursor } = await findJobs(system, {
    filter: { ...filter, state: "cancelled", pastDeadline: true },
    ...whose,
    order: "newest",
    limit: 1,
    indexOnly: true,
  });
  return cursor !== null ||
    snapshots.some(({ index }) => covers(whose.within ?? null, queueOfTally(index.tally) ?? ""));
}
