/**
 * Receive: gives each message of a job to its reducer. What follows from a change is in decision.ts.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { unreachable } from "../../runtime/fault.ts";
import { goAhead, takeTurn } from "../order/turns.ts";
import { isBlockedBy } from "./blockers.ts";
import { earlyRetry } from "./commands/early_retry.ts";
import { collect, hasMoreItems } from "./collect/additions.ts";
import { failKeylessList } from "./collect/required_key.ts";
import { amend, HAS_CHANGED } from "./commands/amend.ts";
import { cancel, cancelQueued, hurry, revoke, runNow, supersede } from "./commands/commands.ts";
import { complete } from "./commands/complete.ts";
import { forgetParent, purge, purgeIfPastRetention } from "./commands/purge.ts";
import { copyHistory, rerun } from "./commands/rerun.ts";
import { retry } from "./commands/retry.ts";
import { keyFree, observe, outdatedRetry } from "./commands/shared_key.ts";
import { update } from "./commands/update.ts";
import { dropJournals } from "./continuing.ts";
import { cancelLate, isPastCancelTime } from "./deadlines/cancel_after.ts";
import { beginDeadlineOf, expire, isExpired } from "./deadlines/expiry.ts";
import { withDeclaredDelivery } from "./declared_delivery.ts";
import { adopted, ended, supervise } from "./ending.ts";
import { endDeferred, giveUp, markCall, withoutGivenUp } from "./failure/deferred_end.ts";
import { reindex, setDismissed } from "./failure/dismiss.ts";
import type { JobMessage, StartMessage } from "./messages.ts";
import { isOwn } from "./ownership.ts";
import { checkpoint, commitStart, deadline, news, progress } from "./reports.ts";
import { awaitFlow, follow, parentsEnded } from "./rerun_order.ts";
import { scheduleFree } from "./schedule_overlap.ts";
import { handlerKnown, isRefusedRetry, isWaiting, overdue, start } from "./start.ts";
import type { JobState } from "./state.ts";
import { type JobStep, refused, unchanged } from "./step.ts";
import { emit, storeEmittedStep } from "./stream/emitting.ts";
import type { JobTerms } from "./terms.ts";
import { withTombstone } from "./tombstone.ts";
import { joinFlow, mustPark, parkInsteadOfStart, release } from "./upfront.ts";
import { childrenEnded, fill } from "./waits/children.ts";
import { storeCursor } from "./waits/cursors.ts";
import { takeVerdict } from "./waits/handled.ts";
import { correctCall } from "./waits/given_results.ts";
import { holdChildren } from "./waits/held_parent.ts";
import { passedOn, receiveKeySignals } from "./waits/key_signals.ts";
import { putOffAgain, takePace } from "./waits/pace.ts";
import { repairItems } from "./waits/repair.ts";
import { dropSignals, receiveSignal } from "./waits/signals.ts";
import { beginUndo, storeUndo } from "./waits/undo.ts";
import { endSleep, reportWaits, resume, storeItems } from "./waits/waiting.ts";
import { childrenStopped, withWindingChildren } from "./waits/winding_down.ts";

/** The step that `message` itself makes, unless its sender may not ask this job. */
export function receive(
  job: JobState,
  message: JobMessage,
  context: ReducerContext,
  terms: JobTerms,
): JobStep {
  const { onBehalfOf } = message;
  if (onBehalfOf !== undefined && !isOwn(job, onBehalfOf)) {
    return unchanged(job, { kind: "missing" }); // (ownership.J20)
  }
  if (job.purged && !(message.kind === "purge" && message.ifPastRetention)) {
    return refused(job, "it is deleted"); // (job.J17)
  }
  if ("ifItems" in message && hasMoreItems(job, message)) {
    return refused(job, "an item has joined its list in the meantime"); // (services.BK3)
  }
  if (message.supervisor !== undefined && !isSupervisor(job, message)) {
    return refused(job, "that node doesn't supervise the job's attempt"); // (worker.L1)
  }
  switch (message.kind) {
    case "start":
      return startOrResume(job, message, context, terms);
    case "collect":
      return collect(job, message, context);
    case "overdue":
      return overdue(job, context);
    case "ended":
    case "ended-submitting":
      return ended(job, message, context, terms);
    case "commit-start":
      return commitStart(job, message);
    case "progress":
      return progress(job, message, context);
    case "news":
      return news(job, message, context);
    case "checkpoint":
      return checkpoint(job, message, context);
    case "wait":
      return reportWaits(job, message, context, terms);
    case "items":
      return storeItems(job, message, context);
    case "cursor":
      return storeCursor(job, message);
    case "emit":
      return emit(job, message, context);
    case "emitted-step":
      return storeEmittedStep(job, message);
    case "undoable":
      return storeUndo(job, message, context);
    case "undo-next":
      return beginUndo(job, message, context);
    case "children-ended":
      return withWindingChildren(
        childrenEnded(job, message, context),
        { before: job, children: message.windingDown },
        context,
      );
    case "hold-children":
      return holdChildren(job, message, context);
    case "children-stopped":
      return childrenStopped(job, message);
    case "judged":
      return takeVerdict(job, message, terms);
    case "holds-below":
      return markCall(job, message.child);
    case "give-up":
      return giveUp(job, context, terms);
    case "end-deferred":
      return endDeferred(job, message.sinceMs, context);
    case "correct-call":
      return correctCall(job, message, context);
    case "pace":
      return takePace(job, message.pace, { nowMs: context.nowMs, terms });
    case "fill":
      return fill(job, message, context);
    case "repair-items":
      return repairItems(job, message, context);
    case "drop-journals":
      return dropJournals(job, message.streams);
    case "signal":
      return receiveSignal(job, message, context);
    case "key-signals":
      return receiveKeySignals(job, message, context);
    case "passed-on":
      return passedOn(job, message, context);
    case "drop-signals":
      return dropSignals(job, message, context);
    case "adopted":
      return message.reindex ? reindex(job) : adopted(job, context, terms);
    case "supervise":
      return supervise(job, message, context);
    case "dismiss":
    case "restore":
      return setDismissed(job, message.kind === "dismiss");
    case "deadline":
      return deadline(job, message, context);
    case "handler-known":
      return handlerKnown(job);
    case "cancel":
      if (message.ifParked && !mustPark(job)) return unchanged(job);
      if (message.ifVersion !== undefined && message.ifVersion + 1 !== context.nextVersion) {
        return refused(job, HAS_CHANGED);
      }
      return message.ifQueuedBeforeMs === undefined
        ? cancel(job, context)
        : cancelQueued(job, context, message.ifQueuedBeforeMs);
    case "complete":
      return withTombstone(complete(job, message, context), job, context);
    case "revoke":
      return revoke(job, context);
    case "retry": {
      if (message.byParent && job.waits?.givenUp) return unchanged(withoutGivenUp(job));
      const early = earlyRetry(job, message, terms);
      if (early !== undefined) return unchanged(job, early);
      return outdatedRetry(job, message, context) ?? retry(job, context, message);
    }
    case "copy-history":
      return copyHistory(job, message, context);
    case "rerun":
      return rerun(job, message, context);
    case "run-now":
      return isBlockedBy(job, "waits") && job.runAtMs > context.nowMs
        ? endSleep(job, context)
        : withTombstone(runNow(job, context), job, context);
    case "hurry":
      return withTombstone(hurry(job, context, message.atMs), job, context);
    case "supersede":
      if (message.ifKey !== undefined && message.ifKey !== job.spec.uniqueKey) {
        return refused(job, "it doesn't have that unique key");
      }
      return withTombstone(supersede(job, message.spec, context), job, context);
    case "update":
      return withTombstone(update(job, message.changes, context), job, context);
    case "purge":
      return message.ifPastRetention
        ? purgeIfPastRetention(job, context)
        : withTombstone(purge(job, context.nowMs), job, context);
    case "forget-parent":
      return forgetParent(job, message.key, context);
    case "observe":
      return observe(job, message.observer, context);
    case "your-turn":
      return takeTurn(job, message, context);
    case "go-ahead":
      return goAhead(job, message, context);
    case "join-flow":
      return joinFlow(job, message, context);
    case "release":
      return release(job, message, context);
    case "await-flow":
      return awaitFlow(job, message, context);
    case "follow":
      return follow(job, message, context);
    case "parents-ended":
      return parentsEnded(job, message, context);
    case "amend":
      if (message.ifVersion !== undefined && message.ifVersion + 1 !== context.nextVersion) {
        return refused(job, HAS_CHANGED);
      }
      return withTombstone(amend(job, message.amendment, context), job, context);
    case "schedule-free":
      return scheduleFree(job, context);
    case "key-free":
      return keyFree(job, context);
    default:
      return unreachable(message);
  }
}

/** Tells whether the message comes from the node that supervises the job's attempt. */
export function isSupervisor({ running }: JobState, message: JobMessage): boolean {
  return "token" in message && running?.token === message.token &&
    running.boot === message.supervisor;
}

function startOrResume(
  job: JobState,
  { lane, executor, worker, hasOldLibrary, refusedRetries }: StartMessage,
  context: ReducerContext,
  terms: JobTerms,
): JobStep {
  if (mustPark(job) && isWaiting(job.state)) {
    return parkInsteadOfStart(job, context, terms.armAheadMs);
  }
  const startsAtMs = Math.max(context.nowMs, job.runAtMs);
  if (isWaiting(job.state) && isPastCancelTime(job, startsAtMs)) { // (job.CA2)
    return isPastCancelTime(job, context.nowMs)
      ? cancelLate(job, context)
      : refused(job, "it is cancelled before it is due");
  }
  if (isExpired(job, startsAtMs)) return expire(job, context.nowMs);
  if (job.putOff !== undefined) return putOffAgain(job, context, terms.armAheadMs); // (waits.MF3)
  const keyless = failKeylessList(job, context.nowMs, terms);
  if (keyless !== undefined) return keyless;
  if (isRefusedRetry(job, refusedRetries)) return refused(job, "its worker is on probation");
  const beginByMs = beginDeadlineOf(job, startsAtMs);
  const slot = { lane, executor, worker, hasOldLibrary, beginByMs };
  return withDeclaredDelivery(
    job,
    terms.runsAtMostOnce,
    (job) =>
      job.waits === undefined
        ? start(job, slot, context, terms)
        : resume(job, context.nowMs, (woken) => start(woken, slot, context, terms)),
  );
}
