/**
 * Step starts: the tries of steps that have begun and are not stored, because they are running or have only failed.
 *
 * Libraries report durations, because their clocks may differ from the node's.
 * @module
 */
import { firstChars } from "../../../runtime/cut.ts";
import type { ErrorReport } from "./error.ts";

/** Tries in one report, and the characters of each one's error: they are in the job's head. */
export const BEGUN_STEPS_MAX = 100;
const BEGUN_ERROR_CHARS_MAX = 200;

/** One use of a step: `turn` is 1 for the first of its name, and so on. */
export interface StepUse {
  readonly name: string;
  readonly turn: number;
}

/** When a try ran, as of its report. */
export interface StepTimes {
  /** How long its function has run, ms. */
  readonly runMs: number;
  /** How long ago that has ended, ms. Absent: just now, or, among those that have begun, not yet. */
  readonly agoMs?: number | undefined;
}

/** What the handler had received when it called a step. A rerun decides by that what stays. */
export interface CallOrder {
  /**
   * Of the steps and waits whose result or error it had got, the id of the one that is latest in the history. Empty: it
   * had got none. A checkpoint or cursor stands for all that earlier attempts have stored.
   * Absent: an older library or node has recorded no order.
   */
  readonly after?: string | undefined;
  /** The step directly around it. */
  readonly outer?: readonly [name: string, turn: number] | undefined;
  /** Another step inside its outermost one had thrown. Such errors are not in the history. */
  readonly afterError?: true | undefined;
}

/** A try as its library reports it. */
export interface BegunReport extends StepUse, StepTimes, CallOrder {
  /** Absent: the first. */
  readonly try?: number | undefined;
  readonly error?: Pick<ErrorReport, "name" | "message"> | undefined;
}

/** A try as its job keeps it. Times are ms, wall clock. */
export interface BegunStep extends Omit<BegunReport, keyof StepTimes> {
  readonly startedAtMs: number;
  /** Absent: it is running. Without an error, its attempt has ended then. */
  readonly endedAtMs?: number | undefined;
}

export function begunStepOf(
  { runMs, agoMs, error, ...use }: BegunReport,
  nowMs: number,
): BegunStep {
  const endedAtMs = nowMs - (agoMs ?? 0);
  return {
    ...use,
    startedAtMs: endedAtMs - runMs,
    ...((agoMs ?? error) !== undefined && { endedAtMs }),
    ...(error && { error: cutError(error) }),
  };
}

/** What is kept of the error of a try that isn't stored. */
export function cutError({ name, message }: BegunError): BegunError {
  const cut = (text: string) => firstChars(text, BEGUN_ERROR_CHARS_MAX).toWellFormed();
  return { name: cut(name), message: cut(message) };
}

type BegunError = NonNullable<BegunReport["error"]>;

/** The tries after their attempt has ended at `nowMs`. If that completes the job, only the failed ones are left. */
export function afterAttempt(
  steps: readonly BegunStep[],
  { nowMs, isComplete }: { readonly nowMs: number; readonly isComplete: boolean },
): readonly BegunStep[] | undefined {
  const left = steps.filter(({ error }) => !isComplete || error !== undefined)
    .map((step) => ({ ...step, endedAtMs: step.endedAtMs ?? Math.max(nowMs, step.startedAtMs) }));
  return left.length === 0 ? undefined : left;
}
