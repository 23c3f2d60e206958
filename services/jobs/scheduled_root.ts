/**
 * ScheduledRoot: the schedule's job that a child belongs to, whose `overlap` the child's retry must keep too (job.SO1).
 * @module
 */
import { ownJob } from "../../actors/job/ownership.ts";
import { isChildId } from "../../actors/job/submitting/child_ids.ts";
import { isWindingDown } from "../../actors/job/waits/winding_down.ts";
import { type ActorId, isActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { heldHashOf } from "./submit/unique_ids.ts";

/**
 * None while that job is at work, or if the child takes a unique key back: another run may then wait for that key, and
 * so for the child. Rejects with `Fault`.
 */
export async function readScheduledRoot(
  system: Pick<ActorSystem, "read">,
  child: string,
): Promise<{ readonly scheduledRoot?: ActorId }> {
  if (!isChildId(child) || !isActorId(child)) return {};
  let [id, job] = [child, ownJob(await system.read(child), {})];
  if (job === undefined || heldHashOf(id, job.spec) !== undefined) return {};
  while (isChildId(id) && job?.spec.submittedBy !== undefined) {
    id = job.spec.submittedBy;
    job = ownJob(await system.read(id), {});
  }
  if (job?.spec.scheduleId === undefined) return {};
  const isAtWork = job.finishedAtMs === null ? !job.awaitsSchedule : isWindingDown(job);
  return isAtWork ? {} : { scheduledRoot: id };
}
