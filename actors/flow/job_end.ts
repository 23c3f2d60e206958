/**
 * JobEnd: what the end of a job is for its ordinary flow. A missed deadline is a failure, and an expiry a cancellation
 * that the callback names.
 * @module
 */
import { countsAsFailed } from "../job/deadlines/cancel_time.ts";
import { EXPIRED_ERROR_NAME } from "../job/deadlines/expiry.ts";
import type { JobState } from "../job/state.ts";
import { JOB_ENDS, type NodeOutcome } from "./state.ts";

/** Undefined: the job hasn't ended. */
export function endInFlow(job: JobState): NodeOutcome | undefined {
  const end = countsAsFailed(job) ? "f" : JOB_ENDS[job.state];
  const hasExpired = end === "x" && job.startedAtMs === null &&
    job.error?.name === EXPIRED_ERROR_NAME;
  return end && { end, ...(hasExpired && { hasExpired }) };
}
