/**
 * InOrder: retries one job so that it keeps the order of its flows.
 * @module
 */
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import { actorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { CommandOutcome } from "../requests.ts";
import { flowsToAwait, type FlowWait, holdDependents } from "./upfront_order.ts";
import { FLOW_WARNINGS } from "./warnings.ts";

/** `upfront`: the job is in upfront flows. `follows`: in its ordinary flow, a parent runs again with it. */
export type FlowOrder = "upfront" | "follows";

export interface InOrderDeps {
  readonly system: Pick<ActorSystem, "read" | "readAll" | "ref">;
}

/** For a job that is retried by itself. */
export function orderOf(job: JobState | undefined): FlowOrder | undefined {
  return job?.upfront && "upfront";
}

/** Rejects with `Fault` only if `retry` does, or before it is called. */
export async function retryInOrder(
  deps: InOrderDeps,
  { id: named, order }: { readonly id: string; readonly order: FlowOrder | undefined },
  retry: (terms: FlowWait) => Promise<CommandOutcome>,
): Promise<CommandOutcome> {
  if (order === undefined) return await retry({});
  if (order === "follows") return await retry({ awaits: "parents" });
  const [{ system }, id] = [deps, actorId(named)];
  const job = ownJob(await system.read(id), {});
  const outcome = await retry(job ? await flowsToAwait(system, { id, job }) : {});
  if (outcome.kind !== "done" || job?.state !== "completed") return outcome;
  try {
    await holdDependents(system, { ...outcome.record, id });
    return outcome;
  } catch (error) {
    reportIfBug(error);
    const warnings = [...outcome.warnings ?? [], `the flow ${FLOW_WARNINGS.notHeld}`];
    return { ...outcome, warnings };
  }
}
