/**
 * Effects: what a rerun does with a job's steps, signals, children and undos, as a dry run tells it.
 * @module
 */
import { withoutKey } from "../../../actors/job/attempt/keys.ts";
import { BACKOFF, isToRerun, waitId } from "../../../actors/job/attempt/waits.ts";
import { isChildId } from "../../../actors/job/submitting/child_ids.ts";
import type { EndedWait, OpenWait } from "../../../actors/job/waits/state.ts";
import { submittedIdsOf } from "./earlier_jobs.ts";
import { type Entry, stepId, withOuter } from "./entries.ts";
import {
  type CutHistory,
  hasTakenEffect,
  isDiscarded,
  outcomesOf,
  retriedOf,
  submittersOf,
} from "./plan.ts";

/** Different effects that are listed. Steps may be named after items, so there can be any number. */
const EFFECTS_MAX = 100;

const CALLED_AGAIN =
  "is called again, with new idempotency keys unless it is a call that has not completed";

const DESCRIPTIONS = {
  "step": "runs again, with a new idempotency key",
  "unfinished-step": "has not completed: it begins again, with the same idempotency key",
  "signal": "is given to the job again",
  "wait": "begins again, with its whole time",
  "renewed-wait": "gets its whole time again, so that it doesn't end before the work beside it",
  "ended-child": `${CALLED_AGAIN}; the old child job stays as it is`,
  "cancelled-child": `${CALLED_AGAIN}; the old child job is cancelled`,
  "detached-child": `${CALLED_AGAIN}; the old child job is detached, and goes on`,
  "retried-child": "stays; child jobs that the job's end has cancelled are retried",
  "undo":
    "is undone only if the job fails, and once for both runs if their undos' payloads are equal",
  "resubmitted": "submits its jobs again, unless they have a key or an id",
  "submitted":
    "has submitted jobs, which stay. A call without a key and with another payload, even by a " +
    "random id, creates another job",
  "checkpoint": "loses its checkpoint, so its code outside of steps runs from the beginning",
  "outcome":
    "has a parent or a flow, which goes on if it has failed for this job, and may otherwise keep the old outcome",
  "kept-item": "keeps the result of an item that has completed",
  "retried-item": "retries the child job of a failed or cancelled item, with its stored steps",
  "recreated-item": "creates the deleted child job of a failed item again",
  "adopted-item": "takes the new outcome of a failed item whose child job was already retried",
  "refused-item": "can't retry the child job of a failed item, because that has run undos",
  // Only nodes of 0.10.0 answer with it.
  "unread-item": "repairs a further failed item, whose child job this preview has not read",
  "skipped-item": "creates the child job of an item that was skipped",
} as const;

export const RERUN_EFFECTS = Object.keys(DESCRIPTIONS) as (keyof typeof DESCRIPTIONS)[];

/** `name` is that of a step or wait without its key, or of the job's handler. */
export interface Effect {
  readonly effect: keyof typeof DESCRIPTIONS;
  readonly name: string;
  /** Absent: 1. */
  readonly count?: number;
}

export interface CountedEffect extends Effect {
  readonly count: number;
  readonly description: string;
}

export function effectsOf(id: string, history: CutHistory): Effect[] {
  const { job, lines, undos, cut, renewed, repairs } = history;
  const { spec, finishedAtMs } = job;
  const effects: Effect[] = [];
  const add = (effect: Effect["effect"], { name }: { readonly name: string }) =>
    effects.push({ effect, name: withoutKey(name) });
  for (const { wait, items } of repairs.values()) {
    for (const [effect, count] of items) {
      effects.push({ effect, name: withoutKey(wait.name), count });
    }
  }
  for (const step of cut.discardedSteps) {
    add(hasTakenEffect(step, history) ? "step" : "unfinished-step", step);
  }
  const retried = Map.groupBy(retriedOf(history), ([name, turn]) => stepId({ name, turn }));
  const runs = ({ id, name, turn, delivered, last }: Entry) =>
    delivered === undefined || !cut.kept.has(id) ||
    last?.error !== undefined && isToRerun(retried.get(id) ?? [], [name, turn, last.try ?? 1]);
  for (const step of cut.keptSteps) if (withOuter(step).every(runs)) add("unfinished-step", step);
  for (const wait of renewed.values()) add("renewed-wait", wait);
  for (const wait of [...outcomesOf(lines), ...job.waits?.open ?? []]) {
    if (cut.kept.has(waitId(wait)) || wait.name.endsWith(BACKOFF)) continue;
    if (repairs.has(waitId(wait))) continue;
    add(effectOn(wait, { isFinished: finishedAtMs !== null }), wait);
  }
  for (const wait of finishedAtMs === null ? [] : job.waits?.open ?? []) {
    if (wait.child && !wait.detached && cut.kept.has(waitId(wait))) add("retried-child", wait);
  }
  for (const undo of undos) if (undo.state === "ready" && isDiscarded(undo, cut)) add("undo", undo);
  if (submittedIdsOf(job).length > 0) {
    for (const step of submittersOf(cut)) add("resubmitted", step);
    add("submitted", spec);
  }
  if (job.checkpoint !== "null") add("checkpoint", spec);
  if (finishedAtMs !== null && (isChildId(id) || spec.flowId !== undefined)) add("outcome", spec);
  return effects;
}

function effectOn(
  wait: OpenWait | EndedWait,
  { isFinished }: { readonly isFinished: boolean },
): Effect["effect"] {
  if (wait.kind === "sleep" || wait.kind === "signal") {
    return "result" in wait && wait.result !== undefined ? "signal" : "wait";
  }
  if ("number" in wait) return "ended-child";
  return wait.detached ? "detached-child" : isFinished ? "ended-child" : "cancelled-child";
}

/** Adds up the effects of many jobs. */
export class EffectCounts {
  readonly #counts = new Map<string, CountedEffect>();

  add(effects: readonly Effect[]): void {
    for (const { effect, name: own, count: added = 1 } of effects) {
      const isListed = this.#counts.size < EFFECTS_MAX || this.#counts.has(`${effect} ${own}`);
      const name = isListed ? own : "(others)";
      const count = (this.#counts.get(`${effect} ${name}`)?.count ?? 0) + added;
      this.#counts.set(`${effect} ${name}`, {
        effect,
        name,
        count,
        description: DESCRIPTIONS[effect],
      });
    }
  }

  list(): CountedEffect[] {
    return [...this.#counts.values()];
  }
}
