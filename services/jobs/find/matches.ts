/**
 * Matches: how many jobs a filter means, for whoever is about to act on them.
 *
 * States, queues and failure groups are counted by the store. For other conditions their index entries are read, page
 * by page; only a search for a text or a concurrency key reads the jobs themselves.
 * @module
 */
import { JOB_KIND, label, parseTally, tallyOf } from "../../../actors/job/codec.ts";
import { queueOfFailure } from "../../../actors/job/failure/group.ts";
import type { JobStateName } from "../../../actors/job/messages.ts";
import { covers } from "../../../actors/ownership/ownership.ts";
import type { Indexing } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { JobListQuery } from "../service.ts";
import { isJobId } from "../submit/job_ids.ts";
import { concurrencyKeyOf, findJobs, isOfFilter } from "./find_jobs.ts";

/** Jobs of one read, and reads of one call. */
const STEP = 200;
const STEPS_MAX = 25;

/** Which jobs to count, and where to go on. */
export type MatchQuery = Pick<JobListQuery, "filter" | "cursor" | "within"> & {
  /** Only this one. */
  readonly id?: string | undefined;
  /** Also counts the jobs of each concurrency key. */
  readonly byKey?: boolean;
};

/** The jobs of one concurrency key in one queue. */
export interface KeyCounts {
  readonly queue: string;
  readonly concurrencyKey: string;
  readonly states: Map<JobStateName, number>;
}

/** The jobs up to `cursor`, by state; null: there are no more. */
export interface MatchCounts {
  readonly states: ReadonlyMap<JobStateName, number>;
  /** Empty without `byKey`. */
  readonly keys: readonly KeyCounts[];
  readonly cursor: string | null;
}

/** Counts. Rejects with `Fault`. */
export async function countMatches(
  system: Pick<ActorSystem, "find" | "tallies" | "labelCounts" | "read">,
  query: MatchQuery,
): Promise<MatchCounts> {
  const { state, queue, failure, ...others } = query.filter;
  const states = new Map<JobStateName, number>();
  const keys = new Map<string, KeyCounts>();
  const counted = (cursor: string | null) => ({ states, keys: [...keys.values()], cursor });
  const add = (tally: string, count: number, concurrencyKey?: string) => {
    const of = parseTally(tally);
    if (of === undefined || !covers(query.within ?? null, of.queue)) return;
    if ((state ?? of.state) !== of.state || (queue ?? of.queue) !== of.queue) return;
    states.set(of.state, (states.get(of.state) ?? 0) + count);
    if (concurrencyKey === undefined) return;
    const id = `${of.queue} ${concurrencyKey}`;
    const own = keys.get(id) ?? { queue: of.queue, concurrencyKey, states: new Map() };
    own.states.set(of.state, (own.states.get(of.state) ?? 0) + count);
    keys.set(id, own);
  };
  const addJob = (index: Indexing) =>
    add(index.tally, 1, query.byKey ? concurrencyKeyOf(index) : undefined);
  if (query.id !== undefined) {
    const one = isJobId(query.id) ? await system.read(query.id) : undefined;
    if (one !== undefined && isOfFilter(one, query.filter)) addJob(one.index);
    return counted(null);
  }
  if (query.byKey || Object.keys(others).length > 0) {
    for (let steps = 1, next = query;; steps++) {
      const { snapshots, cursor } = await findJobs(system, {
        ...next,
        order: "newest",
        limit: STEP,
        indexOnly: true,
      });
      for (const { index } of snapshots) addJob(index);
      if (cursor === null || snapshots.length < STEP || steps === STEPS_MAX) {
        return counted(cursor);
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
  return counted(null);
}
