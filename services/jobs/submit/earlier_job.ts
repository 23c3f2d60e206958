/**
 * EarlierJob: finds out whether an earlier try of a submission may have created its job, which may be purged by now.
 *
 * Invariant: submit.EJ1. The job is read before its tombstones, so a purge in between hides nothing (job.TS1).
 * @module
 */
import { TOMBSTONE_KEPT_MS, tombstoneIds } from "../../../actors/job/tombstone.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { SubmissionDeps } from "./needs.ts";

/** The node that has created the job may have a clock that is ahead by so much, ms. */
const CLOCK_SLACK_MS = 30_000;

/**
 * `stored`: a job has got the id since the first try. `gone`: one had. `forgotten`: the first try is too long ago to tell.
 */
export type EarlierJob = "none" | "stored" | "gone" | "forgotten";

/** No earlier try was before `triedAtMs`. Rejects with `Fault`. */
export async function findEarlierJob(
  { system, clock }: Pick<SubmissionDeps, "system" | "clock">,
  id: ActorId,
  triedAtMs: number,
): Promise<EarlierJob> {
  const [job] = await system.readAll([id], { indexOnly: true });
  if (job !== undefined && job.createdAtMs >= triedAtMs) return "stored";
  const nowMs = clock.wallMs();
  const fromMs = Math.max(triedAtMs, nowMs - TOMBSTONE_KEPT_MS);
  const ids = tombstoneIds(id, fromMs, nowMs + CLOCK_SLACK_MS);
  if ((await system.readAll(ids, { indexOnly: true })).some(Boolean)) return "gone"; // (submit.EJ1)
  return clock.wallMs() - triedAtMs > TOMBSTONE_KEPT_MS ? "forgotten" : "none";
}
