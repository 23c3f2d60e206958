/**
 * Repair: what a plain retry does beyond the job's own `retry`, for a job that its flow is about to retry.
 *
 * Intuition: only the flow knows when a job's turn has come, and only the job service can repair a fan-out. The flow
 * asks until it gets an answer, so a repair that breaks off is made up for.
 * @module
 */
import type { FlowRetry, FlowRetryOutcome } from "../../../actors/flow/messages.ts";
import { JOB_KIND } from "../../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { GoingOn } from "../going_on/going_on.ts";
import { Planner, type Stop } from "../going_on/planner.ts";
import type { RetryOptions } from "../requests.ts";

interface RepairDeps {
  readonly system: Pick<ActorSystem, "read" | "readAll" | "journal" | "ref">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly goingOn: Pick<GoingOn, "retry">;
}

/** Rejects with `Fault`. */
export async function repairForFlow(
  { system, clock, goingOn }: RepairDeps,
  id: ActorId,
  { onBehalfOf = {}, by, atMs, parents }: FlowRetry,
): Promise<FlowRetryOutcome> {
  const job = ownJob(await system.read(id), onBehalfOf);
  if (job?.waits === undefined || job.state !== "failed" && job.state !== "cancelled") {
    return "left";
  }
  const terms = { ...by !== undefined && { by }, ...atMs !== undefined && { atMs } };
  const plan = await new Planner(system, { ...terms, nowMs: clock.wallMs() }).of({ id, job });
  if ("kind" in plan) {
    if (plan.kind !== "refused") return "left";
    // The flow finds the job as it is, and ends again.
    const log = [`the retry of its flow doesn't run this job: ${plan.why}`];
    await system.ref<JobMessage, JobReply>(JOB_KIND, id).ask({ kind: "amend", amendment: { log } });
    return "done";
  }
  const repair = async (stops: readonly Stop[], terms: RetryOptions) => {
    if (stops.length === 0) return "left";
    const outcome = await goingOn.retry({ stops }, terms);
    if (Array.isArray(outcome)) return "done";
    const isFinal = outcome.kind === "refused" ? !outcome.isTooEarly : outcome.kind === "missing";
    return isFinal ? "left" : undefined;
  };
  const stops = plan.stops.filter((stop) => plan.repaired.has(stop.id));
  if (await repair(stops.filter((stop) => stop.id !== id), terms) === undefined) return undefined;
  const own = stops.filter((stop) => stop.id === id);
  return await repair(own, { ...terms, ...parents !== undefined && { parents } });
}
