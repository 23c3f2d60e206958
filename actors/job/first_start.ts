/**
 * FirstStart: when a job began. `startedAtMs` is only its latest start, and a replay replaces its attempt's record.
 * @module
 */
import { spentBeforeRetry } from "./setbacks.ts";
import type { JobState } from "./state.ts";

/** Null: it hasn't started, or a version before 0.7.0 may have replaced the record of its start. */
export function firstStartOf(job: JobState): number | null {
  const { firstStartedAtMs, attempts: [first], running, run, waits } = job;
  if (typeof firstStartedAtMs === "number") return firstStartedAtMs;
  if (firstStartedAtMs === null || first === undefined) return running?.startedAtMs ?? null;
  return run === undefined && first.number === 1 && !waits?.ended ? first.startedAtMs : null;
}

/**
 * The same, but continuing as new doesn't reset it, and after a retry by hand it is the first start since then. A replay
 * has replaced that record of a workflow, so there it is the end of the attempt before.
 */
export function startSinceRetryOf(job: JobState): number | null {
  const { attempts, running, waits } = job;
  const firstMs = firstStartOf(job);
  const spent = spentBeforeRetry(job);
  const at = attempts.findLastIndex(({ number, outcome }, at) =>
    number <= spent ||
    outcome === "cancelled" && (at + 1 < attempts.length || job.finishedAtMs === null)
  );
  const endedAtMs = attempts[at]?.finishedAtMs;
  if (firstMs === null || endedAtMs === undefined || endedAtMs < firstMs) {
    return waits?.firstRunStartedAtMs ?? firstMs;
  }
  const next = attempts[at + 1] ?? running;
  return next && (waits?.begun ? endedAtMs : next.startedAtMs);
}
