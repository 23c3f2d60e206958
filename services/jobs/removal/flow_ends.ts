/**
 * FlowEnds: tells whether the cancellation of some jobs ends their ordinary flow, which until then keeps them from being
 * purged. Functions reject with `Fault`.
 * @module
 */
import { decodeFlow, FLOW_KIND } from "../../../actors/flow/codec.ts";
import { flowActorId, flowJobId } from "../../../actors/flow/ids.ts";
import { Statuses } from "../../../actors/flow/statuses.ts";
import { delay } from "../../../runtime/async.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { refusalOfFlow } from "../purge.ts";

/** The pauses between the reads of flows that are about to end, ms. */
const PAUSES_MS = [0, 10, 40, 150, 400, 1_400];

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

/** A flow hears of a cancellation a moment after it. Returns those that still haven't ended after about two seconds. */
export async function awaitEnds(
  { system, clock }: { readonly system: System; readonly clock: Pick<Clock, "after"> },
  flowIds: Iterable<string>,
): Promise<ReadonlySet<string>> {
  const left = new Set(flowIds);
  for (const pauseMs of PAUSES_MS) {
    if (pauseMs > 0 && left.size > 0) await delay(pauseMs, { clock });
    for (const id of left) if (await refusalOfFlow(system, id) === undefined) left.delete(id);
  }
  return left;
}
