/**
 * NamedAdmission: gives a unique key to a job with an id of its own, in three commits (unique.Q8).
 *
 * Intuition: if this node dies after the first, the reservation runs out. If it dies after the second, the key finds the
 * job and releases it. A job that is stored too late for that gets the key again unless another has taken it. If its
 * submitter has gone, its outbox entry does that (actors/unique/late_job_driver.ts).
 * @module
 */
import { decodeJob, JOB_KIND } from "../../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { draftOfChildNews } from "../../../actors/job/waits/outbox.ts";
import type { OutboxMessage } from "../../../actors/outbox/outbox.ts";
import {
  UNIQUE_KEY_KIND,
  uniqueKeyId,
  type UniqueKeyMessage,
  type UniqueKeyReply,
} from "../../../actors/unique/behaviour.ts";
import type { KeyHolder } from "../../../actors/unique/dedup_rule.ts";
import { isStranded, noAnswer, reclaimKey } from "../../../actors/unique/late_job_driver.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { NewActor } from "../../../runtime/system/actor_system.ts";
import { recordOfState } from "../record.ts";
import type { SubmitOutcome } from "../service.ts";
import { freeId } from "./free_id.ts";
import type { SubmissionDeps } from "./needs.ts";
import { askForKey, type SharedKeyState } from "./shared_key.ts";

/** By then the key has found the job or dropped its reservation, ms. */
const LATE_AFTER_MS = 10_000;

/** The id that a submission with a unique key asks for. */
export interface OwnId {
  readonly id: ActorId;
  /** A repetition, which must find the job that it has made itself (submit.U2). */
  readonly mayBeDeleted: boolean;
  /** As in `Naming`. */
  readonly triedAtMs?: number | undefined;
  /** Stores the job as one that waits for its key, in one batch with `entry`. */
  readonly insert: (spec: JobSpec, entry: NewActor) => Promise<SubmitOutcome>;
  /** The outcome if another job has the id. */
  readonly taken: () => Promise<SubmitOutcome>;
}

/** `outrun` and `busy`: look at the key again. Rejects with `Fault`. */
export async function admitNamed(
  deps: SubmissionDeps,
  { hash, spec, own }: { readonly hash: string; readonly spec: JobSpec; readonly own: OwnId },
  { found, holder }: { readonly found: SharedKeyState; readonly holder: Omit<KeyHolder, "jobId"> },
): Promise<SubmitOutcome | "outrun" | "busy"> {
  const { system, clock, ids, queues } = deps;
  const { id } = own;
  const late = { id, uniqueKey: spec.uniqueKey! };
  const isFree = !own.mayBeDeleted && await freeId(deps, id, own.triedAtMs);
  if (!isFree && !await isStranded(system, late)) return await own.taken();
  // The job that it was to follow has ended since the key was read, and left it its id.
  if (isFree && holder.after === id) return "outrun";
  const nowMs = clock.wallMs();
  const key = system.ref<UniqueKeyMessage, UniqueKeyReply>(UNIQUE_KEY_KIND, uniqueKeyId(hash));
  const claim = ids.next(nowMs);
  const named = { ...holder, jobId: id, claim };
  const reserved = await askForKey(deps, { hash, found }, {
    kind: "readmit",
    ...found.read,
    holder: { ...named, stage: "reserved", reservedAtMs: nowMs },
  });
  if (reserved.kind !== "replied") return reserved.kind === "missing" ? "outrun" : "busy";
  if (reserved.reply.kind !== "admitted") return "outrun";
  if (!isFree) await keepStranded(deps, id);
  const entry = draftOfChildNews({ from: id, nowMs: nowMs + LATE_AFTER_MS }, { late: id });
  const outcome = isFree ? await own.insert(spec, entry) : await own.taken();
  if (isFree && outcome.kind !== "accepted") return outcome;
  const stored = await key.ask({ kind: "stored", claim });
  if (stored.kind !== "replied" && stored.kind !== "missing") throw noAnswer(stored.kind);
  const isLate = stored.kind === "missing" || stored.reply.kind !== "admitted";
  let reclaimed = isLate ? "outrun" : "held";
  while (reclaimed === "outrun") reclaimed = await reclaimKey(system, late, named);
  if (reclaimed === "lost" && await withdraw(deps, id)) return "outrun";
  if (isFree) system.ref<OutboxMessage, never>(entry.kind, entry.id).tell({ kind: "told" });
  if (outcome.kind !== "accepted" || holder.after !== undefined) return outcome;
  const released = { ...outcome.record.job, waiting: null };
  const place = { id, version: outcome.record.version, shard: system.shardOf(id) };
  return { kind: "accepted", record: recordOfState(released, place, { nowMs, queues }) };
}

/** Calls off the deletion of such a job, or rejects if that has begun (unique.Q12). */
async function keepStranded({ system }: SubmissionDeps, id: ActorId): Promise<void> {
  const asked = await system.ref<JobMessage, JobReply>(JOB_KIND, id)
    .ask({ kind: "adopted", reindex: true });
  if (asked.kind !== "replied") throw noAnswer(asked.kind);
  if (decodeJob(asked.snapshot).state === "cancelled") throw noAnswer("cancelled");
}

/** Deletes a job that has lost its reservation. False: it has started, so the key had released it before. */
async function withdraw({ system }: SubmissionDeps, id: ActorId): Promise<boolean> {
  const job = system.ref<JobMessage, JobReply>(JOB_KIND, id);
  const revoked = await job.ask({ kind: "revoke" });
  if (revoked.kind === "missing") return false;
  if (revoked.kind !== "replied") throw noAnswer(revoked.kind);
  if (decodeJob(revoked.snapshot).startedAtMs !== null) return false;
  await job.ask({ kind: "purge" });
  return true;
}
