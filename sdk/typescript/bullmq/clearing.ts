/**
 * Clearing: which jobs `drain`, `clean` and `obliterate` mean. removal.ts deletes them.
 * @module
 */
import type { Job as StoredJob } from "../client.ts";
import { removeEmptiedParents } from "./children.ts";
import { warnOnce } from "./differences.ts";
import { withHold } from "./hold.ts";
import { backoffOf, deduplicationOf, isCustom, originOf, priorityIn } from "./job_fields.ts";
import { isKept, type Link } from "./link.ts";
import type { JobType } from "./options.ts";
import { choose, type Chosen, goneOf, removeAll, removeFinished, removeQueued } from "./removal.ts";
import { unless } from "./unless.ts";

const QUEUED = { queued: "true" } as const;
const DELETIONS_AT_ONCE = 50;

export async function drain(link: Link, withDelayed: boolean): Promise<void> {
  const isMeant = (job: StoredJob, atMs: number) =>
    !isSpared(job) && !job.upfront?.waiting && (withDelayed || !isDelayed(job, atMs));
  await withHold(link, async (held) => {
    const [jobs] = await Promise.all([choose(link, { filter: QUEUED, isMeant }), held]);
    await removeEmptiedParents(link, jobs);
    await removeQueued(link, jobs);
  });
}

/** Resolves with the ids that programs see. */
export async function clean(
  link: Link,
  type: JobType,
  { graceMs, most }: { readonly graceMs: number; readonly most: number },
): Promise<string[]> {
  const untilMs = graceMs > 0 ? Date.now() - graceMs : Infinity;
  const isFinished = type === "completed" || type === "failed";
  let jobs: Chosen[];
  if (isFinished) {
    const finishedTo = graceMs > 0 ? new Date(Math.max(0, untilMs + 1)).toISOString() : undefined;
    const states = type === "failed" ? [type, "cancelled"] as const : [type];
    const lists = await Promise.all(
      states.map((state) => choose(link, { filter: { state, finishedTo }, isMeant: isKept, most })),
    );
    jobs = lists.flat().slice(0, most);
  } else {
    const isMeant = (job: StoredJob, atMs: number) =>
      !isSpared(job) && typeOf(job, atMs) === type && sinceMsOf(job) <= untilMs;
    jobs = await choose(link, { filter: QUEUED, isMeant, most });
  }
  const remove = async () => {
    await removeEmptiedParents(link, jobs);
    return await (isFinished ? removeFinished : removeQueued)(link, jobs);
  };
  // Programs clean regularly, which must not stop their workers.
  const isComplete = isFinished || jobs.length === 0
    ? await remove()
    : await withHold(link, (held) => held.then(remove));
  return (isComplete ? jobs : await goneOf(link, jobs)).map(({ shownId }) => shownId);
}

/** Leaves the queue paused. False: jobs run, and without `force` nothing is deleted. */
export function obliterate(link: Link, force: boolean): Promise<boolean> {
  return withHold(link, (held) => removeEverything(link, force, held));
}

async function removeEverything(
  link: Link,
  force: boolean,
  held: Promise<unknown>,
): Promise<boolean> {
  const { client, queue } = link;
  // As in BullMQ, a parent stays while it has children in other queues.
  const all = { isMeant: ({ upfront }: StoredJob) => !upfront?.waiting, hasRunning: true } as const;
  const [jobs, schedules] = await Promise.all([
    choose(link, { ...all, filter: {} }),
    link.schedules(),
    client.queues.put(queue, { paused: true }),
    held,
  ]);
  if ((await client.counts({ queue })).states.running > 0) {
    if (!force) return false;
    warnOnce("force");
  }
  const deleted = new Set<string | null>(schedules.map(({ id }) => id));
  while (schedules.length > 0) {
    const some = schedules.splice(0, DELETIONS_AT_ONCE);
    await Promise.all(some.map(({ id }) => unless(404, client.schedules.delete(id))));
  }
  const isLastRun = ({ scheduleId }: StoredJob) => deleted.has(scheduleId);
  const runs = deleted.size > 0 ? await choose(link, { filter: QUEUED, isMeant: isLastRun }) : [];
  await removeEmptiedParents(link, jobs);
  await removeAll(link, [...jobs, ...runs]);
  return true;
}

function typeOf(job: StoredJob, atMs: number): JobType {
  if (job.upfront?.waiting) return "waiting-children";
  return isDelayed(job, atMs) ? "delayed" : priorityIn(job.tags) > 0 ? "prioritized" : "wait";
}

/** In BullMQ, only a worker ends a delay. */
function isDelayed(job: StoredJob, atMs: number): boolean {
  const { state, runAt, createdAt, waiting, waitingFor = [] } = job;
  const { finishedAt: failedAt, error } = job.attempts?.at(-1) ?? {};
  const delayMs = Date.parse(runAt) - Date.parse(failedAt ?? createdAt);
  if (state === "pending" && delayMs <= 0) return false;
  if (Date.parse(runAt) >= atMs || state !== "pending" && waitingFor.length > 0) return true;
  const { delay, backoff } = originOf(job.name, job.metadata)?.opts ?? {};
  const rule = backoffOf(backoff);
  const isByWorker = error?.name === "Postponed" || rule !== undefined && isCustom(rule);
  const askedMs = Number(!failedAt ? delay : isByWorker ? delayMs : rule?.delay);
  // One that was promoted has waited less than it was to.
  return askedMs > 0 && delayMs > askedMs / 2 &&
    (state === "scheduled" || waiting?.reason === "handler-unknown");
}

/** A scheduler's next run, or the job that `keepLastIfActive` holds back, which in BullMQ doesn't exist yet. */
function isSpared({ scheduleId, name, metadata, startedAt, waiting }: StoredJob): boolean {
  if (startedAt !== null) return false;
  const opts = originOf(name, metadata)?.opts ?? {};
  return scheduleId !== null || opts.repeatJobKey !== undefined ||
    waiting?.reason === "concurrency-limit" && !!deduplicationOf(opts)?.keepLastIfActive;
}

function sinceMsOf({ name, metadata, startedAt, createdAt }: StoredJob): number {
  if (startedAt !== null) return Date.parse(startedAt);
  return originOf(name, metadata)?.timestamp ?? Date.parse(createdAt);
}
