/**
 * Rerun: a job goes back to one of its steps, and runs again from there.
 *
 * Intuition: it begins another run, whose journal is a copy of the history before that step. So any library sees a job
 * that has just come to the step. Unlike other runs, this one goes on with the idempotency key, the undos and the
 * submitted jobs of the one before (`FromStep` in waits/state.ts).
 *
 * Invariants: job.R1. The new history is committed with the job's change, and only if the job is still as it was read.
 * job.R2. No undo runs because of a rerun, and those that are ready stay so. job.R3. A job that a completed job has
 * submitted is not created again, unless by a step that runs again.
 * Not here: which steps and waits stay (services/jobs/rerun/).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { stepStream } from "../attempt/step_journal.ts";
import { undismissed } from "../failure/dismiss.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { type JobStep, transitionTo, unchanged } from "../step.ts";
import { unsuspected } from "../suspicion.ts";
import { newBudget } from "./retry.ts";

/** `rerun`: a new budget of attempts, from now (job.R1). */
export function rerun(
  job: JobState,
  { ifVersion, waits, lines, begun, atMs = 0 }: Extract<JobMessage, { kind: "rerun" }>,
  { nowMs, nextVersion }: Pick<ReducerContext, "nowMs" | "nextVersion">,
): JobStep {
  if (ifVersion + 1 !== nextVersion || job.running !== null) {
    const why = "the job has changed while its history was read: try again";
    return unchanged(job, { kind: "refused", state: job.state, why, isOutdated: true });
  }
  const run = (job.run ?? 1) + 1;
  const step = transitionTo(unsuspected(undismissed(job)), {
    state: atMs > nowMs ? "scheduled" : "pending",
    runAtMs: Math.max(nowMs, atMs),
    ...newBudget(job),
    status: undefined,
    result: "null",
    checkpoint: "null",
    checkpointNote: undefined,
    run,
    begun,
    waits,
  }, { nowMs });
  if (lines.length === 0) return step;
  return { ...step, carries: { lines: { stream: stepStream(run), texts: lines } } };
}
