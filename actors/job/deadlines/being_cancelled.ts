/**
 * BeingCancelled: tells a job that will read no more signals, although it hasn't ended yet.
 * @module
 */
import type { JobState } from "../state.ts";
import { isPastCancelTime } from "./cancel_after.ts";
import { isExpired } from "./expiry.ts";

/** Its attempt is being stopped, or it is past a deadline that it has yet to be told of. */
export function isBeingCancelled(job: JobState, nowMs: number): boolean {
  return job.running?.cancelling === true || isPastCancelTime(job, nowMs) || isExpired(job, nowMs);
}
