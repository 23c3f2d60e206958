/**
 * Pace: how the children of a fan-out with `maxFailures` wait while others are retried, and end when it stops.
 *
 * Intuition: an item that is being retried may yet fail, so it counts against the start of further items. Their children
 * may exist already. Such a child is put off for a minute at a time, and asks its parent again whenever that has passed.
 * So a lost order only costs time, and a node that knows nothing of this starts the child.
 *
 * Invariants: waits.MF3. While failed and retrying items together reach `maxFailures`, the fan-out creates no child, and
 * those that haven't started wait. waits.MF4. When it has stopped, a child that waits for a retry fails with its last error,
 * or is held instead. A held one counts as retrying.
 * Not here: the parent's counts (children.ts), and the way of the messages (outbox_driver.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { failOrHold, type LastEnd } from "../failure/exhaustion.ts";
import { hasHold, isExhausted } from "../failure/hold.ts";
import { isUntouched, isWaiting } from "../start.ts";
import type { JobState } from "../state.ts";
import {
  type JobChange,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
  withInserts,
  withLogLine,
  withState,
} from "../step.ts";
import { fanOutOfItem, itemId } from "../submitting/child_ids.ts";
import { draftOfChildNews } from "./outbox.ts";
import { isHeldBack, isStopped, type JobWaits, type Pace } from "./state.ts";
import { isInStepBackoff } from "./step_backoff.ts";

const PUT_OFF_MS = 60_000;

/** What each unfinished child of the fan-outs with `maxFailures` is to do. */
export function pacesOf(waits: JobWaits | undefined): (readonly [child: ActorId, pace: Pace])[] {
  return (waits?.open ?? []).flatMap(({ child, fanOut }) => {
    if (fanOut?.maxFailures === undefined) return [];
    const pace = isStopped(fanOut) ? "stop" : isHeldBack(fanOut) ? "wait" : "go";
    const retrying = new Set(fanOut.retrying);
    return fanOut.active.map((index) =>
      // The others wait for these, so these never wait.
      [itemId(child!, index), pace === "wait" && retrying.has(index) ? "go" : pace] as const
    );
  });
}

/** Tells whether an attempt or a step of the job has failed, and the job hasn't got past that yet. */
export function isRetrying(job: JobState): boolean {
  if (isExhausted(job)) return true;
  return job.finishedAtMs === null && job.error !== null && !hasHold(job) &&
    (job.counted > 0 || job.waits?.backoffs !== undefined);
}

/** `pace`: the order of its fan-out. */
export function takePace(job: JobState, pace: Pace, { nowMs, terms }: LastEnd): JobStep {
  if (pace === "wait") {
    return isUntouched(job) && !job.putOff ? putOff(job, nowMs) : unchanged(job); // (waits.MF3)
  }
  if (job.putOff !== undefined) {
    const runAtMs = job.putOff.fromMs;
    const state = runAtMs <= nowMs ? "pending" : "scheduled";
    return transitionTo(withoutPutOff(job), { state, runAtMs }, { nowMs });
  }
  if (pace === "go" || !waitsForRetry(job)) return unchanged(job);
  const line = `${new Date(nowMs).toISOString()} the job is not retried, because its fan-out ` +
    "has reached maxFailures";
  return withLogLine(failOrHold(job, { waiting: null }, { nowMs, terms }), line); // (waits.MF4)
}

function waitsForRetry(job: JobState): boolean {
  if (!isWaiting(job.state) || !isRetrying(job) || isExhausted(job)) return false;
  const outcome = job.attempts.at(-1)?.outcome;
  return outcome === "error" || outcome === "timeout" || isInStepBackoff(job);
}

/** `start` for a child that is put off. */
export function putOffAgain(job: JobState, context: ReducerContext, armAheadMs: number): JobStep {
  if (job.runAtMs > context.nowMs + armAheadMs) return refused(job, "it is not due yet");
  return withItemNews(putOff(job, context.nowMs), context);
}

function putOff(job: JobState, nowMs: number): JobStep {
  const runAtMs = Math.max(job.runAtMs, nowMs + PUT_OFF_MS);
  const putOff = { fromMs: job.putOff?.fromMs ?? job.runAtMs, toMs: runAtMs };
  return transitionTo(job, { state: "scheduled", runAtMs, putOff }, { nowMs });
}

/** Tells a fan-out of its child's errors. A child that has ended, or has got another time, is no longer put off. */
export function keepPace(step: JobStep, { before, context }: JobChange): JobStep {
  const job = step.state;
  if (job.putOff !== undefined) {
    const { fromMs, toMs } = job.putOff;
    if (job.runAtMs !== toMs) return withState(step, withoutPutOff(job));
    if (job.finishedAtMs === null) return step;
    return withState(step, { ...withoutPutOff(job), runAtMs: fromMs });
  }
  const isNews = before.running !== null && isWaiting(job.state) &&
    (before.error !== null || job.error !== null) && fanOutOfItem(context.id) !== undefined;
  return isNews ? withItemNews(step, context) : step;
}

function withoutPutOff({ putOff: _, ...job }: JobState): JobState {
  return job;
}

function withItemNews(step: JobStep, { id, nowMs, nextVersion: version }: ReducerContext): JobStep {
  const parent = step.state.spec.submittedBy;
  if (parent === undefined) return step;
  const news = { item: { parent, child: id } };
  return withInserts(step, [draftOfChildNews({ from: id, nowMs, version }, news)]);
}
