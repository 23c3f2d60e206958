/**
 * AskJob: sends a job a user's command, which a full store refuses if it brings new data (store.S9).
 *
 * A purged job counts as missing, although its row may stay for minutes (job.TS2).
 * @module
 */
import { isPurged, JOB_KIND, label } from "../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../actors/job/messages.ts";
import type { AskOutcome } from "../../runtime/actor/behaviour.ts";
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

type System = Pick<ActorSystem, "ref" | "readAll">;

/** Rejects with a `Fault`. */
export async function askJob(
  system: System,
  id: ActorId,
  message: JobMessage,
): Promise<AskOutcome<JobReply>> {
  const outcome = await askWithinRoom(system, id, message);
  const isGone = outcome.kind === "replied" && outcome.reply.kind === "refused" &&
    isPurged(outcome.snapshot);
  return isGone ? { ...outcome, reply: { kind: "missing" } } : outcome;
}

async function askWithinRoom(
  system: System,
  id: ActorId,
  message: JobMessage,
): Promise<AskOutcome<JobReply>> {
  const job = system.ref<JobMessage, JobReply>(JOB_KIND, id);
  try {
    return await job.ask(message, { needsRoom: bringsData(message) });
  } catch (error) {
    if (message.kind !== "amend" || !(error instanceof Fault && error.code === "full")) throw error;
    // Handlers amend their own jobs, as BullMQ's processors do, and would fail if that were refused.
    const [stored] = await system.readAll([id], { indexOnly: true });
    if (!stored?.index.labels.includes(label.state("running"))) throw error;
    return await job.ask(message);
  }
}

function bringsData(message: JobMessage): boolean {
  switch (message.kind) {
    case "update":
      return (message.changes.payload ?? message.changes.tags) !== undefined;
    case "amend": {
      const { payload, status, checkpoint, log } = message.amendment;
      return (payload ?? status ?? checkpoint ?? log) !== undefined;
    }
    case "retry":
      return message.payload !== undefined;
    case "complete":
      return message.result !== "null";
    case "rerun":
    case "copy-history":
      return true;
    default:
      return false;
  }
}
