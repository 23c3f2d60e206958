/**
 * Undo: when a job fails for good or is cancelled, runs the jobs that undo its steps, the last one first.
 *
 *     ready ──its job is inserted──▶ running ──that job has ended──▶ completed, failed
 *
 * Intuition: each is an ordinary child job, so it has retries and alerts, and needs none of the handler's code. They are
 * stored in a journal of their own when their steps end; the head only lists them. That of a call is kept with its wait,
 * and is listed when the child completes.
 *
 * Invariants: waits.U1. One runs at a time, after the job's own children have ended, and one that fails doesn't stop the
 * rest. waits.U2. Until all have ended, the job is kept, can't be retried, and its parent isn't told of its end.
 * waits.U3. A retry runs every undone step again, and is refused if it would pass over work that came after one.
 * waits.U4. The undo of a dropped result counts only until its step has a later one.
 * waits.U5. It keeps an error on whose handling work may be built that has not succeeded, and so comes to that work again.
 * Not here: reading the journals (undo_driver.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { type ActorId, fnv1a } from "../../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import { itemIndexOf, undoId } from "../submitting/child_ids.ts";
import { specOfChild } from "../submitting/submission_drafts.ts";
import { briefError } from "../attempt/error.ts";
import { isToRerun, type RerunTry, type StepTry, waitId } from "../attempt/waits.ts";
import type { StepUse } from "../attempt/step_starts.ts";
import { causesOf } from "./failed_calls.ts";
import { otherStepsKeyOf, presentKeysOf, roundOf, useKeyOf } from "./step_keys.ts";
import { draftsOfJob } from "../../deadline/job_drafts.ts";
import type { JobMessage } from "../messages.ts";
import { type JobState, LOG_STREAM } from "../state.ts";
import { type JobPatch, type JobStep, refused, unchanged } from "../step.ts";
import { WaitsChange } from "./change.ts";
import { draftOfChildNews } from "./outbox.ts";
import {
  type ChildEnd,
  completedItemsOf,
  isUndoing,
  type JobWaits,
  type OpenWait,
  type StepUndo,
  type UndoLine,
  undoStream,
} from "./state.ts";
import { holdsKey } from "./winding_down.ts";

/** How long an undo that names a key is given to take its place, before a deadlock is looked for, ms. */
const JOIN_MS = 2_000;

/**
 * `undoable`: stores the job that undoes a step. One that has run twice is undone twice, unless that would be the same
 * job, or the earlier result was dropped (waits.U4).
 */
export function storeUndo(
  job: JobState,
  { token, step: [name, turn, tries], child, dropped }: Extract<JobMessage, { kind: "undoable" }>,
  { nowMs }: Pick<ReducerContext, "nowMs">,
): JobStep {
  if (job.running?.token !== token) return refused(job, "the attempt is no longer the current one");
  const change = new WaitsChange(job, nowMs);
  const { undos = [], undoLines = 0, rerun } = change.waits;
  // A try that was undone without being stored leaves its number to this one. Earlier versions stored it without `beforeMs`.
  const others = rerun?.filter((one) => one[0] !== name || one[1] !== turn || one[2] !== tries);
  if (others?.length !== rerun?.length) change.set({ rerun: others });
  const check = fnv1a(child.job.payload);
  const own = undos.filter((one) => one.name === name && one.turn === turn);
  // A try that has timed out may return after the next one.
  if (dropped && own.some((one) => !one.superseded && one.try > tries)) return change.step();
  const same = own.find((one) => one.check === check);
  const isDropped = (one: StepUndo) => one.dropped && !one.superseded;
  const replaced = own.some(isDropped) ? own.filter((one) => isDropped(one) || one === same) : [];
  if (same !== undefined && replaced.length === 0) {
    if (same.superseded) {
      const again = { ...same, try: tries, superseded: undefined, dropped: undefined };
      change.set({ undos: [...undos.filter((one) => one !== same), again] });
    }
    return change.step();
  }
  if (undoLines >= JOURNAL_LINES_MAX) {
    const refusal = `a job can have ${JOURNAL_LINES_MAX} steps with undo at most`;
    return unchanged(job, { kind: "done", refusal });
  }
  const line = undoLines + 1;
  const mark = dropped && replaced.every(isDropped) && { dropped };
  const undo: StepUndo = { name, turn, try: tries, check, line, state: "ready", ...mark };
  change.set({ undos: [...undos.filter((one) => !replaced.includes(one)), undo], undoLines: line });
  const replaces = replaced.length === 0 ? undefined : replaced.map((one) => one.line);
  change.writeCounted(undoStream(job), JSON.stringify({ ...child, replaces } satisfies UndoLine));
  return change.step();
}

/** A finished job need no longer wait to see whether this child completes. */
export function takeCancelledCall(change: WaitsChange, { jobId }: ChildEnd): "taken" | "later" {
  const wait = change.waits.open.find(({ child }) => child === jobId);
  if (wait?.undo === undefined || wait.cancelled) return "taken";
  if (!change.mayWrite(LOG_STREAM)) return "later";
  change.replace(wait, { ...wait, cancelled: true });
  const why = `its child ${jobId} was cancelled, and undoes only its own steps`;
  log(change, `the call ${JSON.stringify(wait.name)} is not undone: ${why}`);
  return "taken";
}

/** The undo that is to begin now (waits.U1). */
export function nextUndoOf(job: JobState): StepUndo | undefined {
  const undos = job.waits?.undos ?? [];
  if (!isUndoing(job) || undos.some(({ state }) => state === "running")) return undefined;
  return undos.findLast(({ state }) => state === "ready");
}

/** `undo-next`: inserts the job of the next undo. */
export function beginUndo(
  job: JobState,
  { run, line, child, history }: Extract<JobMessage, { kind: "undo-next" }>,
  { id, nowMs }: Pick<ReducerContext, "id" | "nowMs">,
): JobStep {
  const undo = nextUndoOf(job);
  if (undo?.line !== line || run !== job.run) return unchanged(job);
  const change = new WaitsChange(job, nowMs);
  const jobId = undoId(child.id, line);
  const spec = specOfChild(child, { parent: { id, spec: job.spec }, nowMs });
  change.inserts.push(...draftsOfJob(spec, { id: jobId, nowMs }));
  if (spec.concurrencyKey !== null && holdsKey(job)) {
    // It may close a cycle of keys.
    change.inserts.push(draftOfChildNews({ from: id, nowMs: nowMs + JOIN_MS }, { recheck: id }));
  }
  if (history !== undefined) change.set({ undone: history });
  update(change, undo, { state: "running", jobId }, `is being undone by the job ${jobId}`);
  return change.step();
}

/** Takes the end of a job that undoes a step. A user may have retried one that had failed. */
export function takeUndoEnd(change: WaitsChange, end: ChildEnd): "taken" | "later" | "unknown" {
  const undo = change.waits.undos?.find(({ jobId }) => jobId === end.jobId);
  if (undo === undefined) return "unknown";
  const state = end.state === "completed" ? "completed" : "failed";
  if (undo.state === state || undo.state === "completed") return "taken";
  if (!change.mayWrite(LOG_STREAM)) return "later";
  const why = end.error && briefError(end.error).message;
  const news = state === "completed"
    ? "was undone"
    : `could not be undone: ${why}. Retry the job ${end.jobId}`;
  update(change, undo, { state }, news);
  return "taken";
}

function update(change: WaitsChange, undo: StepUndo, patch: Partial<StepUndo>, news: string): void {
  change.set({
    undos: change.waits.undos?.map((one) => one === undo ? { ...one, ...patch } : one),
  });
  log(change, `${titleOf(undo)} ${news}`);
}

function log(change: WaitsChange, line: string): void {
  change.write(LOG_STREAM, `${new Date(change.nowMs).toISOString()} ${line}`);
}

export function titleOf({ name, outcome }: StepUndo): string {
  return `the ${outcome === undefined ? "step" : "call"} ${JSON.stringify(name)}`;
}

/** What whoever is advised to retry from the start must know (waits.K1). */
export const FROM_START_RISK =
  "runs all of it again with new idempotency keys, so first take back what it has done or may have done";

/** Why a finished job can't have a plain retry (waits.U3), and the way that repeats least; null: it can. */
export function whyNoRetry(waits: JobWaits | undefined): string | null {
  if (waits?.undos === undefined) return null;
  const { undos, undone, keptChild, open } = waits;
  const doubt = whyUndoInDoubt(undos);
  if (doubt !== null) return doubt;
  if (undone?.skipped !== undefined) {
    return `the inner step ${
      JSON.stringify(undone.skipped)
    } may belong to a step that was undone, ` +
      `but a retry would not run it again. A retry with fromStart: true ${FROM_START_RISK}`;
  }
  const first = firstUndoOf(undos);
  const rerun = `retry it with ${rerunOptionsOf(first)}`;
  const kept = undone?.kept ?? keptChild ?? open.find(hasDoneWork)?.name;
  if (kept !== undefined) {
    return `${titleOf(first)} was undone, but ${JSON.stringify(kept)} came after it and was not, ` +
      "so a retry would build on an undone step. Finish the job's work by hand, or first take " +
      `back what ${JSON.stringify(kept)} and any later work have done, except what ran beside ` +
      `${
        JSON.stringify(first.name)
      }, which stays (a dry run lists what runs again). Then ${rerun}. That ` +
      "gives completed work and fan-outs new idempotency keys, while failed steps and calls keep theirs";
  }
  return undone !== undefined && undone.calls === undefined && hasUnfinishedCalls(waits)
    ? "an earlier version has undone its steps, and has not noted the idempotency keys of its " +
      `failed child jobs: ${rerun}, which keeps those`
    : null;
}

/** That of the step or call from which a rerun does all undone work again. */
export function firstUndoOf(undos: readonly StepUndo[]): StepUndo {
  return undos.find(({ superseded }) => !superseded) ?? undos[0]!;
}

export function rerunOptionsOf({ name, turn }: StepUse): string {
  return `fromStep: ${JSON.stringify(name)}` + (turn > 1 ? ` and fromTurn: ${turn}` : "");
}

function hasUnfinishedCalls(waits: JobWaits): boolean {
  const { open, failedCalls = [], earlierFailedCalls = [], keyedFailedCalls = [] } = waits;
  return [...open, ...failedCalls, ...earlierFailedCalls, ...keyedFailedCalls]
    .some(({ child }) => child !== undefined);
}

/** Null: none of the undos has failed. */
export function whyUndoInDoubt(undos: readonly StepUndo[]): string | null {
  const failed = undos.find(({ state }) => state === "failed");
  if (failed === undefined) return null;
  return `${titleOf(failed)} could not be undone, so nobody knows whether it ` +
    `still holds: first retry the job ${failed.jobId}`;
}

/** Tells whether a child that was created at this time belongs to work that its parent has undone (waits.U3). */
export function hasUndoneChild(
  { waits, state }: JobState,
  id: string,
  createdAtMs: number,
): boolean {
  if (waits === undefined) return false;
  return (state === "failed" || state === "cancelled") && waits.undos !== undefined ||
    isReplacedChild(waits, id, createdAtMs);
}

/** Tells whether that child is from before the job's last retry after undos, and hasn't stayed in its history. */
export function isReplacedChild(
  { redoneAtMs = 0, sparedChildren = [] }: JobWaits,
  id: string,
  createdAtMs: number,
): boolean {
  const isOwn = (child: ActorId) => child === id || itemIndexOf(id, child) !== undefined;
  return createdAtMs < redoneAtMs && !sparedChildren.some(isOwn);
}

function hasDoneWork({ detached, fanOut }: OpenWait): boolean {
  if (fanOut === undefined) return detached === true;
  return completedItemsOf(fanOut) > 0;
}

/** What a retry changes in a job whose steps were undone: it gets new children and another idempotency key (waits.U3, waits.K2). */
export function afterUndo(job: JobState, nowMs: number): JobPatch {
  const { waits } = job;
  if (waits?.undos === undefined) {
    if (!waits?.open.some(({ cancelled }) => cancelled)) return {};
    return { waits: { ...waits, open: waits.open.map(({ cancelled: _, ...wait }) => wait) } };
  }
  const { undos, undone, rerun = [], dropped = [], undoRounds = 0 } = waits;
  // An open call may have an outcome from before an earlier retry, which must not come back.
  const calls = [...causesOf(job), ...waits.open.filter(({ child }) => child !== undefined)];
  const isStored = (step: StepTry) => undone === undefined || isToRerun(undone.steps, step);
  const steps = [
    ...rerun,
    ...undoneStepsOf(waits).map((step): RerunTry => isStored(step) ? step : [...step, nowMs]),
  ];
  const { renewed, inDoubt } = stepsAfterUndos(job, ofPresentSteps(undos));
  const otherStepsKey = otherStepsKeyOf(job);
  const suffix = `#${roundOf({ ...job, waits: { ...waits, undoRounds: undoRounds + 1 } })}`;
  const stepKeys = [
    ...presentKeysOf(job, inDoubt),
    ...otherStepsKey ? renewed.map(({ name, turn }) => ({ name, turn, suffix })) : [],
  ];
  return {
    checkpoint: "null",
    checkpointNote: undefined,
    waits: {
      ...waits,
      ...(rerun.length === 0 && { oldRerunUntilMs: 0 }),
      open: waits.open.filter(({ child }) => child === undefined),
      rerun: [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()],
      dropped: [...new Set([...dropped, ...undone?.waits ?? [], ...calls.map(waitId)])],
      undoRounds: undoRounds + 1,
      redoneAtMs: nowMs,
      sparedChildren: undefined,
      stepKeys: stepKeys.length === 0 ? undefined : stepKeys,
      otherStepsKey,
      keptCalls: undone?.calls ?? waits.keptCalls,
      undos: undefined,
      undone: undefined,
      givenCalls: undefined,
      failedCalls: undefined,
      earlierFailedCalls: undefined,
      keyedFailedCalls: undefined,
      checkpointFinal: undefined,
      cursors: undefined,
      seen: undefined,
      notBegun: undefined,
    },
  };
}

/** The tries that a retry runs again because of the job's undos. */
export function undoneStepsOf({ undos = [], undone }: JobWaits): StepTry[] {
  const own = ofPresentSteps(undos).map((one): StepTry => [one.name, one.turn, one.try]);
  return [...undone?.steps ?? [], ...own];
}

function ofPresentSteps(undos: readonly StepUndo[]): StepUndo[] {
  return undos.filter(({ outcome, superseded }) => outcome === undefined && !superseded);
}

/** The steps that were undone, and the others that may have taken effect without completing (waits.K1). */
function stepsAfterUndos(
  { waits, begun = [] }: JobState,
  undos: readonly StepUndo[],
): Record<"renewed" | "inDoubt", StepUse[]> {
  const { rerun = [], cursors = [], stepKeys = [], undone } = waits!;
  const { steps = [], failed = [] } = undone ?? {};
  const useOf = ([name, turn]: RerunTry): StepUse => ({ name, turn });
  const renewed = new Map(steps.map(useOf).map((use) => [useKeyOf(use), use]));
  for (const use of failed) renewed.delete(useKeyOf(use));
  for (const use of undos) renewed.set(useKeyOf(use), use);
  const known = [...failed, ...begun, ...cursors, ...stepKeys, ...rerun.map(useOf)];
  return {
    renewed: [...renewed.values()],
    inDoubt: known.filter((use) => !renewed.has(useKeyOf(use))),
  };
}
