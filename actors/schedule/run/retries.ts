/**
 * Retries: the jobs of ended runs that wait to run again (actors/job/schedule_overlap.ts).
 *
 * Intuition: when nothing is open, the run of the oldest one becomes open, and the jobs of that run are released.
 *
 * Invariant: schedule.H10. A retried job starts only while its run is open. It stays listed, and its run open, until it has
 * confirmed its release.
 * @module
 */
import { flowActorId } from "../../flow/ids.ts";
import type { ScheduleState, WaitingRetry } from "../state.ts";

/** The run to which a job of a schedule belongs: the job itself, or its flow. */
export function runOfJob(jobId: string): string {
  const slash = jobId.indexOf("/");
  return slash < 0 ? jobId : flowActorId(jobId.slice(0, slash));
}

/** Tells whether a run may start beside an open one. With `skip-unstarted`, jobs may run together. */
export function mayOverlap({ spec: { overlap, flow } }: ScheduleState): boolean {
  return overlap === "allow" || overlap === "skip-unstarted" && flow === undefined;
}

/** Tells whether retries needn't wait. */
export function letsRetriesPass(schedule: ScheduleState): boolean {
  return schedule.state === "deleted" || mayOverlap(schedule);
}

/** The listed jobs that may start (schedule.H10). */
export function retriesToRelease(schedule: ScheduleState): readonly WaitingRetry[] {
  const { retries = [], open } = schedule;
  return letsRetriesPass(schedule) ? retries : retries.filter(({ runId }) => open.includes(runId));
}

/** Tells whether an open run is one that was retried. */
export function isRetryOpen({ open, lastRetried }: ScheduleState): boolean {
  return open.some((id) => id === lastRetried);
}
