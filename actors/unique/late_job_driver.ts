/**
 * LateJobDriver: releases or deletes a job with an id of its own that was stored after its reservation had gone.
 *
 * Intuition: its submitter does that, unless it has died or given up. So the job is stored in one batch with an outbox
 * entry, which is due however late that is. If no other job has taken the key, submissions may have been answered with
 * this one, so it runs.
 *
 * Invariant: unique.Q12. The job is read before its key, and cancelled only in the version that was read. A repetition
 * that gets it the key gives it a new version before it is answered.
 * @module
 */
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { isBlockedBy } from "../job/blockers.ts";
import { JOB_KIND } from "../job/codec.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import { ownJob } from "../job/ownership.ts";
import {
  decodeUniqueKey,
  readHolderOf,
  UNIQUE_KEY_KIND,
  uniqueKeyId,
  type UniqueKeyMessage,
  type UniqueKeyReply,
} from "./behaviour.ts";
import { sharedKeyHash } from "./names_driver.ts";

/** Does nothing unless the job waits for a key that won't release it. Rejects with a `Fault` if it has to be repeated. */
export async function settleLateJob(
  system: Pick<ActorSystem, "read" | "ref">,
  id: ActorId,
): Promise<void> {
  const stored = await system.read(id);
  const job = ownJob(stored, {});
  if (job?.finishedAtMs !== null || !isBlockedBy(job, "unique-key")) return;
  if (job.spec.uniqueKey === undefined) return;
  const keyId = uniqueKeyId(sharedKeyHash({ mode: "unique", key: job.spec.uniqueKey }));
  const key = await system.read(keyId);
  const holder = key && decodeUniqueKey(key).holder;
  if (holder?.jobId === id) {
    // The key may have missed the job a moment ago, and be about to drop the reservation.
    if (holder.stage === "reserved") throw unsettled();
    if ((holder.stage ?? holder.after) !== undefined) return;
    const asked = await system.ref<UniqueKeyMessage, UniqueKeyReply>(UNIQUE_KEY_KIND, keyId).ask({
      kind: "readmit",
      ...readHolderOf(holder),
      holder: { ...holder, claim: `late ${job.createdAtMs}`, stage: "stored" },
    });
    if (asked.kind !== "replied" || asked.reply.kind !== "admitted") throw unsettled();
    return;
  }
  const ref = system.ref<JobMessage, JobReply>(JOB_KIND, id);
  const asked = await ref.ask({
    kind: "cancel",
    ifVersion: stored!.version, // (unique.Q12)
    // Another job may get the id, and the same version.
    ifQueuedBeforeMs: job.createdAtMs + 1,
  });
  if (asked.kind !== "replied" || asked.reply.kind !== "done") throw unsettled();
  await ref.ask({ kind: "purge" });
}

function unsettled(): Fault {
  const message = "a job without its unique key has changed, or can't be reached";
  return new Fault("job.submit", "overloaded", { message });
}
