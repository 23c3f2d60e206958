/**
 * UndoneChild: a child is not retried by itself once its parent has undone the steps that it may be built on.
 * @module
 */
import { isChildId, isUndoId } from "../../actors/job/submitting/child_ids.ts";
import { hasUndoneChild } from "../../actors/job/waits/undo.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import { actorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { RequestedBy, Unmet } from "./requests.ts";
import { isJobId } from "./submit/job_ids.ts";

/** Undefined: the job is no such child. */
export async function refusalOfUndoneChild(
  system: Pick<ActorSystem, "read">,
  id: string,
  { onBehalfOf = {} }: RequestedBy,
): Promise<Unmet | undefined> {
  if (!isChildId(id) || isUndoId(id) || !isJobId(id)) return undefined;
  const child = ownJob(await system.read(id), onBehalfOf);
  const parentId = child?.spec.submittedBy;
  if (child === undefined || parentId === undefined) return undefined;
  const parent = ownJob(await system.read(actorId(parentId)), {});
  if (parent === undefined || !hasUndoneChild(parent, id, child.createdAtMs)) return undefined;
  const why = "has undone steps that it may be built on: retry the parent, which gets new children";
  const general = `its parent ${why}`;
  return { kind: "refused", state: child.state, why: `its parent ${parentId} ${why}`, general };
}
