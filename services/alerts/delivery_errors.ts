/**
 * DeliveryErrors: why notifications did not reach their channels.
 *
 * Every delivery is a job, and the job keeps the error of each attempt, without secrets. So errors are read from those
 * jobs, and are the same on every node and after a restart.
 * @module
 */
import { channelTag, DELIVERY_QUEUE } from "../../actors/alert/delivery/job.ts";
import { JOB_KIND, label } from "../../actors/job/codec.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import { actorId } from "../../runtime/ids.ts";
import { LOAD_IDS_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

/** How many of a channel's newest deliveries are searched for its latest attempt. */
const DELIVERIES_READ = 20;

/** A failed attempt to deliver. */
export interface FailedDelivery {
  readonly jobId: string;
  readonly message: string;
  readonly atMs: number;
}

/** The error of the channel's latest attempt; null if it succeeded or there was none. */
export async function lastErrorOf(
  channel: string,
  system: Pick<ActorSystem, "find">,
): Promise<FailedDelivery | null> {
  const { snapshots } = await system.find({
    kind: JOB_KIND,
    labels: [label.tag(channelTag(channel)), label.queue(DELIVERY_QUEUE)],
    order: "newest",
    limit: DELIVERIES_READ,
  });
  const [latest] = snapshots.flatMap((job) => lastAttemptOf(job) ?? [])
    .sort((one, other) => other.atMs - one.atMs);
  return latest?.failure ?? null;
}

/** The errors of those deliveries whose latest attempt failed, by job id. */
export async function errorsOf(
  jobIds: readonly string[],
  system: Pick<ActorSystem, "readAll">,
): Promise<ReadonlyMap<string, string>> {
  const errors = new Map<string, string>();
  for (let at = 0; at < jobIds.length; at += LOAD_IDS_MAX) {
    for (const job of await system.readAll(jobIds.slice(at, at + LOAD_IDS_MAX).map(actorId))) {
      const failure = job && lastAttemptOf(job)?.failure;
      if (failure) errors.set(failure.jobId, failure.message);
    }
  }
  return errors;
}

function lastAttemptOf(
  snapshot: Snapshot,
): { readonly atMs: number; readonly failure: FailedDelivery | null } | undefined {
  const job = ownJob(snapshot, {});
  if (job?.state === "completed") return { atMs: job.finishedAtMs ?? 0, failure: null };
  const attempt = job?.attempts.findLast(({ error }) => error !== null);
  if (!attempt?.error) return undefined;
  const atMs = attempt.finishedAtMs;
  return { atMs, failure: { jobId: snapshot.id, message: attempt.error.message, atMs } };
}
