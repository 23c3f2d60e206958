/**
 * Reminder: has a job told of a time that it still has to act on.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { draftOfMoment } from "../../deadline/behaviour.ts";
import { type JobStep, withInserts } from "../step.ts";

/** `step`, with a deadline actor for `atMs` unless the job has ended. */
export function withReminder(step: JobStep, atMs: number, context: ReducerContext): JobStep {
  const job = step.state;
  if (job.finishedAtMs !== null) return step;
  // Only another state object is committed (job.J2).
  const committed = step.effects.length === 0 ? { ...step, state: { ...job } } : step;
  return withInserts(committed, [draftOfMoment(job.spec, atMs, context)]);
}
