/**
 * Oldest due jobs: since when each queue's longest waiting job is due, for the alert on backlogs and for metrics.
 *
 * The front of the due index answers this while few jobs wait. Behind a long backlog, the lanes of the other queues are
 * read one by one. Lanes with keys are too many for that, and a job that waits for its unique key is in no lane: these
 * are found among the jobs that were submitted first. Kept places say nothing of a job's wait, and may hide the jobs
 * behind them (kept_due_driver.ts).
 * @module
 */
import { LANE_READS_MAX, LANES_PAGE_MAX, LOAD_IDS_MAX } from "../../runtime/limits.ts";
import type { DueEntry, Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import { decodeJob, JOB_KIND, label, parseTally, queueOfLane } from "./codec.ts";
import { hasKeptPlace, type KeptDue, waitingSince } from "./kept_due_driver.ts";
import type { JobStateName } from "./state.ts";

/** Entries that are read of the front of the due index. */
export const FRONT_MAX = 256;
/** The jobs of a queue that are compared, of those that were submitted first. */
const FIRST_JOBS_MAX = 8;

/** The reads that this takes. */
export type DueReader = Pick<
  Store,
  "dueBetween" | "dueInLane" | "lanes" | "find" | "load" | "labelCounts"
>;

export interface OldestDueQuery {
  /** Only jobs that were due before this time, ms. */
  readonly untilMs: number;
  /** The store's tallies of jobs. */
  readonly tallies: ReadonlyMap<string, number>;
  /** Selects the queues that are worth reads of their own. */
  readonly isWanted: (queue: string) => boolean;
  readonly kept: KeptDue;
}

export interface OldestDue {
  /** The due time of each queue's oldest waiting job, ms. Queues without one are left out. */
  readonly oldest: ReadonlyMap<string, number>;
  /** In these queues, kept places may hide older jobs that are still stored as scheduled or retrying. */
  readonly hidden: ReadonlySet<string>;
}

export async function oldestDue(
  store: DueReader,
  { untilMs, tallies, isWanted, kept }: OldestDueQuery,
): Promise<OldestDue> {
  const oldest = new Map<string, number>();
  const note = (queue: string | null, dueMs: number): void => {
    if (queue !== null && dueMs < (oldest.get(queue) ?? untilMs)) oldest.set(queue, dueMs);
  };
  const withKept = new Set<string>();
  /** The earliest entry of each queue. */
  const firsts = new Map<string, DueEntry>();
  const noteEntry = (entry: DueEntry): void => {
    const queue = queueOfLane(entry.lane);
    if (queue === null || entry.wakeAtMs >= (firsts.get(queue)?.wakeAtMs ?? untilMs)) return;
    firsts.set(queue, entry);
  };
  const noteFirstJobs = async (queue: string, states: readonly JobStateName[]) => {
    const query = {
      kind: JOB_KIND,
      labels: [label.queue(queue)],
      anyOf: states.map(label.state),
      order: "oldest",
    } as const;
    const { snapshots } = await store.find({ ...query, limit: FIRST_JOBS_MAX });
    for (const snapshot of snapshots) note(queue, dueTimeOf(snapshot));
    if (snapshots.some(hasKeptPlace)) withKept.add(queue);
  };
  const pending = queuesWith(tallies, ["pending"]).filter(isWanted);
  const planned = queuesWith(tallies, ["scheduled", "retrying"]).filter(isWanted);
  if (pending.length + planned.length === 0) return { oldest, hidden: new Set() };

  const span = { fromMs: 0, untilMs, limit: FRONT_MAX };
  const front = await store.dueBetween(span);
  front.entries.forEach(noteEntry);
  if (front.completeToMs < untilMs) {
    const behind = new Set([...pending, ...planned].filter((queue) => !firsts.has(queue)));
    const { lanes, next } = await store.lanes({
      after: null,
      limit: LANES_PAGE_MAX,
      due: { untilMs },
    });
    await inGroups(lanes.filter((lane) => behind.has(queueOfLane(lane) ?? "")), async (lane) => {
      (await firstOfEachRank(store, { lane, untilMs })).forEach(noteEntry);
    });
    const keyed = next === null ? undefined : await store.dueBetween({ ...span, keyed: true });
    keyed?.entries.forEach(noteEntry);
    if (keyed !== undefined && keyed.completeToMs < untilMs) {
      const unsure = planned.filter((queue) => behind.has(queue));
      await inGroups(unsure, (queue) => noteFirstJobs(queue, ["scheduled", "retrying"]));
    }
  }
  const belated: string[] = [];
  const jobs = await loadIndexes(store, [...firsts.values()]);
  [...firsts].forEach(([queue, { wakeAtMs }], at) => {
    if (hasKeptPlace(jobs[at])) return void withKept.add(queue);
    const sinceMs = waitingSince(jobs[at], wakeAtMs);
    note(queue, sinceMs);
    // Jobs that have waited longer may stand behind it.
    if (sinceMs > wakeAtMs && planned.includes(queue)) belated.push(queue);
  });
  await inGroups(belated, (queue) => noteFirstJobs(queue, ["scheduled", "retrying"]));
  await inGroups(pending, (queue) => noteFirstJobs(queue, ["pending"]));

  const hidden = new Set(front.completeToMs < untilMs ? withKept : []);
  const entries = front.entries.filter(({ lane }) => withKept.has(queueOfLane(lane) ?? ""));
  (await loadIndexes(store, entries)).forEach((job, at) => {
    if (job === undefined || hasKeptPlace(job)) return;
    const { lane, wakeAtMs } = entries[at]!;
    const sinceMs = waitingSince(job, wakeAtMs);
    note(queueOfLane(lane), sinceMs);
    if (sinceMs === wakeAtMs) hidden.delete(queueOfLane(lane)!);
  });
  await inGroups([...withKept].filter(isWanted), async (queue) => {
    note(queue, await kept.oldestKept(queue));
    if (!hidden.has(queue)) return;
    note(queue, await kept.oldestBehind(queue, oldest.get(queue) ?? untilMs));
  });
  return { oldest, hidden };
}

async function loadIndexes(
  store: DueReader,
  entries: readonly DueEntry[],
): Promise<(Snapshot | undefined)[]> {
  const jobs: (Snapshot | undefined)[] = [];
  for (let at = 0; at < entries.length; at += LOAD_IDS_MAX) {
    const ids = entries.slice(at, at + LOAD_IDS_MAX).map(({ id }) => id);
    jobs.push(...await store.load(ids, { indexOnly: true }));
  }
  return jobs;
}

function queuesWith(
  tallies: ReadonlyMap<string, number>,
  states: readonly JobStateName[],
): string[] {
  const queues = new Set<string>();
  for (const tally of tallies.keys()) {
    const parsed = parseTally(tally);
    if (parsed !== undefined && states.includes(parsed.state)) queues.add(parsed.queue);
  }
  return [...queues];
}

/** A lane is ordered by rank first, so its oldest entry is the first of one of its ranks. */
async function firstOfEachRank(
  store: DueReader,
  query: { readonly lane: string; readonly untilMs: number },
): Promise<DueEntry[]> {
  const found = [...await store.dueInLane({ ...query, limit: 1 })];
  for (let last = found[0]; last !== undefined && last.rank > 0;) {
    const from = { rank: last.rank - 1, wakeAtMs: 0 };
    [last] = await store.dueInLane({ ...query, from, limit: 1 });
    if (last !== undefined) found.push(last);
  }
  return found;
}

/** Infinity for a job that can't be read: it must not hide the others. */
function dueTimeOf(snapshot: Snapshot): number {
  try {
    const indexedMs = hasKeptPlace(snapshot) ? null : snapshot.index.wakeAtMs;
    return waitingSince(snapshot, indexedMs ?? decodeJob(snapshot).runAtMs);
  } catch {
    return Infinity;
  }
}

/** Calls `read` for all items, for so many at once as the store should get. */
export async function inGroups<Item>(
  items: readonly Item[],
  read: (item: Item) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += LANE_READS_MAX) {
    await Promise.all(items.slice(at, at + LANE_READS_MAX).map(read));
  }
}
