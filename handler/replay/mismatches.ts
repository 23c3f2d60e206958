/**
 * Mismatches: the errors with which a job is held, because its code doesn't fit its history or breaks a rule of replays.
 * @module
 */
import { compatHint } from "../../runtime/compat_driver.ts";
import { REPLAY_MISMATCH } from "../../actors/job/attempt/error.ts";
import { Error, JSON } from "../attempt/primordials.ts";
import { changeOf, type Use } from "./entries.ts";

export class ReplayMismatchError extends Error {
  override readonly name = REPLAY_MISMATCH;
  readonly retryable = false;
  /** Undefined: no operator can accept it. */
  readonly change: string | undefined;

  constructor(message: string, changed?: Use) {
    super(message);
    this.change = changed && changeOf(changed);
  }
}

const MISFIT = "the replay doesn't fit this job's history:";
const USE_KEY = "give it the option `key`, such as its item's id";
const KINDS = { step: "step", sleep: "sleep", signal: "signal", call: "call", each: "fan-out" };

export function titleOf({ kind, name }: Pick<Use, "kind" | "name">): string {
  return `the ${KINDS[kind]} ${JSON.stringify(name)}`;
}

export function otherTerms(wait: Use): ReplayMismatchError {
  const what = wait.kind === "signal" ? "another signal" : "another handler or payload";
  return new ReplayMismatchError(
    `${MISFIT} use ${wait.turn} of ${titleOf(wait)} was stored for ${what}. Either the code has ` +
      "changed, or a payload differs from run to run. Restore the job's code, or accept the change. " +
      "The payload of a call with a `name` or a `key` isn't compared" + compatHint("0.4"),
    wait,
  );
}

export function unreached(stored: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${MISFIT} it would go on without having come to ${
      titleOf(stored)
    }. Restore the job's code and ` +
      "put the change behind ctx.patched, or accept the change. If the code is the same, read the " +
      "clock, random numbers and your database only in steps",
    stored,
  );
}

/** `next` followed the error of the step `failed`. */
export function otherWay(failed: Use, next: Use, hint: string): ReplayMismatchError {
  return new ReplayMismatchError(
    `${MISFIT} after the error of ${titleOf(failed)}, the handler went on to ${titleOf(next)}, ` +
      "but now it takes another way. A replay throws a copy of the error: let catch decide by its name, code or " +
      "other plain fields. In a loop whose items change, use keys. If the code has changed, " +
      `restore it, or accept the change${hint}`,
    next,
  );
}

export function repeatedKey(use: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${titleOf(use)} is used a second time, but a key stands for one piece of work: remove ` +
      "duplicate items, or choose a key that differs",
  );
}

export function repeatedName(use: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${titleOf(use)} is used a second time, which a strict handler doesn't allow: ${USE_KEY}`,
  );
}

export function keyAfterCheckpoint(use: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${titleOf(use)} comes after the handler has read its checkpoint (as { ...ctx } does too), ` +
      `so a replay may take it for one that it has skipped: ${USE_KEY}`,
  );
}

export function unseenRace(use: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${
      titleOf(use)
    } was left with a promise library such as Bluebird, whose races can't be seen, ` +
      "so a waitFor that has lost takes the next signal: use the native Promise.race, or the " +
      "`timeout` of waitFor",
  );
}

export function patchAfterCheckpoint(id: string): ReplayMismatchError {
  return new ReplayMismatchError(
    `ctx.patched(${
      JSON.stringify(id)
    }) can't tell whether the job has passed this place, because ` +
      "a checkpoint may skip steps: call it before you read the checkpoint",
  );
}

export function keyInStep(use: Use, outer: string): ReplayMismatchError {
  return new ReplayMismatchError(
    `${titleOf(use)} is inside the step ${JSON.stringify(outer)}, which has a key or resumes ` +
      `where it stopped, so a replay may take it for another one: ${USE_KEY}`,
  );
}

export function skippedSubmission(progress: "checkpoint" | "cursor"): ReplayMismatchError {
  return new ReplayMismatchError(
    `a job from ctx.submit would be lost when a later attempt resumes at the ${progress}: ` +
      "submit it in a step of its own that has a key",
  );
}
