/**
 * Replay warnings: what a job's log says when its result rests on a guess.
 *
 * This folder has all the guessing of replays. It keeps programs working that aren't strict, some of which make the same
 * calls and mean different things. No guess can serve them all, and each change breaks some of them. So the guesses are
 * frozen: add none, and tune none. Keys say what a program means.
 * @module
 */
import { compatHint } from "../../runtime/compat_driver.ts";
import { JSON } from "../attempt/primordials.ts";
import { withoutKey } from "../../actors/job/attempt/keys.ts";
import type { Use } from "../replay/entries.ts";
import { titleOf } from "../replay/mismatches.ts";

/** Logs one of these texts, once in an attempt, and also during a replay. */
export type Warn = (text: string) => void;
export type Named = Pick<Use, "kind" | "name">;

const USE_KEYS = "Give each step and wait a `key`, such as its item's id";
const CATCH_INSIDE =
  "Let catch decide by the error's name, code or other plain fields, or catch it inside the step";

function the({ kind, name }: Named): string {
  return titleOf({ kind, name: withoutKey(name) });
}

export function resultBeforeCheckpoint(use: Named): string {
  return `${the(use)} got a result that was stored before the checkpoint at which the job ` +
    `resumed. If it is in a loop, that is the result of another round. ${USE_KEYS}` +
    compatHint("0.4");
}

export function checkpointGivenUp(use: Named): string {
  return `${the(use)} seems to be in a loop with checkpoints, so the job replays that loop from ` +
    `its start, and repeats the work outside of steps. ${USE_KEYS}` + compatHint("0.3");
}

export function neverReached(stored: Named, { hasResumed }: { hasResumed: boolean }): string {
  const fix = hasResumed
    ? `A checkpoint may have skipped it. ${USE_KEYS}${compatHint("0.4")}`
    : "Put changes of the code behind ctx.patched, and make decisions in steps";
  return `${the(stored)} is stored, but the replay never came to it. ${fix}`;
}

export function notInHistory(use: Named): string {
  return `${the(use)} is new, although the job had passed this place. Put changes of the code ` +
    "behind ctx.patched, and give the steps of a loop a `key`";
}

export function outOfOrder(use: Named): string {
  return `${the(use)} comes later than when it was stored, so steps or sleeps have changed ` +
    "places. Put changes of the code behind ctx.patched, give each sleep a `name`, and the steps " +
    "of a loop a `key`";
}

export function resultOfLaterUse(name: string): string {
  return `${the({ kind: "step", name })} failed in an earlier attempt, and got the result of the ` +
    `next use of its name. ${USE_KEYS}`;
}

export function retryAfterReaction(name: string, reaction: string): string {
  const [step, then] = [name, reaction].map((one) => JSON.stringify(withoutKey(one)));
  return `the step ${step} failed, and the handler then ran ${then}. A retry runs ${step} again, ` +
    `but not the steps before it. If ${then} undoes one of them, that gives a wrong result: use ` +
    "the step options undo and retry instead";
}

export function classByName(name: string, className: string): string {
  return `the stored error of ${the({ kind: "step", name })} was taken for an instance of ` +
    `${className}, because its class had that name. ${CATCH_INSIDE}`;
}

export function fieldNotStored(name: string, field: string): string {
  return `the handler read \`${field}\` of the error of ${the({ kind: "step", name })}, but a ` +
    `replay throws a copy without that field. ${CATCH_INSIDE}`;
}

export function signalOfLoser(name: string, { isPassedOn }: { isPassedOn: boolean }): string {
  const fate = isPassedOn ? "and was also given to the next waitFor" : "and counts as used";
  return `${the({ kind: "signal", name })} went to a function that had lost its race, ${fate}. ` +
    "Give waitFor directly to Promise.race, or use its `timeout`" +
    compatHint(isPassedOn ? "0.3" : "0.4");
}

export function submissionAfterResuming(job: string): string {
  return `ctx.submit(${JSON.stringify(job)}) was also called before the checkpoint at which the ` +
    "job resumed, and only its arguments tell whether that is the same job. Give it a `key`" +
    compatHint("0.4");
}

export const SUBMISSION_NOT_KEPT =
  "with ORRERY_COMPAT, a submitted job is lost if a later attempt " +
  "skips its ctx.submit because of a checkpoint. Submit it in a step of its own";

export const SUBMISSION_AFTER_CHECKPOINT =
  "the attempt ends with a ctx.submit after its last checkpoint, and a submitted job is lost if " +
  "that checkpoint skips the call. If it does, submit first, and then store the checkpoint";

export function patchBehindCheckpoint(id: string): string {
  return `ctx.patched(${JSON.stringify(id)}) is false only because the job resumed at a ` +
    "checkpoint, which has skipped stored steps. It may never have passed this place. Call " +
    "ctx.patched before you read the checkpoint";
}
