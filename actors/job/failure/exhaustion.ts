/**
 * Exhaustion: with `retry.exhausted: "hold"`, a job that gets no further attempt is held instead of failed.
 *
 * Intuition: a failure sets off undos, parents and flows, although the work may have succeeded, as a payment has whose
 * answer was lost. A held job is unfinished, so all of these wait, and it keeps its keys and its children. Only an error
 * that `notOn` lists still fails it, because there the program says that it knows the outcome.
 *
 * Invariant: job.EX1. Such a job starts only after a retry or a rerun, and its retry does what that of the failed job would.
 * Not here: how held jobs are stored and shown (hold.ts).
 * @module
 */
import type { HandlerRetry } from "../../../handler/define.ts";
import type { JobSpec } from "../spec.ts";
import type { JobState } from "../state.ts";
import { type JobPatch, type JobStep, transitionTo, withLogLine } from "../step.ts";
import { NEVER_MS, NO_WAITS } from "../waits/state.ts";

/** Tells whether the job's handler declares `exhausted: "hold"`. */
export type DeclaresHold = (job: Pick<JobSpec, "name" | "queue">) => boolean;

/** The end of a job's last attempt. */
export interface LastEnd {
  readonly nowMs: number;
  readonly terms: { readonly declaresHold: DeclaresHold };
  /** The names of its error, and the rules of the handler that threw it; absent: no handler did. */
  readonly thrown?: { readonly names: readonly string[]; readonly rules: HandlerRetry | undefined };
}

/** The step to `patch` for a job that gets no further attempt: it fails, or is held. */
export function failOrHold(job: JobState, patch: JobPatch, end: LastEnd): JobStep {
  const { nowMs } = end;
  if (!holds(job.spec, end)) {
    return transitionTo(job, { ...patch, state: "failed", finishedAtMs: nowMs }, end);
  }
  const waits = {
    ...patch.waits ?? job.waits ?? NO_WAITS,
    suspended: undefined,
    heldSinceMs: nowMs,
  };
  const step = transitionTo(job, { ...patch, state: "retrying", runAtMs: NEVER_MS, waits }, end);
  const line = `${new Date(nowMs).toISOString()} the job is held instead of failed, because of ` +
    "retry.exhausted: retry, complete or cancel it";
  return withLogLine(step, line);
}

function holds(spec: JobSpec, { terms, thrown }: LastEnd): boolean {
  const { names = [], rules } = thrown ?? {};
  const isWanted = spec.exhausted === undefined
    ? rules?.exhausted === "hold" || terms.declaresHold(spec)
    : spec.exhausted === "hold";
  // A job with one attempt inherits no rules, but its handler's list still tells which outcomes are known.
  const known = spec.retry.notOn.length > 0 ? spec.retry.notOn : rules?.notOn ?? [];
  return isWanted && !names.some((name) => known.includes(name));
}
