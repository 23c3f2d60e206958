/**
 * OlderJobs: a node whose configuration makes a queue ordered first gives places to the jobs that are older than that.
 *
 * Intuition: such a job's ticket follows from the job, and it takes that ticket when its key calls it (order.T11). So
 * only the keys are written to, and any node may do it again. Until that is done, the node wakes and accepts nothing.
 * The store records for which queues it is done, so that later starts don't read through their backlogs.
 * Not here: the API, which refuses that change instead (gateway/queues/late_order.ts).
 * @module
 */
import { JOB_KIND, label, laneOfJob } from "../actors/job/codec.ts";
import { ownJob } from "../actors/job/ownership.ts";
import type { JobState } from "../actors/job/state.ts";
import { isChildId } from "../actors/job/submitting/child_ids.ts";
import { NEVER_MS } from "../actors/job/waits/state.ts";
import { joinKey } from "../actors/order/join_driver.ts";
import { PAGE_PLACES, type Place } from "../actors/order/page.ts";
import { isOlderThanOrder, keyIdOf, ticketOfOlderJob } from "../actors/order/turns.ts";
import { retry } from "../runtime/async.ts";
import { reportIfBug } from "../runtime/caught_bug.ts";
import { Fault } from "../runtime/fault.ts";
import { type ActorId, actorId } from "../runtime/ids.ts";
import { FIND_LIMIT_MAX, STORE_RETRY_MAX_MS } from "../runtime/limits.ts";
import { hasKey } from "../runtime/snapshot.ts";
import type { FindQuery, FoundPage } from "../runtime/store/port.ts";
import { UnreadableRecord } from "../runtime/unreadable.ts";
import { mapConcurrently } from "../services/jobs/concurrently.ts";
import { readEach } from "../services/jobs/read_each.ts";
import type { Assembly } from "./assembly.ts";
import { readFact, writeFact } from "./joining/store_facts.ts";

const UNFINISHED = ["running", "pending", "retrying", "scheduled"] as const;
const JOIN_PLACES_MAX = 4 * PAGE_PLACES;
const KEYS_AT_ONCE = 16;

type Parts = Pick<Assembly, "system" | "store" | "clock" | "queues" | "shards">;

/** By the ids of their keys. */
export type OlderPlaces = ReadonlyMap<ActorId, readonly Place[]>;

type Range = Pick<FindQuery, "fromMs"> & { readonly pagesMax?: number };

interface OlderJob {
  readonly id: ActorId;
  readonly ticket: string;
  readonly createdAtMs: number;
  readonly lane: string;
  readonly caller: ActorId | undefined;
}

/** Also records which queues have none. Needs the queues' stored settings. Rejects with `Fault`. */
export async function readOlderPlaces(parts: Parts): Promise<OlderPlaces> {
  const byKey = new Map<ActorId, OlderJob[]>();
  const { value, atMs } = await readFact(parts.store, "ordered-queues");
  const recorded = new Set(value.split(" "));
  const inOrder: string[] = [];
  for (const name of orderedQueues(parts)) {
    // Since then, a node may have run without the setting: one of 0.10.0, or one that had started before.
    const range = recorded.has(name) ? { fromMs: atMs, pagesMax: 1 } : {};
    if (!await hasOlderJobs(parts, name, range)) {
      inOrder.push(name);
      continue;
    }
    for (const state of UNFINISHED) {
      for await (const [id, job] of keyedJobs(parts, { queue: name, state, order: "oldest" })) {
        if (!isOlderThanOrder(job)) continue;
        const [ticket, lane, caller] = [ticketOfOlderJob(job), laneOfJob(job), callerOf(id, job)];
        const older = { id, ticket, lane, caller, createdAtMs: job.createdAtMs };
        byKey.getOrInsert(keyIdOf(job.spec), []).push(older);
      }
    }
  }
  await record(parts, inOrder);
  const places = await mapConcurrently([...byKey], async ([key, older]) => {
    const line = await childrenFirst(parts, await inOrderOfAcceptance(parts, older));
    return [key, line.map(({ id, ticket }): Place => [id, ticket])] as const;
  }, KEYS_AT_ONCE);
  return new Map(places);
}

/** Call it before the system starts. Resolves when the keys have the places, however long they can't be reached. */
export async function joinOlderPlaces(parts: Parts, places: OlderPlaces): Promise<void> {
  const { system, clock } = parts;
  const resume = system.holdWakeups();
  await mapConcurrently([...places], async ([key, line]) => {
    for (let at = 0; at < line.length; at += JOIN_PLACES_MAX) {
      await retry(() => joinKey(parts, key, line.slice(at, at + JOIN_PLACES_MAX)), {
        clock,
        minTimeout: STORE_RETRY_MAX_MS,
        maxTimeout: STORE_RETRY_MAX_MS,
        isRetriable: (error) => error instanceof Fault && !(error instanceof UnreadableRecord),
      }).catch((error) => {
        // No newer job can join such a key either.
        if (!(error instanceof UnreadableRecord)) throw error;
      });
    }
  }, KEYS_AT_ONCE);
  await record(parts, orderedQueues(parts)).catch(reportIfBug); // Otherwise the next start does it again.
  resume();
}

function orderedQueues({ queues }: Parts): string[] {
  return queues.all().filter((one) => one.perKey.ordered && one.followsConfiguration)
    .map(({ name }) => name);
}

/** Rejects with `Fault`. */
async function record({ store, clock, shards }: Parts, queues: readonly string[]): Promise<void> {
  const value = queues.toSorted().join(" ");
  for (;;) {
    const { value: stored, next } = await readFact(store, "ordered-queues");
    if (stored === value) return;
    await writeFact(store, { value, atMs: clock.wallMs(), next }, shards);
  }
}

/** Reads back only as far as a job that was created in order: those before it have got their places then. */
async function hasOlderJobs(parts: Parts, queue: string, range: Range): Promise<boolean> {
  for (const state of UNFINISHED) {
    for await (const [, job] of keyedJobs(parts, { ...range, queue, state, order: "newest" })) {
      if (isOlderThanOrder(job)) return true;
      if (!job.turn && job.spec.keyOrigin !== "submitter") continue;
      range = { ...range, fromMs: job.createdAtMs + 1 };
      break;
    }
  }
  return false;
}

/** Of jobs without a key, it reads only the indexes. */
async function* keyedJobs(
  { system }: Parts,
  { queue, state, pagesMax = Infinity, ...range }: Range & Pick<FindQuery, "order"> & {
    readonly queue: string;
    readonly state: JobState["state"];
  },
): AsyncGenerator<readonly [ActorId, JobState]> {
  const labels = [label.state(state), label.queue(queue)];
  const query = { ...range, kind: JOB_KIND, labels, limit: FIND_LIMIT_MAX, indexOnly: true };
  let cursor: string | null = null;
  do {
    const page: FoundPage = await system.find({ ...query, ...(cursor !== null && { cursor }) });
    const ids = page.snapshots.filter(({ index }) => hasKey(index.lane)).map(({ id }) => id);
    for await (const stored of readEach(system, ids)) {
      const job = ownJob(stored, {});
      if (job?.finishedAtMs === null && job.spec.queue === queue) yield [stored.id, job];
    }
    cursor = page.cursor;
  } while (cursor !== null && --pagesMax > 0);
}

/** Only the due index knows the order of jobs from the same millisecond. One that isn't in it has begun. */
async function inOrderOfAcceptance({ store }: Parts, older: OlderJob[]): Promise<OlderJob[]> {
  const ranks = new Map<ActorId, number>();
  if (new Set(older.map(({ createdAtMs }) => createdAtMs)).size < older.length) {
    for (const lane of new Set(older.map(({ lane }) => lane))) {
      const due = await store.dueInLane({ lane, untilMs: NEVER_MS, limit: older.length });
      for (const { id } of due) ranks.set(id, ranks.size + 1);
    }
  }
  const rankOf = ({ id }: OlderJob) => ranks.get(id) ?? 0;
  return older.sort((one, other) =>
    one.createdAtMs - other.createdAtMs || rankOf(one) - rankOf(other)
  );
}

/** A job could wait for a descendant that has named its key, so that one goes just before it. */
async function childrenFirst({ system }: Parts, line: readonly OlderJob[]): Promise<OlderJob[]> {
  const ids = new Set(line.map(({ id }) => id));
  const callers = new Map<ActorId, ActorId | undefined>();
  const below = new Map<ActorId | undefined, OlderJob[]>();
  for (const job of line) {
    let above = job.caller;
    while (above !== undefined && !ids.has(above)) {
      if (!callers.has(above)) {
        const caller = ownJob(await system.read(above), {});
        callers.set(above, caller && callerOf(above, caller));
      }
      above = callers.get(above);
    }
    below.getOrInsert(above, []).push(job);
  }
  const under = (id?: ActorId): OlderJob[] =>
    below.get(id)?.flatMap((job) => [...under(job.id), job]) ?? [];
  return under();
}

function callerOf(id: ActorId, { spec: { submittedBy } }: JobState): ActorId | undefined {
  return isChildId(id) && submittedBy !== undefined ? actorId(submittedBy) : undefined;
}
