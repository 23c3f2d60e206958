/**
 * StepErrors: what a handler has made of its steps' errors, and so which of these steps a retry runs again.
 *
 * Intuition: an error that the handler has built on must come again in every replay, or `catch` blocks would be half
 * done. One that fails the attempt must not, or no retry could succeed. An error can be both, after `catch` or
 * `finally`. These look alike from here, and the block may have undone earlier steps, which a retry passes over. So
 * if it has waited, the job is not retried; if it has only run steps, the job's log says so.
 * The job of a strict handler is retried in neither case.
 * @module
 */
import { type StepTry, waitId, type WaitKey } from "../../actors/job/attempt/waits.ts";
import type { Rerun } from "../../actors/job/attempt/attempt.ts";
import { read } from "../attempt/error_report.ts";
import { JSON } from "../attempt/primordials.ts";
import { retryAfterReaction, type Warn } from "../guesses/warnings.ts";
import type { Listeners } from "../waits/watched.ts";

/** A step outside of others that has thrown in this attempt. */
export interface ThrownStep {
  readonly use: StepTry;
  readonly error: unknown;
  /** Those of the step's promise. */
  readonly listeners: Listeners;
  /** `replayed`: by an earlier attempt. */
  stored: "no" | "yes" | "replayed";
  /** It has used up the tries of its own. */
  readonly isSpent: boolean;
}

interface Tracked {
  readonly step: ThrownStep;
  /** A step or child had completed before. */
  readonly hadWork: boolean;
  /** The first step that has completed, or child that was called, since the handler got the error. */
  reaction?: string;
  /** The steps that have begun since, and are running or have failed half done. */
  running: number;
  /** The first step that has begun since. */
  follower?: string;
  /** It has waited since. */
  hasWaited?: true;
  /** The ids of the unnamed sleeps since. If the step succeeds in a retry, other sleeps get their turns. */
  readonly sleeps: string[];
  /** A later use of its name has completed. */
  isSuperseded?: true;
}

/** What the end of an attempt means for its steps. */
export interface RerunDecision {
  readonly rerun: Rerun;
  readonly mayRetry: boolean;
  /** A line for the job's log. */
  readonly note: string | undefined;
}

/** Getters may make up ever new causes. */
const ERRORS_MAX = 2_000;

export class StepErrors {
  readonly #tracked: Tracked[] = [];
  #hasWork = false;

  constructor(private readonly isStrict: boolean, private readonly warn: Warn) {}

  /** Tells whether `thrown` is, or comes from, the last error of a step with retries of its own. */
  isSpent(thrown: unknown): boolean {
    const errors = errorsIn(thrown);
    return this.#tracked.some(({ step }) => step.isSpent && errors.has(step.error));
  }

  add(step: ThrownStep): void {
    this.#tracked.push({ step, hadWork: this.#hasWork, running: 0, sleeps: [] });
  }

  /** A step begins. Returns the function to call at its end. */
  stepBegins(name: string): (how: "completed" | "failed") => void {
    const received = this.#received();
    for (const one of received) {
      one.running++;
      one.follower ??= name;
    }
    return (how) => {
      for (const one of received) one.running--;
      if (how === "failed") return;
      this.#hasWork = true;
      for (const one of received) {
        one.reaction ??= name;
        if (one.step.use[0] === name) one.isSuperseded = true;
      }
    };
  }

  waitBegins(wait: WaitKey): void {
    const { kind, name } = wait;
    for (const one of this.#received()) {
      one.hasWaited = true;
      if (kind === "call" || kind === "each") one.reaction ??= name;
      else if (kind === "sleep" && name === "sleep") one.sleeps.push(waitId(wait));
    }
  }

  childCompleted(): void {
    this.#hasWork = true;
  }

  /**
   * The handler has ended with `thrown`. `isEarly`: after that step, an earlier attempt came further. `keepsReplayed`:
   * no step runs again whose error an earlier attempt has kept.
   */
  judge(
    thrown: unknown,
    { isEarly, keepsReplayed }: { isEarly: (step: string) => boolean; keepsReplayed: boolean },
  ): RerunDecision {
    const errors = errorsIn(thrown);
    const hasEscaped = ({ step }: Tracked) => errors.has(step.error);
    const isBuiltOn = ({ reaction, hasWaited }: Tracked) => (reaction ?? hasWaited) !== undefined;
    const escaped = this.#tracked.filter(hasEscaped);
    const strayed = escaped.find(({ step }) => step.stored === "replayed" && isEarly(step.use[0]));
    if (strayed !== undefined) return { rerun: [], mayRetry: false, note: strayedNote(strayed) };
    const isAnotherSteps = !escaped.every(isBuiltOn);
    // What built on a stored error may come later in this attempt, or be skipped by a checkpoint.
    const keepsStored = !escaped.some(({ step }) => step.stored === "replayed");
    const isFollowed = ({ step, running }: Tracked) =>
      running > 0 || keepsStored && step.stored === "replayed";
    const rerun = this.#tracked.filter((one) =>
      hasEscaped(one) || !isBuiltOn(one) && !(this.isStrict && isFollowed(one)) ||
      !(this.isStrict || one.hasWaited || one.isSuperseded || one.step.isSpent || isAnotherSteps)
    ).filter(({ step }) => !(keepsReplayed && step.stored === "replayed"));
    const risky = rerun.filter(({ hadWork, reaction }) => hadWork && reaction !== undefined);
    const unsafe = this.isStrict ? rerun.find(isBuiltOn) : risky.find(({ hasWaited }) => hasWaited);
    const guess = risky[0] ??
      rerun.find((one) => (one.reaction !== undefined || one.running > 0) && !hasEscaped(one));
    if (guess && !unsafe) {
      this.warn(retryAfterReaction(guess.step.use[0], guess.reaction ?? guess.follower!));
    }
    return {
      rerun: [
        ...rerun.filter(({ step }) => step.stored !== "no").map(({ step }) => step.use),
        ...new Set(rerun.flatMap(({ sleeps }) => sleeps)),
      ],
      mayRetry: unsafe === undefined && !escaped.some(({ step }) => step.isSpent),
      note: unsafe && unsafeNote(unsafe),
    };
  }

  #received(): Tracked[] {
    return this.#tracked.filter(({ step }) => step.listeners.count > 0);
  }
}

/** `thrown`, its causes, and the errors that these have gathered. */
function errorsIn(thrown: unknown): ReadonlySet<unknown> {
  const errors = new Set([thrown]);
  for (const error of errors) {
    if (errors.size > ERRORS_MAX) break;
    const gathered = read(error, "errors");
    for (const inner of Array.isArray(gathered) ? gathered : []) errors.add(inner);
    errors.add(read(error, "cause") ?? thrown);
  }
  return errors;
}

function unsafeNote(one: Tracked): string {
  const [step, reaction] = namesOf(one);
  const then = one.reaction ? `ran ${reaction}, which may have undone earlier steps` : "waited";
  return `the step ${step} failed, and the handler then ${then}. ` +
    "So the job is not retried, unless you retry it by hand. Give the step the option " +
    "retry, which tries it again before catch and finally run";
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
