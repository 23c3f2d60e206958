/**
 * Handled: the failure of an attached call is its parent's affair, unless the parent fails for it.
 *
 *     unfinished ──fails──▶ handled ──its parent fails for it──▶ open ──its parent goes on without it──▶ handled
 *
 * Intuition: a child can't know what its parent will do, so the commit that fails it also marks it. Only the parent's
 * end takes the mark away, through the outbox. So a child that is caught costs no further commit, and there is no moment
 * at which it looks open. Items of fan-outs and detached children get no mark, because nothing forces their parent to
 * look at their outcome. Nor does a child that a user has run again by itself, because its parent may never hear of that.
 *
 * Invariant: waits.HC1. A handled job is neither in the inbox nor raises `job.failed`, and nor do the children for
 * which it has failed.
 * Not here: which children may be retried (services/jobs/standing.ts).
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { countsAsFailed } from "../deadlines/cancel_time.ts";
import { hasStopped } from "../failure/hold.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { type JobChange, type JobStep, unchanged, withInserts, withState } from "../step.ts";
import { largeInputChars } from "../value_limit.ts";
import { causesOf } from "./failed_calls.ts";
import { draftOfChildNews, type Verdict } from "./outbox.ts";

export interface HandledTerms {
  /** False while a node of the previous release may own the parent, and would never take the mark away. */
  readonly mayMarkHandled: () => boolean;
}

/** Marks a called child when it fails, until it runs again. */
export function markHandled(
  step: JobStep,
  { before, message }: JobChange,
  terms: HandledTerms,
): JobStep {
  const job = step.state;
  if (job.spec.isAttached && before.finishedAtMs !== null && job.finishedAtMs === null) {
    const { runsAlone: _, ...again } = unmarked(job);
    const isAwaited = message.kind === "retry" && message.byParent;
    return withState(step, isAwaited ? again : { ...again, runsAlone: true });
  }
  if (!countsAsFailed(job)) return job.handled ? withState(step, unmarked(job)) : step;
  const isMarked = job.spec.isAttached && !job.runsAlone && !countsAsFailed(before) &&
    terms.mayMarkHandled();
  return isMarked ? withState(step, { ...job, handled: true }) : step;
}

/** Tells the children for which the job has now failed, and those that it has given up instead of retrying them. */
export function judgeChildren(step: JobStep, { before, context }: JobChange): JobStep {
  const job = step.state;
  if (job.waits === undefined || !hasStopped(before) && !hasStopped(job)) return step;
  const [earlier, present] = [openChildrenOf(before), openChildrenOf(job)];
  const verdicts: Verdict[] = [
    ...present.filter((id) => !earlier.includes(id)).map((child) => ({ child, handled: false })),
    ...earlier.filter((id) => verdictOn(id, job)).map((child) => ({ child, handled: true })),
  ];
  if (verdicts.length === 0) return step;
  const { id: parent, nowMs, nextVersion: version } = context;
  const readsLarge = largeInputChars(job.spec) > 0 ||
    causesOf(before).concat(causesOf(job)).some((one) => one.hasLargeChild);
  const news = { judged: { parent, verdicts }, ...(readsLarge && { readsLarge }) };
  const origin = { from: parent, nowMs, version, topic: "judged-" };
  return withInserts(step, [draftOfChildNews(origin, news)]);
}

/** Tells whether the failure of this called child is handled; undefined: its parent awaits another outcome of it. */
export function verdictOn(child: ActorId, parent: JobState): boolean | undefined {
  if (parent.waits?.open.some((wait) => wait.child === child)) return undefined;
  return !openChildrenOf(parent).includes(child);
}

/** `judged`: the job's listeners hear nothing, because its state stays. */
export function takeVerdict(
  job: JobState,
  { handled }: Extract<JobMessage, { kind: "judged" }>,
  terms: HandledTerms,
): JobStep {
  if (!countsAsFailed(job) || handled === (job.handled ?? false)) return unchanged(job);
  if (!handled) return unchanged(unmarked(job));
  return unchanged(terms.mayMarkHandled() ? { ...job, handled } : job);
}

/** (waits.HC1) */
function openChildrenOf(job: JobState): ActorId[] {
  return job.handled ? [] : causesOf(job).flatMap(({ child, detached }) => detached ? [] : child!);
}

function unmarked({ handled: _, ...job }: JobState): JobState {
  return job;
}
