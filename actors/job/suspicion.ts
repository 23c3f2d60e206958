/**
 * Suspicion: how likely it is that a job ends the process of the remote worker that runs it.
 *
 * Intuition: when a worker dies, nobody knows which of its jobs was the cause, if any was. Each of them becomes a
 * suspect, and is repeated among fewer suspects with every further loss, until it has a worker to itself. A job that
 * kills does so after about the same time again, so a repetition is kept apart only for a trial: twice as long as the
 * job has run before. The others end, or outlive their trial.
 *
 *     level 1: as any other job ──lost──▶ 2: one of 16 ──lost──▶ 3: one of 4 ──lost──▶ 4 and higher: alone
 *
 * Invariant: job.SU1. A loss raises the level, or else at least doubles the trial, so a job that always kills its
 * worker comes to run alone until it does.
 * Not here: how suspects are kept apart (dispatch/workers/trials_driver.ts).
 * @module
 */
import type { RunTime } from "./attempt/attempt.ts";
import type { JobState, Suspicion } from "./state.ts";

/** From this level on, a job has a worker to itself. */
export const ALONE_LEVEL = 4;
/** Each level is a lane. */
const LEVEL_MAX = 20;
/** How many suspects of each lower level may be on trial at one worker. */
const GROUP_SIZES = [Infinity, Infinity, 16, 4] as const;
/** Added to every trial, for a handler that is slower to start in a new process, ms. */
const TRIAL_SLACK_MS = 1_000;

export function groupSizeOf(level: number): number {
  return GROUP_SIZES[level] ?? 1;
}

/** The suspicion of a job whose worker has died, after running it for this time (job.SU1). */
export function afterLoss(before: Suspicion | undefined, { leastMs, mostMs }: RunTime): Suspicion {
  const { level = 0, trialMs = 0 } = before ?? {};
  return {
    level: leastMs >= trialMs ? Math.max(1, level - 1) : Math.min(LEVEL_MAX, level + 1),
    trialMs: Math.max(trialMs, 2 * mostMs + TRIAL_SLACK_MS),
  };
}

/** Tells whether two workers have died with no other job, after the job had come to run alone. */
export function isConvicted({ suspicion }: JobState, losses: number): boolean {
  return losses >= 2 && (suspicion?.level ?? 0) > ALONE_LEVEL;
}

export function unsuspected(job: JobState): JobState {
  if (job.suspicion === undefined) return job;
  const { suspicion: _, ...cleared } = job;
  return cleared;
}
