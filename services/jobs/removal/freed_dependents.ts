/**
 * FreedDependents: warns if the cancellation of a single job frees its dependents, because the job is not kept.
 * @module
 */
import { type Reader, readFlow } from "../../../actors/flow/rerun_driver.ts";
import { NODE } from "../../../actors/flow/upfront/nodes.ts";
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import { actorId } from "../../../runtime/ids.ts";
import { placesOf } from "../in_flow/upfront_order.ts";
import type { CommandOutcome } from "../requests.ts";
import { REMOVAL_WARNINGS } from "./side_effects.ts";
import { isEnding } from "./surroundings.ts";

/** The outcome of a cancellation, with that warning. The job is cancelled by now, so a failed read only loses it. */
export async function withFreedDependents(
  system: Reader,
  outcome: CommandOutcome,
): Promise<CommandOutcome> {
  if (!("record" in outcome)) return outcome;
  const { id, job } = outcome.record;
  const isCancelled = isEnding(job) && (job.state === "cancelled" || job.state === "running");
  if (!isCancelled || job.spec.retention.failedMs > 0) return outcome;
  const places = await placesOf({ id: actorId(id), job }, (flowId) => readFlow(system, flowId))
    .catch(reportIfBug) ?? [];
  const frees = places.some(({ flow: { graph, nodes }, node }) =>
    graph.childrenOf(node).some(({ child, policy }) =>
      policy !== "ignore" && nodes[child] !== NODE.cancelled
    )
  );
  return frees ? { ...outcome, warnings: [REMOVAL_WARNINGS.notKept] } : outcome;
}
