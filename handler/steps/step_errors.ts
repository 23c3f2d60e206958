/**
 * StepErrors: what a handler has made of its steps' errors, and so which of these steps a retry runs again.
 *
 * Intuition: an error that the handler has built on must come again in every replay, or `catch` blocks would be half
 * done. One that fails the attempt must not, or no retry could succeed. An error can be both, after `catch` or
 * `finally`. These look alike from here, and the block may have undone earlier steps, which a retry passes over. So
 * the job is not retried. What other items do builds on no error (items.ts).
 *
 * A fallback that has failed may have had its effect, so the step before it must not succeed later. That error stays even
 * if it fails the attempt, unless the fallback may be the next step of another branch.
 * @module
 */
import { type StepTry, waitId, type WaitKey } from "../../actors/job/attempt/waits.ts";
import type { Rerun } from "../../actors/job/attempt/attempt.ts";
import { read } from "../attempt/error_report.ts";
import { JSON, Map } from "../attempt/primordials.ts";
import { type ItemError, Items, type ItemUse } from "./items.ts";
import type { Listeners } from "../waits/watched.ts";

/** A step outside of others that has thrown in this attempt. */
export interface ThrownStep {
  readonly use: StepTry;
  readonly error: unknown;
  /** Those of the step's promise. */
  readonly listeners: Listeners;
  /** Set if it has a key. */
  readonly item: ItemUse | undefined;
  /** `replayed`: by an earlier attempt. */
  stored: "no" | "yes" | "replayed";
  /** It has used up the tries of its own. */
  readonly isSpent: boolean;
}

interface Tracked {
  readonly step: ThrownStep;
  /** The first step that has completed, or child that was called, since the handler got the error. */
  reaction?: string;
  /** The steps that have begun since, and are running or have failed. */
  unfinished: number;
  /** A step or wait beside it has completed since, so what begins now may be that one's sequel. */
  hasRival?: true;
  /** A step or child that began before that has failed, or was given up. */
  hasFailedFallback?: true;
  /** It has waited since. */
  hasWaited?: true;
  /** The ids of the unnamed sleeps since. If the step succeeds in a retry, other sleeps get their turns. */
  readonly sleeps: string[];
  /** A later use of its name has completed. */
  isSuperseded?: true;
  readonly item: ItemError | undefined;
  /** The steps and waits of other items since. */
  others: number;
  /** The first of them that would have built on it, had it not run in a branch. */
  inBranch?: string;
}

export type End = "completed" | "failed";

export interface StepUnderWay extends Pick<ThrownStep, "item"> {
  readonly ended: (how: End) => void;
}

/** What the end of an attempt means for its steps. */
export interface RerunDecision {
  readonly rerun: Rerun;
  readonly mayRetry: boolean;
  /** A line for the job's log. */
  readonly note: string | undefined;
  /** A failed step that no retry runs again, although the job may have failed for it. */
  readonly staying?: string | undefined;
}

/** Getters may make up ever new causes. */
const ERRORS_MAX = 2_000;

export class StepErrors {
  readonly #tracked: Tracked[] = [];
  readonly #items = new Items();
  /** The running steps that have followed an error, by the listeners of their promises. */
  readonly #fallbacks = new Map<Listeners, readonly Tracked[]>();
  #isClosed = false;

  /** Tells whether `thrown` is, or comes from, the last error of a step with retries of its own. */
  isSpent(thrown: unknown): boolean {
    const errors = errorsIn(thrown);
    return this.#tracked.some(({ step }) => step.isSpent && errors.has(step.error));
  }

  /** Tells whether `thrown` is, or comes from, the error of a step. */
  isRethrown(thrown: unknown): boolean {
    const errors = errorsIn(thrown);
    return this.#tracked.some(({ step }) => errors.has(step.error));
  }

  add(step: ThrownStep): void {
    const item = step.item && this.#items.errorOf(step.item);
    this.#tracked.push({ step, unfinished: 0, sleeps: [], item, others: 0 });
  }

  /** The handler has thrown. Steps that end from now on build on nothing. */
  close(): void {
    this.#isClosed = true;
    this.#fallbacks.forEach((errors, { hasLostRace }) => {
      if (hasLostRace) { for (const one of errors) one.hasFailedFallback = true; }
    });
  }

  stepBegins(name: string, listeners: Listeners): StepUnderWay {
    const item = this.#items.begin({ kind: "step", name }, listeners);
    const [received, others] = this.#received(item);
    const noteEnd = this.#follow(received, listeners);
    for (const one of received) one.unfinished++;
    const ended = (how: End) => {
      this.#items.end(item);
      noteEnd(how);
      if (how === "failed" || this.#isClosed) return;
      this.#noteBranch(others, name, item);
      for (const one of received) {
        one.unfinished--;
        one.reaction ??= name;
        if (one.step.use[0] === name) one.isSuperseded = true;
      }
    };
    return { item, ended };
  }

  /** Returns the function to call at its end. */
  waitBegins(wait: WaitKey, listeners: Listeners): (how: End) => void {
    const { kind, name } = wait;
    const item = this.#items.begin(wait, listeners);
    const [received, others] = this.#received(item);
    this.#noteBranch(others, name, item);
    for (const one of received) {
      one.hasWaited = true;
      if (kind === "call" || kind === "each") one.reaction ??= name;
      else if (kind === "sleep" && name === "sleep") one.sleeps.push(waitId(wait));
    }
    const noteEnd = this.#follow(kind === "call" ? received : [], listeners);
    return (how) => {
      this.#items.end(item);
      noteEnd(how);
    };
  }

  /** The handler has ended with `thrown`. `isEarly`: after that step, an earlier attempt came further. */
  judge(thrown: unknown, isEarly: (step: string) => boolean): RerunDecision {
    const errors = errorsIn(thrown);
    const hasEscaped = ({ step }: Tracked) => errors.has(step.error);
    const isBuiltOn = ({ reaction, hasWaited }: Tracked) => (reaction ?? hasWaited) !== undefined;
    const escaped = this.#tracked.filter(hasEscaped);
    const strayed = escaped.find(({ step }) => step.stored === "replayed" && isEarly(step.use[0]));
    if (strayed !== undefined) return { rerun: [], mayRetry: false, note: strayedNote(strayed) };
    // What built on a stored error may come later in this attempt, or be skipped by a checkpoint.
    const keepsStored = !escaped.some(({ step }) => step.stored === "replayed");
    const isFollowed = ({ step, unfinished }: Tracked) =>
      unfinished > 0 || keepsStored && step.stored === "replayed";
    // The items of a loop fail together, but one that has replaced another, like a second provider, has built on it.
    const hasItemsFailed = escaped.every(({ item }) => item !== undefined);
    const first = this.#tracked.findIndex(hasEscaped);
    const isReplaced = ({ others, item }: Tracked, at: number) =>
      others > 0 && !(first >= 0 && first < at) && !(item?.isInBranch && hasItemsFailed);
    const rerun = this.#tracked.filter((one, at) =>
      !(one.hasFailedFallback && one.step.stored !== "no") &&
      (hasEscaped(one) || !isBuiltOn(one) && !isFollowed(one) && !isReplaced(one, at))
    );
    const unsafe = rerun.find(isBuiltOn);
    const kept = this.#tracked.filter((one) => one.step.stored !== "no" && !rerun.includes(one));
    const isInVain = escaped.length > 0 && rerun.length === 0;
    const mayRetry = unsafe === undefined && !isInVain && !escaped.some(({ step }) => step.isSpent);
    const besideOthers = mayRetry ? escaped.find(({ inBranch }) => inBranch) : undefined;
    const staying = kept.find((one) => hasEscaped(one) || escaped.length > 0 && !isBuiltOn(one)) ??
      kept.findLast((one) => escaped.length === 0 && !one.isSuperseded);
    return {
      staying: staying?.step.use[0],
      rerun: [
        ...rerun.filter(({ step }) => step.stored !== "no").map(({ step }) => step.use),
        ...new Set(rerun.flatMap(({ sleeps }) => sleeps)),
      ],
      mayRetry,
      note: unsafe ? unsafeNote(unsafe) : besideOthers && otherItemNote(besideOthers),
    };
  }

  /** A step or wait begins, which may be a fallback for `received`. Returns the function to call at its end. */
  #follow(received: readonly Tracked[], listeners: Listeners): (how: End) => void {
    const before = this.#tracked.length;
    const errors = received.filter(({ hasRival }) => !hasRival);
    if (errors.length > 0) this.#fallbacks.set(listeners, errors);
    return (how) => {
      this.#fallbacks.delete(listeners);
      if (this.#isClosed) return;
      if (how === "failed") { for (const one of errors) one.hasFailedFallback = true; }
      else for (const one of this.#tracked.slice(before)) one.hasRival = true;
    };
  }

  /** The errors that the handler has got before `use`: those that it may build on, and those of other items. */
  #received(use: ItemUse | undefined): [own: Tracked[], others: Tracked[]] {
    const [own, others]: [Tracked[], Tracked[]] = [[], []];
    for (const one of this.#tracked) {
      if (one.step.listeners.count === 0) continue;
      (use && one.item && this.#items.otherness(one.item, use) ? others : own).push(one);
    }
    for (const one of others) one.others++;
    return [own, others];
  }

  #noteBranch(errors: readonly Tracked[], name: string, use: ItemUse | undefined): void {
    for (const one of errors) {
      if (this.#items.otherness(one.item!, use!) === "branch") one.inBranch ??= name;
    }
  }
}

/** `thrown`, its causes, and the errors that these have gathered. */
export function errorsIn(thrown: unknown): ReadonlySet<unknown> {
  const errors = new Set([thrown]);
  for (const error of errors) {
    if (errors.size > ERRORS_MAX) break;
    const gathered = read(error, "errors");
    for (const inner of Array.isArray(gathered) ? gathered : []) errors.add(inner);
    errors.add(read(error, "cause") ?? thrown);
  }
  return errors;
}

export function notRunAgain(step: string): string {
  return `a retry doesn't run the failed step ${JSON.stringify(step)} again, because the handler ` +
    "went on after its error. To run it again, use orrery retry with --from-step";
}

function unsafeNote(one: Tracked): string {
  const [step, reaction] = namesOf(one);
  const then = one.reaction ? `ran ${reaction}, which may have undone earlier steps` : "waited";
  return `the step ${step} failed, and the handler then ${then}. ` +
    "So the job is not retried, unless you retry it by hand. Give the step the option " +
    "retry, which tries it again before catch and finally run";
}

function otherItemNote(one: Tracked): string {
  const [step, other] = [one.step.use[0], one.inBranch].map((name) => JSON.stringify(name));
  return `the step ${step} failed, and ${other} ran after it. That counts as another item, so the ` +
    `job is retried. If ${other} undoes an earlier step, use the option undo instead`;
}

function strayedNote(one: Tracked): string {
  return `the handler went on after the error of the step ${
    namesOf(one)[0]
  }, but its replay doesn't. ` +
    "A replay throws a copy of the error: let catch decide by its class, name, code or other plain " +
    "fields; then retry the job";
}

function namesOf({ step, reaction = "" }: Tracked): string[] {
  return [step.use[0], reaction].map((name) => JSON.stringify(name));
}
