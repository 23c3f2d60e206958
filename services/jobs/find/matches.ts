/**
 * Matches: how many jobs a filter means, for whoever is about to act on them.
 *
 * States, queues, failure groups and whether jobs wait are counted by the store. For other conditions their index entries
 * are read, page by page; only those of compare.ts, and `asOfMs`, read the jobs themselves.
 * @module
 */
import {
  decodeJob,
  JOB_KIND,
  label,
  parseAnyTally,
  parseTally,
  tallyOf,
} from "../../../actors/job/codec.ts";
import { isHeldGroup, isRetryingGroup, queueOfFailure } from "../../../actors/job/failure/group.ts";
import type { JobStateName } from "../../../actors/job/state.ts";
import { type JobTally, keyOfLane, priorityOfTally } from "../../../actors/job/stored/indexing.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { isSpared } from "../bulk/choice.ts";
import { readEach } from "../read_each.ts";
import type { JobListQuery } from "../requests.ts";
import { isJobId } from "../submit/job_ids.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { findJobs, isOfFilter } from "./find_jobs.ts";
import { countTerms, NOTHING, termsIn } from "./waiting_for.ts";

/** Jobs of one read, and reads of one call. On MongoDB, large jobs can cut a read of more than 128 short. */
const STEP = 125;
const STEPS_MAX = 40;

/** Which jobs to count, and where to go on. */
export type MatchQuery = Pick<JobListQuery, "filter" | "cursor" | "within"> & {
  /** Only this one. */
  readonly id?: string | undefined;
  /** Only these. */
  readonly ids?: readonly string[] | undefined;
  /** Leaves out the jobs that a bulk request with this moment spares. */
  readonly asOfMs?: number | undefined;
  /** Also counts the jobs of each concurrency key. */
  readonly byKey?: boolean;
  readonly byPriority?: boolean;
  /** Counts only jobs that wait, and also by what they wait for. */
  readonly byWait?: boolean;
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
  /** Those of the scheduled ones that wait. */
  readonly waiting: number;
  /** Empty without `byKey`. */
  readonly keys: readonly KeyCounts[];
  /** Only with `byPriority`. */
  readonly priorities?: ReadonlyMap<number, number>;
  /** Empty without `byWait`. */
  readonly waits: ReadonlyMap<string, number>;
  readonly cursor: string | null;
}

type System = Pick<ActorSystem, "find" | "tallies" | "labelCounts" | "readAll">;

/** Counts; `clock`: as for `findJobs`. Rejects with `Fault`. */
export async function countMatches(
  system: System,
  asked: MatchQuery,
  clock: Pick<Clock, "after" | "wallMs">,
): Promise<MatchCounts> {
  const query = asked.byWait ? { ...asked, filter: { waitingFor: "any", ...asked.filter } } : asked;
  const sums = new Sums(query);
  const { failure } = query.filter;
  const { id, ids: named = id === undefined ? undefined : [id] } = query;
  if (named !== undefined) {
    const ids = [...new Set(named)].filter(isJobId).filter((one) => one === (id ?? one));
    const indexOnly = Object.keys(query.filter).length === 0 && query.asOfMs === undefined;
    for await (const one of readEach(system, ids, { indexOnly })) {
      if (isOfFilter(one, query.filter)) sums.addJob(one);
    }
  } else if (!isCountedByStore(query)) {
    return await countPages(system, query, clock);
  } else if (failure === undefined) {
    for (const [tally, count] of await system.tallies(JOB_KIND)) sums.add(tally, count);
    if (sums.lacksPriorities) return await countPages(system, query, clock);
    if (query.byWait) sums.waits = await countTerms(system);
  } else {
    const prefix = label.failure(failure);
    const counts = await system.labelCounts({ kind: JOB_KIND, prefix, limit: 1 });
    sums.add(tallyOf(queueOfFailure(failure), "failed"), counts.get(prefix) ?? 0);
  }
  return sums.upTo(null);
}

function isCountedByStore(
  { filter, byKey, byPriority, byWait, within, cursor, asOfMs }: MatchQuery,
): boolean {
  const { state = "scheduled", queue, failure, waitingFor = NOTHING, ...others } = filter;
  if (Object.keys(others).length > 0 || byKey || asOfMs !== undefined) return false;
  if (byPriority && (failure ?? cursor) !== undefined) return false;
  // Held jobs, and those that wait for a retry, are in several states.
  if (failure !== undefined && (isHeldGroup(failure) || isRetryingGroup(failure))) return false;
  if (!byWait) return waitingFor === "any" || waitingFor === NOTHING;
  // The labels of waits are counted over all queues.
  return waitingFor === "any" && state === "scheduled" &&
    (queue ?? failure ?? within) === undefined;
}

async function countPages(
  system: System,
  query: MatchQuery,
  clock: Pick<Clock, "after" | "wallMs">,
): Promise<MatchCounts> {
  const sums = new Sums(query);
  for (let steps = 1, next = query;; steps++) {
    const { snapshots, cursor } = await findJobs(system, {
      ...next,
      order: "newest",
      limit: STEP,
      indexOnly: query.asOfMs === undefined,
    }, clock);
    for (const one of snapshots) sums.addJob(one);
    if (cursor === null || snapshots.length < STEP || steps === STEPS_MAX) return sums.upTo(cursor);
    next = { ...query, cursor };
  }
}

/** The counts of one call. What the query excludes by a tally is left out. */
class Sums {
  waits = new Map<string, number>();
  /** They are asked for, and a tally doesn't have its jobs'. */
  lacksPriorities = false;
  readonly #priorities = new Map<number, number>();
  readonly #states = new Map<JobStateName, number>();
  readonly #keys = new Map<string, KeyCounts>();
  #waiting = 0;

  constructor(private readonly query: MatchQuery) {}

  /** Returns the tally's meaning if it counts. */
  add(tally: string, count: number, rank?: number): JobTally | undefined {
    const { filter: { state, queue, waitingFor }, within = null } = this.query;
    // A job that has been found counts, and so does remote control in a queue that is named.
    const of = (rank ?? queue) === undefined ? parseTally(tally) : parseAnyTally(tally);
    if (of === undefined || !covers(within, of.queue)) return;
    if ((state ?? of.state) !== of.state || (queue ?? of.queue) !== of.queue) return;
    if (waitingFor !== undefined && of.waits === (waitingFor === NOTHING)) return;
    increase(this.#states, of.state, count);
    if (of.waits) this.#waiting += count;
    if (!this.query.byPriority) return of;
    const priority = rank ?? priorityOfTally(tally);
    if (priority === undefined) this.lacksPriorities = true;
    else increase(this.#priorities, priority, count);
    return of;
  }

  addJob(snapshot: Snapshot): void {
    const { index } = snapshot;
    const { byKey, byWait, filter, asOfMs } = this.query;
    if (asOfMs !== undefined) {
      const job = ifReadable(() => decodeJob(snapshot));
      if (job !== undefined && isSpared(job, { filter, asOfMs })) return;
    }
    const of = this.add(index.tally, 1, index.rank);
    if (of === undefined) return;
    if (byWait) { for (const term of termsIn(index)) increase(this.waits, term, 1); }
    const concurrencyKey = byKey ? keyOfLane(index.lane) : null;
    if (concurrencyKey === null) return;
    const id = `${of.queue} ${concurrencyKey}`;
    const own = this.#keys.get(id) ?? { queue: of.queue, concurrencyKey, states: new Map() };
    increase(own.states, of.state, 1);
    this.#keys.set(id, own);
  }

  upTo(cursor: string | null): MatchCounts {
    const keys = [...this.#keys.values()];
    return {
      states: this.#states,
      waiting: this.#waiting,
      keys,
      waits: this.waits,
      ...(this.query.byPriority && { priorities: this.#priorities }),
      cursor,
    };
  }
}

function increase<Key>(counts: Map<Key, number>, key: Key, by: number): void {
  counts.set(key, (counts.get(key) ?? 0) + by);
}
