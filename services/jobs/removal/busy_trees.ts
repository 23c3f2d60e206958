/**
 * BusyTrees: finds the selected parents whose cancellation frees a slot, on whichever pages they are (removal.R2).
 *
 * Intuition: a parent takes its running and its waiting children along at once. So the slot that one parent frees would go
 * to a child of the next. Such parents are no more than the running jobs, and are found from those.
 * @module
 */
import { attachedChildrenOf } from "../../../actors/job/waits/outbox.ts";
import { FIND_LIMIT_MAX } from "../../../runtime/limits.ts";
import type { FoundPage } from "../../../runtime/store/port.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { mapConcurrently } from "../concurrently.ts";
import { findJobs } from "../find/find_jobs.ts";
import type { RequestedBy } from "../requests.ts";
import { isEnding, type KnownJob, READS_IN_FLIGHT_MAX, type Surroundings } from "./surroundings.ts";

/** Rejects with `Fault`. */
export async function findBusyParents(
  system: Pick<ActorSystem, "find" | "tallies" | "labelCounts">,
  around: Surroundings,
  { onBehalfOf }: RequestedBy,
): Promise<KnownJob[]> {
  const within = onBehalfOf?.namespaces;
  const parents = new Set<KnownJob>();
  let cursor: string | null = null;
  do {
    const page: FoundPage = await findJobs(system, {
      filter: { state: "running" },
      order: "oldest",
      limit: FIND_LIMIT_MAX,
      indexOnly: true,
      ...(within && { within }),
      ...(cursor !== null && { cursor }),
    });
    await mapConcurrently(page.snapshots, async ({ id }) => {
      const running = await around.job(id);
      if (running === undefined || isEnding(running.job)) return;
      const isParent = attachedChildrenOf(running.job.waits).length > 0;
      if (isParent && running.isSelected) parents.add(running);
      for (const caller of await around.selectedCallersOf(running)) parents.add(caller);
    }, READS_IN_FLIGHT_MAX);
    cursor = page.cursor;
  } while (cursor !== null);
  return [...parents];
}
