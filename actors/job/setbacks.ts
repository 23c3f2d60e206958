/**
 * Setbacks: the failures, losses and postponements of a job that happened in steps. Each stops counting against its
 * limit when those steps have succeeded, so the steps of a long workflow don't share one budget.
 *
 * Attempts keep their numbers: a failure that no longer counts raises `maxAttempts`.
 *
 * Invariants: job.SB1. A failure or loss stops counting only when all steps that it names have succeeded since, and a
 * postponement when one has: steps side by side share a rate limit, which lets few through at a time. A setback that names
 * none counts for good. job.SB2. Other steps, checkpoints and cursors change no count, so a job that stores progress and
 * always fails still ends. job.SB3. They are in the job's head, so their size is bounded. Beyond that bound an old one
 * names fewer steps, but never none: it may stop counting early, and never counts for good.
 * Not here: which steps an attempt's end names (dispatch/attempt_steps.ts).
 * @module
 */
import type { Mutable } from "../../runtime/mutable.ts";
import type { Setback } from "./attempt/attempt.ts";
import type { JobState } from "./state.ts";
import type { JobPatch } from "./step.ts";

/** Of each kind. No job has so many failures or losses that count, so only postponements are ever joined. */
const SETBACKS_MAX = 100;
/** The different steps that all setbacks name. That is more than one for each, and all that an attempt reports. */
const STEPS_MAX = 500;

/** Notes a setback in the steps with these ids. */
export function withSetback(
  { setbacks = [] }: JobState,
  kind: Setback["kind"],
  unfinished: readonly string[] = [],
): JobPatch {
  if (unfinished.length === 0) return {};
  const steps = unfinished.toSorted();
  const same = setbacks.find((one) =>
    one.kind === kind && JSON.stringify(one.steps) === JSON.stringify(steps)
  );
  const others = setbacks.filter((one) => one !== same);
  const added = { kind, steps, times: (same?.times ?? 0) + 1 };
  return { setbacks: withFewSteps([...withRoomFor(kind, others), added]) };
}

/** Joins the two oldest setbacks of a kind that has too many. */
function withRoomFor(kind: Setback["kind"], setbacks: readonly Setback[]): readonly Setback[] {
  const own = setbacks.filter((one) => one.kind === kind);
  if (own.length < SETBACKS_MAX) return setbacks;
  const [first, second] = [own[0]!, own[1]!];
  const steps = [...new Set([...first.steps, ...second.steps])].sort();
  const joined = { kind, steps, times: first.times + second.times };
  return [joined, ...setbacks.filter((one) => one !== first && one !== second)];
}

/** Keeps a step of each setback, and then those of the latest ones (job.SB3). */
function withFewSteps(setbacks: readonly Setback[]): readonly Setback[] {
  const named = new Set(setbacks.map(({ steps }) => steps[0]!));
  for (const { steps } of setbacks.toReversed()) {
    for (const id of steps) if (named.size < STEPS_MAX) named.add(id);
  }
  return setbacks.map((one) => ({ ...one, steps: one.steps.filter((id) => named.has(id)) }));
}

/** How many setbacks of this kind no longer count when the steps with these ids have succeeded (job.SB1). */
export function recoveredTimes(
  setbacks: readonly Setback[] = [],
  kind: Setback["kind"],
  succeeded: readonly string[] = [],
): number {
  const ids = new Set(succeeded);
  return setbacks
    .filter((one) => one.kind === kind && isRecovered(one, ids))
    .reduce((sum, { times }) => sum + times, 0);
}

function isRecovered({ kind, steps }: Setback, succeeded: ReadonlySet<string>): boolean {
  const hasSucceeded = (id: string) => succeeded.has(id);
  return kind === "postponement" ? steps.some(hasSucceeded) : steps.every(hasSucceeded);
}

/** The job after the steps with these ids have succeeded. */
export function afterRecovery(job: JobState, succeeded: readonly string[] | undefined): JobState {
  const { setbacks, ...rest } = job;
  if (setbacks === undefined || succeeded === undefined) return job;
  const timesOf = (kind: Setback["kind"]) => recoveredTimes(setbacks, kind, succeeded);
  const next: Mutable<JobState> = rest;
  const ids = new Set(succeeded);
  const left = setbacks
    .filter((one) => !isRecovered(one, ids))
    .map((one) => ({ ...one, steps: one.steps.filter((id) => !ids.has(id)) }));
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
