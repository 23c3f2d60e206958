/**
 * Removal: deletes many of a queue's jobs, as they were at the moment of the call.
 *
 * Intuition: the jobs are chosen first, and then deleted by their ids. The list begins with the newest, so its first page
 * is the cut-off: no clock decides, and whatever is added later lies before the cursor.
 *
 * Invariant: bullmq.R1. A job that is added, or whose attempt ends, after the first page was read stays.
 * @module
 */
import type { ActionCounts, Job as StoredJob, JobCommand, JobFilter } from "../client.ts";
import { originOf } from "./job_fields.ts";
import { type Filter, isUnanswered, type Link, TRIES_MAX } from "./link.ts";
import { mapSome } from "./map_some.ts";
import { isCut, shownIdOf } from "./names.ts";
import { unless } from "./unless.ts";

/** The most that the API takes. */
export const BATCH_JOBS = 500;

/** What is remembered of a job, whose data may be large. */
export interface Chosen {
  readonly id: string;
  readonly shownId: string;
  readonly isInFlow: boolean;
  readonly mayHoldParent: boolean;
  readonly createdMs: number;
  /** When it was added, or its latest attempt or it itself ended. */
  readonly changedMs: number;
}

export interface Choice {
  readonly filter: Filter;
  /** `atMs`: the node's time of the call. */
  readonly isMeant: (job: StoredJob, atMs: number) => boolean;
  /** Only so many, the oldest. */
  readonly most?: number;
  /** Jobs whose attempts end meanwhile are meant too. */
  readonly hasRunning?: true;
}

/** Oldest first, which is how workers would take them. */
export async function choose(
  link: Link,
  { filter, isMeant, most = Infinity, hasRunning }: Choice,
): Promise<Chosen[]> {
  const order = most === Infinity ? "newest" : "oldest";
  const pages = link.pages({ ...filter, order }, BATCH_JOBS);
  const [atMs, first] = await Promise.all([nodeTimeOf(link), pages.next()]);
  const chosen: Chosen[] = [];
  for (let page = first; !page.done; page = await pages.next()) {
    for (const job of page.value) {
      const one = chosenOf(link, job);
      const isLater = page !== first && (hasRunning ? one.createdMs : one.changedMs) >= atMs;
      if (!isLater && isMeant(job, atMs) && chosen.push(one) >= most) return chosen; // (bullmq.R1)
    }
  }
  return order === "newest" ? chosen.reverse() : chosen;
}

/** Deletes those that still wait, and haven't run since they were chosen. Tells whether that were all. */
export function removeQueued(link: Link, jobs: readonly Chosen[]): Promise<boolean> {
  return inBatches(jobs, async (batch) => {
    await releaseParentsOf(
      link,
      batch,
      (now, then) => now.finishedAt === null && isAsChosen(link, now, then),
    );
    return await apply(link, "purge", { ...unchanged(batch), queued: true });
  });
}

/** The same for finished jobs. */
export function removeFinished(link: Link, jobs: readonly Chosen[]): Promise<boolean> {
  return inBatches(jobs, async (batch) => {
    await releaseParentsOf(
      link,
      batch,
      (now, then) => now.finishedAt !== null && isAsChosen(link, now, then),
    );
    return await apply(link, "purge", unchanged(batch));
  });
}

/** Deletes them in whatever state; those that run are stopped first. */
export async function removeAll(link: Link, jobs: readonly Chosen[]): Promise<void> {
  const filterOf = (batch: readonly Chosen[]) => ({
    ids: batch.map(({ id }) => id),
    to: after(batch.map(({ createdMs }) => createdMs)),
  });
  await inBatches(jobs, async (batch) => {
    await releaseParentsOf(
      link,
      batch,
      (now, then) => Date.parse(now.createdAt) === then.createdMs,
    );
    return await apply(link, "cancel", filterOf(batch));
  });
  const ids = new Set(jobs.map(({ id }) => id));
  for await (const running of link.pages({ state: "running" })) {
    const stopping = running.filter(({ id }) => ids.has(id));
    await Promise.all(stopping.map(({ id }) => unless(404, link.client.job(id).ended())));
  }
  await inBatches(jobs, (batch) => apply(link, "purge", filterOf(batch)));
}

/** Those of `jobs` that no longer exist. */
export async function goneOf(link: Link, jobs: readonly Chosen[]): Promise<Chosen[]> {
  const to = after([jobs.reduce((latest, { createdMs }) => Math.max(latest, createdMs), 0)]);
  const left = await choose(link, { filter: { to }, isMeant: () => true, hasRunning: true });
  const createdMs = new Map(left.map((one) => [one.id, one.createdMs]));
  return jobs.filter((one) => createdMs.get(one.id) !== one.createdMs);
}

/** `goes`: whether the request will delete the job as it is now. */
async function releaseParentsOf(
  link: Link,
  batch: readonly Chosen[],
  goes: (now: StoredJob, then: Chosen) => boolean,
): Promise<void> {
  const children = await mapSome(
    batch.filter(({ mayHoldParent }) => mayHoldParent),
    async (then) => {
      const now = await link.read(then.id);
      return now && goes(now, then) ? [now] : [];
    },
  );
  await link.releaseParents(children.flat());
}

function isAsChosen(link: Link, now: StoredJob, then: Chosen): boolean {
  return now.state !== "running" && chosenOf(link, now).changedMs === then.changedMs;
}

async function inBatches(
  jobs: readonly Chosen[],
  act: (batch: readonly Chosen[]) => Promise<boolean>,
): Promise<boolean> {
  let isComplete = true;
  for (let at = 0; at < jobs.length; at += BATCH_JOBS) {
    if (!await act(jobs.slice(at, at + BATCH_JOBS))) isComplete = false;
  }
  return isComplete;
}

/** Tells whether all have taken the command. Its filter has a cut-off, so it can be repeated. */
async function apply(link: Link, command: JobCommand, filter: JobFilter): Promise<boolean> {
  for (let tries = 1;; tries++) {
    const counts = await applySilently(link.patientClient, command, {
      ...filter,
      queue: link.queue,
    })
      .catch((error) => {
        if (tries === TRIES_MAX || !isUnanswered(error)) throw error;
      });
    const silent = counts?.refusals?.find(({ unanswered }) => unanswered);
    if (counts && !silent) return counts.done === filter.ids!.length;
    if (silent && tries === TRIES_MAX) {
      throw new Error(`jobs of ${link.queue} were not removed: ${silent.reason}. Try again`);
    }
  }
}

/** Doesn't log the node's warnings: in BullMQ, a removed child is meant to leave its result. */
export async function applySilently(
  client: Link["client"],
  command: JobCommand,
  filter: JobFilter,
): Promise<ActionCounts> {
  let counts: ActionCounts = { matched: 0, done: 0, refused: 0 };
  for await (const sum of client.matching(filter).progress(command)) counts = sum;
  return counts;
}

function unchanged(batch: readonly Chosen[]): JobFilter {
  return { ids: batch.map(({ id }) => id), asOf: after(batch.map(({ changedMs }) => changedMs)) };
}

function after(timesMs: readonly number[]): string {
  return new Date(Math.max(...timesMs) + 1).toISOString();
}

function chosenOf({ queue }: Link, job: StoredJob): Chosen {
  const { id, name, metadata, createdAt, finishedAt, attempts = [] } = job;
  const createdMs = Date.parse(createdAt);
  const endedMs = Date.parse(finishedAt ?? attempts.at(-1)?.finishedAt ?? createdAt);
  const own = isCut(id) ? originOf(name, metadata)?.opts.jobId : undefined;
  const shownId = own ?? shownIdOf(queue, id);
  return {
    id,
    shownId,
    isInFlow: !!job.upfront,
    mayHoldParent: !!job.upfront && job.state !== "completed",
    createdMs,
    changedMs: Math.max(createdMs, endedMs),
  };
}

/** A dry run tells it. */
async function nodeTimeOf({ client, queue }: Link): Promise<number> {
  const dryRun = client.matching({ queue, limit: 1, dryRun: true }).progress("dismiss");
  return Date.parse((await dryRun.next()).value.asOf);
}
