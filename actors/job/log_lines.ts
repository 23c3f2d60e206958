/**
 * LogLines: what a job's log says about a change, once that is decided. No stage of the decision depends on it.
 * @module
 */
import { logUnreadSignals } from "./aftermath.ts";
import { logKeptDeadline } from "./deadlines/declared_deadline.ts";
import { type JobChange, type JobStep, withLogLine, withState } from "./step.ts";
import type { JobTerms } from "./terms.ts";
import { logSignalWarning } from "./waits/signal_keys.ts";

/** The decided step, with those lines. */
export function withLogLines(decided: JobStep, change: JobChange, terms: JobTerms): JobStep {
  let step = logKeptDeadline(decided, change, terms);
  step = logSignalWarning(step, change);
  step = logUnreadSignals(step, change);
  return logKeyWarning(step);
}

/** A commit adds lines to one journal only, so the job keeps this one until a commit has room for it. */
function logKeyWarning(step: JobStep): JobStep {
  const logged = withLogLine(step, step.state.keyWarning);
  return logged === step ? step : withState(logged, { ...step.state, keyWarning: "" });
}
