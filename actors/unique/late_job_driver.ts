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
import type { KeyHolder } from "./dedup_rule.ts";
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
  const reclaimed = await reclaimKey(system, { id, uniqueKey: job.spec.uniqueKey }, {
    claim: `late ${job.createdAtMs}`,
  });
  if (reclaimed === "outrun") throw unsettled();
  if (reclaimed === "held") return;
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

/** A job with an id of its own, and the key that it was submitted with. */
interface NamedJob {
  readonly id: ActorId;
  readonly uniqueKey: string;
}

/** Gets a late job its key after all. `lost`: the key no longer names its id. `outrun`: try again. Rejects with `Fault`. */
export async function reclaimKey(
  system: Pick<ActorSystem, "read" | "ref">,
  named: NamedJob,
  /** What the key is to note anew of its holder. */
  terms: Partial<KeyHolder> & Required<Pick<KeyHolder, "claim">>,
): Promise<"held" | "lost" | "outrun"> {
  const keyId = uniqueKeyId(sharedKeyHash({ mode: "unique", key: named.uniqueKey }));
  const key = await system.read(keyId);
  const holder = key && decodeUniqueKey(key).holder;
  if (holder?.jobId !== named.id) return "lost";
  const isReserved = holder.stage === "reserved";
  // The key is going to release the job, or has done so, or somebody has ended it.
  if (!isReserved && (holder.stage ?? holder.after) !== undefined) return "held";
  if (!await isStranded(system, named)) return "held";
  const asked = await system.ref<UniqueKeyMessage, UniqueKeyReply>(UNIQUE_KEY_KIND, keyId).ask(
    isReserved ? { kind: "stored", claim: holder.claim! } : {
      kind: "readmit",
      ...readHolderOf(holder),
      holder: { ...holder, ...terms, stage: "stored" },
    },
  );
  if (asked.kind !== "replied") throw noAnswer(asked.kind);
  return asked.reply.kind === "admitted" ? "held" : "outrun";
}

/** Tells whether the job is stored, and still waits for that key. */
export async function isStranded(
  system: Pick<ActorSystem, "read">,
  { id, uniqueKey }: NamedJob,
): Promise<boolean> {
  const job = ownJob(await system.read(id), {});
  return job !== undefined && isBlockedBy(job, "unique-key") && job.finishedAtMs === null &&
    job.spec.uniqueKey === uniqueKey;
}

export function noAnswer(why: string): Fault {
  const message = `could not reach the unique key's record or its job: ${why}`;
  return new Fault("job.submit", "timeout", { message });
}

function unsettled(): Fault {
  const message = "a job without its unique key has changed, or can't be reached";
  return new Fault("job.submit", "overloaded", { message });
}
