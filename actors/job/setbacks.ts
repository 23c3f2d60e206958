/**
 * Setbacks: the failures, losses and postponements of a job that happened in steps. Each stops counting against its
 * limit when those steps have succeeded, so the steps of a long workflow don't share one budget.
 *
 * Attempts keep their numbers: a failure that no longer counts raises `maxAttempts`.
 *
 * Invariants: job.SB1. A setback stops counting only when all steps that it names have succeeded since. One that names
 * none counts for good. job.SB2. Other steps, checkpoints and cursors change no count, so a job that stores progress and
 * always fails still ends.
 * Not here: which steps an attempt's end names (dispatch/attempt_steps.ts).
 * @module
 */
import type { Mutable } from "../../runtime/mutable.ts";
import type { Setback } from "./attempt/attempt.ts";
import type { JobState } from "./state.ts";
import type { JobPatch } from "./step.ts";

/** They are in the job's head. The oldest of too many counts for good. */
const SETBACKS_MAX = 20;
const STEPS_MAX = 10;

/** Notes a setback in the steps with these ids. */
export function withSetback(
  { setbacks = [] }: JobState,
  kind: Setback["kind"],
  unfinished: readonly string[] = [],
): JobPatch {
  if (unfinished.length === 0) return {};
  const steps = unfinished.slice(0, STEPS_MAX).sort();
  const same = setbacks.find((one) =>
    one.kind === kind && JSON.stringify(one.steps) === JSON.stringify(steps)
  );
  const others = setbacks.filter((one) => one !== same).slice(1 - SETBACKS_MAX);
  return { setbacks: [...others, { kind, steps, times: (same?.times ?? 0) + 1 }] };
}

/** How many setbacks of this kind no longer count when the steps with these ids have succeeded (job.SB1). */
export function recoveredTimes(
  setbacks: readonly Setback[] = [],
  kind: Setback["kind"],
  succeeded: readonly string[] = [],
): number {
  return setbacks
    .filter((one) => one.kind === kind && one.steps.every((id) => succeeded.includes(id)))
    .reduce((sum, { times }) => sum + times, 0);
}

/** The job after the steps with these ids have succeeded. */
export function afterRecovery(job: JobState, succeeded: readonly string[] | undefined): JobState {
  const { setbacks, ...rest } = job;
  if (setbacks === undefined || succeeded === undefined) return job;
  const timesOf = (kind: Setback["kind"]) => recoveredTimes(setbacks, kind, succeeded);
  const next: Mutable<JobState> = rest;
  const left = setbacks
    .map((one) => ({ ...one, steps: one.steps.filter((id) => !succeeded.includes(id)) }))
    .filter(({ steps }) => steps.length > 0);
  if (left.length > 0) next.setbacks = left;
  const failures = timesOf("failure");
  next.maxAttempts += failures;
  if (failures > 0) next.recovered = (job.recovered ?? 0) + failures;
  // These counts may have begun anew since.
  next.lost = Math.max(0, job.lost - timesOf("loss"));
  if (job.postponements) {
    next.postponements = Math.max(0, job.postponements - timesOf("postponement"));
  }
  return next;
}

/** Forgets the setbacks, for a job that gets a new budget of attempts. */
export function resetSetbacks(job: JobState): JobPatch {
  return {
    ...(job.setbacks !== undefined && { setbacks: undefined }),
    ...(job.recovered !== undefined && { recovered: undefined }),
    ...(job.postponements !== undefined && { postponements: undefined }),
    ...(job.cooldowns !== undefined && { cooldowns: undefined }),
  };
}

/** The attempts that the job had used up at its last retry by hand; 0: it has had none. */
export function spentBeforeRetry({ maxAttempts, spec, recovered = 0 }: JobState): number {
  return maxAttempts - spec.retry.attempts - recovered;
}
