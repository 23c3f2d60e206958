/**
 * EndingHolder: the warnings for a submission that comes while the job of its unique key is ending: that job is kept
 * although it is being cancelled, or it has freed the key while its undos or children are still at work.
 *
 * Cost: only after a job that has ended with unfinished children, those are read.
 * @module
 */
import { decodeJob } from "../../../actors/job/codec.ts";
import { isBeingCancelled } from "../../../actors/job/deadlines/being_cancelled.ts";
import { CHILD_ADVICE, childrenLeftBy, UNDO_ADVICE } from "../../../actors/job/freed_key.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { isUndoing } from "../../../actors/job/waits/state.ts";
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { SubmissionDeps } from "./needs.ts";

/** The children of one read: few, because they may be large. */
const CHILDREN_READ_MAX = 16;

/** Why the job that is kept in place of a submission won't do its work; undefined: it will. */
export function whyKeptInVain(job: JobState, nowMs: number): string | undefined {
  if (!isBeingCancelled(job, nowMs)) return undefined;
  return "no job was created, because the job that has this unique key hasn't ended. But that job " +
    "is being cancelled, so the work may not get done: submit it again when that job has ended";
}

/** What the key's previous job still does beside a new one; undefined: nothing. Never rejects. */
export async function whyOverlapping(
  { system }: Pick<SubmissionDeps, "system">,
  previous: Snapshot | null,
): Promise<string | undefined> {
  if (previous === null) return undefined;
  const job = decodeJob(previous);
  const start = `the previous job of this unique key, ${previous.id}, has ended, but this one ` +
    "can start before";
  if (isUndoing(job)) return `${start} that job's steps are undone. ${UNDO_ADVICE}`;
  // The new job is durable.
  const isBusy = await isAnyAtWork(system, childrenLeftBy(job)).catch(reportIfBug);
  return isBusy ? `${start} that job's children have stopped. ${CHILD_ADVICE}` : undefined;
}

async function isAnyAtWork(system: SubmissionDeps["system"], ids: ActorId[]): Promise<boolean> {
  for (let at = 0; at < ids.length; at += CHILDREN_READ_MAX) {
    const jobs = await system.readAll(ids.slice(at, at + CHILDREN_READ_MAX));
    if (jobs.some((job) => job && isAtWork(decodeJob(job)))) return true;
  }
  return false;
}

function isAtWork(job: JobState): boolean {
  return job.finishedAtMs === null || isUndoing(job);
}
