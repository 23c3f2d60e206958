/**
 * UndoneChild: a child is not retried by itself once its parent, or an ancestor that has ended with that, has undone the steps that it may be built on.
 * @module
 */
import { isChildId, isUndoId } from "../../actors/job/submitting/child_ids.ts";
import { hasUndoneChild } from "../../actors/job/waits/undo.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobState } from "../../actors/job/state.ts";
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
  const job = isChildId(id) && isJobId(id) ? ownJob(await system.read(id), onBehalfOf) : undefined;
  const undoer = job && await topmostUndoer(system, id, job);
  if (job === undefined || undoer === undefined) return undefined;
  const isParent = undoer === job.spec.submittedBy;
  const text = (who: string, whom: string) =>
    `${who} has undone steps that it may be built on: retry ${whom}, which calls its children anew`;
  return {
    kind: "refused",
    state: job.state,
    why: isParent
      ? text(`its parent ${undoer}`, "the parent")
      : text(`its ancestor ${undoer}`, `the job ${undoer}`),
    general: isParent ? text("its parent", "the parent") : text("an ancestor", "that ancestor"),
  };
}

async function topmostUndoer(
  system: Pick<ActorSystem, "read">,
  id: string,
  { spec: { submittedBy: parentId }, createdAtMs }: JobState,
): Promise<string | undefined> {
  if (!isChildId(id) || isUndoId(id) || parentId === undefined) return undefined;
  const parent = ownJob(await system.read(actorId(parentId)), {});
  if (parent === undefined) return undefined;
  const hasEnded = parent.state === "failed" || parent.state === "cancelled";
  return (hasEnded ? await topmostUndoer(system, parentId, parent) : undefined) ??
    (hasUndoneChild(parent, id, createdAtMs) ? parentId : undefined);
}
