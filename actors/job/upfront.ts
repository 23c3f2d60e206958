/**
 * Upfront: the job's side of flows that create all their jobs at once (actors/flow/upfront/).
 *
 * Intuition: such a job is an ordinary one, except that it has no due time while it is parked. Only a user who asks
 * for that very job to run now overrides its flows, and is warned.
 *
 * Invariants: upfront.J1. A parked job is due only when all its flows have released it, or one has done so early.
 * upfront.J2. A job that joins a flow with parents is parked, unless it is under way or is named with `existing`.
 * One of `orrery/bullmq` stays as it is, as in BullMQ.
 * @module
 */
import { isBeforeFirstStart, isBlockedBy } from "./blockers.ts";
import { purgeIfPastRetention } from "./commands/purge.ts";
import { dueAt, withBody, withTimes } from "./commands/respec.ts";
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { isOfBullmq } from "./bullmq.ts";
import { isExhausted } from "./failure/hold.ts";
import type { JobMessage } from "./messages.ts";
import { withPassedPriority } from "./passed_priority.ts";
import { isWaiting } from "./start.ts";
import { type JobState, LOG_STREAM } from "./state.ts";
import {
  type JobChange,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
  withState,
} from "./step.ts";
import { indexingOf, label } from "./stored/indexing.ts";
import { NEVER_MS } from "./waits/state.ts";
import { resume } from "./waits/waiting.ts";

/** Flows of one job: they are in its head. */
const FLOWS_OF_JOB_MAX = 1_000;

/** The `cancelledBy` of a job that was cancelled because a job that it depends on was deleted. */
export const BY_PURGE = "(purged parent)";

export const RUNS_WITHOUT_PARENTS = "the job runs without waiting for its parents in its flow";

/** `join-flow`: a flow has found its job's id in use. A job past its retention makes way. */
export function joinFlow(
  job: JobState,
  { flow, node, queue, handlers, mustWait }: Extract<JobMessage, { kind: "join-flow" }>,
  context: ReducerContext,
): JobStep {
  // A place may be that in an earlier flow with this id, so it proves no right to the job.
  const isMember = job.upfront?.flows.some((one) => one.id === flow && one.node === node);
  const purged = isMember ? unchanged(job) : purgeIfPastRetention(job, context);
  if (purged.state !== job) return purged;
  if (job.spec.queue !== queue) return refused(job, "it is in another queue");
  if (handlers?.includes(job.spec.name) === false) return refused(job, "the key may not run it");
  // The flow needs no more of a completed job than its result.
  if (job.state === "completed" || isMember) return unchanged(job);
  const flows = job.upfront?.flows.filter(({ id }) => id !== flow) ?? [];
  if (flows.length >= FLOWS_OF_JOB_MAX) return refused(job, "it is in too many flows");
  const parks = mustWait && !isOfBullmq(job.spec.metadata) && !isUnderWay(job);
  const upfront = {
    ...parks ? parking(job) : job.upfront,
    flows: [...flows, { id: flow, node, waits: true }],
  };
  const step = transitionTo(job, { upfront }, { nowMs: context.nowMs });
  if (isListedInAll(step.state) || !isListedInAll(job)) return step;
  const line = `${new Date(context.nowMs).toISOString()} this job is in so many flows that lists ` +
    `and bulk actions with the filter flowId won't find it under the flow ${flow} and later ones`;
  return { ...step, carries: { ...step.carries, lines: { stream: LOG_STREAM, texts: [line] } } };
}

/** Tells whether it is too late for the job to begin after further parents (upfront.J2). */
export function isUnderWay(job: JobState): boolean {
  return job.finishedAtMs === null && !isBeforeFirstStart(job);
}

/** The job's `upfront`, once its next attempt has to wait for all its flows. */
export function parking({ upfront }: JobState): NonNullable<JobState["upfront"]> {
  const { isEarly: _, ...rest } = upfront ?? { flows: [] };
  return { ...rest, isParked: true };
}

/** Its latest flow is the first to lose its label. */
function isListedInAll(job: JobState): boolean {
  const latest = job.upfront?.flows.at(-1);
  return latest === undefined || indexingOf(job).labels.includes(label.flow(latest.id));
}

/** `release`: the job's parents in that flow let it run. */
export function release(
  job: JobState,
  { flow, isEarly, place, priorities = [] }: Extract<JobMessage, { kind: "release" }>,
  { nowMs }: ReducerContext,
): JobStep {
  if (!job.upfront?.flows.some(({ id, waits }) => id === flow && waits)) return unchanged(job);
  const flows = job.upfront.flows.map((one) => one.id === flow ? { ...one, waits: false } : one);
  const upfront = { ...job.upfront, flows, ...(isEarly && { isEarly }) };
  const getsPlace = place !== undefined && isBlockedBy(job, "parents");
  const spec = getsPlace ? withPassedPriority(job.spec, priorities) : job.spec;
  const step = transitionTo({ ...job, spec }, { upfront }, { nowMs });
  return spec === job.spec ? step : withBody(step);
}

/** Tells whether the job's next attempt has to wait for its flows, even if its handler is still suspended. */
export function mustPark({ upfront }: JobState): boolean {
  return upfront?.isParked === true && !upfront.isEarly && upfront.flows.some(({ waits }) => waits);
}

/** `start` for such a job. The waits of its handler whose time has come end all the same. */
export function parkInsteadOfStart(
  job: JobState,
  { nowMs }: ReducerContext,
  armAheadMs: number,
): JobStep {
  if (job.runAtMs > nowMs + armAheadMs) return refused(job, "it is not due yet");
  return resume(job, nowMs, (woken) => transitionTo(woken, { state: "pending" }, { nowMs }));
}

/** Sets the time that follows for a parked job (upfront.J1). */
export function parkOrRelease(step: JobStep, { before, message, context }: JobChange): JobStep {
  const job = step.state;
  if (!job.upfront?.isParked || !isWaiting(job.state) || isBlockedBy(job, "waits")) return step;
  if (isExhausted(job)) return step; // (job.EX1)
  const { nowMs } = context;
  const wasParked = isBlockedBy(before, "parents");
  if (wasParked && asksToRunNow(message, nowMs)) {
    const reply = { kind: "done", warning: RUNS_WITHOUT_PARENTS } as const;
    return { ...unparked(step, nowMs, context), reply };
  }
  const { isParked: _, delayMs, ...upfront } = job.upfront;
  if (wasParked && job.runAtMs !== NEVER_MS) {
    // Its spec keeps the new time, in place of a delay from its release.
    const spec = dueAt(job.spec, job.runAtMs);
    return withBody(
      withState(step, parked({ ...job, spec, upfront: { ...upfront, isParked: true } })),
    );
  }
  if (mustPark(job)) return withState(step, parked(job));
  // With nothing to wait for, it keeps its time. A handler that keeps asking would otherwise run without a pause.
  if (before.runAtMs !== NEVER_MS) return withState(step, { ...job, upfront });
  return unparked(
    step,
    delayMs === undefined ? Math.max(nowMs, job.spec.runAtMs) : nowMs + delayMs,
    context,
  );
}

export function asksToRunNow(message: JobMessage, nowMs: number): boolean {
  if (message.kind !== "update") return message.kind === "run-now";
  return (message.changes.runAtMs ?? Infinity) <= (message.askedAtMs ?? nowMs);
}

function unparked(step: JobStep, runAtMs: number, context: ReducerContext): JobStep {
  const [job, { nowMs }] = [step.state, context];
  const { isParked: _, delayMs: __, ...upfront } = job.upfront!;
  const due: JobState = {
    ...job,
    upfront,
    runAtMs,
    state: runAtMs > nowMs ? "scheduled" : "pending",
  };
  if (!isBeforeFirstStart(job)) return withState(step, due);
  // Its deadlines count from now.
  const spec = dueAt(job.spec, runAtMs);
  return withTimes(withState(step, { ...due, spec, breached: [] }), context);
}

export function parked(job: JobState): JobState {
  const breached = isBeforeFirstStart(job) ? [] : job.breached;
  return { ...job, state: "scheduled", runAtMs: NEVER_MS, breached };
}
