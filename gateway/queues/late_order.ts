/**
 * LateOrder: refuses to make a queue ordered while it has jobs that newer ones would overtake, or run beside.
 * @module
 */
import { joinsWhenDue, lacksPlace } from "../../actors/order/turns.ts";
import type { JobPage, JobService, QueueSettings } from "../../services/jobs/service.ts";
import { Problem } from "../http/problem.ts";

const UNFINISHED = ["scheduled", "pending", "retrying", "running"] as const;
const PAGE_JOBS = 200;

/** The refusal of this change of a queue's settings; null: it may be made. */
export async function lateOrderProblem(
  jobs: Pick<JobService, "list">,
  [before, after]: readonly [QueueSettings, Pick<QueueSettings, "perKey">],
): Promise<Problem | null> {
  if (before.perKey.ordered || !after.perKey.ordered) return null;
  const queue = before.name;
  for (const state of UNFINISHED) {
    const query = { filter: { queue, state }, order: "oldest", limit: PAGE_JOBS } as const;
    let cursor: string | null = null;
    do {
      const page: JobPage = await jobs.list({ ...query, ...(cursor !== null && { cursor }) });
      const late = page.records.find(({ job }) =>
        lacksPlace(job, { isOrdered: () => true }) && !joinsWhenDue(job)
      );
      if (late !== undefined) {
        return new Problem(
          "conflict",
          `the queue ${queue} can't become ordered now, because its unfinished job ${late.id} has ` +
            "a key, but no place in an order, so newer jobs would overtake it. Let the jobs with " +
            "keys finish first, or submit the new ones to another queue that is ordered",
        );
      }
      cursor = page.cursor;
    } while (cursor !== null);
  }
  return null;
}
