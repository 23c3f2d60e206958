/**
 * FreeId: a job that is past its retention gives up its id to a new one, without waiting for the next sweep.
 *
 * Invariant: submit.F1. The job's owner decides, so a job that has taken the id meanwhile is never deleted.
 * submit.F2. The new job gets another time of creation, because that tells its children's ids from those of the old one.
 * submit.F3. A job that keeps its id for its first try (job.TS2) gives it up to the next first try, but that is refused
 * as one to be sent again. Nobody waits for the answer to a late one, so only a new call comes back.
 * @module
 */
import { JOB_KIND, mayKeepId, PURGED_EXPIRE_AT_MS } from "../../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import { delay } from "../../../runtime/async.ts";
import { AdvisedFault } from "../../../runtime/fault.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { sweepPurged } from "../purge.ts";
import type { SubmissionDeps } from "./needs.ts";

/** The owner of a job is asked if its retention ends within this time, because clocks differ, ms. */
const CLOCK_SLACK_MS = 10_000;
/** Another node's sweep may be deleting the same row: how often to look again, and after how long, ms. */
const LOOKS_MAX = 10;
const PAUSE_MS = 20;

const MAY_BE_LATE = "a retried request has just had a job with this id or idempotency key, and " +
  "this may be its delayed original, so nothing was accepted. If it is a new submission, send it again";

/** Tells whether the id is free now. `triedAtMs`: as in `Naming`. Rejects with `Fault`. */
export async function freeId(
  { system, clock }: SubmissionDeps,
  id: ActorId,
  triedAtMs?: number,
): Promise<boolean> {
  for (let looks = 0; looks < LOOKS_MAX; looks++) {
    const [found] = await system.readAll([id], { indexOnly: true });
    if (found === undefined) return true;
    const { expireAtMs } = found.index;
    if (found.kind !== JOB_KIND || expireAtMs === null) return false;
    if (expireAtMs === PURGED_EXPIRE_AT_MS) {
      if (looks > 0) await delay(PAUSE_MS, { clock });
    } else {
      const keepsId = mayKeepId(found);
      if (keepsId && found.createdAtMs >= (triedAtMs ?? Infinity)) return false;
      if (!keepsId && expireAtMs > clock.wallMs() + CLOCK_SLACK_MS) return false;
      const asked = await system.ref<JobMessage, JobReply>(JOB_KIND, id)
        .ask({ kind: "purge", ifPastRetention: true }); // (submit.F1)
      const isKept = asked.kind === "replied" &&
        asked.snapshot.index.expireAtMs !== PURGED_EXPIRE_AT_MS;
      if (isKept) return false;
      if (keepsId && triedAtMs === undefined && expireAtMs > clock.wallMs()) {
        throw new AdvisedFault("job.submit", "overloaded", MAY_BE_LATE); // (submit.F3)
      }
    }
    if (found.createdAtMs === clock.wallMs()) await delay(1, { clock }); // (submit.F2)
    await sweepPurged(system);
  }
  return false;
}
