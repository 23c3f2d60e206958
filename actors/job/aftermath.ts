/**
 * Aftermath: the stages of a job's decision that act when it ends, is retried, or begins another run.
 * @module
 */
import { withoutEarlierRun } from "./continuing.ts";
import { hasHold, isExhausted, released } from "./failure/hold.ts";
import type { JobState } from "./state.ts";
import { type JobChange, type JobStep, withState } from "./step.ts";
import { withChildNews } from "./waits/outbox.ts";
import { whyUnseen, withUnreadLogged } from "./waits/signals.ts";
import { isUndoing } from "./waits/state.ts";
import { isWindingDown } from "./waits/winding_down.ts";
import { whatIsLeft } from "./waits/key_signals.ts";

/** Ends the job's hold, except at a rerun: after that, it takes an attempt to show that the hold is over. */
export function endHold(step: JobStep, { before }: JobChange): JobStep {
  if (!endsOrBeginsAgain(step.state, before)) return step;
  const isStillHeld = hasHold(step.state) && before.finishedAtMs === null;
  return isStillHeld ? step : withState(step, released(step.state));
}

/** Tells the job's parent and children, also when it has undone its steps or wound down. */
export function tellRelatives(step: JobStep, { before, context }: JobChange): JobStep {
  const job = step.state;
  const hasUndone = !job.purged && isUndoing(before) && !isUndoing(job);
  const isNews = hasUndone || isWindingDown(before) && !isWindingDown(job) ||
    endsOrBeginsAgain(job, before) || isExhausted(before) && !isExhausted(job);
  return isNews ? withChildNews(step, before, context) : step;
}

/** Logs the signals that a job leaves unread at its end. */
export function logUnreadSignals(step: JobStep, { before }: JobChange): JobStep {
  const { finishedAtMs } = step.state;
  if (finishedAtMs === null || !endsOrBeginsAgain(step.state, before)) return step;
  const left = step.state.keySignals && whatIsLeft(step.state);
  return withUnreadLogged(step, finishedAtMs, left ?? whyUnseen(before, step.state));
}

/** Deletes the journals of the earlier run when another begins. */
export function dropEarlierRun(step: JobStep, { before }: JobChange): JobStep {
  const { purged, finishedAtMs, run } = step.state;
  const beginsRun = !purged && finishedAtMs === null && run !== before.run;
  return beginsRun ? withoutEarlierRun(step, before) : step;
}

function endsOrBeginsAgain(job: JobState, before: JobState): boolean {
  return !job.purged && (job.finishedAtMs !== before.finishedAtMs || job.run !== before.run);
}
