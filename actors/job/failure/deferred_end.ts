/**
 * DeferredEnd: a job that would fail stays unfinished while a job below it is held, or may yet be (exhaustion.ts).
 *
 *     running ──would fail──▶ deferred ──its attached children are over──▶ failed
 *     waiting ──given up────▶ deferred ──its attached children are over──▶ cancelled
 *
 * Intuition: its end would cancel the held job, and set off undos, ancestors and compensations, although nobody knows
 * that job's outcome. So it stops as a held job does, and gives its children up instead of cancelling them. A child that
 * is given up is cancelled only if nothing is in doubt in it or below it. Calls are marked when they lead to a job that
 * holds, so all other jobs end in one commit. A job that is cancelled, or fails before such a mark arrives, ends at
 * once, but gives such calls up too, and its undos wait.
 *
 * Invariants: job.DE1. No ancestor's failure or cancellation cancels a job that is held, or that holds and has an attempt
 * in doubt. job.DE2. A deferred job starts neither an attempt nor a child, and for users'
 * commands it is like a held one. It is not in the inbox, because the job that it waits for is.
 * Not here: the way of the messages (../waits/outbox_driver.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ErrorReport } from "../attempt/error.ts";
import { POSTPONED_NAME } from "../attempt/postponement.ts";
import { WAITING } from "../attempt/suspension.ts";
import { cancel } from "../commands/commands.ts";
import type { JobState } from "../state.ts";
import {
  type JobChange,
  type JobStep,
  transitionTo,
  unchanged,
  withInserts,
  withState,
} from "../step.ts";
import { fanOutOfItem } from "../submitting/child_ids.ts";
import { BY_PARENT, draftOfChildNews } from "../waits/outbox.ts";
import { NO_WAITS } from "../waits/state.ts";
import { deferEnd, hold, type HoldTerms, wantsHold } from "./exhaustion.ts";
import { callsHoldingJob, deferredEndOf, hasHold, isExhausted } from "./hold.ts";

/** `holds-below`: marks the call or fan-out of this child. */
export function markCall(job: JobState, child: ActorId): JobStep {
  const { waits } = job;
  const own = fanOutOfItem(child) ?? child;
  if (!waits?.open.some((wait) => wait.child === own && !wait.holds)) return unchanged(job);
  const open = waits.open.map((wait) =>
    wait.child === own ? { ...wait, holds: true as const } : wait
  );
  return unchanged({ ...job, waits: { ...waits, open } });
}

/** `give-up`: its parent has ended, or its end is deferred (job.DE1). An attempt under way is left to end, because that tells its outcome. */
export function giveUp(job: JobState, context: ReducerContext, terms: HoldTerms): JobStep {
  if (job.finishedAtMs !== null || isExhausted(job) || job.waits?.givenUp) return unchanged(job);
  const { nowMs } = context;
  const holds = wantsHold(job.spec, terms);
  if (job.running !== null && (holds || callsHoldingJob(job.waits))) {
    return unchanged({ ...job, waits: { ...job.waits ?? NO_WAITS, givenUp: true } });
  }
  const error = holds && doubtOf(job);
  if (error) return hold(job, { waiting: null, error }, { nowMs });
  if (callsHoldingJob(job.waits)) {
    return deferEnd(job, { waiting: null }, { nowMs, as: "cancelled" });
  }
  const step = cancel(job, context);
  return withState(step, { ...step.state, cancelledBy: BY_PARENT });
}

/** The error of work that may have had its effect; null: there is none. */
function doubtOf(job: JobState): ErrorReport | null {
  const error = hasHold(job) ? null : job.error ?? job.attempts.at(-1)?.error ?? null;
  return error?.name === WAITING.name || error?.name === POSTPONED_NAME ? null : error;
}

/** For the `retry` of a parent that goes on. */
export function withoutGivenUp(job: JobState): JobState {
  return job.waits?.givenUp ? { ...job, waits: { ...job.waits, givenUp: undefined } } : job;
}

/** `end-deferred`: the children are over, of the end that was deferred at `sinceMs`. */
export function endDeferred(job: JobState, sinceMs: number, { nowMs }: ReducerContext): JobStep {
  const end = deferredEndOf(job);
  if (end?.sinceMs !== sinceMs) return unchanged(job);
  const by = end.as === "cancelled" && { cancelledBy: BY_PARENT };
  return transitionTo(job, { state: end.as, runAtMs: nowMs, finishedAtMs: nowMs, ...by }, {
    nowMs,
  });
}

/** Gives a job up again when the attempt has ended that kept it from that. */
export function giveUpAfterAttempt(
  step: JobStep,
  { before, context }: JobChange,
  terms: HoldTerms,
): JobStep {
  if (!before.waits?.givenUp || step.state.running !== null) return step;
  return withState(step, giveUp(withoutGivenUp(step.state), context, terms).state);
}

/** Tells the job's children when its end is deferred, and its parent when it has come to lead to a job that holds. */
export function tellOfHolds(step: JobStep, { before, context }: JobChange): JobStep {
  const job = step.state;
  const { waits, spec } = job;
  if (waits === undefined) return step;
  if (waits.deferredEnd !== undefined && !isExhausted(job)) {
    // One that goes on retries the children that it has given up.
    const open = job.finishedAtMs === null
      ? waits.open.map(({ cancelled: _, ...wait }) => wait)
      : waits.open;
    return withState(step, { ...job, waits: { ...waits, open, deferredEnd: undefined } });
  }
  const { id, nowMs, nextVersion: version } = context;
  const leadsToHold = (one: JobState) => isExhausted(one) || callsHoldingJob(one.waits);
  const isAttached = spec.isAttached || fanOutOfItem(id) !== undefined;
  const parent = leadsToHold(job) && !leadsToHold(before) && isAttached && spec.submittedBy;
  const givesUp = waits.deferredEnd !== undefined && !isExhausted(before);
  if (!parent && !givesUp) return step;
  const news = { ...(parent && { holds: { parent, child: id } }), ...(givesUp && { giveUp: id }) };
  return withInserts(step, [draftOfChildNews({ from: id, nowMs, version, topic: "holds-" }, news)]);
}
