/**
 * Ownership: checks whether a job belongs to those for whom a message was sent, in the job itself.
 *
 * Intuition: flows, schedules and shared keys compute the ids of their jobs in advance, and another team's job may have
 * such an id. Callers with an API key for some namespaces may use any id. So a message on behalf of others names them,
 * and the job compares.
 *
 * Invariant: ownership.J20. A command on behalf of others only changes their own jobs; for any other job the answer is
 * the same as if it did not exist.
 * @module
 */
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { FLOW_KIND, flowStateLabel, LABEL_UNDER_WAY } from "../flow/codec.ts";
import { flowActorId } from "../flow/ids.ts";
import { covers } from "../queue/namespaces.ts";
import { scheduleActorId } from "../schedule/ids.ts";
import { decodeJob, JOB_KIND } from "./codec.ts";
import { isCancelledByDeadline } from "./deadlines/cancel_time.ts";
import type { JobReply, OnBehalfOf } from "./messages.ts";
import type { JobState } from "./state.ts";

/** Tells whether the job belongs to them (ownership.J20). A purged job belongs to no one. */
export function isOwn(
  { spec, createdAtMs, purged, upfront }: Pick<
    JobState,
    "spec" | "createdAtMs" | "purged" | "upfront"
  >,
  { maker, makerSinceMs = -Infinity, namespaces }: OnBehalfOf,
): boolean {
  const { flowId, scheduleId } = spec;
  const isMade = maker === undefined ||
    flowId !== undefined && flowActorId(flowId) === maker ||
    scheduleId !== undefined && scheduleActorId(scheduleId) === maker;
  // An upfront flow also takes jobs that are older than it.
  const isMember = upfront?.flows.some(({ id }) => flowActorId(id) === maker);
  return !purged && (isMember || isMade && createdAtMs >= makerSinceMs) &&
    covers(namespaces ?? null, spec.queue);
}

/** The stored job, if it exists and belongs to them; an unreadable one belongs to no one. */
export function ownJob(snapshot: Snapshot | undefined, whose: OnBehalfOf): JobState | undefined {
  if (snapshot?.kind !== JOB_KIND) return undefined;
  try {
    const job = decodeJob(snapshot);
    return isOwn(job, whose) ? job : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Tells whether a job, or a flow, has ended for its creator: also when it is missing, belongs to others or is
 * unreadable.
 */
export function isOverFor(snapshot: Snapshot | undefined, whose: OnBehalfOf): boolean {
  if (snapshot?.kind === FLOW_KIND) return !snapshot.index.labels.includes(LABEL_UNDER_WAY);
  const job = ownJob(snapshot, whose);
  return job === undefined || job.finishedAtMs !== null;
}

/** Tells whether it is a job of theirs that has had an attempt. */
export function hasStartedFor(snapshot: Snapshot | undefined, whose: OnBehalfOf): boolean {
  const job = ownJob(snapshot, whose);
  return job !== undefined && (job.startedAtMs !== null || job.attempts.length > 0);
}

/**
 * How a run ended for its creator. One that its deadline has cancelled has failed. Undefined: it has not ended, a user
 * has cancelled it, or it is unknown.
 */
export function endFor(
  snapshot: Snapshot | undefined,
  whose: OnBehalfOf,
): "completed" | "failed" | undefined {
  const ends = ["completed", "failed"] as const;
  if (snapshot?.kind === FLOW_KIND) {
    return ends.find((end) => snapshot.index.labels.includes(flowStateLabel(end)));
  }
  const job = ownJob(snapshot, whose);
  return job && isCancelledByDeadline(job) ? "failed" : ends.find((end) => end === job?.state);
}

/** Tells whether a message reached no job, or one that does not belong to the sender. */
export function isMissing(settled: MessageOutcome<JobReply>): boolean {
  return settled.kind === "missing" ||
    settled.kind === "handled" && settled.reply?.kind === "missing";
}
