/**
 * Reports: handles a running attempt's reports, and passed deadlines. A report with a stale token is refused and
 * changes nothing: its attempt is no longer the job's.
 * @module
 */
import { joinsWhenDue } from "../order/turns.ts";
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { CHECKPOINT_CHARS_MAX } from "./attempt/attempt.ts";
import { waitsForOthers } from "./blockers.ts";
import { cancelLate, isPastCancelTime } from "./deadlines/cancel_after.ts";
import { cancelAtMs } from "./deadlines/cancel_time.ts";
import { withReminder } from "./deadlines/reminder.ts";
import { expire, expiresAtMs, isExpired } from "./deadlines/expiry.ts";
import { isPaused, keepsPlace, resumesInPlace } from "./kept_place.ts";
import type { JobMessage } from "./messages.ts";
import { withBreaches } from "./deadlines/sla.ts";
import { type JobStep, refused, transitionTo, unchanged } from "./step.ts";
import { type JobState, LOG_STREAM } from "./state.ts";
import { patchOfNews } from "./status.ts";
import { NO_WAITS } from "./waits/state.ts";

type Report<Kind extends JobMessage["kind"]> = Extract<JobMessage, { kind: Kind }>;

const STALE = "the attempt is no longer the current one";
const FINAL_CHECKPOINT =
  "a checkpoint could skip steps or waits of this job, so it stores no further ones: " +
  "later attempts replay its steps, and repeat the code outside of them";

/** `commit-start`: changes nothing, and is refused unless the attempt is the current one. */
export function commitStart(job: JobState, { token }: Report<"commit-start">): JobStep {
  return job.running?.token === token ? unchanged(job) : refused(job, STALE);
}

/** `progress`: limited to 0 to 100; an unchanged value is not written again. */
export function progress(
  job: JobState,
  report: Report<"progress">,
  context: ReducerContext,
): JobStep {
  if (job.running?.token !== report.token) return refused(job, STALE);
  if (!Number.isFinite(report.percent)) return refused(job, "progress must be a number");
  const percent = Math.min(100, Math.max(0, report.percent));
  if (percent === job.progress) return unchanged(job);
  return transitionTo(job, { progress: percent }, { nowMs: context.nowMs });
}

/** `news`: an unchanged status is not written again. */
export function news(
  job: JobState,
  { token, news }: Report<"news">,
  { nowMs }: ReducerContext,
): JobStep {
  if (job.running?.token !== token) return refused(job, STALE);
  const patch = patchOfNews(job, news);
  const isKnown = patch.status === job.status &&
    patch.statusBeforeError === job.statusBeforeError && news.begun === undefined;
  return isKnown ? unchanged(job) : transitionTo(job, patch, { nowMs });
}

/** `checkpoint`: stored for later attempts, at most `CHECKPOINT_CHARS_MAX` long. */
export function checkpoint(
  job: JobState,
  report: Report<"checkpoint">,
  context: ReducerContext,
): JobStep {
  if (job.running?.token !== report.token) return refused(job, STALE);
  if (report.value.length > CHECKPOINT_CHARS_MAX) {
    return refused(job, `a checkpoint has at most ${CHECKPOINT_CHARS_MAX} characters`);
  }
  const { waits = NO_WAITS } = job;
  const { value, note, final } = report;
  const hasSameNote = note === job.checkpointNote;
  if (waits.checkpointFinal || value === job.checkpoint && hasSameNote && !final) {
    return unchanged(job);
  }
  // Libraries ignore the note of a final checkpoint. It stays until the job is next postponed: see `isGoingBack`.
  const marks = final
    ? { waits: { ...waits, checkpointFinal: final } }
    : !hasSameNote && { checkpointNote: note };
  const step = transitionTo(job, { checkpoint: value, ...marks }, { nowMs: context.nowMs });
  if (!final) return step;
  const texts = [`${new Date(context.nowMs).toISOString()} ${FINAL_CHECKPOINT}`];
  return { ...step, carries: { lines: { stream: LOG_STREAM, texts } } };
}

/** `deadline`: records missed service levels at once, whatever the job's state; an expired or late job ends, and a due one takes its kept place. */
export function deadline(
  job: JobState,
  { atMs }: Report<"deadline">,
  context: ReducerContext,
): JobStep {
  if (isPastCancelTime(job, context.nowMs)) return cancelLate(job, context); // (job.CA1)
  // The clock may have been set back since the deadline passed.
  const nowMs = Math.max(context.nowMs, atMs + 1);
  const step = withLaterExpiry(passed(job, nowMs), nowMs, context);
  // It was told before its own clock has passed that time, so it is told again (job.CA1, job.CA3).
  return isPastCancelTime(job, nowMs) ? withReminder(step, cancelAtMs(job)!, context) : step;
}

/** The expiry that a list's late items have put off gets its deadline actor only when the earlier one has come. */
function withLaterExpiry(step: JobStep, passedMs: number, context: ReducerContext): JobStep {
  const { spec, lateItemsExpireAtMs: atMs } = step.state;
  if (atMs === undefined || atMs <= passedMs) return step;
  return passedMs < (expiresAtMs(spec) ?? Infinity) ? step : withReminder(step, atMs, context);
}

function passed(job: JobState, nowMs: number): JobStep {
  if (isExpired(job, nowMs)) return expire(job, nowMs);
  const isDue = isPaused(job) && job.runAtMs < nowMs && !waitsForOthers(job);
  if (isDue && (keepsPlace(job) || joinsWhenDue(job) || resumesInPlace(job, job.runAtMs))) {
    return transitionTo(job, { state: "pending" }, { nowMs });
  }
  return withBreaches(job, nowMs) === job ? unchanged(job) : transitionTo(job, {}, { nowMs });
}
