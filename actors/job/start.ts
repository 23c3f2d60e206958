/**
 * Start: how a due job becomes a running one, and how a waiting one shows that it is due.
 *
 * Intuition: a start is committed before the attempt is ordered (or soon after: provisional.ts), under a unique token;
 * reports with another token are outdated. A start may be committed a little ahead of its time (armed); the attempt then
 * waits in the executor for its due time.
 *
 * Invariants: job.J3. No attempt is ordered before `runAtMs`, none is recorded as started before it.
 * job.J4. A start that is refused changes nothing, so that its slot is free again.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { baseLane } from "../../runtime/snapshot.ts";
import type { AttemptOrder, StartingJob } from "../executor/port.ts";
import type { SubmissionScope } from "../continuation/submission.ts";
import { DONE, type JobStep, refused, transitionTo, unchanged } from "./step.ts";
import type { ExecutorPlace } from "./messages.ts";
import { laneOf } from "./stored/indexing.ts";
import { fenceOf, mayStartProvisionally } from "./provisional_start.ts";
import { budgetOf } from "./retry_policy.ts";
import { wasPostponed } from "../continuation/postponement.ts";
import type { AssignedWorker, JobState, RunningAttempt } from "./state.ts";
import { summaryOf } from "./waits/state.ts";
import { traceparentOf } from "../trace/job_trace.ts";

/** Whether a job has a worker: now; perhaps in a moment, when it is woken again; or not for the time being. */
export type WorkerAnswer = "ready" | "soon" | "none";

/** Tells whether a job in this state waits for its time or for a slot. */
export function isWaiting(state: JobState["state"]): boolean {
  return state === "pending" || state === "scheduled" || state === "retrying";
}

/** Tells whether no attempt of a job was ever ordered. */
export function isUntouched({ state, startedAtMs }: Pick<JobState, "state" | "startedAtMs">) {
  return (state === "scheduled" || state === "pending") && startedAtMs === null;
}

/**
 * `start`: a slot is reserved for the job at `executor`, by default this instance, in `lane`, by default its own.
 * `armAheadMs`: how far ahead of its time it may be committed. `hasHandler`: false if the executor lacks the job's.
 * `claimWorker` is asked last, and only for this instance. `beginByMs`: as in {@link AttemptOrder}.
 * `worker`: the remote worker that gets the attempt; then the node needs no handler.
 */
export function start(
  job: JobState,
  context: ReducerContext,
  {
    armAheadMs,
    executor = context,
    lane,
    provisional,
    hasHandler = true,
    claimWorker,
    beginByMs,
    worker: remote,
  }: {
    readonly armAheadMs: number;
    readonly executor?: ExecutorPlace;
    readonly lane?: string;
    readonly provisional?: true;
    readonly hasHandler?: boolean;
    readonly worker?: AssignedWorker;
    readonly beginByMs?: number | undefined;
    readonly claimWorker?: ((job: StartingJob) => WorkerAnswer) | undefined;
  },
): JobStep {
  if (!isWaiting(job.state)) return refused(job, `it is ${job.state}`);
  if (job.waiting === "key") return refused(job, "another job has its key"); // (job.J18)
  const { queue, concurrencyKey } = job.spec;
  if (lane !== undefined && baseLane(lane) !== laneOf(queue, concurrencyKey)) {
    return refused(job, "it waits in another line now"); // (job.J15)
  }
  if (job.runAtMs > context.nowMs + armAheadMs) return refused(job, "it is not due yet");
  if (remote !== undefined && job.waiting !== "handler") return refused(job, "it was changed");
  if (!hasHandler && remote === undefined) return inHandlerLane(job, context.nowMs);
  const starting = { jobId: context.id, name: job.spec.name, exclusive: isExclusive(job) };
  const worker = executor === context && remote === undefined ? claimWorker?.(starting) : undefined;
  if (worker === "soon") return refused(job, "its worker is starting");
  if (worker === "none") return inHandlerLane(job, context.nowMs);
  const running: RunningAttempt = {
    number: job.counted + 1,
    token: context.unique,
    node: executor.node,
    boot: executor.boot,
    startedAtMs: Math.max(context.nowMs, job.runAtMs),
    cancelling: false,
    ...(remote && { worker: remote }),
  };
  const isProvisional = provisional === true && context.mayBeProvisional === true &&
    executor === context && job.waiting === null && mayStartProvisionally(job);
  const fence = fenceOf(context, isProvisional);
  const step = transitionTo(
    job,
    {
      state: "running",
      running,
      startedAtMs: running.startedAtMs,
      waiting: null,
      progress: wasPostponed(job) ? job.progress : null,
    },
    {
      nowMs: context.nowMs,
      effects: [{
        kind: "run",
        boot: executor.boot,
        order: orderOf(job, running, { id: context.id, fence, beginByMs }),
        repeated: job.attempts.length > 0,
        ...(isProvisional && { provisional }),
        ...(remote && { worker: remote }),
        ...(remote && job.suspicion && { trialMs: job.suspicion.trialMs }),
      }],
    },
  );
  return isProvisional ? { ...step, provisional } : step;
}

/** The executor's order for this attempt; the dispatcher adds its steps. */
export function orderOf(
  job: JobState,
  running: RunningAttempt,
  { id, fence, beginByMs }: {
    readonly id: ActorId;
    readonly fence: number;
    readonly beginByMs: number | undefined;
  },
): Omit<AttemptOrder, "steps"> {
  const { spec } = job;
  const parent = traceparentOf(spec);
  return {
    key: { jobId: id, attempt: running.number, token: running.token },
    name: spec.name,
    payload: spec.payload,
    timeoutMs: spec.timeoutMs,
    notBeforeMs: job.runAtMs,
    scheduledForMs: spec.nominalAtMs ?? spec.runAtMs,
    ...budgetOf(job, running.number),
    fence,
    checkpoint: job.checkpoint,
    ...(job.waits?.checkpointFinal && { checkpointFinal: true }),
    exclusive: isExclusive(job),
    ...(beginByMs !== undefined && { beginByMs }),
    submitter: submitterOf(job),
    ...(spec.parents !== undefined && { parents: spec.parents }),
    ...(job.run !== undefined && { run: job.run }),
    ...(job.waits?.undoRounds && { idempotencyKey: `${id}#${roundOf(job)}` }),
    ...(job.waits !== undefined && { waitSummary: summaryOf(job.waits) }),
    ...(parent !== undefined && { trace: { parent, queue: spec.queue } }),
  };
}

function isExclusive({ spec }: JobState): boolean {
  return spec.delivery === "at-most-once";
}

/** The job's run, and how often it was retried in that after its steps were undone. */
function roundOf({ run = 1, waits }: JobState): string {
  return waits?.undoRounds === undefined ? `${run}` : `${run}.${waits.undoRounds}`;
}

/** Another run of the job gets other submission ids; another attempt of the same run gets the same. */
function submitterOf(job: JobState): SubmissionScope {
  const { queue, namespaces, limits } = job.spec;
  return {
    series: `${job.createdAtMs}.${job.run ?? 1}`,
    ...(job.waits?.undoRounds && { childSeries: `${job.createdAtMs}.${roundOf(job)}` }),
    queue,
    ...(namespaces !== undefined && { namespaces }),
    ...(limits !== undefined && { limits }),
  };
}

/** `overdue`: the job is due, but no slot was free; users see it as pending. */
export function overdue(job: JobState, context: ReducerContext): JobStep {
  const due = (job.state === "scheduled" || job.state === "retrying") &&
    job.runAtMs <= context.nowMs;
  return due ? transitionTo(job, { state: "pending" }, { nowMs: context.nowMs }) : unchanged(job);
}

/** Moves a due job to its handler's lane, where it keeps its due time and holds up no other job. */
function inHandlerLane(job: JobState, nowMs: number): JobStep {
  if (job.waiting === "handler") return unchanged(job);
  return transitionTo(job, { state: "pending", waiting: "handler" }, { nowMs });
}

/** `handler-known`: commits a job that waits for its handler as it is, which puts it into that handler's lane. */
export function handlerKnown(job: JobState): JobStep {
  if (job.waiting !== "handler") return unchanged(job);
  return { state: { ...job }, reply: DONE, effects: [] };
}
