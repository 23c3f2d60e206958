/**
 * Decision: the way of a message through a job, from the check of its turn to everything that is committed with its
 * change.
 *
 * Intuition: a reducer (receive.ts) does only what its message asks. What follows from a change, whichever message made
 * it, is a stage. Each stage gets the step so far, and returns that same step if it has nothing to add.
 * Not here: what only writes a line into the job's log (log_lines.ts).
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { reservePlaces } from "../order/reservations.ts";
import { awaitTurn, holdNewJobs, joinOrLeaveKey } from "../order/turns.ts";
import { dropEarlierRun, endHold, tellRelatives } from "./aftermath.ts";
import { settleList } from "./collect/additions.ts";
import { keepCancelTime } from "./deadlines/cancel_after.ts";
import { explainDeadline, takeDeclaredDeadline } from "./deadlines/declared_deadline.ts";
import { storeFollowUp } from "./follow_up.ts";
import { noteLeftovers } from "./leftovers.ts";
import { giveUpAfterAttempt, tellOfHolds } from "./failure/deferred_end.ts";
import { createFailureJob } from "./failure/on_failure.ts";
import { withLogLines } from "./log_lines.ts";
import type { JobMessage } from "./messages.ts";
import { receive } from "./receive.ts";
import { keepRerunOrder } from "./rerun_order.ts";
import { awaitSchedule } from "./schedule_overlap.ts";
import { lendPlace, movePlace, wakeInPlace } from "./started_first.ts";
import type { JobState } from "./state.ts";
import { type JobChange, type JobStep, noteSkippedVersions, withState } from "./step.ts";
import { discardChunks } from "./stream/discarding.ts";
import { passOnKey } from "./submitting/inherited_keys.ts";
import type { JobTerms } from "./terms.ts";
import { BY_PURGE, parkOrRelease } from "./upfront.ts";
import { judgeChildren, markHandled } from "./waits/handled.ts";
import { holdOrReleaseChildren } from "./waits/held_parent.ts";
import { decideSuccessor } from "./waits/key_signals.ts";
import { BY_MAX_FAILURES, BY_PARENT, withRecheck } from "./waits/outbox.ts";
import { keepPace } from "./waits/pace.ts";
import { pageSignals } from "./waits/paging.ts";
import { routed, withRoutedInserts } from "./worker_lanes.ts";

type Stage = (step: JobStep, change: JobChange, terms: JobTerms) => JobStep;

/** A stage has a comment where its place in the list matters. */
const STAGES: readonly Stage[] = [
  // This comes first, because it can end the job.
  giveUpAfterAttempt,
  // These two come next, because later stages ask when the job is due, and whether it waits for its parents.
  keepRerunOrder,
  // This follows `keepRerunOrder`, which can mark the job as one to be parked.
  parkOrRelease,
  // This follows those two, which decide when the job is due.
  awaitSchedule,
  // This comes before `keepCancelTime`, which begins to count.
  takeDeclaredDeadline,
  keepCancelTime,
  // This comes before `tellRelatives` and `tellSubscribers`, which pass the error on.
  explainDeadline,
  // This comes before `tellRelatives` and `tellSubscribers`, which pass the place on to parents and flows.
  movePlace,
  // This comes before `tellRelatives`, because a parent hears who has cancelled its child.
  recordUser,
  endHold,
  // This comes before `tellRelatives`, which has the successor created.
  decideSuccessor,
  tellRelatives,
  tellOfHolds,
  markHandled,
  // This follows `tellRelatives`, which opens failed calls again, and `markHandled`.
  judgeChildren,
  storeFollowUp,
  keepPace,
  // This replaces the journals to be dropped, so it comes before `discardChunks`, which adds to them.
  dropEarlierRun,
  discardChunks,
  settleList,
  noteLeftovers,
  // This follows `explainDeadline`, which completes the error, and `recordUser`, which tells a person from a deadline.
  createFailureJob,
  routeJob,
  noteSkippedVersions,
  // Alerts, webhooks and flows must hear of the job as all the stages above have left it.
  tellSubscribers,
  // This follows all stages that can create a job.
  passOnKey,
  // This follows `passOnKey`, which makes a job's draft anew.
  routeNewJobs,
  // This follows all stages that can end or move the job.
  joinOrLeaveKey,
  // This follows `joinOrLeaveKey`, which decides whether the job is held.
  holdOrReleaseChildren,
  // For these two, a new job needs its key from `passOnKey`. The second has the places of the first join.
  reservePlaces,
  holdNewJobs,
  // This follows all stages that make a job's draft anew.
  lendPlace,
  wakeInPlace,
];

/** Everything that `message` does to the job `before`. */
export function decide(
  before: JobState,
  message: JobMessage,
  context: ReducerContext,
  terms: JobTerms,
): JobStep {
  const outOfTurn = awaitTurn(before, message, context, terms);
  if (outOfTurn !== undefined) return outOfTurn;
  let step = receive(before, message, context, terms);
  if (step.state === before) return withRecheck(step, message, context); // (job.J2)
  if (before.purged) return step;
  const change = { before, message, context };
  for (let at = 0; at < STAGES.length; at++) step = STAGES[at]!(step, change, terms);
  // Pages come last, because they need a commit without other lines.
  step = pageSignals(withLogLines(step, change, terms), change, terms);
  return withRecheck(step, message, context);
}

/** Records the user behind a change. */
function recordUser(step: JobStep, { message }: JobChange): JobStep {
  const cancels = message.kind === "cancel" || message.kind === "revoke";
  if (!("by" in message) || message.by === undefined) {
    // Otherwise this would pass for a cancellation by the parent.
    const { cancelledBy = "" } = step.state;
    if (!cancels || ![BY_PARENT, BY_MAX_FAILURES, BY_PURGE].includes(cancelledBy)) return step;
    const { cancelledBy: _earlier, ...state } = step.state;
    return { ...step, state };
  }
  const { by } = message;
  const name = cancels ? { cancelledBy: by } : { changedBy: by };
  return { ...step, state: { ...step.state, ...name } };
}

/** Puts a job that waits for a worker into its handler's lane. */
function routeJob(step: JobStep, _change: JobChange, { isForWorkers }: JobTerms): JobStep {
  return withState(step, routed(step.state, isForWorkers));
}

/** Does the same with the jobs that this commit creates. */
function routeNewJobs(step: JobStep, _change: JobChange, { isForWorkers }: JobTerms): JobStep {
  return withRoutedInserts(step, isForWorkers);
}

/** Adds the outbox entries of the subscribers whom the change concerns. */
function tellSubscribers(
  step: JobStep,
  { before, context: { id, nextVersion: version, nowMs: atMs } }: JobChange,
  { events }: JobTerms,
): JobStep {
  return events.withMessages(step, { id, version, atMs, before, after: step.state });
}
