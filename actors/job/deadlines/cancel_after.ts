/**
 * CancelAfter: cancels a job that has not ended in time.
 *
 * Intuition: the job's deadline actor wakes it without a slot (actors/deadline), and it is then cancelled as by a user.
 * That message is only a reason to look: it may be for an earlier time of the job, or come from a clock that is ahead.
 * Whoever runs an attempt also stops it at that time by a timer of its own, and the attempt's end is such a reason too.
 *
 * Invariants: job.CA1. A job is cancelled for this only when the clock of its own node is past its present time
 * (cancel_time.ts). job.CA2. No attempt is ordered for after that time. job.CA3. An unfinished job that has such a time,
 * and is not being cancelled, has a deadline actor that will tell it so.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { writtenDuration } from "../../../runtime/duration.ts";
import { draftOfMoment } from "../../deadline/behaviour.ts";
import { isDeadlineId } from "../../deadline/ids.ts";
import { briefError } from "../attempt/error.ts";
import { cancel } from "../commands/commands.ts";
import type { JobState } from "../state.ts";
import { DONE, type JobChange, type JobStep, withInserts, withState } from "../step.ts";
import { NEVER_MS } from "../waits/state.ts";
import { BY_DEADLINE, cancelAtMs, firstChanceMs } from "./cancel_time.ts";
import { expire, isExpired } from "./expiry.ts";

/** The error of a job that has not ended in time. */
export const DEADLINE_ERROR_NAME = "JobDeadlineExceeded";

const NEVER_STARTED = "; it never started: that time also runs while a job waits for a slot, a " +
  "worker, the end of a pause or its turn in an ordered key";

/** Tells whether the job has to be cancelled if it is still as it is at `atMs`. */
export function isPastCancelTime(job: JobState, atMs: number): boolean {
  return atMs > (cancelAtMs(job) ?? Infinity) && job.finishedAtMs === null &&
    !job.running?.cancelling;
}

/** Cancels a job that is past its time. A running one has the error already while its attempt is being stopped. */
export function cancelLate(job: JobState, context: ReducerContext): JobStep {
  const atMs = cancelAtMs(job)!;
  if (isExpired(job, atMs)) return expire(job, context.nowMs);
  const last = job.error === null
    ? job.attempts.length === 0 && job.startedAtMs === null ? NEVER_STARTED : ""
    : `; its last error was ${job.error.name}: ${briefError(job.error).message}`;
  const error = {
    name: DEADLINE_ERROR_NAME,
    message: `the job ${context.id} was cancelled, because its sla.cancelAfter of ` +
      `${writtenDuration(job.spec.sla.cancelAfterMs!)} ran out at ${new Date(atMs).toISOString()}` +
      last.toWellFormed(),
  };
  const step = cancel(job, context);
  const { state, effects } = withState(step, { ...step.state, error, cancelledBy: BY_DEADLINE });
  return {
    state,
    effects: effects.map((one) => one.kind === "abort" ? { ...one, reason: "deadline" } : one),
    reply: DONE,
  };
}

/** Lets the time count from the job's new first chance, if it has one, and arranges for that time to be told (job.CA3). */
export function keepCancelTime(step: JobStep, change: JobChange): JobStep {
  const { spec, finishedAtMs, createdAtMs } = step.state;
  if (spec.sla.cancelAfterMs === undefined || finishedAtMs !== null) return step;
  if (!hasNewFirstChance(step.state, change)) return step;
  const { context } = change;
  const fromMs = firstChanceMs(step.state, context.nowMs);
  const { cancelFromMs: _, cancelledBy, ...rest } = step.state;
  const job: JobState = {
    ...rest,
    ...(fromMs !== firstChanceMs(spec, createdAtMs) && { cancelFromMs: fromMs }),
    // Otherwise a later cancellation could pass for one by the deadline.
    ...(cancelledBy !== undefined && cancelledBy !== BY_DEADLINE && { cancelledBy }),
  };
  const atMs = cancelAtMs(job);
  const isTold = fromMs === firstChanceMs(spec, context.nowMs) &&
    step.carries?.inserts?.some(({ id }) => isDeadlineId(id));
  const timed = withState(step, job);
  return atMs === null || isTold ? timed : withInserts(timed, [draftOfMoment(spec, atMs, context)]);
}

function hasNewFirstChance(
  job: JobState,
  { before, message: { kind }, context }: JobChange,
): boolean {
  const runsAgain = before.finishedAtMs !== null || kind === "rerun";
  const hasNewTerms = job.spec.runAtMs !== before.spec.runAtMs || job.spec.sla !== before.spec.sla;
  if (runsAgain || hasNewTerms) return true;
  const formerMs = cancelAtMs(before);
  if (formerMs === null) return before.cancelFromMs === NEVER_MS || cancelAtMs(job) !== null;
  const mayBeSooner = kind === "run-now" || kind === "hurry" || kind === "update";
  return mayBeSooner && firstChanceMs(job, context.nowMs) + job.spec.sla.cancelAfterMs! < formerMs;
}
