/**
 * SuccessorDriver: gives the unread signals of a finished job to a new job of its unique key.
 *
 * Intuition: the job's outbox entry does this, and so does any sender who finds the job passing on its signals. The key
 * admits only one of them in the job's place. The successor may be deleted before the job has heard of it, so it comes
 * with a receipt. A job that keeps its signals has none until the key's next submission, whose job is admitted with
 * them, with such a receipt, and with an outbox entry that tells the keeper.
 *
 * Invariant: unique.Q10. A job's successor is created once, with all of its signals, before any other job gets the key.
 * @module
 */
import { Fault } from "../../runtime/fault.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { JOB_KIND } from "../job/codec.ts";
import {
  decodeReceipt,
  draftOfReceipt,
  itemIdOf,
  receiptId,
} from "../job/collect/receipts_driver.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import { ownJob } from "../job/ownership.ts";
import type { JobState } from "../job/state.ts";
import { decodeBody } from "../job/stored/body.ts";
import { RELAYED_KEPT_MIN_MS } from "../job/submitting/relay.ts";
import {
  type FirstSignals,
  isPassingOn,
  keepsSignals,
  owesSignals,
  unreadByKey,
} from "../job/waits/key_signal_state.ts";
import { draftOfChildNews } from "../job/waits/outbox.ts";
import { isWindingDown } from "../job/waits/winding_down.ts";
import {
  decodeUniqueKey,
  type ReadHolder,
  readHolderOf,
  UNIQUE_KEY_KIND,
  uniqueKeyId,
  type UniqueKeyMessage,
  type UniqueKeyReply,
} from "./behaviour.ts";
import { behind, holderOfSignals } from "./dedup_rule.ts";

type System = Pick<ActorSystem, "read" | "ref">;

type PassedOn = Extract<JobMessage, { readonly kind: "passed-on" }>;

/** What a key admits its next job with, if its last one keeps signals. */
export interface Bequest {
  readonly signals: FirstSignals;
  readonly receipts: readonly Omit<Draft, "shard">[];
}

/**
 * Undefined unless the job `keeper` keeps signals, and is the holder that was `read`: a job that has followed it has got
 * them already. `jobId` must be named after the key. (unique.Q10)
 */
export function bequestOf(
  { job: keeper, read }: { readonly job: Snapshot | null; readonly read: ReadHolder },
  { jobId, nowMs }: { readonly jobId: ActorId; readonly nowMs: number },
): Bequest | undefined {
  const job = ownJob(keeper ?? undefined, {});
  if (job === undefined || !keepsSignals(job) || read.instead !== keeper!.id) return undefined;
  const { keptAs, submission, submittedAtMs } = job.keySignals!;
  const kept = {
    id: receiptOf(keptAs!),
    nowMs,
    keptMs: RELAYED_KEPT_MIN_MS,
    queue: job.spec.queue,
  };
  return {
    signals: {
      mailbox: unreadByKey(job),
      keySignals: { count: 0, recent: "", submission, submittedAtMs, predecessor: keeper!.id },
    },
    receipts: [
      draftOfReceipt({ jobId }, kept),
      draftOfChildNews({ from: jobId, nowMs }, { passOn: keeper!.id }),
    ],
  };
}

/**
 * Creates the successor of a job that is passing on its signals, and tells a job that keeps them if they have gone to
 * another one. Rejects with a `Fault` if it has to be repeated.
 */
export async function passOnSignals(system: System, id: ActorId, nowMs: number): Promise<void> {
  const job = ownJob(await system.read(id), {});
  if (job === undefined || !owesSignals(job)) return;
  const news = isPassingOn(job)
    ? await createSuccessor(system, { id, job }, nowMs)
    : await newsForKeeper(system, id, job.keySignals!.keptAs!);
  if (news === undefined) return;
  const told = await system.ref<JobMessage, JobReply>(JOB_KIND, id).ask(news);
  if (told.kind !== "replied" && told.kind !== "missing") throw unreached(told.kind);
}

async function createSuccessor(
  system: System,
  { id, job }: { readonly id: ActorId; readonly job: JobState },
  nowMs: number,
): Promise<PassedOn> {
  const successor = job.keySignals!.successor!;
  let outcome;
  do outcome = await admitSuccessor(system, { id, job, successor }, nowMs); while (
    outcome === "outrun"
  );
  return { kind: "passed-on", successor, ...(outcome === "lost" && { isLost: true }) };
}

/** Undefined: the key has had no submission yet. */
async function newsForKeeper(
  system: System,
  id: ActorId,
  keptAs: ActorId,
): Promise<PassedOn | undefined> {
  const key = await system.read(uniqueKeyId(id.slice(0, id.indexOf("@"))));
  // After the key, so that whoever has changed that has left the receipt.
  const receipt = await system.read(receiptOf(keptAs));
  if (receipt !== undefined) {
    return { kind: "passed-on", keptAs, successor: actorId(decodeReceipt(receipt).jobId) };
  }
  if (key !== undefined && decodeUniqueKey(key).holder?.jobId === id) return undefined;
  return { kind: "passed-on", keptAs, successor: keptAs, isLost: true };
}

/** `name` is that of a successor, or a job's `keptAs`. */
function receiptOf(name: ActorId): ActorId {
  return receiptId(name.slice(0, name.indexOf("@")), itemIdOf(`successor ${name}`));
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
  const receipt = receiptOf(successor);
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
      holder: {
        ...holderOfSignals(successor, { dueAtMs: spec.runAtMs, nowMs }),
        ...behind({ holder, job, isStopping: isWindingDown(job) }, nowMs),
      },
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
