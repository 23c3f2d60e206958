/**
 * UniqueKeyDriver: performs the effects of unique keys: checks whether their jobs have ended, and sends messages to
 * them.
 *
 * Intuition: this driver has no state. An effect that fails is requested again.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { unreachable } from "../../runtime/fault.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { decodeJob, isOver } from "../job/codec.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import { isUndoId } from "../job/submitting/child_ids.ts";
import { owesSignals } from "../job/waits/key_signal_state.ts";
import { isWindingDown } from "../job/waits/winding_down.ts";
import type { UniqueKeyEffect, UniqueKeyMessage } from "./behaviour.ts";
import { firstStartMs } from "./dedup_rule.ts";
import { isAtWork, isNamedAfterKey, isOfKey } from "./names_driver.ts";

type Settle = (settled: MessageOutcome<JobReply>) => void;

export interface UniqueKeyDriverOptions {
  /** The committed snapshot of an actor. */
  readonly read: (id: ActorId) => Promise<Snapshot | undefined>;
  readonly send: (uniqueKey: ActorId, message: UniqueKeyMessage) => void;
  readonly sendToJob: (job: ActorId, message: JobMessage, settle: Settle) => void;
}

/** Performs the effects of unique keys. */
export function performUniqueKeys(
  { read, send, sendToJob }: UniqueKeyDriverOptions,
): (effect: UniqueKeyEffect, snapshot: Snapshot) => void {
  /** Undefined also if its id has gone to a job of another key. */
  async function readOwn(job: ActorId, hash: string): Promise<Snapshot | undefined> {
    const found = await read(job);
    return found && isOfKey(found, hash) ? found : undefined;
  }

  return (effect, { id }) => {
    const { jobId } = effect;
    const job = actorId(jobId);
    const hash = id.slice(0, id.indexOf("@"));
    const sendToOwn = (message: JobMessage, settle: Settle): void => {
      if (isNamedAfterKey(jobId, hash) || isUndoId(jobId)) return sendToJob(job, message, settle);
      readOwn(job, hash)
        .then((found) => found ? sendToJob(job, message, settle) : settle({ kind: "missing" }))
        .catch(reportIfBug);
    };
    switch (effect.kind) {
      case "look":
        return void readOwn(job, hash).then(async (found) => {
          if (effect.undo && isAtWork(await read(actorId(effect.undo)))) return; // (unique.Q13)
          const state = found && decodeJob(found);
          const startedAtMs = state && firstStartMs(state);
          const over = isOver(found) && !(state && (owesSignals(state) || isWindingDown(state))); // (unique.Q9)
          const started = typeof startedAtMs === "number" && { startedAtMs };
          const deleted = found === undefined && { isDeleted: true };
          const expireAtMs = found?.index.expireAtMs;
          const expiry = typeof expireAtMs === "number" && { expireAtMs };
          send(id, { kind: "looked", jobId, over, ...started, ...deleted, ...expiry });
        }).catch(reportIfBug);
      case "watch":
        return sendToOwn({ kind: "observe", observer: id }, (settled) => {
          // A job that refuses has ended, and so has a missing one. The others will report their end.
          const isRefused = settled.kind === "handled" && settled.reply?.kind === "refused";
          if (isRefused || settled.kind === "missing") send(id, { kind: "job-over", jobId });
        });
      case "free":
        return sendToOwn({ kind: "key-free" }, ({ kind }) => {
          if (kind === "handled" || kind === "missing") send(id, { kind: "freed", jobId });
        });
      default:
        return unreachable(effect);
    }
  };
}
