/**
 * RerunOrder: the job's side of running the jobs of a flow again in the order of their dependencies.
 *
 * Intuition: an upfront flow goes on following its jobs, so such a job only waits for its flow again (upfront.ts). An
 * ordinary flow may have ended, or be deleted. So its job waits without a due time, and has the outbox check its
 * parents: first when it begins to wait, and then whenever the parent ends that the last check has made it follow.
 *
 * Invariant: job.O1. While a job waits so, a check of it is in the outbox, or it is a follower of one of its parents.
 * Not here: the check (actors/flow/rerun_driver.ts), and which jobs wait (services/jobs/in_flow/).
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { isBeforeFirstStart, isBlockedBy } from "./blockers.ts";
import { cancel } from "./commands/commands.ts";
import { dueAt, withBody, withTimes } from "./commands/respec.ts";
import { isExhausted } from "./failure/hold.ts";
import type { JobMessage } from "./messages.ts";
import { isWaiting } from "./start.ts";
import { isEnd, type JobState, LOG_STREAM } from "./state.ts";
import {
  type JobChange,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
  withInserts,
  withState,
} from "./step.ts";
import { asksToRunNow, RUNS_WITHOUT_PARENTS } from "./upfront.ts";
import { draftOfChildNews } from "./waits/outbox.ts";
import { NEVER_MS } from "./waits/state.ts";

const NEEDLESS = "this compensation is not run again, because the job before it has now completed";

const REPLACED =
  "this callback is not run again, because the flow was retried or resumed, which makes a later one";

const CANNOT_WAIT =
  "a job that keeps the turn of its ordered key goes on without waiting for its " +
  "parents that run again: rerun it when they have completed";

type Message<Kind> = Extract<JobMessage, { kind: Kind }>;

/** `follow`: the follower is checked when this job next ends. Refused if it has ended or begun again since it was read. */
export function follow(
  job: JobState,
  { follower, finishedAtMs }: Message<"follow">,
  { nowMs }: ReducerContext,
): JobStep {
  if (job.finishedAtMs !== finishedAtMs) return refused(job, "it has changed since it was read");
  const { followers = [] } = job;
  if (followers.includes(follower)) return unchanged(job);
  return transitionTo(job, { followers: [...followers, follower] }, { nowMs });
}

/** `parents-ended`: ends the wait, unless the check was for an earlier one. */
export function parentsEnded(
  job: JobState,
  { ifAfterParentsMs, parents, payload = job.spec.payload, delayMs = 0, isNeedless }: Message<
    "parents-ended"
  >,
  context: ReducerContext,
): JobStep {
  if (job.afterParentsMs !== ifAfterParentsMs) return unchanged(job);
  const { nowMs } = context;
  if (isNeedless) {
    // Only a callback has no results of parents.
    const why = job.spec.parents === undefined ? REPLACED : NEEDLESS;
    const lines = { stream: LOG_STREAM, texts: [`${new Date(nowMs).toISOString()} ${why}`] };
    return { ...cancel(job, context), carries: { lines } };
  }
  const renewed = { ...job.spec, payload, ...(parents !== undefined && { parents }) };
  const runAtMs = Math.max(nowMs + delayMs, ifAfterParentsMs);
  const state = runAtMs > nowMs ? "scheduled" : "pending";
  // As in its first run, its deadlines count from the end of its parents.
  const isFresh = isBeforeFirstStart(job);
  const spec = isFresh ? dueAt(renewed, runAtMs) : renewed;
  const step = transitionTo({ ...job, spec }, { state, runAtMs, afterParentsMs: undefined }, {
    nowMs,
  });
  return isFresh ? withTimes(step, context) : withBody(step);
}

/** `await-flow`: a job that its upfront flow has released, and that isn't running, waits for that flow again. */
export function awaitFlow(
  job: JobState,
  { flow, delayMs }: Message<"await-flow">,
  { nowMs }: ReducerContext,
): JobStep {
  const isReleased = job.upfront?.flows.some(({ id, waits }) => id === flow && !waits);
  if (!isReleased || job.upfront?.isEarly || !mayWait(job)) return unchanged(job);
  return transitionTo(job, { upfront: waitingIn(job, [flow], delayMs) }, { nowMs });
}

/** Begins or ends the job's wait for parents that run again, and adds the checks (job.O1). */
export function keepRerunOrder(step: JobStep, change: JobChange): JobStep {
  const { context } = change;
  const timed = withWait(step, change, context);
  const { followers } = timed.state;
  if (!followers || !isEnd({ before: change.before, after: timed.state })) return timed;
  const { followers: _, ...job } = timed.state;
  return withCheck(withState(timed, job), followers, context);
}

function withWait(
  step: JobStep,
  { before, message }: { readonly before: JobState; readonly message: JobMessage },
  context: ReducerContext,
): JobStep {
  const job = step.state;
  const awaits = "awaits" in message ? message.awaits : undefined;
  if (awaits !== undefined && !mayWait(job)) {
    return { ...step, reply: { kind: "done", warning: CANNOT_WAIT } };
  }
  if (awaits === "parents") return waiting(step, context);
  if (awaits !== undefined) {
    const delayMs = "flowDelayMs" in message ? message.flowDelayMs : undefined;
    return withState(step, { ...job, upfront: waitingIn(job, awaits, delayMs) });
  }
  if (job.afterParentsMs === undefined) return step;
  const { afterParentsMs, ...free } = job;
  if (!isWaiting(job.state)) return withState(step, { ...free, runAtMs: afterParentsMs });
  if (asksToRunNow(message, context.nowMs)) {
    return { ...withState(step, free), reply: { kind: "done", warning: RUNS_WITHOUT_PARENTS } };
  }
  return job.runAtMs === before.runAtMs ? step : waiting(step, context);
}

/** A job that keeps the turn of its ordered key may be what its parent waits for. */
function mayWait(job: JobState): boolean {
  const keepsTurn = job.startedAtMs !== null && job.turn?.isHeld === false;
  return isWaiting(job.state) && !isBlockedBy(job, "waits") && !keepsTurn && !isExhausted(job);
}

function waiting(step: JobStep, context: ReducerContext): JobStep {
  const job = step.state;
  const parked = { state: "scheduled", runAtMs: NEVER_MS, afterParentsMs: job.runAtMs } as const;
  return withCheck(withState(step, { ...job, ...parked }), [context.id], context);
}

function waitingIn({ upfront }: JobState, flowIds: readonly string[], delayMs: number | undefined) {
  const { isEarly: _, flows, ...rest } = upfront ?? { flows: [] };
  const awaited = flows.map((one) => flowIds.includes(one.id) ? { ...one, waits: true } : one);
  return { ...rest, flows: awaited, isParked: true, ...(delayMs && { delayMs }) } as const;
}

function withCheck(
  step: JobStep,
  check: readonly ActorId[],
  { id, nowMs, nextVersion: version }: ReducerContext,
): JobStep {
  const entry = draftOfChildNews({ from: id, nowMs, version }, { check });
  // The same change may have news for the job's children.
  return withInserts(step, [{ ...entry, id: actorId(`${entry.id}-c`) }]);
}
