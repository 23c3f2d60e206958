/**
 * Service levels: the deadlines of a job's start, end and success, and whether they were met.
 *
 * Intuition: all deadlines count from the requested time (`spec.runAtMs`), not from a retry or an early run, because
 * they are promises about the request. A miss is recorded at the first transition after it and never withdrawn; a
 * deadline actor makes sure that there is one (actors/deadline), and readers also compute misses from the clock. A
 * manual retry long after the deadline is therefore late.
 * @module
 */
import { isUnreleased } from "../blockers.ts";
import type { JobSpec } from "../spec.ts";
import type { JobState, ServiceLevel } from "../state.ts";

/** The times by which a job must have started, finished and completed (ms, wall clock); null: none. */
export interface SlaDeadlines {
  readonly startByMs: number | null;
  readonly finishByMs: number | null;
  readonly succeedByMs: number | null;
}

/** The deadlines of `spec`. */
export function deadlinesOf({ sla, runAtMs }: Pick<JobSpec, "sla" | "runAtMs">): SlaDeadlines {
  const { startWithinMs, finishWithinMs, succeedWithinMs = null } = sla;
  return {
    startByMs: startWithinMs === null ? null : runAtMs + startWithinMs,
    finishByMs: finishWithinMs === null ? null : runAtMs + finishWithinMs,
    succeedByMs: succeedWithinMs === null ? null : runAtMs + succeedWithinMs,
  };
}

/** Tells whether `spec` has any service level. */
export function hasSla({ sla }: Pick<JobSpec, "sla">): boolean {
  return sla.startWithinMs !== null || sla.finishWithinMs !== null ||
    sla.succeedWithinMs !== undefined || sla.cancelAfterMs !== undefined;
}

/** `job` with every miss up to `nowMs` in `breached`; the same object when there is no new one. */
export function withBreaches(job: JobState, nowMs: number): JobState {
  return hasSla(job.spec) && !isUnreleased(job) ? judged(job, nowMs) : job;
}

function judged(job: JobState, nowMs: number): JobState {
  const { startByMs, finishByMs, succeedByMs } = deadlinesOf(job.spec);
  const late: ServiceLevel[] = [];
  const judge = (level: ServiceLevel, reachedMs: number, byMs: number | null): void => {
    if (byMs !== null && reachedMs > byMs && !job.breached.includes(level)) late.push(level);
  };
  // After an ended attempt, the start has already been checked.
  if (job.attempts.length === 0) {
    judge("start", job.running?.startedAtMs ?? job.finishedAtMs ?? nowMs, startByMs);
  }
  judge("finish", job.finishedAtMs ?? nowMs, finishByMs);
  judge("success", job.state === "completed" ? job.finishedAtMs ?? nowMs : nowMs, succeedByMs);
  return late.length === 0 ? job : { ...job, breached: [...job.breached, ...late] };
}
