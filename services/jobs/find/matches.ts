/**
 * Matches: how many jobs a filter means, for whoever is about to act on them.
 *
 * States, queues and failure groups are counted by the store. For other conditions their index entries are read, page
 * by page; only a search for a text reads the jobs themselves.
 * @module
 */
import { JOB_KIND, label, parseTally, tallyOf } from "../../../actors/job/codec.ts";
import { queueOfFailure } from "../../../actors/job/failure/group.ts";
import type { JobStateName } from "../../../actors/job/messages.ts";
import { covers } from "../../../actors/ownership/ownership.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { JobListQuery } from "../service.ts";
import { isJobId } from "../submit/job_ids.ts";
import { findJobs, isOfFilter } from "./find_jobs.ts";

/** Jobs of one read, and reads of one call. */
const STEP = 200;
const STEPS_MAX = 25;

/** Which jobs to count, and where to go on. */
export type MatchQuery = Pick<JobListQuery, "filter" | "cursor" | "within"> & {
  /** Only this one. */
  readonly id?: string | undefined;
};

/** The jobs up to `cursor`, by state; null: there are no more. */
export interface MatchCounts {
  readonly states: ReadonlyMap<JobStateName, number>;
  readonly cursor: string | null;
}

/** Counts. Rejects with `Fault`. */
export async function countMatches(
  system: Pick<ActorSystem, "find" | "tallies" | "labelCounts" | "read">,
  query: MatchQuery,
): Promise<MatchCounts> {
  const { state, queue, failure, ...others } = query.filter;
  const states = new Map<JobStateName, number>();
  const add = (tally: string, count: number) => {
    const of = parseTally(tally);
    if (of === undefined || !covers(query.within ?? null, of.queue)) return;
    if ((state ?? of.state) !== of.state || (queue ?? of.queue) !== of.queue) return;
    states.set(of.state, (states.get(of.state) ?? 0) + count);
  };
  if (query.id !== undefined) {
    const one = isJobId(query.id) ? await system.read(query.id) : undefined;
    if (one !== undefined && isOfFilter(one, query.filter)) add(one.index.tally, 1);
    return { states, cursor: null };
  }
  if (Object.keys(others).length > 0) {
    for (let steps = 1, next = query;; steps++) {
      const { snapshots, cursor } = await findJobs(system, {
        ...next,
        order: "newest",
        limit: STEP,
        indexOnly: true,
      });
      for (const { index } of snapshots) add(index.tally, 1);
      if (cursor === null || snapshots.length < STEP || steps === STEPS_MAX) {
        return { states, cursor };
      }
      next = { ...query, cursor };
    }
  }
  if (failure === undefined) {
    for (const [tally, count] of await system.tallies(JOB_KIND)) add(tally, count);
  } else {
    const prefix = label.failure(failure);
    const counts = await system.labelCounts({ kind: JOB_KIND, prefix, limit: 1 });
    add(tallyOf(queueOfFailure(failure), "failed"), counts.get(prefix) ?? 0);
  }
  return { states, cursor: null };
}
