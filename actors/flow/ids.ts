/**
 * Ids of flows and their jobs: `order-7` is the actor `order-7@flow`, its jobs are `order-7/charge`.
 *
 * Intuition: the part before the `@` or `/` decides the shard, so a flow is in the shard of its jobs and commits with
 * them.
 * @module
 */
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { OnBehalfOf } from "../job/messages.ts";

/** The end of every flow's actor id; jobs' own ids must not end so. */
export const FLOW_ID_SUFFIX = "@flow";
/** Characters of a flow's id; the slash and the key take the rest of a job's id. */
export const FLOW_ID_CHARS_MAX = 99;

/** After an @ comes the time of a schedule's fire. */
const PATTERN =
  /^(?=.{1,99}$)[A-Za-z0-9._:~+=-]+(@(\d{4}-\d\d-\d\dT[\d:.]{8,12}Z|trigger-[A-Za-z0-9.:-]+))?$/;

/**
 * Tells whether `text` can be a flow's id: 1 to `FLOW_ID_CHARS_MAX` of `A-Z a-z 0-9 . _ : ~ + = -`, with an `@` if a
 * schedule created it.
 */
export function isFlowId(text: string): boolean {
  return PATTERN.test(text);
}

/** The actor of the flow `id`; throws `InvariantError` when it cannot be one. */
export function flowActorId(id: string): ActorId {
  return actorId(`${id}${FLOW_ID_SUFFIX}`);
}

/** The flow whose actor has this id. */
export function flowIdOf(actor: ActorId): string {
  return actor.slice(0, -FLOW_ID_SUFFIX.length);
}

/** The id of the flow's job `key`. */
export function flowJobId(flowId: string, key: string): ActorId {
  return actorId(`${flowId}/${key}`);
}

/** The id of the callback of a flow's `run`: no key begins with a tilde. */
export function callbackId(flowId: string, run: number): ActorId {
  return actorId(`${flowId}/~callback${run === 1 ? "" : `-${run}`}`);
}

/** The identity of a flow in messages to its jobs: jobs of an earlier flow with its id are older than it is. */
export function flowAsMaker(
  { id, createdAtMs }: { readonly id: ActorId; readonly createdAtMs: number },
): OnBehalfOf {
  return { maker: id, makerSinceMs: createdAtMs };
}
