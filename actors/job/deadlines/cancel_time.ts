/**
 * CancelTime: when `sla.cancelAfter` cancels a job, and whether it has done so.
 *
 * Intuition: it counts from the moment at which the job can first run, so no job is created or released with less than
 * its whole time. The other deadlines count from the requested time, but they only report. It counts anew whenever a
 * user, a parent or a flow runs the job again.
 * Not here: the cancellation itself (cancel_after.ts).
 * @module
 */
import { isBlockedBy, isUnreleased } from "../blockers.ts";
import type { JobState } from "../state.ts";
import { NEVER_MS } from "../waits/state.ts";

/** The `cancelledBy` of such a job. */
export const BY_DEADLINE = "(deadline)";

/** The last time at which the job may be unfinished, ms; null: it has none, or none yet, as it follows other jobs. */
export function cancelAtMs(job: JobState): number | null {
  const { cancelAfterMs } = job.spec.sla;
  if (cancelAfterMs === undefined) return null;
  const { cancelFromMs = firstChanceMs(job.spec, job.createdAtMs) } = job;
  const follows = cancelFromMs === NEVER_MS || isUnreleased(job) || isBlockedBy(job, "unique-key");
  return follows ? null : cancelFromMs + cancelAfterMs;
}

/** How long it is from `nowMs` until that time, `atMs`, has passed. */
export function cancelInMs(atMs: number, nowMs: number): number {
  return Math.ceil(atMs + 1 - nowMs);
}

/** When a job can first run that gets the time `runAtMs` at `nowMs`. */
export function firstChanceMs({ runAtMs }: Pick<JobState, "runAtMs">, nowMs: number): number {
  return Math.max(runAtMs, nowMs);
}

/** Tells whether the job is cancelled, and its deadline was the cause. */
export function isCancelledByDeadline({ state, cancelledBy }: JobEnd): boolean {
  return state === "cancelled" && cancelledBy === BY_DEADLINE;
}

/** Tells whether rules for failed jobs apply to the job. A deadline is a way of giving up, so it switches off none. */
export function countsAsFailed(job: JobEnd): boolean {
  return job.state === "failed" || isCancelledByDeadline(job);
}

type JobEnd = Pick<JobState, "state" | "cancelledBy">;
