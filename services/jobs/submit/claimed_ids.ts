/**
 * ClaimedIds: ids that no job has yet, and that are somebody's all the same.
 *
 * Intuition: a flow makes its jobs when their time comes, and a job those that it submits when it completes; all of them
 * under ids that can be told beforehand. A new job of such an id would take their place. Where there is no such flow or
 * job, nothing speaks against the id.
 *
 * Not here: what no job's id may look like (job_ids.ts). Two who come at the same moment: then the flow's node fails, and
 * says why (actors/flow/state.ts).
 * @module
 */
import { decodeFlow, FLOW_KIND, readFlowJob } from "../../../actors/flow/codec.ts";
import { callbackId, flowActorId, isFlowId } from "../../../actors/flow/ids.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import { isScheduleId, scheduleActorId } from "../../../actors/schedule/ids.ts";
import { actorId } from "../../../runtime/ids.ts";
import { LOAD_IDS_MAX } from "../../../runtime/limits.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";

/** What is said of an id that is another's: not more. */
export const TAKEN_BY_OTHERS = "is already in use by another caller";

/** Ids that are made of keys: of idempotent jobs and flows, and of jobs that share a key. */
const OF_KEYS = /^(?:k[\w-]{43}(?:$|\/)|[udt][\w-]{43}@)/;
/** Ids of jobs that others submit (actors/job/submitting/ids.ts). */
const SUBMITTED = /^~[0-9a-f]{20}$/;

/**
 * Why who has `namespaces` may not choose the id, though it has the form of one; null: he may. Whoever has none may do
 * everything, and so also bring back a job under the id that it had.
 */
export function whyOfKeys(id: string, namespaces: readonly string[] | undefined): string | null {
  return namespaces !== undefined && OF_KEYS.test(id)
    ? "has a form that is reserved for ids generated from keys"
    : null;
}

/** Why a new job can't have the id: a flow, or a job that submits, makes it; null: nobody does. Rejects with a `Fault`. */
export async function whyClaimed(
  system: Pick<ActorSystem, "read">,
  id: string,
  namespaces: readonly string[] | null = null,
): Promise<string | null> {
  const slash = id.indexOf("/");
  const [owner, key] = [id.slice(0, slash), id.slice(slash + 1)];
  if (slash < 1) return null;
  const snapshot = isFlowId(owner) ? await system.read(flowActorId(owner)) : undefined;
  if (snapshot?.kind === FLOW_KIND) {
    const { spec, createdAtMs } = decodeFlow(snapshot);
    const job = id.startsWith(callbackId(owner, 1))
      ? spec.callback
      : spec.nodes.find((node) => node.key === key)?.job;
    if (job) {
      const { queue } = readFlowJob(job, { createdAtMs, nowMs: createdAtMs });
      return covers(namespaces, queue)
        ? `is reserved for a job of the flow ${owner}`
        : TAKEN_BY_OTHERS;
    }
  }
  if (!SUBMITTED.test(key)) return null;
  if (snapshot !== undefined || await isThere(system, owner)) {
    return "has a form that is reserved for jobs submitted by handlers";
  }
  return null;
}

/** Tells whether a job or a schedule has the id. */
async function isThere(system: Pick<ActorSystem, "read">, id: string): Promise<boolean> {
  const ids = [actorId(id), ...(isScheduleId(id) ? [scheduleActorId(id)] : [])];
  const found = await Promise.all(ids.map((one) => system.read(one)));
  return found.some((snapshot) => snapshot !== undefined);
}

/** The first of the ids that a job has; undefined: all are free. Rejects with a `Fault`. */
export async function firstTakenId(
  system: Pick<ActorSystem, "readAll">,
  ids: readonly string[],
): Promise<string | undefined> {
  for (let at = 0; at < ids.length; at += LOAD_IDS_MAX) {
    const found = await system.readAll(ids.slice(at, at + LOAD_IDS_MAX).map(actorId), {
      indexOnly: true,
    });
    const taken = found.find((snapshot) => snapshot !== undefined);
    if (taken !== undefined) return taken.id;
  }
  return undefined;
}
