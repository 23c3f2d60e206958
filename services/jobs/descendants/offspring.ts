/**
 * Offspring: where to find the jobs that a job has created: its children, its undos, those of `onFailure`, and
 * those that it has submitted.
 *
 * Intuition: there is no index by parent, which every child would pay for. A job's own records have their ids. If it has
 * begun anew, and so has forgotten some, the store is searched for jobs that name it as their parent.
 * @module
 */
import { readJournal } from "../../../actors/job/attempt/journal_driver.ts";
import { decodeLine, stepStream } from "../../../actors/job/attempt/step_journal.ts";
import type { FanOutResult } from "../../../actors/job/attempt/waits.ts";
import { JOB_KIND, label } from "../../../actors/job/codec.ts";
import { FAILURE_JOBS_KEPT_MAX, type JobState } from "../../../actors/job/state.ts";
import { submitterText } from "../../../actors/job/stored/body.ts";
import { companionId } from "../../../actors/job/submitting/ids.ts";
import { RELAY_HANDLER } from "../../../actors/job/submitting/relay.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { type IdRange, Listing, type ListingParts, PAGE_JOBS } from "./listing.ts";

/** How much earlier than its parent a job may seem to be created, by another node's clock, ms. */
const CLOCKS_APART_MS = 3_600_000;

type System = Pick<ActorSystem, "find" | "journal" | "readAll">;

export interface StoredJob {
  readonly id: ActorId;
  readonly job: JobState;
}

/** False: the job has surely created none. */
export function mayHaveOffspring(job: JobState): boolean {
  return (job.waits ?? job.failureJobs) !== undefined || Boolean(job.submitted?.length) ||
    hasForgotten(job);
}

function hasForgotten({ run, waits, failureJobs }: JobState): boolean {
  return (run ?? waits?.undoRounds) !== undefined || failureJobs?.length === FAILURE_JOBS_KEPT_MAX;
}

/** Lists them among other jobs: an id that a handler has chosen may have been taken. Rejects with `Fault`. */
export async function offspringOf(system: System, parent: StoredJob): Promise<Listing> {
  const ranges = hasForgotten(parent.job) ? undefined : await recordedIds(system, parent);
  if (ranges === undefined) return new Listing(system, { search: searchOf(system, parent, []) });
  // Relays come first: one that is gone by then has made its job.
  const isRelayed = ranges.some(({ id }) => !id.startsWith(companionId(parent.id, "")));
  const search = isRelayed ? searchOf(system, parent, [label.name(RELAY_HANDLER)]) : undefined;
  return new Listing(system, { search, ranges });
}

/** Tells whether a record that can't be read seems to be of a job that `parentId` has created. */
export function namesParent({ body }: Snapshot, parentId: ActorId): boolean {
  return body.includes(submitterText(parentId));
}

function searchOf(
  system: System,
  { id, job }: StoredJob,
  labels: readonly string[],
): ListingParts["search"] {
  return (cursor) =>
    system.find({
      kind: JOB_KIND,
      labels,
      text: submitterText(id).toLowerCase(),
      fromMs: Math.max(0, job.createdAtMs - CLOCKS_APART_MS),
      order: "oldest",
      limit: PAGE_JOBS,
      ...(cursor !== undefined && { cursor }),
    });
}

/** Undefined: its journal doesn't tell them all. */
async function recordedIds(system: System, { id, job }: StoredJob): Promise<IdRange[] | undefined> {
  const { submitted = [], failureJobs = [], waits } = job;
  const ranges = new Map<ActorId, IdRange>();
  const add = (id: ActorId | undefined, items?: number) => {
    if (id !== undefined) ranges.set(id, { id, ...(items !== undefined && { items }) });
  };
  let unread = waits?.ended ?? 0;
  const lines = unread > 0 ? readJournal(system, { id, stream: stepStream(job.run) }) : [];
  for await (const { text } of lines) {
    const line = ifReadable(() => decodeLine(text));
    if (line === undefined || !("wait" in line)) continue;
    const { kind, child, result } = line.wait;
    if (kind !== "each") add(child);
    else if (result === undefined) return undefined;
    else {
      const { total, skipped = 0 }: FanOutResult = JSON.parse(result);
      add(child, total - skipped);
    }
    if (--unread === 0) break;
  }
  if (unread > 0) return undefined;
  for (const { child, fanOut } of waits?.open ?? []) add(child, fanOut?.created);
  for (const { jobId } of waits?.undos ?? []) add(jobId);
  for (const one of [...submitted, ...failureJobs]) add(actorId(one));
  return [...ranges.values()];
}
