/**
 * Choice: which jobs of its filter a bulk request leaves alone, and when the others start.
 *
 * A stored job is tried with the reducers that its actor would use. So a dry run foresees what would happen, and a job
 * that would refuse is never woken.
 * @module
 */
import { cancel, hurry, lastActiveMs } from "../../../actors/job/commands/commands.ts";
import { purge } from "../../../actors/job/commands/purge.ts";
import { retry } from "../../../actors/job/commands/retry.ts";
import { setDismissed } from "../../../actors/job/failure/dismiss.ts";
import { isExhausted } from "../../../actors/job/failure/hold.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { type CommandContext, type JobStep, refused } from "../../../actors/job/step.ts";
import { isChildId, isUndoId } from "../../../actors/job/submitting/child_ids.ts";
import { hash32 } from "../../../runtime/ring/hash.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { isOfFilter } from "../find/find_jobs.ts";
import { isPlainRetry, type Outlook } from "../in_flow/outlook.ts";
import type { BulkRequest, Needless, Unmet } from "../requests.ts";
import { refusalOfMixedList } from "./mixed_lists.ts";

/**
 * Tells whether the job was submitted, or has ended, since the request's moment. For `run` and for queued jobs,
 * an attempt's end counts. For a rerun no end does: a job that has completed meanwhile needs it all the more. A list
 * is spared for its latest item, unless the request has its id.
 */
export function isSpared(
  job: JobState,
  { command, filter, fromStep, ids, asOfMs = Infinity }:
    & Pick<BulkRequest, "filter" | "fromStep" | "asOfMs">
    & Partial<Pick<BulkRequest, "command" | "ids">>,
): boolean {
  if (ids === undefined && (job.lastItemAtMs ?? 0) >= asOfMs) return true;
  const isHeldAgain = isExhausted(job) && !fromStep;
  if (command === "run" || filter.queued || isHeldAgain) return lastActiveMs(job) >= asOfMs;
  return Math.max(job.createdAtMs, fromStep ? 0 : job.finishedAtMs ?? 0) >= asOfMs;
}

/** Tells whether the request means this job itself, which was found by way of another. */
export function isChosen(stored: Snapshot, job: JobState, request: BulkRequest): boolean {
  return (request.ids?.includes(stored.id) ?? true) && isOfFilter(stored, request.filter) &&
    !isSpared(job, request) && refusalOfMixedList(stored.id, job, request) === undefined;
}

/** A rerun revives cancelled jobs only if it names them, by their state or their ids. */
export function isPassedOver({ state }: JobState, { fromStep, filter, ids }: BulkRequest): boolean {
  return fromStep !== undefined && state === "cancelled" && (filter.state ?? ids) === undefined;
}

/** A request to resume flows looks among completed jobs for those that were retried alone. The others don't count. */
export function hasNothingToResume(
  { state }: JobState,
  request: BulkRequest,
  outlook: Outlook | undefined,
): boolean {
  return request.resumesFlow === true && request.ids === undefined && isPlainRetry(request) &&
    state === "completed" && (outlook?.resumption ?? outlook?.refusal) === undefined;
}

const REVIVES = "this includes cancelled jobs; to leave them out, filter by the state failed";

export const LEAVES_PAST_DEADLINE =
  "jobs that their sla.cancelAfter has ended are cancelled, not failed, so this leaves them out; " +
  "to select them, filter by the state cancelled and search for JobDeadlineExceeded";

/** They name nothing, so a key that may not read gets them too. */
export const CANCELLED_WARNINGS = [REVIVES, LEAVES_PAST_DEADLINE];

/** What may surprise whoever asked, if the job takes the command. */
export function warningsOf(job: JobState, { command, filter, ids }: BulkRequest): string[] {
  const revives = command === "retry" && job.state === "cancelled";
  return revives && (filter.state ?? ids) === undefined ? [REVIVES] : [];
}

/** Why a job that has refused a rerun doesn't count as refused; undefined: it does. */
export function needlessOf(unmet: Unmet | undefined, { ids }: BulkRequest): Needless | undefined {
  const needless = unmet?.kind === "refused" ? unmet.needless : undefined;
  const isMistaken = needless === "withoutStep" || needless === "withoutFailedItems";
  return isMistaken && ids !== undefined ? undefined : needless;
}

/**
 * Tells whether a child job, which would have taken the command a moment ago, refuses it because the same command on its
 * parent has been faster.
 */
export function isDoneByParent(
  id: string,
  unmet: Unmet,
  { command }: Pick<BulkRequest, "command">,
): boolean {
  if (!isChildId(id) || unmet.kind !== "refused" || unmet.general !== undefined) return false;
  return command === "retry" || command === "cancel" && unmet.state === "cancelled";
}

/** Undefined: the job itself has nothing against the command. For a rerun, that takes its history (../rerun/). */
export function ownRefusalOf(
  job: JobState,
  request: BulkRequest,
  at: CommandContext,
): Unmet | undefined {
  if (request.fromStep !== undefined) return undefined;
  const { reply } = stepOf(job, request, at);
  return reply?.kind === "refused" ? reply : undefined;
}

function stepOf(job: JobState, request: BulkRequest, at: CommandContext): JobStep {
  switch (request.command) {
    case "cancel":
      return request.ids === undefined && isUndoId(at.id) && job.finishedAtMs === null
        ? refused(job, "it undoes a step of another job, so it is cancelled only by its id")
        : cancel(job, at);
    case "retry":
      return retry(job, at, request);
    case "run":
      return hurry(job, at);
    case "purge":
      return request.filter.queued
        ? stepOf(job, { ...request, command: "cancel" }, at)
        : purge(job);
    case "dismiss":
    case "restore":
      return setDismissed(job, request.command === "dismiss");
  }
}

/** A job's place in the period. It follows from its id, so nobody needs to know how many jobs there are. */
export function delayOf(id: string, spreadMs: number): number {
  return Math.ceil((hash32(`spread ${id}`) >>> 0) / 2 ** 32 * spreadMs);
}
