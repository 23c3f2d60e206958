/**
 * Run: the job or flow that one fire of a schedule creates.
 *
 * Both are named after schedule and nominal time. The flow `nightly@2027-01-01T02:00:00Z` is the actor of that name and
 * `@flow`, its jobs are `nightly@2027-01-01T02:00:00Z/extract`.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import { draftCountOf, draftsOfJob } from "../../deadline/job_drafts.ts";
import { draftOfFlow } from "../../flow/codec.ts";
import { FLOW_ID_SUFFIX, flowActorId, flowIdOf } from "../../flow/ids.ts";
import { jobsOfPlan, withJobs } from "../../flow/spec.ts";
import type { JobTemplate, SlaSpec } from "../../job/spec.ts";
import type { BeginTrace } from "../../job/job_trace.ts";
import { fireId } from "../ids.ts";
import { modulo } from "../recurrence/rrule/calendar.ts";
import { DAY_MS, firstInstantOf, timeZone } from "../recurrence/zone.ts";
import type { ScheduleSpec } from "../spec.ts";
import type { WaitingFire } from "../state.ts";

/** Characters of the id of a schedule that creates flows: the remaining part of a flow's id. */
export const FLOW_SCHEDULE_ID_CHARS_MAX = 60;

/** The actor that the fire of a nominal time creates. */
export function runId(
  { flow }: Pick<ScheduleSpec, "flow">,
  scheduleId: string,
  nominalAtMs: number,
): ActorId {
  const id = fireId(scheduleId, nominalAtMs);
  return flow === undefined ? id : flowActorId(id);
}

/** The run's id for users: a job's or a flow's. */
export function namedRun(
  id: string,
): { readonly jobId: string | null; readonly flowId?: string } {
  return isFlowRun(id) ? { jobId: null, flowId: flowIdOf(id as ActorId) } : { jobId: id };
}

/** Tells whether the run is a flow. */
export function isFlowRun(id: string): boolean {
  return id.endsWith(FLOW_ID_SUFFIX);
}

/** The jobs that its fires create. */
export function jobsOf({ job, flow }: ScheduleSpec): readonly JobTemplate[] {
  return flow === undefined ? [job] : jobsOfPlan(flow).map((planned) => planned.job);
}

/** `spec` with every job changed. */
export function withEachJob(
  spec: ScheduleSpec,
  change: (job: JobTemplate) => JobTemplate,
): ScheduleSpec {
  const { job, flow } = spec;
  return { ...spec, job: change(job), ...(flow && { flow: withJobs(flow, change) }) };
}

/** How many actors {@link draftsOfRun} returns. */
export function runDraftCount({ flow, job, succeedByMinute }: ScheduleSpec): 1 | 2 {
  if (flow !== undefined) return 1;
  return succeedByMinute === undefined ? draftCountOf(job) : 2;
}

/**
 * The drafts of a run. `observed`: its job notifies the schedule of its end, as flows always do. `belated`: it is a
 * backfill or a catch-up, whose deadlines count from now, because they may have passed before it existed.
 */
export function draftsOfRun(
  fire: WaitingFire,
  { id, scheduleId, spec, observed, belated = false, context, beginTrace }: {
    readonly id: ActorId;
    readonly scheduleId: string;
    readonly spec: ScheduleSpec;
    readonly observed: boolean;
    readonly belated?: boolean;
    readonly context: ReducerContext;
    readonly beginTrace?: BeginTrace | undefined;
  },
): readonly Omit<Draft, "shard">[] {
  const { job, flow, madeBy } = spec;
  const { nominalAtMs, dueAtMs } = fire;
  const { nowMs } = context;
  const { name, queue } = job;
  const trace = beginTrace?.({ operation: "fire", jobId: id, name, queue, cause: madeBy });
  const fromMs = belated ? Math.max(dueAtMs, nowMs) : dueAtMs;
  const succeedByMs = succeedByOf(spec, fire, fromMs);
  if (flow !== undefined) {
    const times = { nominalAtMs, dueAtMs, fromMs, succeedByMs };
    const plan = { ...flow, ...trace, scheduleId, fire: times };
    return [draftOfFlow(plan, { id: flowIdOf(id), nowMs })];
  }
  // Deadlines count from a job's time. A job without any keeps its place in the queue.
  const runAtMs = runDraftCount(spec) > 1 ? fromMs : dueAtMs;
  return draftsOfJob({
    ...job,
    sla: succeedByMs === null ? job.sla : withSuccessWithin(job.sla, succeedByMs - runAtMs),
    runAtMs,
    ...(runAtMs !== nominalAtMs && { nominalAtMs }),
    scheduleId,
    traceId: null,
    fingerprint: null,
    ...trace,
    ...(observed && { observer: context.id }),
  }, { id, nowMs });
}

/**
 * By when a run must have succeeded, ms; null: it has no such deadline. If that had passed by `fromMs`, the run gets
 * as much time from then on as a punctual one has.
 */
function succeedByOf(
  { succeedByMinute, timezone }: ScheduleSpec,
  { nominalAtMs, dueAtMs }: WaitingFire,
  fromMs: number,
): number | null {
  if (succeedByMinute === undefined) return null;
  const zone = timeZone(timezone);
  const localMs = zone.localOf(nominalAtMs);
  const byLocalMs = localMs + DAY_MS - modulo(localMs - succeedByMinute * 60_000, DAY_MS);
  const byMs = Math.max(dueAtMs, firstInstantOf(byLocalMs, zone));
  return byMs > fromMs ? byMs : fromMs + byMs - dueAtMs;
}

/** The job's own deadline for success, or this one, whichever is first. */
function withSuccessWithin(sla: SlaSpec, withinMs: number): SlaSpec {
  return { ...sla, succeedWithinMs: Math.min(withinMs, sla.succeedWithinMs ?? Infinity) };
}
