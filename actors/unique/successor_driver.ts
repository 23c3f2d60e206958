/**
 * SuccessorDriver: gives the unread signals of a completed job to a new job of its unique key.
 *
 * Intuition: the job's outbox entry does this, and so does any sender who finds the job passing on its signals. The key
 * admits only one of them in the job's place. The successor may be deleted before the job has heard of it, so it comes
 * with a receipt.
 *
 * Invariant: unique.Q10. A job's successor is created once, with all of its signals, before any other job gets the key.
 * @module
 */
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { JOB_KIND } from "../job/codec.ts";
import { draftOfReceipt, itemIdOf, receiptId } from "../job/collect/receipts_driver.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import { ownJob } from "../job/ownership.ts";
import type { JobState } from "../job/state.ts";
import { decodeBody } from "../job/stored/body.ts";
import { RELAYED_KEPT_MIN_MS } from "../job/submitting/relay.ts";
import { isPassingOn, unreadByKey } from "../job/waits/key_signal_state.ts";
import {
  decodeUniqueKey,
  readHolderOf,
  UNIQUE_KEY_KIND,
  uniqueKeyId,
  type UniqueKeyMessage,
  type UniqueKeyReply,
} from "./behaviour.ts";
import { holderOfSignals } from "./dedup_rule.ts";

type System = Pick<ActorSystem, "read" | "ref">;

/** Does nothing unless the job is passing on its signals. Rejects with a `Fault` if it has to be repeated. */
export async function passOnSignals(system: System, id: ActorId, nowMs: number): Promise<void> {
  const job = ownJob(await system.read(id), {});
  if (job === undefined || !isPassingOn(job)) return;
  const successor = job.keySignals!.successor!;
  let outcome;
  do outcome = await admitSuccessor(system, { id, job, successor }, nowMs); while (
    outcome === "outrun"
  );
  const told = await system.ref<JobMessage, JobReply>(JOB_KIND, id)
    .ask({ kind: "passed-on", successor, ...(outcome === "lost" && { isLost: true }) });
  if (told.kind !== "replied" && told.kind !== "missing") throw unreached(told.kind);
}

/** `lost`: the key has another holder or none, as after the job was moved to another team's queue. (unique.Q10) */
async function admitSuccessor(
  system: System,
  { id, job, successor }: {
    readonly id: ActorId;
    readonly job: JobState;
    readonly successor: ActorId;
  },
  nowMs: number,
): Promise<"admitted" | "outrun" | "lost"> {
  const hash = id.slice(0, id.indexOf("@"));
  const receipt = receiptId(hash, itemIdOf(`successor ${successor}`));
  const key = await system.read(uniqueKeyId(hash));
  // After the key, so that whoever has changed that has left the receipt.
  if (await system.read(receipt) !== undefined) return "admitted";
  const holder = key && decodeUniqueKey(key).holder;
  if (holder?.jobId !== id) return "lost";
  const { submission, submittedAtMs } = job.keySignals!;
  const spec = { ...decodeBody(submission, submittedAtMs), runAtMs: nowMs };
  const kept = { id: receipt, nowMs, keptMs: RELAYED_KEPT_MIN_MS, queue: spec.queue };
  const asked = await system
    .ref<UniqueKeyMessage, UniqueKeyReply>(UNIQUE_KEY_KIND, uniqueKeyId(hash))
    .ask({
      kind: "admit",
      ...readHolderOf(holder),
      holder: holderOfSignals(successor, { dueAtMs: spec.runAtMs, nowMs }),
      spec,
      signals: {
        mailbox: unreadByKey(job),
        keySignals: { count: 0, recent: "", submission, submittedAtMs, predecessor: id },
      },
      receipts: [draftOfReceipt({ jobId: successor }, kept)],
    });
  if (asked.kind !== "replied") throw unreached(asked.kind);
  return asked.reply.kind === "admitted" ? "admitted" : "outrun";
}

/** No later signal was offered to anybody, so its sender may simply repeat it. */
function unreached(why: string): Fault {
  const message = `the unread signals of the key's last job can't be passed on now: ${why}`;
  return new Fault("job.submit", "overloaded", { message });
}
