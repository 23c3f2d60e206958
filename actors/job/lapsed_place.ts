/**
 * LapsedPlace: tells why a job of a workflow or flow has waited without the place of its work, and logs that.
 *
 * Invariant: place.KP6. A job's log says so once: when it starts after such a wait, or when it creates children that miss
 * its priority for lack of a place.
 * Not here: the node's log (node/place_warnings.ts).
 * @module
 */
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { decodeJob } from "./codec.ts";
import { isShortWait, KEPT_STARTS_MAX } from "./kept_place.ts";
import type { JobState } from "./state.ts";
import { type JobChange, type JobStep, withState } from "./step.ts";
import { isChildId } from "./submitting/child_ids.ts";
import type { JobTerms } from "./terms.ts";

/** After a shorter wait in its queue, a job's place has made no difference, ms. */
const QUEUED_MS_MIN = 100;
/** The same for a retry, which can start a little late on an idle node too. */
const RETRY_QUEUED_MS_MIN = 1_000;

const SHARED_STARTS = `A workflow or flow has ${KEPT_STARTS_MAX} starts in its place, ` +
  `which its jobs share: enough for ${KEPT_STARTS_MAX / 2 - 1} calls in a row, ` +
  `or a fan-out of ${KEPT_STARTS_MAX - 2} items`;
const ADVICE = "To finish such work one by one, give it fewer and larger jobs";
const HURRY_ADVICE =
  "If it must go on at once, give it a higher priority than the other jobs there";
const BATCH_ADVICE = "Workflows that one job calls share its starts. To give each a place of " +
  "its own, submit them instead, or give their fan-out a low concurrency";

const REASONS = {
  starts: `it has used its starts, or had too few for its children. ${SHARED_STARTS}. ${ADVICE}`,
  share: `it has used its part of its caller's starts. ${SHARED_STARTS}. ${BATCH_ADVICE}`,
  caller:
    `its caller had no starts left for it, or made it before the setting was on. ${SHARED_STARTS}. ${ADVICE}. ${BATCH_ADVICE}`,
  part:
    `it has used its part of its flow's starts. A flow divides ${KEPT_STARTS_MAX} starts in its ` +
    `place equally among its jobs, and each call takes two. ${ADVICE}`,
  flow: `its flow has no place, as with any flow of more than ${KEPT_STARTS_MAX} jobs. ${ADVICE}`,
  wait: `it had waited for over a minute before that. ${HURRY_ADVICE}`,
  continued: `it has continued as new. ${HURRY_ADVICE}`,
  early: "an attempt had ended before its first call or wait, and only those give a job a place. " +
    "To keep the place, give the step that can fail a retry of its own, or move it into a call",
  submitted:
    "a job from ctx.submit is new work, also in a chain of such jobs. If each chain should finish " +
    "before later work begins, let one job call its stages with ctx.call, or submit them as a flow",
} as const;

export type Lapse = keyof typeof REASONS;

/** For how long a job that starts at `nowMs` has waited in its queue; 0: too briefly to matter. */
export function queuedMsOf({ runAtMs, createdAtMs }: JobState, nowMs: number): number {
  const ms = nowMs - Math.max(runAtMs, createdAtMs);
  return ms < QUEUED_MS_MIN ? 0 : ms;
}

/** For a job that is about to start on a node with the setting; undefined: it has its place, or is a plain job. */
export function lapseOf(job: JobState, id: string): Lapse | undefined {
  const { place, runAtMs, waits, spec, attempts } = job;
  if (waits?.continuedAtMs !== undefined) return "continued";
  if (place === undefined) {
    const isOfFlow = spec.flowId !== undefined || job.upfront !== undefined;
    if (job.startedAtMs === null) return isChildId(id) ? "caller" : isOfFlow ? "flow" : undefined;
    if (isOfFlow || isChildId(id) || !isOwnRetry(job)) return undefined;
    // A job of steps is easily taken for a workflow.
    return job.begun?.some(({ error }) => error !== undefined) ? "early" : undefined;
  }
  if (place.starts === 0 && (spec.flowId !== undefined || job.upfront)) return "part";
  if (place.starts === 0) return isChildId(id) && waits !== undefined ? "share" : "starts";
  const isFirstOfFlow = attempts.length === 0 && !isChildId(id) && spec.parents === undefined;
  // A parent whose children had no place also goes on from now.
  if (isFirstOfFlow || job.placeWarning !== undefined || isShortWait(job, runAtMs)) {
    return undefined;
  }
  return job.state === "pending" && place.atMs < runAtMs ? undefined : "wait";
}

/** A user's retry adds attempts, and makes the job new work. */
function isOwnRetry({ attempts, runAtMs, spec, maxAttempts }: JobState): boolean {
  return attempts.length > 0 && runAtMs > spec.runAtMs && maxAttempts === spec.retry.attempts;
}

export function textOfLapse(lapse: Lapse, { spec }: JobState, queuedMs: number): string {
  const among = spec.priority === 0 ? "" : `the jobs with priority ${spec.priority} in `;
  return `despite jobs.finishStartedFirst, this job has waited for ${queuedMs} ms at the back of ` +
    `${among}the queue ${spec.queue}, because ${REASONS[lapse]}`;
}

/** Notes why a job that starts has had no place (place.KP6). */
export function noteLapse(step: JobStep, change: JobChange, { settings }: JobTerms): JobStep {
  const { before, context: { id, nowMs } } = change;
  if (!settings.jobs.finishStartedFirst || before.placeWarning !== undefined) return step;
  if (before.running !== null || step.state.running === null) return noteEarlyRetry(step, change);
  const queuedMs = queuedMsOf(before, nowMs);
  const lapse = queuedMs === 0 ? undefined : lapseOf(before, id);
  // The node's log says it once for all such children.
  if (lapse === undefined || lapse === "caller") return step;
  if (lapse === "early" && queuedMs < RETRY_QUEUED_MS_MIN) return step;
  return withWarning(step, textOfLapse(lapse, before, queuedMs), nowMs);
}

/** A plain job has no place, so a workflow's retry before its first call was at the back. That shows only now. */
function noteEarlyRetry(step: JobStep, { before, context: { nowMs } }: JobChange): JobStep {
  const { running, place } = before;
  if (running === null || place !== undefined || step.state.place === undefined) return step;
  const queuedMs = isOwnRetry(before) ? queuedMsOf(before, running.startedAtMs) : 0;
  if (queuedMs < RETRY_QUEUED_MS_MIN) return step;
  return withWarning(step, textOfLapse("early", before, queuedMs), nowMs);
}

/** For a step whose new children get no place (place.KP6). */
export function noteWithheldPriority(
  step: JobStep,
  children: readonly Omit<Draft, "shard">[],
  nowMs: number,
): JobStep {
  const { placeWarning, spec: { queue, priority } } = step.state;
  if (placeWarning !== undefined || priority === 0) return step;
  const specs = children.map((draft) => decodeJob(draft as Snapshot).spec);
  if (!specs.some((spec) => spec.followsPriority && spec.queue === queue)) return step;
  const text = "despite jobs.finishStartedFirst, this job's new children don't get its priority " +
    `${priority}, because it has no starts in a place left for them. ${SHARED_STARTS}. ` +
    "If they need a priority, name it in the call";
  return withWarning(step, text, nowMs);
}

function withWarning(step: JobStep, text: string, nowMs: number): JobStep {
  return withState(step, {
    ...step.state,
    placeWarning: `${new Date(nowMs).toISOString()} ${text}`,
  });
}
