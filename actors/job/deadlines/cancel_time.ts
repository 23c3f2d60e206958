/**
 * CancelTime: when `sla.cancelAfter` cancels a job, and whether it has done so.
 *
 * Intuition: it counts from the requested time, like the other deadlines. But those only report, whereas this one would
 * make every late retry by hand useless. So it counts anew whenever a user, a parent or a flow runs the job again.
 * Not here: the cancellation itself (cancel_after.ts).
 * @module
 */
import { isUnreleased } from "../blockers.ts";
import type { JobState } from "../state.ts";
import { NEVER_MS } from "../waits/state.ts";

/** The `cancelledBy` of such a job. */
export const BY_DEADLINE = "(deadline)";

/** The last time at which the job may be unfinished, ms; null: it has none, or none yet, as it waits for its parents. */
export function cancelAtMs(job: JobState): number | null {
  const { sla: { cancelAfterMs }, runAtMs } = job.spec;
  if (cancelAfterMs === undefined) return null;
  const { cancelFromMs = runAtMs } = job;
  return cancelFromMs === NEVER_MS || isUnreleased(job) ? null : cancelFromMs + cancelAfterMs;
}

/** Tells whether the job is cancelled, and its deadline was the cause. */
export function isCancelledByDeadline({ state, cancelledBy }: JobState): boolean {
  return state === "cancelled" && cancelledBy === BY_DEADLINE;
}
