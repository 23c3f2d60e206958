/**
 * LapsedPlace: tells why a job of a workflow or flow has waited without the place of its work, and logs that.
 *
 * Invariant: place.KP6. A job's log says so once: when it starts after such a wait, or when it creates children that get
 * no place.
 * Not here: the node's log (node/place_warnings.ts).
 * @module
 */
import { isShortWait, KEPT_STARTS_MAX } from "./kept_place.ts";
import type { JobState } from "./state.ts";
import { type JobChange, type JobStep, withLogLine, withState } from "./step.ts";
import { isChildId } from "./submitting/child_ids.ts";
import type { JobTerms } from "./terms.ts";

/** After a shorter wait in its queue, a job's place has made no difference, ms. */
const QUEUED_MS_MIN = 100;

const SHARED_STARTS = `A workflow or flow has ${KEPT_STARTS_MAX} starts in its place, ` +
  `which its jobs share: enough for ${KEPT_STARTS_MAX / 2 - 1} calls in a row, ` +
  `or a fan-out of ${KEPT_STARTS_MAX - 2} items`;
const ADVICE = "To finish such work one by one, give it fewer and larger jobs, or a priority";
const BATCH_ADVICE = "Workflows that one job calls share its starts. To give each a place of " +
  "its own, submit them instead, or give their fan-out a low concurrency";

const REASONS = {
  starts: `it has used its starts. ${SHARED_STARTS}. ${ADVICE}`,
  share: `it has used its part of its caller's starts. ${SHARED_STARTS}. ${BATCH_ADVICE}`,
  caller: `its caller had no starts left for it. ${SHARED_STARTS}. ${ADVICE}. ${BATCH_ADVICE}`,
  flow: `its flow has no place, as with any flow of more than ${KEPT_STARTS_MAX} jobs. ${ADVICE}`,
  wait: "it had waited for over a minute before that. If it must go on at once, give it a priority",
  continued: "it has continued as new. If it must go on at once, give it a priority",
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
    // One that has run before may have been retried by a user, which makes it new work.
    if (job.startedAtMs !== null) return undefined;
    if (isChildId(id)) return "caller";
    return spec.flowId !== undefined || job.upfront ? "flow" : undefined;
  }
  if (place.starts === 0) return isChildId(id) && waits !== undefined ? "share" : "starts";
  const isFirstOfFlow = attempts.length === 0 && !isChildId(id) && spec.parents === undefined;
  // A parent whose children had no place also goes on from now.
  if (isFirstOfFlow || job.placeWarning !== undefined || isShortWait(job, runAtMs)) {
    return undefined;
  }
  return job.state === "pending" && place.atMs < runAtMs ? undefined : "wait";
}

export function textOfLapse(lapse: Lapse, { spec }: JobState, queuedMs: number): string {
  return `despite jobs.finishStartedFirst, this job has waited for ${queuedMs} ms at the back of ` +
    `the queue ${spec.queue}, because ${REASONS[lapse]}`;
}

/** Notes why a job that starts has had no place (place.KP6). */
export function noteLapse(step: JobStep, change: JobChange, { settings }: JobTerms): JobStep {
  const { before, context: { id, nowMs } } = change;
  const starts = before.running === null && step.state.running !== null;
  if (!settings.jobs.finishStartedFirst || !starts || before.placeWarning !== undefined) {
    return step;
  }
  const queuedMs = queuedMsOf(before, nowMs);
  const lapse = queuedMs === 0 ? undefined : lapseOf(before, id);
  // The caller's log says it once for all its children.
  if (lapse === undefined || lapse === "caller") return step;
  return withWarning(step, textOfLapse(lapse, before, queuedMs), nowMs);
}

/** For a step whose new children get no place (place.KP6). */
export function noteUnplacedChildren(step: JobStep, { context }: JobChange): JobStep {
  if (step.state.placeWarning !== undefined) return step;
  const text = "despite jobs.finishStartedFirst, this job's children go to the back of their " +
    `queue, because it has too few starts left for them. ${SHARED_STARTS}. ` +
    (isChildId(context.id) ? BATCH_ADVICE : ADVICE);
  return withWarning(step, text, context.nowMs);
}

function withWarning(step: JobStep, text: string, nowMs: number): JobStep {
  return withState(step, {
    ...step.state,
    placeWarning: `${new Date(nowMs).toISOString()} ${text}`,
  });
}

/** Logs the job's `placeWarning`. A commit adds lines to one journal only, so that may have to wait for the next. */
export function logPlaceWarning(step: JobStep): JobStep {
  if (!step.state.placeWarning) return step;
  const logged = withLogLine(step, step.state.placeWarning);
  return logged === step ? step : withState(logged, { ...step.state, placeWarning: "" });
}
