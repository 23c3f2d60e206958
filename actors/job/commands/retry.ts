/**
 * Retry: runs a finished job again, for a user or its flow.
 *
 *     state                failed, cancelled                            completed
 *     retry                goes on: steps and checkpoint are kept       refused
 *     retry from start     begins anew: nothing of the run before is kept but its history
 *
 * Intuition: repeating a retry whose answer was lost must not run a job twice that has completed meanwhile, so a
 * completed one runs again only on an explicit request. That is another run: it has its own steps and another
 * idempotency key, or receivers would take it for a repetition.
 * Not here: jobs that are held for a mismatch (retry_held.ts).
 * @module
 */
import { isUnreleased } from "../blockers.ts";
import { undismissed } from "../failure/dismiss.ts";
import { isExhausted, isHeld, released, whyUndosWait } from "../failure/hold.ts";
import { withoutKeptPlace } from "../kept_place.ts";
import type { RetryWish } from "../messages.ts";
import { resetSetbacks } from "../setbacks.ts";
import { retryHeld } from "./retry_held.ts";
import { dueAt, withBody, withFormerPayload, withoutExpiry, withTimes } from "./respec.ts";
import {
  type CommandContext,
  type JobPatch,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
} from "../step.ts";
import type { JobState } from "../state.ts";
import { unsuspected } from "../suspicion.ts";
import { isUndoing, nextRunOf, NO_WAITS } from "../waits/state.ts";
import { afterUndo, whyNoRetry } from "../waits/undo.ts";
import { isPassingOn, PASSING_ON, unreadByKey } from "../waits/key_signal_state.ts";

/** `retry`: see the table. A new budget of attempts, from now; payload and parents may be replaced. */
export function retry(job: JobState, context: CommandContext, wish: RetryWish = {}): JobStep {
  const isLikeFailed = isExhausted(job) && !wish.fromStart; // (job.EX1)
  if (wish.acceptChange || isHeld(job) && !isLikeFailed) return retryHeld(job, context, wish);
  const { parents, payload = job.spec.payload, fromStart = false, atMs = 0 } = wish;
  const refusal = isLikeFailed ? undefined : refusalOfRetry(job, wish);
  if (refusal !== undefined) return refusal;
  const { nowMs } = context;
  const asked = { ...job.spec, payload, ...(parents !== undefined && { parents }) };
  const isEarly = wish.keepsTime && isBeforeItsTime(job, nowMs);
  const runAtMs = isEarly ? job.runAtMs : Math.max(nowMs, atMs);
  // The user wants it now, even if it has expired.
  const lasting = job.startedAtMs === null && !isEarly ? withoutExpiry(asked) : asked;
  const spec = fromStart && !isUnreleased(job)
    ? dueAt(isEarly ? lasting : withoutKeptPlace(lasting), runAtMs)
    : lasting;
  const step = transitionTo({ ...unsuspected(undismissed(released(job))), spec }, {
    state: isEarly || atMs > nowMs ? "scheduled" : "pending",
    runAtMs,
    ...newBudget(job),
    ...(fromStart ? freshRun(job) : !isLikeFailed && afterUndo(job, nowMs)),
  }, { nowMs });
  const isOther = payload !== job.spec.payload || parents !== undefined ||
    spec.expiry !== job.spec.expiry;
  if (!fromStart && !isOther) return step;
  const carried = fromStart ? withTimes(step, context) : withBody(step);
  return withFormerPayload(carried, { job, why: "payload edited for a retry", nowMs });
}

/** Tells whether the job never started, and is not due yet. */
function isBeforeItsTime(job: JobState, nowMs: number): boolean {
  return job.startedAtMs === null && job.runAtMs > nowMs;
}

/** What a job that runs again begins with. */
export function newBudget(job: JobState): JobPatch {
  const maxAttempts = job.counted + job.spec.retry.attempts;
  return {
    maxAttempts,
    lost: 0,
    finishedAtMs: null,
    error: null,
    progress: null,
    ...resetSetbacks(job),
  };
}

/** Undefined: the job has finished, and can run again. */
export function refusalOfRetry(job: JobState, { fromStart }: RetryWish): JobStep | undefined {
  const isOver = job.state === "failed" || job.state === "cancelled";
  if (!isOver && !(fromStart && job.state === "completed")) {
    const hint = job.state === "completed"
      ? "; use fromStart: true to run it again, with new idempotency keys"
      : "";
    const why = `only a ${
      fromStart ? "finished" : "failed or cancelled"
    } job can be retried; this one is ${job.state}${hint}`;
    return refused(job, why);
  }
  if (isPassingOn(job)) return refused(job, PASSING_ON); // (waits.KS2)
  if (isUndoing(job)) {
    return refused(
      job,
      whyUndosWait(job) ?? "its steps are being undone: retry it when that has ended",
    );
  }
  const why = fromStart ? null : whyNoRetry(job.waits);
  if (why === null) return undefined;
  const general = "it has run undos, and can't go on from where it stopped";
  return unchanged(job, { kind: "refused", state: job.state, why, general, isUndone: true });
}

/** The state of a new run from scratch. */
function freshRun(job: JobState): JobPatch {
  const { startedAtMs, submitted, waits, checkpointNote, status, begun } = job;
  // Signals by its key were promised to some run of some job.
  const mailbox = unreadByKey(job);
  return {
    ...((status ?? begun) !== undefined && { status: undefined, begun: undefined }),
    ...(job.statusBeforeError && { statusBeforeError: undefined }),
    result: "null",
    checkpoint: "null",
    ...(checkpointNote !== undefined && { checkpointNote: undefined }),
    breached: [],
    ...(submitted !== undefined && { submitted: [] }),
    // A run that never began left nothing.
    ...(startedAtMs !== null && { run: nextRunOf(job), firstStartedAtMs: null }),
    ...(startedAtMs !== null && waits !== undefined && { waits: { ...NO_WAITS, mailbox } }),
  };
}
