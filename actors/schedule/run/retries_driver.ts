/**
 * RetriesDriver: brings a retried job to its schedule's list (job.SO1), and releases it (schedule.H10).
 * @module
 */
import { unanswered } from "../../../runtime/actor/unanswered.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { decodeFlow } from "../../flow/codec.ts";
import { flowIdOf, flowJobId } from "../../flow/ids.ts";
import { NODE_STATES, type NodeStateName, type NodeStatus } from "../../flow/state.ts";
import { JOB_KIND } from "../../job/codec.ts";
import type { JobMessage, JobReply } from "../../job/messages.ts";
import { ownJob } from "../../job/ownership.ts";
import { draftOfRetried, type RetriedJob } from "../../job/waits/outbox.ts";
import { decodeSchedule, SCHEDULE_KIND } from "../codec.ts";
import { scheduleActorId, scheduleOfRun } from "../ids.ts";
import type { ScheduleMessage, ScheduleReply } from "../messages.ts";
import type { ScheduleState } from "../state.ts";
import { letsRetriesPass, runOfJob } from "./retries.ts";
import { isFlowRun } from "./run.ts";

/** When a job asks again that its schedule has refused, ms. */
const ASK_AGAIN_MS = 60_000;
const BUSY_STATES: readonly NodeStateName[] = ["active", "failed", "cancelled"];

type System = Pick<ActorSystem, "read" | "ref" | "create">;

/** Does nothing if the job no longer waits, or has got another time. Rejects if it has to be repeated. */
export async function listRetry(system: System, retried: RetriedJob, nowMs: number): Promise<void> {
  const { jobId, runAtMs } = retried;
  const job = ownJob(await system.read(jobId), {});
  if (!job?.awaitsSchedule || job.runAtMs !== runAtMs) return;
  const id = scheduleActorId(scheduleOfRun(job.awaitsSchedule));
  if (await readHoldingSchedule(system, id) === undefined) {
    if (await releaseRetry(system, jobId)) return;
    throw new Error(`the job ${jobId} didn't answer`);
  }
  const outcome = await system.ref<ScheduleMessage, ScheduleReply>(SCHEDULE_KIND, id)
    .ask({ kind: "retried", jobId, runId: runOfJob(job.awaitsSchedule) });
  if (outcome.kind !== "replied") throw new Error(`the schedule ${id} didn't answer`);
  if (outcome.reply.kind !== "refused") return;
  const later = draftOfRetried(retried, { nowMs: nowMs + ASK_AGAIN_MS });
  await system.create({ ...later, needsRoom: false });
}

/** The jobs of the open runs that keep a retry of the schedule's job `root` waiting. Rejects with `Fault`. */
export async function readJobsInTheWay(
  system: Pick<System, "read">,
  root: ActorId,
): Promise<ActorId[]> {
  const schedule = await readHoldingSchedule(system, scheduleActorId(scheduleOfRun(root)));
  if (schedule === undefined || schedule.open.includes(runOfJob(root))) return [];
  // The next fire ends them.
  if (schedule.spec.overlap === "cancel-previous" && schedule.state === "active") return [];
  const jobs = schedule.open.map(actorId).map(async (run) =>
    isFlowRun(run) ? await readBusyJobs(system, run) : [run]
  );
  return (await Promise.all(jobs)).flat();
}

/** Those of a flow that are active, or may be undoing. */
async function readBusyJobs(system: Pick<System, "read">, id: ActorId): Promise<ActorId[]> {
  const stored = await system.read(id);
  const flow = stored && ifReadable(() => decodeFlow(stored));
  return (flow?.spec.nodes ?? [])
    .filter((_, node) => BUSY_STATES.includes(NODE_STATES[flow!.nodes[node] as NodeStatus]))
    .map(({ key }) => flowJobId(flowIdOf(id), key));
}

/** Undefined: retries needn't wait for it. */
async function readHoldingSchedule(
  system: Pick<System, "read">,
  id: ActorId,
): Promise<ScheduleState | undefined> {
  const stored = await system.read(id);
  const schedule = stored && ifReadable(() => decodeSchedule(stored));
  return schedule && !letsRetriesPass(schedule) ? schedule : undefined;
}

/** Tells whether the job no longer waits. Rejects with `Fault`. */
export async function releaseRetry(system: Pick<System, "ref">, jobId: ActorId): Promise<boolean> {
  const outcome = await system.ref<JobMessage, JobReply>(JOB_KIND, jobId)
    .ask({ kind: "schedule-free" });
  return outcome.kind === "replied" || !["busy", "unknown"].includes(unanswered(outcome).kind);
}
