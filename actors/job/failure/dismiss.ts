/**
 * Dismiss: takes a failed job out of the inbox, or puts it back. It stays failed, so its listeners hear nothing.
 * @module
 */
import { isBlockedBy } from "../blockers.ts";
import type { JobState } from "../state.ts";
import { DONE, type JobStep, refused, unchanged } from "../step.ts";

/** `dismiss` and `restore`. */
export function setDismissed(job: JobState, dismissed: boolean): JobStep {
  if (job.state !== "failed") {
    return refused(job, `only a failed job can be dismissed or restored; this one is ${job.state}`);
  }
  if (job.handled || dismissed === (job.dismissed ?? false)) return unchanged(job);
  return { state: dismissed ? { ...job, dismissed } : undismissed(job), reply: DONE, effects: [] };
}

/** The job as if nobody had dismissed it. */
export function undismissed({ dismissed: _, ...job }: JobState): JobState {
  return job;
}

/** Commits a job as it is, which gives it a new version, and the labels of its group or its waits. */
export function reindex(job: JobState): JobStep {
  const stays = job.state === "running" ||
    job.state === "pending" && !isBlockedBy(job, "unique-key"); // (unique.Q12)
  return unchanged(stays ? job : { ...job });
}
