/**
 * Start: how a due job becomes a running one, and how a waiting one shows that it is due.
 *
 * Intuition: a start is committed before the attempt is ordered, under a unique token;
 * reports with another token are outdated. A start may be committed a little ahead of its time (armed); the attempt then
 * waits in the executor for its due time.
 *
 * Invariants: job.J3. No attempt is ordered before `runAtMs`, none is recorded as started before it.
 * job.J23. Every attempt has a higher fence than all before it: the version that its start has made,
 * which leaps over those that the store may have lost (runtime/system/lost_versions.ts). An attempt's end makes a
 * version too, so only a first start has a fence below 3.
 * job.J4. A start that is refused changes nothing, so that its slot is free again.
 * @module
 */
import { isBlockedBy } from "./blockers.ts";
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Mutable } from "../../runtime/mutable.ts";
import { baseLane } from "../../runtime/snapshot.ts";
import type { AttemptOrder, StartingJob } from "./attempt/attempt.ts";
import type { SubmissionScope } from "./submitting/submission.ts";
import { DONE, type JobStep, refused, transitionTo, unchanged } from "./step.ts";
import type { ExecutorPlace, RefusedRetries, RunEffect } from "./messages.ts";
import { hasList } from "./collect/list.ts";
import { cancelAtMs } from "./deadlines/cancel_time.ts";
import { isHeld } from "./failure/hold.ts";
import { isKeptKeysLane, laneOf } from "./stored/indexing.ts";
import { budgetOf, hasHandlerRules } from "./retry_policy.ts";
import { wasPostponed } from "./attempt/postponement.ts";
import { type AssignedWorker, type JobState, lateFromMs, type RunningAttempt } from "./state.ts";
import { staleStatusOf } from "./status.ts";
import { firstRunOf, summaryOf } from "./waits/state.ts";
import { isInStepBackoff } from "./waits/step_backoff.ts";
import { jobKeyOf, keyPrefixOf, roundOf, stepKeysOf, textOf } from "./waits/step_keys.ts";
import { largeInputChars } from "./value_limit.ts";
import { traceparentOf } from "./job_trace.ts";

/** Whether a job has a sandbox: now; perhaps in a moment, when it is woken again; or not for the time being. */
export type SandboxAnswer = "ready" | "soon" | "none";

/** Tells whether a job in this state waits for its time or for a slot. */
export function isWaiting(state: JobState["state"]): boolean {
  return state === "pending" || state === "scheduled" || state === "retrying";
}

/** Tells whether a waiting job's next attempt is one of these retries. Only its handler knows how many a step has left. */
export function isRefusedRetry(job: JobState, retries: RefusedRetries = "none"): boolean {
  if (retries === "none") return false;
  if (isInStepBackoff(job)) return true;
  const isLast = job.counted + 1 >= job.maxAttempts;
  return job.counted > 0 ? retries !== "last" || isLast : retries === "risky" && isLast;
}

/** Tells whether no attempt of a job was ever ordered. */
export function isUntouched({ state, startedAtMs }: Pick<JobState, "state" | "startedAtMs">) {
  return (state === "scheduled" || state === "pending") && startedAtMs === null;
}

/** What a start needs of its node. */
export interface StartTerms {
  /** How far ahead of its time a start may be committed, ms. */
  readonly armAheadMs: number;
  /** Tells whether that node, by default this one, has a handler for such a job. */
  readonly hasHandler: (name: string, executor?: ExecutorPlace, isList?: boolean) => boolean;
  /** Tells whether the job's handler or tenant is paused. */
  readonly isPaused: (spec: JobState["spec"]) => boolean;
  /** Asks this node for a sandbox for a job that is about to start. It is asked last, and only for this instance. */
  readonly claimSandbox: (job: StartingJob) => SandboxAnswer;
}

/** The slot that is reserved for a job. */
interface Slot {
  /** Absent: this instance. */
  readonly executor?: ExecutorPlace | undefined;
  /** Absent: the job's own. */
  readonly lane?: string | undefined;
  /** The remote worker that gets the attempt; then the node needs no handler. */
  readonly worker?: AssignedWorker | undefined;
  /** As in `StartMessage`. */
  readonly hasOldLibrary?: true | undefined;
  /** As in {@link AttemptOrder}. */
  readonly beginByMs?: number | undefined;
}

/** `start`: a slot is reserved for the job. */
export function start(
  job: JobState,
  slot: Slot,
  context: ReducerContext,
  { armAheadMs, hasHandler, isPaused, claimSandbox }: StartTerms,
): JobStep {
  const { executor = context, lane, worker: remote, beginByMs } = slot;
  if (!isWaiting(job.state)) return refused(job, `it is ${job.state}`);
  if (isBlockedBy(job, "unique-key")) return refused(job, "another job has its key"); // (job.J18)
  if (isBlockedBy(job, "schedule")) return refused(job, "it waits for its schedule");
  const { queue, concurrencyKey } = job.spec;
  if (lane !== undefined && baseLane(lane) !== laneOf(queue, concurrencyKey)) {
    return refused(job, "it waits in another line now"); // (job.J15)
  }
  if (job.runAtMs > context.nowMs + armAheadMs) return refused(job, "it is not due yet");
  if (remote !== undefined && job.waiting !== "handler") return refused(job, "it was changed");
  if (remote !== undefined && job.waits?.otherStepsKey && !isKeptKeysLane(lane ?? "")) {
    // That worker was chosen for another lane. The commit puts the job into its own (worker.WP2).
    return transitionTo(job, { state: "pending" }, context);
  }
  const lacksHandler = remote === undefined &&
    !hasHandler(job.spec.name, slot.executor, hasList(job.spec));
  if (lacksHandler || isPaused(job.spec)) return inHandlerLane(job, context.nowMs);
  const sandbox = executor === context && remote === undefined
    ? claimSandbox({ jobId: context.id, name: job.spec.name, exclusive: isExclusive(job) })
    : undefined;
  if (sandbox === "soon") return refused(job, "its sandbox is starting");
  if (sandbox === "none") return inHandlerLane(job, context.nowMs);
  const running: Mutable<RunningAttempt> = {
    number: job.counted + 1,
    token: context.unique,
    node: executor.node,
    boot: executor.boot,
    startedAtMs: Math.max(context.nowMs, job.runAtMs),
    cancelling: false,
  };
  const started = withHistoryId(slot.hasOldLibrary ? job : takenOver(job), running.token);
  const run: Mutable<RunEffect> = {
    kind: "run",
    boot: executor.boot,
    order: orderOf(started, running, {
      id: context.id,
      fence: context.nextVersion, // (job.J23)
      beginByMs,
    }),
    repeated: job.attempts.length > 0,
  };
  if (remote !== undefined) {
    running.worker = run.worker = remote;
    if (job.suspicion) run.trialMs = job.suspicion.trialMs;
  }
  const progress = wasPostponed(job) || isHeld(job) ? job.progress : null;
  return transitionTo(
    started,
    { state: "running", running, startedAtMs: running.startedAtMs, waiting: null, progress },
    { nowMs: context.nowMs, effects: [run] },
  );
}

/** The job as today's library takes it over, perhaps from one of 0.10.0. */
export function takenOver(job: JobState): JobState {
  const { waits, attempts } = job;
  if (!waits?.rerun?.length || waits.oldRerunUntilMs !== undefined) return job;
  return { ...job, waits: { ...waits, oldRerunUntilMs: attempts.at(-1)?.finishedAtMs } };
}

function withHistoryId(job: JobState, id: string): JobState {
  const { waits, run = 1 } = job;
  if (waits === undefined || waits.history?.run === run) return job;
  return { ...job, waits: { ...waits, history: { run, id } } };
}

const NO_STEPS: AttemptOrder["steps"] = [];

/** The executor's order for this attempt; the dispatcher fills in its steps and its revision. */
export function orderOf(
  job: JobState,
  running: Pick<RunningAttempt, "number" | "token">,
  { id, fence, beginByMs }: {
    readonly id: ActorId;
    readonly fence: number;
    readonly beginByMs: number | undefined;
  },
): AttemptOrder {
  const { spec, waits } = job;
  const { maxAttempts, spentBefore } = budgetOf(job, running.number);
  const order: Mutable<AttemptOrder> = {
    key: { jobId: id, attempt: running.number, token: running.token },
    name: spec.name,
    payload: spec.payload,
    timeoutMs: spec.timeoutMs,
    notBeforeMs: job.runAtMs,
    ...(lateFromMs(job) > job.runAtMs && { lateFromMs: lateFromMs(job) }),
    scheduledForMs: spec.nominalAtMs ?? spec.runAtMs,
    createdAtMs: job.createdAtMs,
    maxAttempts,
    spentBefore,
    fence,
    checkpoint: job.checkpoint,
    exclusive: isExclusive(job),
    submitter: submitterOf(job),
    steps: NO_STEPS,
    revision: undefined,
    valueBytesMax: undefined,
  };
  if (job.setbacks !== undefined) order.setbacks = job.setbacks;
  if (spec.idleTimeoutMs !== undefined) order.idleTimeoutMs = spec.idleTimeoutMs;
  if (hasHandlerRules(job)) order.hasHandlerRules = true;
  const parent = traceparentOf(spec);
  if (parent !== undefined) order.trace = { parent, queue: spec.queue };
  if (hasList(spec)) order.isList = true;
  if (spec.sla.cancelAfterMs !== undefined) order.cancelAtMs = cancelAtMs(job) ?? undefined;
  if (spec.traceContext !== undefined) order.traceContext = spec.traceContext;
  if (spec.metadata !== undefined) order.metadata = spec.metadata;
  if (spec.tags.length > 0) order.tags = spec.tags;
  if (spec.concurrencyKey !== null) order.concurrencyKey = spec.concurrencyKey;
  if (job.begun !== undefined) order.begun = job.begun.map(({ name, turn }) => ({ name, turn }));
  if (beginByMs !== undefined) order.beginByMs = beginByMs;
  if (spec.parents !== undefined) order.parents = spec.parents;
  if (job.run !== undefined) order.run = job.run;
  if (job.checkpointNote !== undefined) order.checkpointNote = job.checkpointNote;
  const staleStatus = staleStatusOf(job);
  if (staleStatus !== undefined) Object.assign(order, staleStatus);
  const keyPrefix = keyPrefixOf(id, job);
  if (keyPrefix !== id || waits?.undoRounds || waits?.fromStep || waits?.keptKey) {
    order.idempotencyKey = jobKeyOf(id, job);
  }
  if (waits === undefined) return order;
  order.waitSummary = summaryOf(waits, job.begun);
  if (waits.checkpointFinal) order.checkpointFinal = true;
  if (waits.stepKeys) order.stepKeys = stepKeysOf(keyPrefix, waits.stepKeys);
  if (waits.otherStepsKey) order.otherStepsKey = textOf(keyPrefix, waits.otherStepsKey);
  return order;
}

/** Less is not worth a copy of the order. */
const KEPT_INPUT_CHARS = 1_024;

/** The order as a node keeps it while a worker runs the attempt. */
export function withoutInput(order: AttemptOrder): AttemptOrder {
  if (order.payload.length <= KEPT_INPUT_CHARS && order.parents === undefined) return order;
  const { parents: _, ...rest } = order;
  return { ...rest, payload: "null", hadLargeInput: largeInputChars(order) > 0 };
}

function isExclusive({ spec }: JobState): boolean {
  return spec.delivery === "at-most-once";
}

/** Another run of the job gets other submission ids; another attempt of the same run gets the same. */
export function submitterOf(job: JobState): SubmissionScope {
  const { createdAtMs, run, waits, spec: { queue, namespaces, limits } } = job;
  const scope: Mutable<SubmissionScope> = { series: `${createdAtMs}.${firstRunOf(job)}`, queue };
  if (waits?.fromStep) {
    scope.childSeries = `${createdAtMs}.${run}.${waits.undoRounds ?? 0}`;
    const { earlier, submitted } = waits.fromStep;
    if (earlier) scope.earlier = earlier;
    if (earlier?.jobs.length) scope.earlierIds = submitted;
    scope.stepSeries = waits.fromStep.resubmitting
      .map(({ name, turn, run }) => ({ name, turn, series: `${createdAtMs}.${run}` })); // (job.R3)
  } else if (waits?.undoRounds) scope.childSeries = `${createdAtMs}.${roundOf(job)}`;
  if (namespaces !== undefined) scope.namespaces = namespaces;
  if (limits !== undefined) scope.limits = limits;
  return scope;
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
