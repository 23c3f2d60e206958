/**
 * The outbox between parents and children: what a job's end, or its retry by a user, means for the others.
 *
 * Invariants: waits.W10. Every end of a child is told to its parent. waits.W11. A parent's end, however it ends, cancels
 * its unfinished children unless they are detached or held (job.DE1). waits.W12. A retry of the parent retries those, and
 * if a child's error failed it, the children that failed along with that one. Each keeps its time if it has not started. A child
 * that has completed meanwhile, or is detached and was cancelled, stays as it is, and the parent gets that outcome.
 * A parent that continues as new counts as ended for its children. Those of its next run have other ids.
 * So does one that is rerun from a step, for the children after that step. If it had completed, it has taken no news
 * since, so it now gets the outcomes of the earlier ones, and only those that its end has cancelled are retried.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import type { ErrorReport } from "../attempt/error.ts";
import { SKIPPED_ERROR_NAME } from "../attempt/waits.ts";
import { isBlockedBy } from "../blockers.ts";
import { completedByOf } from "../commands/complete.ts";
import { isCancelledByDeadline } from "../deadlines/cancel_time.ts";
import { isExhausted } from "../failure/hold.ts";
import { childIdIn, withFailedCalls } from "./failed_calls.ts";
import { owesSignals } from "./key_signal_state.ts";
import { uniqueKeyOf } from "../submitting/callers_turns.ts";
import { fanOutOfItem, isChildId, itemId } from "../submitting/child_ids.ts";
import { draftOfEntry, type Outbox } from "../../outbox/outbox.ts";
import { AT_ONCE } from "../../outbox/timing.ts";
import type { FollowUp, JobMessage } from "../messages.ts";
import { isEnd, type JobState, LOG_STREAM, type Place } from "../state.ts";
import { type JobStep, withInserts, withState } from "../step.ts";
import { largeChars, largeInputChars } from "../value_limit.ts";
import { type ChildEnd, hasFailedBefore, isStopped, isUndoing, type JobWaits } from "./state.ts";
import { isWindingDown, needsRecheck, withLeftChildren } from "./winding_down.ts";

/** The `cancelledBy` of such a child. */
export const BY_PARENT = "(parent job)";

/** The `cancelledBy` of a child that had not started when its fan-out was stopped (waits.MF1). */
export const BY_MAX_FAILURES = "(maxFailures)";

export interface ChildRetry {
  readonly parent: ActorId;
  /** A child that has failed stays so: its error hasn't failed the parent. */
  readonly keepsFailed?: true | undefined;
}

/** What a parent has made of the error of a child (handled.ts). */
export interface Verdict {
  readonly child: ActorId;
  readonly handled: boolean;
}

/** Who is to look for the job `id`. */
export interface Leftovers {
  readonly id: ActorId;
  /** By the hash in the job's id, or by its text if the job has an id of its own. */
  readonly key?:
    | (
      & { readonly afterMs: number }
      & ({ readonly hash: string; readonly variant: string | undefined } | {
        readonly uniqueKey: string;
      })
    )
    | undefined;
  readonly hasDeadlines: boolean;
}

/** A job that waits for its schedule, and the time that it had then (../schedule_overlap.ts). */
export interface RetriedJob {
  readonly jobId: ActorId;
  readonly runAtMs: number;
}

/** The content of an entry. */
export interface ChildNews {
  readonly ended?: {
    readonly parent: ActorId;
    readonly end: ChildEnd;
    /** The child has left children at work, and a key of its callers waits for those. */
    readonly isWindingDown?: true | undefined;
    readonly place?: Place | undefined;
  } | undefined;
  /** A fan-out's child whose attempt has failed or has got past an error, or that asks whether it may start (pace.ts). */
  readonly item?: { readonly parent: ActorId; readonly child: ActorId } | undefined;
  /** A parent whose fan-outs may have room for more children, that has steps to undo, or whose children may have stopped. */
  readonly fill?: ActorId | undefined;
  /** A job that has wound down, and the unique key whose next job waits for that. */
  readonly over?: { readonly jobId: ActorId; readonly key: ActorId } | undefined;
  /** A job that has been winding down for long (waits.WD3), or whose undo may be in a deadlock. */
  readonly recheck?: ActorId | undefined;
  /** A job whose children may still wait for its turn. The rest of the entry is for nodes that ignore this (waits.HP2). */
  readonly remind?: ActorId | undefined;
  /** A child that has come to lead to a job that holds (../failure/deferred_end.ts). */
  readonly holds?: { readonly parent: ActorId; readonly child: ActorId } | undefined;
  /** A job whose end has just been deferred. */
  readonly giveUp?: ActorId | undefined;
  readonly cancel?: readonly ActorId[] | undefined;
  /** A parent with a fan-out that has just been stopped. */
  readonly revoke?: ActorId | undefined;
  /** What that parent's log is to say. */
  readonly stopLine?: string | undefined;
  readonly retry?: ChildRetry & { readonly children: readonly ActorId[] } | undefined;
  readonly judged?: { readonly parent: ActorId; readonly verdicts: readonly Verdict[] } | undefined;
  /** To cancel or retry one of these children, a large job may have to be read. */
  readonly readsLarge?: true | undefined;
  /** Jobs of an ordinary flow whose parents there may have run again (job.O1). */
  readonly check?: readonly ActorId[] | undefined;
  /** A finished job whose unread signals go to its successor (key_signals.ts). */
  readonly passOn?: ActorId | undefined;
  /** A job that may have been stored after its unique key dropped its reservation (unique.Q12). */
  readonly late?: ActorId | undefined;
  /** What the repair of the job `from` has left to do (../follow_up.ts). */
  readonly followUp?: FollowUp & { readonly from: ActorId } | undefined;
  readonly retried?: RetriedJob | undefined;
  /** A job that may leave records behind (../leftovers.ts). */
  readonly leftovers?: Leftovers | undefined;
  /** The fan-outs of a parent's earlier run. Their journals can be too many to delete in one commit. */
  readonly drop?: { readonly parent: ActorId } & Pick<JobWaits, "itemPages"> | undefined;
}

export const CHILD_OUTBOX: Outbox = {
  kind: "child-news",
  title: "a message between a job and its children",
  timing: AT_ONCE,
  endsLazily: true,
  isLarge: (news) => largeChars((news as ChildNews).ended?.end.result ?? "") > 0,
};

/** Ids of entries contain this; jobs' ids must not. */
export const CHILD_NEWS_MARK = "@child-news-";

/** An entry that is named after the job `from`, and the change that makes it. A `topic` tells it from another of that change. */
export function draftOfChildNews(
  { from, nowMs, version = 0, topic = "" }: {
    from: ActorId;
    nowMs: number;
    version?: number;
    topic?: string;
  },
  content: ChildNews,
): Omit<Draft, "shard"> {
  const id = actorId(
    `${from}${CHILD_NEWS_MARK}${topic}${nowMs.toString(36)}-${version.toString(36)}`,
  );
  return draftOfEntry(CHILD_OUTBOX, { id, content, nowMs });
}

/** The entry that brings a job to its schedule at its time, or at `nowMs` if that is later (job.SO1). */
export function draftOfRetried(
  retried: RetriedJob,
  { nowMs, version = 0 }: { readonly nowMs: number; readonly version?: number },
): Omit<Draft, "shard"> {
  const { jobId: from, runAtMs } = retried;
  const name = { from, nowMs: Math.max(nowMs, runAtMs), version, topic: "overlap-" };
  return draftOfChildNews(name, { retried });
}

/** `step`, which finishes the job `before`, its undos or its winding down, runs it again or continues it, with what its parent and children have to hear. */
export function withChildNews(
  step: JobStep,
  before: JobState,
  { id, nowMs, nextVersion: version }: ReducerContext,
): JobStep {
  const job = step.state;
  const parent = isChildId(id) ? job.spec.submittedBy : undefined;
  if (job.waits === undefined && parent === undefined) return step;
  let { waits } = job;
  let news: ChildNews | undefined;
  if (job.finishedAtMs !== null) {
    waits &&= { ...waits, suspended: undefined };
    // A rerun finds them in the journals again, unless there has been one before.
    if (waits?.undos && job.state === "completed" && waits.fromStep === undefined) {
      waits = { ...waits, undos: undefined };
    }
    const cancel = before.finishedAtMs === null ? attachedChildrenOf(waits) : [];
    if (cancel.length > 0) news = { cancel }; // (waits.W11)
    if (owesSignals(job)) news = { ...news, passOn: id };
    if (isUndoing(job)) news = { ...news, fill: id }; // (waits.U2)
    else if (parent !== undefined && (isEnd({ before, after: job }) || isUndoing(before))) {
      const isAtWork = job.spec.callersTurns && (cancel.length > 0 || isWindingDown(job));
      const ended = { parent, end: endOf(id, job), place: job.place };
      news = { ...news, ended: isAtWork ? { ...ended, isWindingDown: true } : ended }; // (waits.W10)
    } else if (parent !== undefined && job.spec.callersTurns) news = { ...news, fill: parent };
    const key = job.spec.observer;
    if (
      isWindingDown(before) && !isWindingDown(job) && key && uniqueKeyOf(job.spec) !== undefined
    ) {
      news = { ...news, over: { jobId: id, key } };
    }
  } else if (job.run !== before.run && waits?.fromStep === undefined) {
    const cancel = before.finishedAtMs === null ? attachedChildrenOf(before.waits) : [];
    if (cancel.length > 0) news = { cancel }; // (waits.W11)
    const itemPages = before.waits?.itemPages;
    if (itemPages !== undefined) news = { ...news, drop: { parent: id, itemPages } }; // (job.J25)
  } else if (before.finishedAtMs === null && job.run !== before.run) {
    const kept = new Set(attachedChildrenOf(waits));
    const cancel = attachedChildrenOf(before.waits).filter((child) => !kept.has(child));
    if (cancel.length > 0) news = { cancel }; // (waits.W11)
    if (waits?.open.some(({ fanOut }) => fanOut?.repair)) news = { ...news, fill: id };
    if (isExhausted(before)) { // (waits.W12)
      waits = withFailedCalls(waits!, before.error, nowMs);
      const children = childrenOf(waits).map(({ id }) => id);
      if (children.length > 0) news = { ...news, retry: { parent: id, children }, fill: id };
    }
  } else if (waits !== undefined && (before.state !== "completed" || job.run !== before.run)) {
    const keepsFailed = before.state === "completed" || undefined;
    if (!keepsFailed) waits = withFailedCalls(waits, before.error, nowMs);
    if (waits === job.waits && !before.waits?.undos && job.run === before.run) {
      step = withStayingErrorLogged(step, before, nowMs);
    }
    const children = childrenOf(waits).map(({ id }) => id);
    const hasChildren = waits.open.some(({ child }) => child !== undefined);
    if (hasChildren) news = { retry: { parent: id, children, keepsFailed }, fill: id }; // (waits.W12)
  }
  const left = withLeftChildren(job, news?.cancel ?? [], { nextVersion: version });
  if (left.leftChildren !== undefined) news = { ...news, fill: id };
  const changed = withState(step, waits === undefined ? left : { ...left, waits });
  if (news === undefined) return changed;
  // The retry or cancellation of a child reads its parent, too.
  const readsLarge = (news.retry ?? news.cancel) &&
    (hasLargeChild(news.retry ? waits : before.waits) || largeInputChars(job.spec) > 0);
  if (readsLarge) news = { ...news, readsLarge };
  return withInserts(changed, [draftOfChildNews({ from: id, nowMs, version }, news)]);
}

/** `step`, with another check if `message` comes from somebody who waits for the job (waits.WD3). */
export function withRecheck(
  step: JobStep,
  { kind }: JobMessage,
  { id, nowMs, nextVersion: version }: ReducerContext,
): JobStep {
  const isAwaited = kind === "your-turn" || kind === "observe" || kind === "purge";
  if (!isAwaited || step.reply?.kind === "missing" || !needsRecheck(step.state, nowMs)) return step;
  const entry = draftOfChildNews({ from: id, nowMs, version }, { recheck: id });
  return withInserts({ ...step, state: { ...step.state } }, [entry]);
}

/** The retries of many parents may be spread over a period, and their children wait as long. 0: they start at once. */
export function childRetryTimeOf(parent: JobState | undefined): number {
  return parent?.state === "scheduled" && !isBlockedBy(parent, "waits") &&
      !isBlockedBy(parent, "parents")
    ? parent.runAtMs
    : 0;
}

export function hasLargeChild(waits: JobWaits | undefined): boolean {
  return waits?.open.some((wait) => wait.hasLargeChild) ?? false;
}

/** The retry `step`, with a line in the log if the job `before` has failed by a child that stays failed. */
function withStayingErrorLogged(step: JobStep, { error }: JobState, nowMs: number): JobStep {
  const childId = childIdIn(error);
  if (childId === undefined) return step;
  const line =
    `${new Date(nowMs).toISOString()} the child job ${childId} is not retried, because ` +
    "the handler has dealt with its error. To run it again, retry this job with --from-step and " +
    "the name of that call, or of the first step that was undone since";
  const texts = [...step.carries?.lines?.texts ?? [], line];
  return { ...step, carries: { ...step.carries, lines: { stream: LOG_STREAM, texts } } };
}

/** The unfinished children that end with their parent. */
export function attachedChildrenOf(waits: JobWaits | undefined): ActorId[] {
  return childrenOf(waits).filter(({ detached }) => !detached).map(({ id }) => id);
}

/** The unfinished children. */
export function childrenOf(
  waits: JobWaits | undefined,
): { id: ActorId; detached?: true | undefined }[] {
  return (waits?.open ?? []).flatMap(({ child, fanOut, detached }) => {
    if (child === undefined) return [];
    return fanOut?.active.map((index) => ({ id: itemId(child, index) })) ?? { id: child, detached };
  });
}

/** The unfinished children of stopped fan-outs that must not start (waits.MF1, waits.R5). */
export function childrenToSkipOf(waits: JobWaits | undefined): ActorId[] {
  return (waits?.open ?? []).flatMap(({ child, fanOut }) =>
    fanOut && isStopped(fanOut)
      ? fanOut.active.filter((index) => !hasFailedBefore(fanOut, index))
        .map((index) => itemId(child!, index))
      : []
  );
}

/** What its parent is told of such a child. */
export function skippedEndOf(jobId: ActorId, job: JobState): ChildEnd {
  const message = `the child job ${jobId} was skipped, because its fan-out had reached maxFailures`;
  const error = { name: SKIPPED_ERROR_NAME, message };
  return { jobId, state: "cancelled", error, ...keysAfterDeletionOf(job) };
}

/** What its parent is told of a finished child. */
export function endOf(jobId: ActorId, job: JobState): ChildEnd {
  const { state, result, error, cancelledBy } = job;
  if (state === "completed") {
    const byHand = completedByOf(job) !== undefined && fanOutOfItem(jobId) === undefined;
    return { jobId, state, result, ...(byHand && { byHand }) };
  }
  const keys = keysAfterDeletionOf(job);
  if (state === "failed") return { jobId, state, error: error ?? cancelledError(jobId), ...keys };
  const expiry = expiryOf(job);
  if (expiry === null && cancelledBy === BY_MAX_FAILURES) return skippedEndOf(jobId, job);
  const byParent = expiry === null && cancelledBy === BY_PARENT;
  return {
    jobId,
    state: "cancelled",
    error: expiry ?? cancelledError(jobId),
    ...(byParent && { byParent }),
    ...keys,
  };
}

/** A receiver would take a step that was undone for a repetition, so that child needs new keys (waits.R4). */
export function keysAfterDeletionOf(
  { spec, waits, finishedAtMs }: JobState,
): Pick<ChildEnd, "incarnation"> {
  const isUndone = waits?.undos !== undefined || Boolean(waits?.undoRounds);
  const incarnation = isUndone ? finishedAtMs?.toString(36) : spec.incarnation;
  return incarnation === undefined ? {} : { incarnation };
}

/** The error of a job that its expiry or its deadline has cancelled. That of another cancelled job is from an earlier attempt. */
export function expiryOf(job: JobState): ErrorReport | null {
  return job.startedAtMs === null || isCancelledByDeadline(job) ? job.error : null;
}

export function cancelledError(jobId: string, how = "cancelled"): ErrorReport {
  return { name: "JobCancelled", message: `the child job ${jobId} was ${how}` };
}
