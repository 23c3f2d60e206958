/**
 * Cut: which steps and waits of a job's history a rerun from a step discards.
 *
 * Intuition: whatever began after the handler got the step's result may be built on it. A neighbour that had begun by
 * then is not, however late it ended. What stays is a history that the job could have had, if the step had been slow.
 *
 * Invariants: rerun.C1. All tries of a step stay or go together, with their backoffs. rerun.C2. A step that runs again
 * takes its inner steps with it. If it is the inner one, its outer step runs again too, and keeps the earlier ones.
 * rerun.C3. What isn't known to have begun earlier is discarded.
 * @module
 */
import type { StepEffects } from "../../../actors/job/attempt/attempt.ts";
import { withoutKey } from "../../../actors/job/attempt/keys.ts";
import type { HistoryLine } from "../../../actors/job/attempt/step_journal.ts";
import type { StepUse } from "../../../actors/job/attempt/step_starts.ts";
import { BACKOFF, isBatch, isMarker, waitId } from "../../../actors/job/attempt/waits.ts";
import type { JobState } from "../../../actors/job/state.ts";
import type { EndedWait, OpenWait } from "../../../actors/job/waits/state.ts";
import { keyOfTry, tryKeyOf } from "../../../dispatch/history.ts";
import { Obstacle } from "./obstacle.ts";

/**
 * Unless the order of their reports shows it, a neighbour must have begun so long before the step was stored, ms. A
 * step's start is off by its rounding. A wait's is by the clock of the job's owner, which may not be the node that has
 * stored the step.
 */
const LEAD_MS = { step: 3, wait: 100 } as const;
/** The steps that a refusal names. */
const NAMES_MAX = 10;

/** A place in the history: the number of lines before it, and its time if that is known. */
interface Moment {
  readonly at: number;
  readonly atMs: number | undefined;
  /** Of a start: it came before the step in this line was stored. */
  readonly besideAt?: number | undefined;
}

/** One use of a step, with all its tries. */
export interface UsedStep extends StepUse {
  /** Its first line, which an unstored step lacks, and its first start. */
  readonly began: Moment;
  /** When the handler first got a result or an error of it; absent: it hasn't. */
  delivered?: Moment;
  /** Of its last stored try. */
  last?: Partial<StepEffects>;
  backoffs: number;
  isInner: boolean;
  /** The steps that list it among their inner ones. */
  readonly owners: Set<UsedStep>;
}

/** What a rerun does to a history. Steps are in the order of their first lines. */
export interface Cut {
  /** The ids of the steps and waits that stay, as by `waitId`. */
  readonly kept: ReadonlySet<string>;
  readonly keptSteps: readonly UsedStep[];
  readonly discardedSteps: readonly UsedStep[];
}

/** The id of a step in {@link Cut}. */
export function stepId({ name, turn }: StepUse): string {
  return waitId({ kind: "step", name, turn });
}

export function idOfLine(line: HistoryLine): string {
  return "wait" in line
    ? waitId(line.wait)
    : stepId({ name: line.step[0], turn: line.step[2] ?? 1 });
}

/** `lines` are in the order of their delivery. A name without a key means all its keys. Throws an {@link Obstacle}. */
export function cutOf(job: JobState, lines: readonly HistoryLine[], from: StepUse): Cut {
  const steps = stepsOf(job, lines);
  const own = steps.filter(({ name }) => !isMarker(name));
  const targets = own.filter(({ name, turn }) =>
    turn >= from.turn && (name === from.name || withoutKey(name) === from.name)
  );
  if (targets.length === 0) throw noSuchStep(from, own);
  const around = new Set(targets.flatMap(({ owners }) => [...owners]));
  const first = firstDeliveryOf(targets);
  const outer = firstDeliveryOf([...targets, ...around].filter(({ isInner }) => !isInner));
  const discarded = new Set([...targets, ...around]);
  for (const step of steps) {
    // The checkpoint goes, and with it what was stored for its sake.
    const goes = isBatch(step.name) || !isBefore(step.began, outer, LEAD_MS.step);
    if (!step.isInner && goes) discarded.add(step);
  }
  const runsWhole = (step: UsedStep) =>
    discarded.has(step) && (!around.has(step) || targets.includes(step));
  const goneInner = steps.filter(({ isInner, owners, began }) => { // (rerun.C2)
    if (!isInner) return false;
    if ([...owners].some(runsWhole)) return true;
    const staysWithOwner = owners.size > 0 && ![...owners].some((one) => discarded.has(one));
    return !staysWithOwner && !isBefore(began, first, LEAD_MS.step);
  });
  for (const step of goneInner) discarded.add(step);
  for (const step of ownerlessInside(targets, { steps: own, discarded })) discarded.add(step);
  const keptSteps = steps.filter((step) => !discarded.has(step));
  const keptWaits = waitsBefore(outer, { job, lines, steps, keptSteps });
  return {
    kept: new Set([...keptSteps.map(stepId), ...keptWaits]),
    keptSteps,
    discardedSteps: own.filter((step) => discarded.has(step)),
  };
}

function stepsOf({ begun = [], waits }: JobState, lines: readonly HistoryLine[]): UsedStep[] {
  const steps = new Map<string, UsedStep>();
  const stepOf = ({ name, turn }: StepUse, began: Moment): UsedStep => {
    const id = stepId({ name, turn });
    const step = steps.get(id) ??
      { name, turn, began, backoffs: 0, isInner: false, owners: new Set() };
    steps.set(id, step);
    return step;
  };
  const nesting: { owner: UsedStep; id: string }[] = [];
  const places = new Map(lines.map((line, at) => ["step" in line && tryKeyOf(line.step), at]));
  lines.forEach((line, at) => {
    if ("wait" in line) return;
    const { step: [name, , turn = 1, effects], atMs, times, beside } = line;
    const startMs = times && atMs! - (times.agoMs ?? 0) - times.runMs;
    const step = stepOf({ name, turn }, {
      at,
      atMs: startMs,
      besideAt: beside && places.get(keyOfTry(beside)),
    });
    if ((effects?.try ?? 1) >= (step.last?.try ?? 1)) step.last = effects ?? {};
    if (effects?.backoffMs === undefined) step.delivered ??= { at, atMs };
    else step.backoffs++;
    step.isInner ||= effects?.nested === true;
    for (const [name, turn] of effects?.inner ?? []) {
      nesting.push({ owner: step, id: stepId({ name, turn }) });
    }
  });
  for (const use of begun) stepOf(use, { at: Infinity, atMs: use.startedAtMs });
  for (const use of waits?.cursors ?? []) stepOf(use, { at: Infinity, atMs: undefined });
  for (const { owner, id } of nesting) {
    const step = steps.get(id);
    if (step === undefined) continue;
    step.isInner = true;
    step.owners.add(owner);
  }
  return [...steps.values()];
}

/** Undefined: the handler has got nothing of these steps, so nothing is built on them. */
function firstDeliveryOf(steps: readonly UsedStep[]): Moment | undefined {
  return steps.flatMap(({ delivered }) => delivered ?? []).sort((one, other) =>
    one.at - other.at
  )[0];
}

/** (rerun.C3) */
function isBefore(began: Moment, delivery: Moment | undefined, leadMs: number): boolean {
  if (delivery === undefined || began.at < delivery.at) return true;
  if ((began.besideAt ?? Infinity) <= delivery.at) return true;
  return (began.atMs ?? Infinity) + leadMs <= (delivery.atMs ?? -Infinity);
}

/**
 * The earlier inner steps of the targets that no step lists, because their outer step is unstored, or has skipped them
 * when it resumed. Throws an {@link Obstacle} where the history doesn't tell whose they are.
 */
function ownerlessInside(
  targets: readonly UsedStep[],
  { steps, discarded }: { steps: readonly UsedStep[]; discarded: ReadonlySet<UsedStep> },
): readonly UsedStep[] {
  const others = steps.filter((step) => !step.isInner && !targets.includes(step));
  const laterOuterOf = (inner: UsedStep) =>
    others.find((step) => !discarded.has(step) && mayOwn(step, inner));
  const ownerless = steps.filter(({ isInner, owners }) => isInner && owners.size === 0);
  for (const target of targets.filter((step) => ownerless.includes(step))) {
    const later = laterOuterOf(target);
    if (later === undefined) continue;
    throw new Obstacle(
      "the step is inside another, and the history doesn't tell which",
      `the step "${target.name}" is inside a step that has skipped it when it resumed, perhaps ` +
        `"${later.name}": rerun from that step`,
    );
  }
  const target = targets.find(({ isInner }) => !isInner);
  const inside = ownerless.filter((step) => !discarded.has(step) && !laterOuterOf(step));
  if (target === undefined || inside.length === 0) return [];
  const unfinished = others.find((step) => step.delivered === undefined && !discarded.has(step));
  if (unfinished === undefined) return inside;
  throw new Obstacle(
    "it has inner steps that may belong to several steps",
    `the inner step "${inside[0]!.name}" may belong to "${target.name}" or to the unfinished ` +
      `"${unfinished.name}": rerun from the inner step, or first let the job finish that step`,
  );
}

/** The ids of the waits that stay. */
function waitsBefore(
  delivery: Moment | undefined,
  { job, lines, steps, keptSteps }: {
    job: JobState;
    lines: readonly HistoryLine[];
    steps: readonly UsedStep[];
    keptSteps: readonly UsedStep[];
  },
): string[] {
  // The backoffs of one name are numbered through all its uses (rerun.C1).
  const backoffs = new Map(steps.map(({ name }) => [name + BACKOFF, 0]));
  for (const { name, backoffs: own } of keptSteps) {
    backoffs.set(name + BACKOFF, backoffs.get(name + BACKOFF)! + own);
  }
  const stepsAt = lines.flatMap((line, at) => "step" in line ? at : []);
  const beganOf = (
    { sinceMs, afterSteps = Infinity }: OpenWait | EndedWait,
    at: number,
  ): Moment => ({
    at,
    atMs: sinceMs,
    besideAt: stepsAt[afterSteps],
  });
  const stays = (wait: OpenWait | EndedWait, at: number) =>
    wait.kind === "sleep" && backoffs.has(wait.name)
      ? wait.turn <= backoffs.get(wait.name)!
      : isBefore(beganOf(wait, at), delivery, LEAD_MS.wait);
  return [
    ...lines.flatMap((line, at) => "wait" in line && stays(line.wait, at) ? line.wait : []),
    ...job.waits?.open.filter((wait) => stays(wait, Infinity)) ?? [],
  ].map(waitId);
}

/** The steps that stay although they are, or may be, inside `outer`. */
export function keptInside(outer: StepUse, { keptSteps }: Cut): UsedStep[] {
  const isOuter = (step: UsedStep) => stepId(step) === stepId(outer);
  return keptSteps.filter((step) =>
    step.owners.size > 0
      ? [...step.owners].some(isOuter)
      : step.isInner && !keptSteps.some((other) => mayOwn(other, step))
  );
}

/** For an inner step that no step lists. */
function mayOwn({ isInner, delivered }: UsedStep, { began }: UsedStep): boolean {
  return !isInner && (delivered?.at ?? -1) > began.at;
}

function noSuchStep({ name, turn }: StepUse, steps: readonly UsedStep[]): Obstacle {
  const names = [...new Set(steps.map((step) => `"${withoutKey(step.name)}"`))];
  const known = names.length === 0
    ? "It has stored no steps: retry it without a step"
    : `Its steps are ${names.slice(0, NAMES_MAX).join(", ")}${
      names.length > NAMES_MAX ? " and others" : ""
    }`;
  const why = `the job has not run the step "${name}"${turn > 1 ? ` ${turn} times` : ""}`;
  return new Obstacle(why, `${why}. ${known}`, "withoutStep");
}
