/**
 * Step keys: which idempotency keys a job and its steps have after undos and reruns.
 *
 * A step's key follows from its entry in `stepKeys`, or else from `otherStepsKey`, or else from its job's key.
 *
 * Invariants: waits.K1. A step gets a new key exactly when it has completed and runs again, or was undone. One that has
 * only failed or never ended keeps its key, because it may have taken effect. waits.K2. A call that has not completed and
 * begins again gets a new child, with the keys that a rerun of the old one from its first step would have had.
 * waits.K3. An attempt that broke off may have run steps that nobody knows of. So if the job gets a new key afterwards,
 * its old one stays as `otherStepsKey`, and the steps that get new keys are listed.
 * @module
 */
import type { StepKey } from "../attempt/attempt.ts";
import type { StepUse } from "../attempt/step_starts.ts";
import { ATTEMPTS_KEPT_MAX, type JobState } from "../state.ts";
import {
  firstRunOf,
  type JobRun,
  type JobWaits,
  type KeptKeys,
  type Key,
  type KeySuffix,
  NO_WAITS,
} from "./state.ts";

/** The job's run, and how often it was retried in that after its steps were undone. */
export function roundOf(job: JobRun): string {
  const undoRounds = job.waits?.undoRounds;
  return undoRounds === undefined ? `${firstRunOf(job)}` : `${firstRunOf(job)}.${undoRounds}`;
}

/** The job's own key. No id contains a `#`. */
function ownKeyOf(job: JobRun): Key {
  const { keptKey, undoRounds } = job.waits ?? NO_WAITS;
  if (keptKey !== undefined && !undoRounds) return { prefix: keptKey, suffix: "" };
  const round = roundOf(job);
  return { suffix: round === "1" ? "" : `#${round}` };
}

/** The job's id, with its incarnation if it has one. */
export function keyPrefixOf(id: string, { spec: { incarnation } }: JobState): string {
  return incarnation === undefined ? id : `${id}#${incarnation}`;
}

export function jobKeyOf(id: string, job: JobState): string {
  return textOf(keyPrefixOf(id, job), ownKeyOf(job));
}

/** `own` is as by {@link keyPrefixOf}. */
export function textOf(own: string, { prefix = own, suffix }: Key): string {
  return prefix + suffix;
}

/** The job's `otherStepsKey` once its own key has changed (waits.K3). */
export function otherStepsKeyOf(job: JobState): Key | undefined {
  const { attempts, waits } = job;
  const hasBrokenOff = attempts.length >= ATTEMPTS_KEPT_MAX ||
    attempts.some(({ outcome }) => outcome !== "ok" && outcome !== "error");
  return waits?.otherStepsKey ?? (hasBrokenOff ? ownKeyOf(job) : undefined);
}

/** The steps `uses`, each once, with the keys that they have now. */
export function presentKeysOf(job: JobRun, uses: readonly StepUse[]): KeySuffix[] {
  const other = job.waits?.otherStepsKey ?? ownKeyOf(job);
  const listed = new Map(job.waits?.stepKeys?.map((key) => [useKeyOf(key), key]));
  const byUse = new Map(uses.map((use) => [useKeyOf(use), use]));
  return Array.from(
    byUse,
    ([use, { name, turn }]) => listed.get(use) ?? { name, turn, ...other },
  );
}

/** For an attempt. `own` is as by {@link keyPrefixOf}. */
export function stepKeysOf(own: string, keys: readonly KeySuffix[]): StepKey[] {
  return keys.map(({ name, turn, ...key }) => ({ name, turn, idempotencyKey: textOf(own, key) }));
}

/** What a new child begins with (waits.K2). */
export function waitsWithKeys({ job, steps, otherSteps, calls }: KeptKeys): JobWaits {
  return {
    ...NO_WAITS,
    keptKey: job,
    stepKeys: steps,
    otherStepsKey: otherSteps,
    keptCalls: calls,
  };
}

/** Tells whether the job or a child that it calls would get other keys from a node that knows nothing of waits.K2 and waits.K3. */
export function hasKeptKeys(waits: JobWaits = NO_WAITS): boolean {
  const { keptKey, otherStepsKey, keptCalls = {}, stepKeys = [] } = waits;
  return (keptKey ?? otherStepsKey) !== undefined || Object.keys(keptCalls).length > 0 ||
    stepKeys.some(({ prefix }) => prefix !== undefined);
}

/** Tells one use of a step from the others of its job. */
export function useKeyOf({ name, turn }: StepUse): string {
  return `${turn} ${name}`;
}
