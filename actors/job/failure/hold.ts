/**
 * Hold: a job whose code doesn't fit its history stays unfinished, and is tried again until it does.
 *
 * Intuition: such a mismatch is the fault of a deploy, which can be taken back, while a failure would undo the job's
 * steps for good. A hold lasts from the first mismatch until an attempt ends in another way.
 *
 * Invariant: job.J26. A mismatch uses no attempt, and changes none of the job's steps, waits, signals and children.
 * Not here: accepting a change (commands/retry_held.ts), holding a suspended job (waits/passed_over.ts), or one that
 * would fail (exhaustion.ts).
 * @module
 */
import { type ErrorReport, REPLAY_MISMATCH } from "../attempt/error.ts";
import type { AttemptRecord, JobState } from "../state.ts";
import { type DeferredEnd, type JobWaits, NEVER_MS, NO_WAITS } from "../waits/state.ts";

/** The bounds of the delay before the next try, ms. */
const DELAY_MS_MIN = 5_000;
const DELAY_MS_MAX = 300_000;
/** The longest delay of a try, as a multiple of its shortest one. */
const JITTER_FACTOR = 1.25;
/** Room for a kind and the name of any step or wait. */
const CHANGE_CHARS_MAX = 250;
/** Libraries up to 0.10.0 may have reported this as a mismatch. But no rollback heals it, and each try would repeat work outside of steps. */
const SKIPPED_SLEEP = "a checkpoint has skipped a sleep";

/** Tells whether `error` is a job's own mismatch, and not the copy of a child's. */
export function isMismatch(error: ErrorReport | null): boolean {
  return error?.name === REPLAY_MISMATCH && error.details?.childId === undefined &&
    !error.message.includes(SKIPPED_SLEEP);
}

/** Tells whether `record` is of an attempt after which its job was held. */
export function isHeldTry(record: AttemptRecord): boolean {
  return record.outcome === "interrupted" && isMismatch(record.error);
}

/** Tells whether a hold has begun and not ended, even if a try is under way. */
export function hasHold({ waits, finishedAtMs }: JobState): boolean {
  return waits?.heldSinceMs !== undefined && finishedAtMs === null;
}

/** Tells whether users see the job as held. A running one is not: it may be long past the mismatch. */
export function isHeld(job: JobState): boolean {
  return hasHold(job) && job.running === null && (isMismatch(job.error) || isExhausted(job));
}

/** Tells whether the job is held instead of failed, or its end is deferred. It has no due time, so only a person lets it go on. */
export function isExhausted(
  { state, runAtMs }: Partial<Pick<JobState, "state" | "runAtMs">>,
): boolean {
  return state === "retrying" && runAtMs === NEVER_MS;
}

/** How the job ends when its children have (deferred_end.ts); undefined: it waits for no such thing. */
export function deferredEndOf(job: JobState): DeferredEnd | undefined {
  return isExhausted(job) ? job.waits?.deferredEnd : undefined;
}

/** Tells whether the job has finished, or its end is deferred. */
export function hasGivenUp(job: JobState): boolean {
  return job.finishedAtMs !== null || deferredEndOf(job) !== undefined;
}

/** Tells whether one of its unfinished calls and fan-outs leads to a job that is held instead of failing. */
export function callsHoldingJob(waits: JobWaits | undefined): boolean {
  return waits?.open.some(({ holds }) => holds) ?? false;
}

/** Tells whether the job has finished, or is held instead of failed. */
export function hasStopped(job: JobState): boolean {
  return job.finishedAtMs !== null || isExhausted(job);
}

/** Why such a job refuses what would start or change a waiting one. */
export const AWAITS_PERSON = "the job is held instead of failed: retry, complete or cancel it";

/** For a job that is undoing; undefined: no held job can keep its undos from beginning. */
export function whyUndosWait({ waits }: JobState): string | undefined {
  return callsHoldingJob(waits) && waits!.undone === undefined
    ? "its undos wait for its children: if one is held, first retry, complete or cancel that job"
    : undefined;
}

/** Null: the job is not held. */
export function heldSinceMs(job: JobState): number | null {
  return isHeld(job) ? job.waits!.heldSinceMs! : null;
}

/** The change that an operator may accept for a held job; undefined: there is none. */
export function changeOf(job: JobState): string | undefined {
  const change = isExhausted(job) ? undefined : job.error?.details?.change;
  const isValid = typeof change === "string" && change !== "" && change.length <= CHANGE_CHARS_MAX;
  return isValid ? change : undefined;
}

/** What a mismatch changes in a job. It waits about as long as it has been held, so the delays double. */
export function holdOf(
  { waits = NO_WAITS }: Pick<JobState, "waits">,
  { nowMs, chance }: { readonly nowMs: number; readonly chance: number },
): Pick<JobState, "state" | "runAtMs" | "waits"> {
  const sinceMs = waits.heldSinceMs ?? nowMs;
  const shortestMs = Math.min(
    DELAY_MS_MIN + Math.max(0, nowMs - sinceMs),
    DELAY_MS_MAX / JITTER_FACTOR,
  );
  const delayMs = Math.round(shortestMs * (1 + chance * (JITTER_FACTOR - 1)));
  return { state: "retrying", runAtMs: nowMs + delayMs, waits: { ...waits, heldSinceMs: sinceMs } };
}

/** The job after the end of its hold. One that has finished keeps its error. */
export function released(job: JobState): JobState {
  if (job.waits?.heldSinceMs === undefined) return job;
  const { heldSinceMs: _, ...waits } = job.waits;
  return { ...job, waits, error: job.finishedAtMs === null ? null : job.error };
}
