/**
 * Cut: which steps and waits of a job's history a rerun from a step or a child discards.
 *
 * Intuition: whatever was called after the handler got the step's result may be built on it. A neighbour that had been
 * called by then is not, however late it ended. What stays is a history that the job could have had, if the step had been
 * slow. The same holds among the steps inside another.
 *
 * Invariants: rerun.C1. All tries of a step stay or go together, with their backoffs. rerun.C2. A step that runs again
 * takes its inner steps with it. If it is the inner one, its outer step runs again too, and keeps the earlier ones.
 * Not here: what was called after what (entries.ts).
 * @module
 */
import type { JobState } from "../../../actors/job/state.ts";
import { withoutKey } from "../../../actors/job/attempt/keys.ts";
import type { StepUse } from "../../../actors/job/attempt/step_starts.ts";
import { BACKOFF, isBatch, isMarker } from "../../../actors/job/attempt/waits.ts";
import type { RerunWish } from "../requests.ts";
import { type Entry, follows, stepId, withInner, withOuter } from "./entries.ts";
import { Obstacle, otherRetry, TemporaryObstacle } from "./obstacle.ts";
import { discardOwnerless, mayOwn } from "./ownerless.ts";

/** The steps that a refusal names. */
const NAMES_MAX = 10;

/** What a rerun does to a history. Entries are in the order of their first lines. */
export interface Cut {
  /** Where it begins. None: it only runs the steps and calls again that have failed the job. */
  readonly targets: readonly Entry[];
  /** The ids of the steps and waits that stay. */
  readonly kept: ReadonlySet<string>;
  readonly keptSteps: readonly Entry[];
  readonly discardedSteps: readonly Entry[];
  /** The ids of the waits that stay, that ran beside discarded work, and on whose end nothing that stays is built. */
  readonly beside: ReadonlySet<string>;
}

interface Start extends Pick<RerunWish, "step" | "turn" | "onlyItems" | "onlyFailed"> {
  /** With `onlyFailed`: the ids of the fan-outs that have ended with failed items, and of the steps and calls that have failed the job. */
  readonly failed?: readonly string[];
}

/** Throws an {@link Obstacle}. */
export function cutOf(job: JobState, entries: readonly Entry[], start: Start): Cut {
  const steps = entries.filter(({ kind }) => kind === "step");
  const backoffNames = new Set(steps.map(({ name }) => name + BACKOFF));
  const isBackoff = ({ kind, name }: Entry) => kind === "sleep" && backoffNames.has(name);
  const own = entries.filter((one) => !isMarker(one.name) && !isBackoff(one));
  const targets = (start.onlyFailed ? failedTargetsOf : targetsOf)(job, own, start);
  const outermost = own.filter(({ isInner }) => !isInner);
  const discarded = new Set(discardedAmong(outermost, { ...start, targets }));
  discardOwnerless(own.filter(({ kind }) => kind === "step"), { targets, discarded });
  const gone = outermost.filter((one) => discarded.has(one));
  const staying = outermost.filter((one) => !discarded.has(one));
  for (const marker of steps.filter(({ name }) => isMarker(name))) {
    const isLater = gone.some((one) => follows(marker, one));
    const isNeeded = start.onlyItems &&
      staying.some(({ called }) => called.before >= marker.called.before);
    // The checkpoint goes, and with it what was stored for its sake.
    if (isBatch(marker.name) || isLater && !isNeeded) discarded.add(marker);
  }
  const keptSteps = steps.filter((step) => !discarded.has(step));
  const kept = entries.filter((one) =>
    isBackoff(one) ? isOfSteps(one, keptSteps) : !discarded.has(one)
  );
  const beside = staying.filter((wait) =>
    wait.kind !== "step" &&
    gone.some((one) => areRelated([one, wait], start) && !follows(one, wait)) &&
    !staying.some((one) => areRelated([one, wait], start) && follows(one, wait))
  );
  return {
    targets,
    kept: new Set(kept.map(({ id }) => id)),
    keptSteps,
    discardedSteps: own.filter((one) => one.kind === "step" && discarded.has(one)),
    beside: new Set(beside.map(({ id }) => id)),
  };
}

type Use = Pick<Entry, "kind" | "name" | "turn">;

function canStart({ kind }: Use): boolean {
  return kind !== "sleep" && kind !== "signal";
}

/** Where a rerun begins. A name without a key means all its keys. It means children only if no step has it, or with `onlyFailed`. */
export function namedAmong<One extends Use>(
  uses: readonly One[],
  { step, turn, onlyFailed }: Start,
): One[] {
  const named = uses.filter(canStart).filter(({ name }) =>
    name === step || withoutKey(name) === step
  );
  const fanOuts = onlyFailed ? named.filter(({ kind }) => kind === "each") : [];
  if (fanOuts.length > 0) return fanOuts.filter((one) => one.turn >= turn);
  const isStep = named.some(({ kind }) => kind === "step");
  return named.filter((one) => (one.kind === "step") === isStep && one.turn >= turn);
}

function targetsOf(job: JobState, entries: readonly Entry[], start: Start): Entry[] {
  const { step, turn } = start;
  const targets = namedAmong(entries, start);
  if (targets.length > 0) return targets;
  const names = [...new Set(entries.filter(canStart).map(({ name }) => `"${withoutKey(name)}"`))];
  const known = names.length === 0
    ? `It has stored no steps: ${otherRetry(job)}`
    : `Its steps are ${names.slice(0, NAMES_MAX).join(", ")}${
      names.length > NAMES_MAX ? " and others" : ""
    }`;
  const why = `the job has not run the step "${step}"${turn > 1 ? ` ${turn} times` : ""}`;
  throw new Obstacle(why, `${why}. ${known}`, "withoutStep");
}

function failedTargetsOf(job: JobState, entries: readonly Entry[], start: Start): Entry[] {
  const named = targetsOf(job, entries, start);
  const failed = named.filter(({ id }) => start.failed?.includes(id));
  if (named.some(({ kind }) => kind !== "each")) {
    // Any rerun that keeps such a step or call runs it again, so nothing is discarded.
    if (failed.length > 0) return [];
    throw new Obstacle(
      `"${start.step}" is not a fan-out, and the job has not failed with its stored error: ` +
        "leave out onlyFailed, or retry the job without a step",
    );
  }
  const title = `the fan-out "${start.step}"`;
  const isOpen = named.some(({ delivered }) => delivered === undefined);
  if (isOpen && job.finishedAtMs === null) {
    throw new TemporaryObstacle(`${title} has not ended: repeat this when it has`);
  }
  if (failed.length > 0) return failed;
  if (isOpen) throw new Obstacle(`the job ended before ${title} did: ${otherRetry(job)}`);
  throw new Obstacle(`${title} has no failed items`, undefined, "withoutFailedItems");
}

/** `peers` are directly inside one step, or inside none (rerun.C2). */
function discardedAmong(peers: readonly Entry[], start: Start & Pick<Cut, "targets">): Entry[] {
  const targets = new Set(start.targets);
  const changed = new Set(peers.filter((peer) => withInner(peer).some((one) => targets.has(one))));
  const untouched = new Set(peers.filter((peer) => !targets.has(peer)));
  for (const cause of changed) {
    for (const peer of untouched) {
      if (!areRelated([peer, cause], start) || !follows(peer, cause)) continue;
      untouched.delete(peer);
      changed.add(peer);
    }
  }
  return [...changed].flatMap((peer) =>
    untouched.has(peer) ? [peer, ...discardedAmong(peer.inner, start)] : withInner(peer)
  );
}

/** With `onlyItems`, the user says that no item is built on another. */
export function areRelated(
  [{ key }, other]: readonly [Entry, Entry],
  { onlyItems }: Start,
): boolean {
  return !onlyItems || key === undefined || other.key === undefined || key === other.key;
}

/** The backoffs of one name are numbered through all its uses (rerun.C1). */
function isOfSteps(backoff: Entry, steps: readonly Entry[]): boolean {
  const own = steps.filter(({ name }) => name + BACKOFF === backoff.name);
  return backoff.turn <= own.reduce((sum, { backoffs }) => sum + backoffs, 0);
}

/** The stored steps that stay although they are, or may be, inside `outer`. */
export function keptInside(outer: StepUse, { keptSteps }: Cut): Entry[] {
  return keptSteps.filter(({ isInner, last }) => isInner && last !== undefined).filter((step) =>
    step.outer === undefined
      ? !keptSteps.some((other) => mayOwn(other, step))
      : withOuter(step.outer).some(({ id }) => id === stepId(outer))
  );
}
