/**
 * Step keys: which idempotency keys a job and its steps have after undos and reruns.
 *
 * A step's key follows from its job's, unless the step is listed in `stepKeys`.
 *
 * Invariants: waits.K1. A step gets a new key exactly when it has completed and runs again, or was undone. One that has
 * only failed or never ended keeps its key, because it may have taken effect. waits.K2. A call that has not completed and
 * begins again gets a new child, with the keys that a rerun of the old one from its first step would have had.
 * @module
 */
import type { StepKey } from "../attempt/attempt.ts";
import type { StepUse } from "../attempt/step_starts.ts";
import type { JobState } from "../state.ts";
import {
  firstRunOf,
  type JobRun,
  type JobWaits,
  type KeptKeys,
  type KeySuffix,
  NO_WAITS,
} from "./state.ts";

/** The job's run, and how often it was retried in that after its steps were undone. */
export function roundOf(job: JobRun): string {
  const undoRounds = job.waits?.undoRounds;
  return undoRounds === undefined ? `${firstRunOf(job)}` : `${firstRunOf(job)}.${undoRounds}`;
}

type Key = Pick<KeySuffix, "prefix" | "suffix">;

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
  const { prefix = keyPrefixOf(id, job), suffix } = ownKeyOf(job);
  return prefix + suffix;
}

/** The steps `uses`, each once, with the keys that they have now. */
export function presentKeysOf(job: JobRun, uses: readonly StepUse[]): KeySuffix[] {
  const listed = new Map(job.waits?.stepKeys?.map((key) => [useKeyOf(key), key]));
  const byUse = new Map(uses.map((use) => [useKeyOf(use), use]));
  return Array.from(
    byUse,
    ([use, { name, turn }]) => listed.get(use) ?? { name, turn, ...ownKeyOf(job) },
  );
}

/** For an attempt. `own` is as by {@link keyPrefixOf}. */
export function stepKeysOf(own: string, keys: readonly KeySuffix[]): StepKey[] {
  return keys.map(({ name, turn, prefix = own, suffix }) => (
    { name, turn, idempotencyKey: prefix + suffix }
  ));
}

/** What a new child begins with (waits.K2). */
export function waitsWithKeys({ job, steps, calls }: KeptKeys): JobWaits {
  return { ...NO_WAITS, keptKey: job, stepKeys: steps, keptCalls: calls };
}

/** Tells whether the job or a child that it calls would get other keys from a node that knows nothing of waits.K2. */
export function hasKeptKeys({ state, waits = NO_WAITS }: JobState): boolean {
  const { keptKey, keptCalls = {}, stepKeys = [] } = waits;
  return state !== "completed" && (keptKey !== undefined || Object.keys(keptCalls).length > 0 ||
    stepKeys.some(({ prefix }) => prefix !== undefined));
}

/** Tells one use of a step from the others of its job. */
export function useKeyOf({ name, turn }: StepUse): string {
  return `${turn} ${name}`;
}
