/**
 * WindingDown: a job that has ended keeps its ordered or unique key until its attached children and its undos have ended.
 *
 *     unfinished ──ends──▶ winding down ──its undos have ended, and its children have wound down──▶ over
 *
 * Intuition: a job that a key waits for lists the children that it has left at work: those that it has cancelled, and
 * those that were winding down themselves when it got their outcome. News from any of them has the list checked against
 * the store, so a child that is deleted or unreadable holds nothing.
 *
 * Invariants: waits.WD1. A job that is winding down keeps its keys, and is neither swept nor purged. waits.WD2. The list
 * outlasts retries, reruns and `continueAsNew`, and a check applies only if nothing was added since it began.
 * waits.WD3. Whoever waits for a job that has been winding down for long has it checked again, because a node of an
 * earlier release drops the news that would have.
 * Not here: the check's reads (winding_down_driver.ts), and the news (outbox.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { type JobStep, unchanged, withState } from "../step.ts";
import { isUndoing } from "./state.ts";

/** How long after its end a job that is still winding down is checked again, ms (waits.WD3). */
const RECHECK_AFTER_MS = 60_000;

/** Tells whether the job has ended, and its undos, or children that a key waits for, have not. */
export function isWindingDown(
  job: Pick<JobState, "state" | "finishedAtMs" | "waits" | "leftChildren">,
): boolean {
  return job.finishedAtMs !== null && (job.leftChildren !== undefined || isUndoing(job));
}

/** Tells whether a key waits for the job: its own, or that of a caller. */
export function holdsKey({ turn, spec }: JobState): boolean {
  return turn !== undefined || spec.uniqueKey !== undefined || spec.callersTurns !== undefined;
}

/** (waits.WD3) */
export function needsRecheck(job: JobState, nowMs: number): boolean {
  return isWindingDown(job) && nowMs - job.finishedAtMs! >= RECHECK_AFTER_MS;
}

/** The job with these children on its list, if a key waits for it. */
export function withLeftChildren(
  job: JobState,
  children: readonly ActorId[],
  { nextVersion }: Pick<ReducerContext, "nextVersion">,
): JobState {
  if (children.length === 0 || !holdsKey(job)) return job;
  const ids = [...new Set([...job.leftChildren?.ids ?? [], ...children])];
  return { ...job, leftChildren: { ids, version: nextVersion } };
}

/** The step of `children-ended`, with the children that are winding down on the list. Its reply asks for a check. */
export function withWindingChildren(
  step: JobStep,
  { before, children = [] }: {
    readonly before: JobState;
    readonly children: readonly ActorId[] | undefined;
  },
  context: ReducerContext,
): JobStep {
  const isOver = before.finishedAtMs !== null && !isWindingDown(before);
  const job = isOver ? step.state : withLeftChildren(step.state, children, context);
  if (job.leftChildren === undefined || step.reply?.kind !== "done") return step;
  return { ...withState(step, job), reply: { ...step.reply, hasLeftChildren: true } };
}

/** `children-stopped`: takes them off the list (waits.WD2). */
export function childrenStopped(
  job: JobState,
  { ids, version }: Extract<JobMessage, { kind: "children-stopped" }>,
): JobStep {
  const { leftChildren, ...rest } = job;
  if (leftChildren?.version !== version) return unchanged(job);
  const stopped = new Set(ids);
  const left = leftChildren.ids.filter((id) => !stopped.has(id));
  return unchanged(left.length === 0 ? rest : { ...rest, leftChildren: { ids: left, version } });
}

/** The undo that runs, and the calls that may yet need one. Only their own news ends the job's wait for them. */
export function undoersOf(job: JobState): ActorId[] {
  if (!isUndoing(job)) return [];
  const { undos = [], open } = job.waits!;
  return [
    ...undos.flatMap(({ state, jobId }) => state === "running" ? jobId ?? [] : []),
    ...open.flatMap(({ undo, cancelled, child }) => undo && !cancelled ? child ?? [] : []),
  ];
}
