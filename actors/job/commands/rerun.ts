/**
 * Rerun: a job goes back to one of its steps, and runs again from there.
 *
 * Intuition: it begins another run, whose journal is a copy of the history before that step. So any library sees a job
 * that has just come to the step. Unlike other runs, this one goes on with the idempotency key, the undos and the
 * submitted jobs of the one before (`FromStep` in waits/state.ts).
 *
 * Invariants: job.R1. The new history takes effect with the job's change, and only if the job is still as it was read.
 * job.R2. No undo runs because of a rerun, and those that are ready stay so. job.R3. A job that a completed job has
 * submitted is not created again, unless by a step that runs again.
 * Not here: which steps and waits stay (services/jobs/rerun/).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { stepStream } from "../attempt/step_journal.ts";
import { withoutEarlierRun } from "../continuing.ts";
import { undismissed } from "../failure/dismiss.ts";
import { firstStartOf } from "../first_start.ts";
import type { HistoryPage, JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { type JobStep, transitionTo, unchanged } from "../step.ts";
import { unsuspected } from "../suspicion.ts";
import { nextRunOf, NO_WAITS } from "../waits/state.ts";
import { withBody } from "./respec.ts";
import { newBudget } from "./retry.ts";
import { isPassingOn } from "../waits/key_signal_state.ts";

/**
 * `copy-history`: adds to the journal of a run that hasn't begun. If the copy breaks off, that run's number is never used,
 * and the next run deletes its journal.
 */
export function copyHistory(
  job: JobState,
  page: HistoryPage,
  context: Pick<ReducerContext, "nextVersion">,
): JobStep {
  const run = runOf(job, page, context);
  if (run === undefined) return outdated(job);
  const step = unchanged({ ...job, waits: { ...job.waits ?? NO_WAITS, copiedRun: run } });
  return withoutEarlierRun({
    ...step,
    carries: { lines: { stream: stepStream(run), texts: page.lines } },
  }, job);
}

/** The run that the page is for. Undefined: the job is not as it was read (job.R1). */
function runOf(
  job: JobState,
  { ifVersion, isLaterPage }: HistoryPage,
  { nextVersion }: Pick<ReducerContext, "nextVersion">,
): number | undefined {
  if (ifVersion + 1 !== nextVersion || job.running !== null || isPassingOn(job)) return undefined;
  return isLaterPage ? job.waits?.copiedRun : nextRunOf(job);
}

function outdated(job: JobState): JobStep {
  const why = "the job has changed while its history was read: try again";
  return unchanged(job, { kind: "refused", state: job.state, why, isOutdated: true });
}

/** `rerun`: a new budget of attempts, from now (job.R1). */
export function rerun(
  job: JobState,
  message: Extract<JobMessage, { kind: "rerun" }>,
  { nowMs, nextVersion }: Pick<ReducerContext, "nowMs" | "nextVersion">,
): JobStep {
  const { waits, lines, begun, parents, atMs = 0 } = message;
  const run = runOf(job, message, { nextVersion });
  if (run === undefined) return outdated(job);
  const firstStartedAtMs = firstStartOf(job);
  const spec = parents === undefined ? job.spec : { ...job.spec, parents };
  const changed = transitionTo({ ...unsuspected(undismissed(job)), spec }, {
    state: atMs > nowMs ? "scheduled" : "pending",
    runAtMs: Math.max(nowMs, atMs),
    ...newBudget(job),
    ...(firstStartedAtMs !== null && { firstStartedAtMs }),
    status: undefined,
    statusBeforeError: undefined,
    result: "null",
    checkpoint: "null",
    checkpointNote: undefined,
    run,
    begun,
    waits: { ...waits, copiedRun: undefined },
  }, { nowMs });
  const step = parents === undefined ? changed : withBody(changed);
  if (lines.length === 0) return step;
  return {
    ...step,
    carries: { ...step.carries, lines: { stream: stepStream(run), texts: lines } },
  };
}
