/**
 * FirstStart: when a job began. `startedAtMs` is only its latest start, and a replay replaces its attempt's record.
 * @module
 */
import type { JobState } from "./state.ts";

/** Null: it hasn't started, or a version before 0.7.0 may have replaced the record of its start. */
export function firstStartOf(job: JobState): number | null {
  const { firstStartedAtMs, attempts: [first], running, run, waits } = job;
  if (typeof firstStartedAtMs === "number") return firstStartedAtMs;
  if (firstStartedAtMs === null || first === undefined) return running?.startedAtMs ?? null;
  return run === undefined && first.number === 1 && !waits?.ended ? first.startedAtMs : null;
}
