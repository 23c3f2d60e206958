/**
 * MovedKey: a child or an undo works under the ordered or unique key of a caller. Once that caller no longer waits for
 * it, nothing would keep it apart from the key's next job, so it doesn't run again by itself.
 * Not here: an undo, which takes those keys again (actors/job/submitting/retried_undo.ts, unique_retry.ts).
 * @module
 */
import { isUndoId } from "../../actors/job/submitting/child_ids.ts";
import { isHeldParent } from "../../actors/job/waits/held_parent.ts";
import type { Subject } from "./going_on/fan_out.ts";
import type { Unmet } from "./requests.ts";
import type { Standings } from "./standing.ts";

const BESIDE = "it could run beside the next job of its caller's ordered or unique key";

/** For a job that is to run again before any of its ancestors does; undefined: it may. Rejects with `Fault`. */
export async function refusalOfMovedKey(
  standings: Standings,
  subject: Subject,
): Promise<Unmet | undefined> {
  const { id, job: { state, finishedAtMs, spec } } = subject;
  if (finishedAtMs === null || spec.callersTurns === undefined || isUndoId(id)) return undefined;
  const refusal = (way: string) => ({ kind: "refused", state, why: `${BESIDE}: ${way}` } as const);
  const waiter = await waiterOf(standings, subject);
  if (waiter === undefined) {
    return refusal("retry the parent, from the step that calls it if need be, or submit a new job");
  }
  if (!isHeldParent(waiter.job)) return undefined;
  return { ...refusal("its caller waits for its turn, and then retries it"), isTemporary: true };
}

/** The nearest unfinished ancestor, if that would take the job's outcome. */
async function waiterOf(standings: Standings, { id, job }: Subject): Promise<Subject | undefined> {
  const { standing, parent } = await standings.of(id, job);
  if (standing !== "awaited" && standing !== "cause") return undefined;
  return parent!.job.finishedAtMs === null ? parent : await waiterOf(standings, parent!);
}
