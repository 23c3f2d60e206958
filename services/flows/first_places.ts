/**
 * FirstPlaces: gives a new flow's first jobs their places in their ordered keys, before the flow is acknowledged.
 *
 * Intuition: the flow does this by itself a moment later. Only a job's first place counts, so both may do it. The
 * jobs of an upfront flow join when it releases them (order.T6), so there the answer only waits for that.
 *
 * Invariant: flow.FP1. No later submission overtakes a job without parents of an acknowledged flow.
 * @module
 */
import { decodeFlow, FLOW_KIND } from "../../actors/flow/codec.ts";
import { flowActorId, flowJobId } from "../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply } from "../../actors/flow/messages.ts";
import type { FlowPlan } from "../../actors/flow/spec.ts";
import { isSettled, type NodeStatus } from "../../actors/flow/state.ts";
import { NODE } from "../../actors/flow/upfront/nodes.ts";
import { decodeJob } from "../../actors/job/codec.ts";
import { joinKeys } from "../../actors/order/join_driver.ts";
import { type IsOrdered, lacksPlace } from "../../actors/order/turns.ts";
import { delay } from "../../runtime/async.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import { AdvisedFault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { ATOMIC_INSERTS_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { FlowRecord } from "./service.ts";

export interface FirstPlacesDeps {
  readonly system: Pick<ActorSystem, "create" | "ref" | "readAll">;
  readonly clock: Pick<Clock, "after" | "wallMs">;
  readonly isOrdered: IsOrdered;
}

/** The pauses before the looks at an upfront flow, or at jobs that are being created, ms. */
const PAUSES_MS = [5, 10, 20, 40, 80, 160, 320, 640, 1_280, 1_280, 1_280];

const WITHOUT_PLACES = "the flow is stored, but some of its first jobs have no place in their " +
  "ordered keys yet. Before you submit jobs that must follow them, repeat the request with its " +
  "Idempotency-Key. If it has none, wait until those jobs have started";

/** (flow.FP1) Rejects with a `Fault` whose outcome is unknown, so that the client asks again. */
export async function takeFirstPlaces(
  deps: FirstPlacesDeps,
  { nodes, jobIds }: FlowPlan,
  { id, flow }: FlowRecord,
): Promise<void> {
  if (flow.state !== "running") return;
  const first = nodes.flatMap(({ job, key }, at) =>
    job.concurrencyKey !== null && job.keyOrigin !== "caller" && deps.isOrdered(job.queue) &&
      flow.spec.nodes[at]?.edges.length === 0 && !isSettled(flow.nodes[at] as NodeStatus)
      ? { key, at }
      : []
  );
  if (first.length === 0) return;
  const placing = jobIds === undefined
    ? haveJoined(deps, id, first.map(({ key }) => flowJobId(id, key)))
    : areReleased(deps, id, first.map(({ at }) => at));
  // The flow is stored, so a fault must not look like a refusal.
  if (await placing.catch(reportIfBug)) return;
  throw new AdvisedFault("flow.submit", "timeout", WITHOUT_PLACES);
}

async function areReleased(
  { system, clock }: FirstPlacesDeps,
  flowId: string,
  first: readonly number[],
): Promise<boolean> {
  for (const pauseMs of PAUSES_MS) {
    await delay(pauseMs, { clock });
    const [stored] = await system.readAll([flowActorId(flowId)]);
    // It has ended, and is deleted.
    if (!stored) return true;
    const { nodes } = decodeFlow(stored);
    if (first.every((at) => nodes[at] !== NODE.waiting && nodes[at] !== NODE.releasing)) {
      return true;
    }
  }
  return false;
}

async function haveJoined(
  deps: FirstPlacesDeps,
  flowId: string,
  ids: readonly ActorId[],
): Promise<boolean> {
  // The flow answers this when it has created the first jobs that can run. The others follow at once (flow.F4).
  await deps.system.ref<FlowMessage, FlowReply>(FLOW_KIND, flowActorId(flowId))
    .ask({ kind: "adopted" });
  for (let joined = 0, pauses = 0; joined < ids.length;) {
    const page = await deps.system.readAll(ids.slice(joined, joined + ATOMIC_INSERTS_MAX));
    // The later ones must not join before one that isn't held yet.
    const end = page.findIndex((stored) => !stored || lacksPlace(decodeJob(stored), deps));
    const placed = (end < 0 ? page : page.slice(0, end)) as Snapshot[];
    await joinKeys(deps, placed);
    joined += placed.length;
    if (placed.length > 0) {
      pauses = 0;
      continue;
    }
    const pauseMs = PAUSES_MS[pauses++];
    if (page[0] || pauseMs === undefined) return false;
    await delay(pauseMs, { clock: deps.clock });
  }
  return true;
}
