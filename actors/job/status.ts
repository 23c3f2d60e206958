/**
 * Status: what a job keeps of `ctx.status`, and when a replay sets it again.
 *
 * Intuition: a status from after the error of a step or child may be that of a `catch`, so the one before it is kept
 * too. Any other status stays until the handler comes to another, because a replay needn't repeat the call that set it.
 * @module
 */
import type { AttemptOrder } from "./attempt/attempt.ts";
import { wasPostponed } from "./attempt/postponement.ts";
import { WAITING } from "./attempt/suspension.ts";
import type { JobNews, JobState } from "./state.ts";

type Patch = Pick<JobState, "status" | "statusBeforeError" | "begun"> & Pick<JobNews, "progress">;

/** The same news may come twice (dispatch.NS1). */
export function patchOfNews(job: JobState, { beforeError, ...news }: JobNews): Patch {
  if (news.status === undefined || (beforeError ?? job.statusBeforeError) === undefined) {
    return news;
  }
  const earlier = job.statusBeforeError ?? job.status ?? "null";
  return { ...news, statusBeforeError: beforeError === "" ? earlier : beforeError };
}

/** For the job's next attempt. A checkpoint or cursor may skip the code that has set the status. */
export function staleStatusOf(
  job: JobState,
): Pick<AttemptOrder, "staleStatus" | "initialStatus"> | undefined {
  const { status, statusBeforeError, waits, attempts, checkpoint } = job;
  if (status === undefined) return waits?.fromStep && { staleStatus: "rerun" };
  if (checkpoint !== "null" || waits?.cursors?.length) return undefined;
  if (attempts.at(-1)?.error?.name === WAITING.name) return undefined;
  return {
    staleStatus: waits?.fromStep ? "rerun" : "retry",
    ...(statusBeforeError && !wasPostponed(job) && { initialStatus: statusBeforeError }),
  };
}
