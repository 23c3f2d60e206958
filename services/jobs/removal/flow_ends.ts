/**
 * FlowEnds: tells whether the cancellation of some jobs ends their ordinary flow, which until then keeps them from being
 * purged. Functions reject with `Fault`.
 * @module
 */
import { decodeFlow, FLOW_KIND } from "../../../actors/flow/codec.ts";
import { flowActorId, flowJobId } from "../../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply } from "../../../actors/flow/messages.ts";
import { Statuses } from "../../../actors/flow/statuses.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { refusalOfFlow } from "../purge.ts";

const CHECKS_MAX = 30;
/** A flow that gets this reads its open jobs, as after lost messages. */
const CHECK_JOBS: FlowMessage = { kind: "adopted" };

type System = Pick<ActorSystem, "read">;

/** Tells whether the flow has nothing left to run once the jobs that `isCancelled` have ended. */
export async function wouldEnd(
  system: System,
  flowId: string,
  isCancelled: (id: ActorId) => Promise<boolean>,
): Promise<boolean> {
  const stored = await system.read(flowActorId(flowId));
  if (stored?.kind !== FLOW_KIND) return true;
  const { nodes: text, graph } = decodeFlow(stored);
  const nodes = new Statuses(text, graph);
  for (const [node, { key }] of graph.nodes.entries()) {
    if (nodes.at(node) !== "o") continue;
    if (!await isCancelled(flowJobId(flowId, key))) return false;
    nodes.set(node, "x");
    nodes.skipBelow([node]);
  }
  return nodes.allSettled;
}

/**
 * A flow hears of a cancellation a moment after it. Returns those that still haven't ended after some checks.
 * It waits for their answers, and not for a timer, during which a test node would skip to its next due job.
 */
export async function awaitEnds(
  system: Pick<ActorSystem, "read" | "ref">,
  flowIds: Iterable<string>,
): Promise<ReadonlySet<string>> {
  const left = new Set(flowIds);
  for (let checks = 0; checks < CHECKS_MAX && left.size > 0; checks++) {
    for (const id of left) {
      if (await refusalOfFlow(system, id) === undefined) left.delete(id);
      else await system.ref<FlowMessage, FlowReply>(FLOW_KIND, flowActorId(id)).ask(CHECK_JOBS);
    }
  }
  return left;
}
