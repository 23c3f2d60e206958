/**
 * Mismatches: the errors with which a job is held, because its code doesn't fit its history or breaks a rule of replays.
 * @module
 */
import { REPLAY_MISMATCH } from "../../actors/job/attempt/error.ts";
import { waitId } from "../../actors/job/attempt/waits.ts";
import { withoutKey } from "../../actors/job/attempt/keys.ts";
import { Error, JSON } from "../attempt/primordials.ts";
import { changeOf, type Use } from "./entries.ts";

export class ReplayMismatchError extends Error {
  override readonly name = REPLAY_MISMATCH;
  readonly retryable = false;

  /** Without a `change`, no operator can accept it. */
  constructor(message: string, readonly change?: string) {
    super(message);
  }
}

const MISFIT = "the replay doesn't fit this job's history:";
const USE_KEY = "give it the option `key`, such as its item's id";
const PAGE = "docs/upgrades.md#workflows-that-were-not-strict";
const STORED_ERRORS = "docs/reference/steps.md#stored-errors";
const IF_NOT_STRICT = `If a handler that wasn't strict began the job, see ${PAGE}`;
const WITHOUT_CHECKPOINT =
  "To finish a job that has stored it without a key, let the handler start " +
  "from the beginning without reading its checkpoint, which repeats the work outside of steps, or " +
  `use a worker of version 0.10.0. See ${PAGE}`;
const KINDS = { step: "step", sleep: "sleep", signal: "signal", call: "call", each: "fan-out" };

export function titleOf({ kind, name }: Pick<Use, "kind" | "name">): string {
  return `the ${KINDS[kind]} ${JSON.stringify(name)}`;
}

export function otherTerms(wait: Use): ReplayMismatchError {
  const what = wait.kind === "signal" ? "another signal" : "another handler or payload";
  return new ReplayMismatchError(
    `${MISFIT} use ${wait.turn} of ${titleOf(wait)} was stored for ${what}. Either the code has ` +
      "changed, or a payload differs from run to run. Restore the job's code, or accept the change. " +
      "The payload of a call with a `name` or a `key` isn't compared",
    changeOf(wait),
  );
}

export function unreached(stored: Use, next?: Pick<Use, "kind" | "name">): ReplayMismatchError {
  const to = next === undefined ? "" : ` to ${titleOf(next)}`;
  return new ReplayMismatchError(
    `${MISFIT} it would go on${to} without having come to ${titleOf(stored)}. ` +
      "Restore the job's code and put the change behind ctx.patched, or accept the change. " +
      "If the code is the same, read the clock, random numbers and your database only in steps. " +
      IF_NOT_STRICT,
    changeOf(stored),
  );
}

export function addedKey(stored: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${MISFIT} ${titleOf(stored)} is stored without a key, but now has one, so its work would be ` +
      "done again. Put the key behind ctx.patched. Accept the change only if that work may be " +
      `repeated. See ${PAGE}`,
    changeOf(stored),
  );
}

export function changedKeys(work: Pick<Use, "kind" | "name">, stored: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${MISFIT} it would go on with a new key, in ${titleOf(work)}, without having come to ` +
      `${titleOf(stored)} or any other stored key, so their work may be done again. Restore the ` +
      "job's keys and put the change behind ctx.patched. If the keys are the same, sort " +
      "the loop's items",
    changeOf(stored),
  );
}

/** `next` followed the error of the step `failed`. */
export function otherWay(failed: Use, next: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${MISFIT} after the error of ${titleOf(failed)}, the handler went on to ${titleOf(next)}, ` +
      "but now it takes another way. A replay throws a copy of the error: let catch decide by its name, code or " +
      "other plain fields. In a loop whose items change, use keys. If the code has changed, " +
      `restore it, or accept the change. ${IF_NOT_STRICT}`,
    changeOf(next),
  );
}

export function repeatedKey(use: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${titleOf(use)} is used a second time, but a key stands for one piece of work: remove ` +
      "duplicate items, or choose a key that differs",
  );
}

/**
 * Only for a job that `isLoose` can it be accepted. Its change is not the step's own, whose acceptance would let a
 * replay pass over the stored uses.
 */
export function repeatedName(use: Use, isLoose: boolean): ReplayMismatchError {
  const message = `${titleOf(use)} is used a second time: ${USE_KEY}`;
  if (!isLoose) return new ReplayMismatchError(message);
  return new ReplayMismatchError(
    `${message}. To finish a job that has stored it without ` +
      "a key, keep that job's code, and accept the change. Each use then gets the stored result " +
      `with its number, which is right only if the order is the same. See ${PAGE}`,
    `repeated:${use.name}`,
  );
}

export function gapInTurns(use: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${titleOf(use)} was used again without a key after it had failed, so its stored results may ` +
      "be those of other items. Rerun the job from the step around it, or finish it on a worker of " +
      `0.10.0. See ${PAGE}`,
  );
}

export function concurrentName(use: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${titleOf(use)} is used a second time while it is still running: ${USE_KEY}`,
  );
}

export function repeatedSubmission(job: string): ReplayMismatchError {
  return new ReplayMismatchError(
    `ctx.submit(${
      JSON.stringify(job)
    }) may repeat a job that was stored with the checkpoint, and ` +
      "that is created anyway. If it is the same job, skip the call when there is a checkpoint. If " +
      `it is another one, accept the change. See ${PAGE}`,
    `submitted:${job}`,
  );
}

export function keyAfterCheckpoint(use: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${titleOf(use)} comes after the handler has read its checkpoint (as { ...ctx } does too), ` +
      `so a replay may take it for one that it has skipped: ${USE_KEY}` +
      (use.kind === "signal" ? ", and `keylessSignals: true` if its senders use no keys" : "") +
      `. ${WITHOUT_CHECKPOINT}`,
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

export function testedClass(step: string): ReplayMismatchError {
  const name = withoutKey(step);
  return new ReplayMismatchError(
    `the handler has tested the class of the stored error of ${titleOf({ kind: "step", name })}, ` +
      "as `instanceof` does. A replay throws a copy that is only an `Error`, so it may take " +
      "another way than the first time. Test `error.name` instead. If the job " +
      `may go on as though the error were not of that class, accept the change. See ${STORED_ERRORS}`,
    `class:${name}`,
  );
}

/** Its change is that of one wait, because each may have taken a signal. */
export function takenByLoser(wait: Use, signal: string): ReplayMismatchError {
  return new ReplayMismatchError(
    `${
      titleOf({ kind: "signal", name: signal })
    } went to an earlier waitFor, and the handler did ` +
      "nothing with it. If that wait has lost a race, no later one gets the signal, as it may have " +
      "before the upgrade: send the signal again, and accept the change. If the handler uses the " +
      `signal, only accept the change. See ${PAGE}`,
    `taken:${waitId(wait)}`,
  );
}

export function revivedWait(wait: Use): ReplayMismatchError {
  return new ReplayMismatchError(
    `${MISFIT} ${titleOf(wait)} had lost a race, but the replay can't see that race, so the wait ` +
      "would go on. Pass it and the winner directly to the race, or finish the job on a worker of " +
      `0.10.0. If the wait may go on, accept the change. See ${PAGE}`,
    `lost:${withoutKey(wait.name)}`,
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
      `where it stopped, so a replay may take it for another one: ${USE_KEY}. ${WITHOUT_CHECKPOINT}`,
  );
}

export function skippedSubmission(progress: "checkpoint" | "cursor"): ReplayMismatchError {
  return new ReplayMismatchError(
    `a job from ctx.submit would be lost when a later attempt resumes at the ${progress}: ` +
      "submit it in a step of its own that has a key",
  );
}

export function skippedChunks(
  step: string,
  progress: "checkpoint" | "cursor",
): ReplayMismatchError {
  return new ReplayMismatchError(
    `the step ${JSON.stringify(step)} saves a ${progress} after ctx.emit, so a retry would lose ` +
      "those chunks: emit them in inner steps that have keys",
  );
}
