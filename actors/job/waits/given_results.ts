/**
 * GivenResults: a job that would fail at a result which a person has given its child is held, until that is corrected.
 *
 * Intuition: only the handler knows what such a result must look like, so a typo shows as its error. A failure would
 * undo the job's steps, and hand the wrong result to the call's undo.
 *
 * Invariant: waits.GR1. A call's result is replaced only while the job is held, and has built nothing on it. The call's
 * undo is replaced with it.
 * Not here: the check of the job's journal, and the child's own result (services/jobs/completion.ts).
 * @module
 */
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import { retry } from "../commands/retry.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { type CommandContext, type JobStep, refused, withState } from "../step.ts";
import { WaitsChange } from "./change.ts";
import { givenCallsOf } from "./state.ts";

/** The job after an attempt that has stored a step. That may be built on the results which it began with. */
export function withoutUsedResults(job: JobState, startedAtMs: number): JobState {
  if (job.waits?.givenCalls === undefined) return job;
  const left = givenCallsOf(job).filter(({ atMs }) => atMs > startedAtMs);
  return { ...job, waits: { ...job.waits, givenCalls: left.length === 0 ? undefined : left } };
}

/** `correct-call`: stores another result for the call, and retries the job (waits.GR1). */
export function correctCall(
  job: JobState,
  { child, result, heldSinceMs }: Extract<JobMessage, { kind: "correct-call" }>,
  context: CommandContext,
): JobStep {
  const calls = givenCallsOf(job);
  const call = calls.find(({ wait }) => wait.child === child);
  if (call === undefined || job.waits!.heldSinceMs !== heldSinceMs) {
    return refused(job, "its parent was retried or cancelled at the same time: look at it again");
  }
  const { nowMs } = context;
  const change = new WaitsChange(job, nowMs);
  const { begun, ended, undos } = change.waits;
  if (begun >= JOURNAL_LINES_MAX) return refused(job, "its parent's history is full");
  change.set({
    begun: begun + 1,
    undos: undos?.filter(({ outcome }) => outcome !== call.outcome),
    givenCalls: calls.map((one) =>
      one === call ? { ...one, outcome: ended + 1, atMs: nowMs } : one
    ),
  });
  change.end({ ...call.wait, againMs: nowMs }, { result });
  const step = retry(job, context);
  const waits = { ...change.waits, heldSinceMs: undefined };
  return { ...withState(step, { ...step.state, waits }), carries: change.carries! };
}
