/**
 * DisplacedJob: deletes a delayed job whose unique key has gone to a new one (`unique.ifDelayed`).
 *
 * Invariant: submit.DJ1. The new job is stored first. So a fault in between lets both run, and never neither.
 * @module
 */
import { JOB_KIND } from "../../../actors/job/codec.ts";
import { lastActiveMs } from "../../../actors/job/commands/commands.ts";
import type { JobMessage, JobReply, OnBehalfOf } from "../../../actors/job/messages.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { delay } from "../../../runtime/async.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { SubmissionDeps } from "./needs.ts";
import { BUSY_MS_MAX, BUSY_PAUSE_MS } from "./shared_key.ts";

/** One that has started since it was read as `job` stays. */
export async function deleteDisplaced(
  { system, clock }: SubmissionDeps,
  { id, job, onBehalfOf }: { id: ActorId; job: JobState; onBehalfOf: OnBehalfOf },
): Promise<void> {
  const ref = system.ref<JobMessage, JobReply>(JOB_KIND, id);
  const ifQueuedBeforeMs = lastActiveMs(job) + 1;
  for (let waitedMs = 0; waitedMs < BUSY_MS_MAX; waitedMs += BUSY_PAUSE_MS) {
    const outcome = await ref.ask({ kind: "cancel", ifQueuedBeforeMs, onBehalfOf });
    if (outcome.kind === "replied" && outcome.reply.kind === "done") {
      await ref.ask({ kind: "purge", onBehalfOf });
    }
    if (outcome.kind !== "busy") return;
    await delay(BUSY_PAUSE_MS, { clock });
  }
}
