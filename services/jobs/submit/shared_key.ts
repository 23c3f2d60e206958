/**
 * SharedKey: reads who holds a unique, debounce or throttle key, for submissions and retries.
 * @module
 */
import { decodeJob, isOver, JOB_KIND } from "../../../actors/job/codec.ts";
import type { JobMessage, JobReply, OnBehalfOf } from "../../../actors/job/messages.ts";
import { isOwn } from "../../../actors/job/ownership.ts";
import { decodeUniqueKey, type ReadHolder, uniqueKeyId } from "../../../actors/unique/behaviour.ts";
import type { KeyHolder } from "../../../actors/unique/dedup_rule.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";

/** How long a request waits, in pauses, for a retry, or for the owner of a shard that moves or whose node died, ms. */
export const BUSY_MS_MAX = 5_000;
export const BUSY_PAUSE_MS = 100;
/** A retry that has taken the key, and hasn't reached its job after this time, is called off, ms. */
export const RETRY_WAIT_MS = 2_000;

/** Who holds the key, as read. */
export interface SharedKeyState {
  readonly exists: boolean;
  /** In whose place a job is admitted. */
  readonly read: ReadHolder;
  /** The job that has the key: the latest, or the one that this was to follow, if only that one is not over. */
  readonly holder: KeyHolder | null;
  readonly job: Snapshot | null;
}

export interface SharedKeyDeps {
  readonly system: Pick<ActorSystem, "create" | "read" | "ref">;
  readonly clock: Pick<Clock, "wallMs" | "after">;
}

interface KeyQuery {
  readonly hash: string;
  readonly onBehalfOf: OnBehalfOf;
}

/** `busy`: a retry has taken the key, and it isn't known yet whether its job will run. Rejects with `Fault`. */
export async function readSharedKey(
  { system, clock }: SharedKeyDeps,
  query: KeyQuery,
): Promise<SharedKeyState | "busy"> {
  const key = await storedKey(system, query);
  const { holder, job } = key;
  if (job === null || job.version !== holder?.retriedVersion || !isOver(job)) return key;
  if (Math.abs(clock.wallMs() - holder.dueAtMs) >= RETRY_WAIT_MS) {
    // The job gets a new version, to which that retry doesn't apply (unique.Q7).
    await system.ref<JobMessage, JobReply>(JOB_KIND, job.id).ask({
      kind: "adopted",
      reindex: true,
    });
  }
  return "busy";
}

/** The key as it is stored, even while a retry is under way. Changes nothing. */
export async function storedKey(
  system: Pick<ActorSystem, "read">,
  { hash, onBehalfOf }: KeyQuery,
): Promise<SharedKeyState> {
  const snapshot = await system.read(uniqueKeyId(hash));
  const exists = snapshot !== undefined;
  const holder = exists ? decodeUniqueKey(snapshot).holder : null;
  const read = { instead: holder?.jobId ?? null, insteadRetried: holder?.retriedVersion ?? null };
  if (holder === null) return { exists, read, holder, job: null };
  const readJob = async (id: string) => {
    const job = await system.read(actorId(id));
    return job !== undefined && isOwn(decodeJob(job), onBehalfOf) ? job : undefined; // (submit.U4)
  };
  const job = await readJob(holder.jobId);
  if (holder.after !== undefined && isOver(job)) {
    const before = await readJob(holder.after);
    if (before !== undefined && !isOver(before)) {
      return { exists, read, holder: { ...holder, jobId: holder.after }, job: before };
    }
  }
  return { exists, read, holder, job: job ?? null };
}
