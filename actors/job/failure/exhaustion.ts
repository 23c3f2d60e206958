/**
 * Exhaustion: with `retry.exhausted: "hold"`, a job that gets no further attempt is held instead of failed.
 *
 * Intuition: a failure sets off undos, parents and flows, although the work may have succeeded, as a payment has whose
 * answer was lost. A held job is unfinished, so all of these wait, and it keeps its keys and its children. Only an error
 * that `notOn` lists still fails it, because there the program says that it knows the outcome.
 *
 * Invariant: job.EX1. Such a job starts only after a retry or a rerun, and its retry does what that of the failed job would.
 * A job is also held if it would fail at a result that was given by hand (../waits/given_results.ts).
 * Not here: how held jobs are stored and shown (hold.ts), and the jobs above them (deferred_end.ts).
 * @module
 */
import type { HandlerRetry } from "../../../handler/define.ts";
import type { JobSpec } from "../spec.ts";
import type { JobState } from "../state.ts";
import { type JobPatch, type JobStep, transitionTo, withLogLine } from "../step.ts";
import { childIdIn } from "../waits/failed_calls.ts";
import {
  type DeferredEnd,
  givenCallsOf,
  type JobWaits,
  NEVER_MS,
  NO_WAITS,
} from "../waits/state.ts";
import { callsHoldingJob } from "./hold.ts";

/** Tells whether the job's handler declares `exhausted: "hold"`. */
export type DeclaresHold = (job: Pick<JobSpec, "name" | "queue">) => boolean;

export interface HoldTerms {
  readonly declaresHold: DeclaresHold;
}

/** The end of a job's last attempt. */
export interface LastEnd {
  readonly nowMs: number;
  readonly terms: HoldTerms;
  /** The names of its error, and the rules of the handler that threw it; absent: no handler did. */
  readonly thrown?: { readonly names: readonly string[]; readonly rules: HandlerRetry | undefined };
}

type Moment = Pick<LastEnd, "nowMs">;

/** The step to `patch` for a job that gets no further attempt: it is held, or fails, now or after its held children. */
export function failOrHold(job: JobState, patch: JobPatch, end: LastEnd): JobStep {
  if (!isKnownOutcome(job.spec, end)) {
    if (wantsHold(job.spec, end.terms, end.thrown?.rules)) return hold(job, patch, end);
    const child = givenCallsOf(job).at(-1)?.wait.child;
    if (child && end.thrown && childIdIn(patch.error) === undefined) {
      const line =
        `the job is held instead of failed, because the result that ${child} was given ` +
        "by hand may be wrong: complete that job again with the right one, or retry or cancel this job";
      return stop(job, patch, { nowMs: end.nowMs, marks: { heldSinceMs: end.nowMs }, line });
    }
  }
  return callsHoldingJob(job.waits)
    ? deferEnd(job, patch, { ...end, as: "failed" })
    : transitionTo(job, { ...patch, state: "failed", finishedAtMs: end.nowMs }, end);
}

export function hold(job: JobState, patch: JobPatch, moment: Moment): JobStep {
  const line = "the job is held instead of failed, because of retry.exhausted: retry, complete " +
    "or cancel it";
  return stop(job, patch, { ...moment, marks: { heldSinceMs: moment.nowMs }, line });
}

/** (job.DE2) */
export function deferEnd(
  job: JobState,
  patch: JobPatch,
  { as, ...moment }: Moment & Pick<DeferredEnd, "as">,
): JobStep {
  const line = `the job ${as === "failed" ? "fails" : "is cancelled by its parent"} when its ` +
    "children have ended, because retry.exhausted may hold one of them";
  const marks = { deferredEnd: { as, sinceMs: moment.nowMs }, heldSinceMs: undefined };
  return stop(job, patch, { ...moment, marks, line });
}

function stop(
  job: JobState,
  patch: JobPatch,
  { marks, line, ...moment }: Moment & { readonly marks: Partial<JobWaits>; readonly line: string },
): JobStep {
  const waits = { ...patch.waits ?? job.waits ?? NO_WAITS, suspended: undefined, ...marks };
  const step = transitionTo(job, { ...patch, state: "retrying", runAtMs: NEVER_MS, waits }, moment);
  return withLogLine(step, `${new Date(moment.nowMs).toISOString()} ${line}`);
}

/** Tells whether the job or its handler has `exhausted: "hold"`. */
export function wantsHold(spec: JobSpec, terms: HoldTerms, rules?: HandlerRetry): boolean {
  return spec.exhausted === undefined
    ? rules?.exhausted === "hold" || terms.declaresHold(spec)
    : spec.exhausted === "hold";
}

function isKnownOutcome(spec: JobSpec, { thrown }: LastEnd): boolean {
  const { names = [], rules } = thrown ?? {};
  // A job with one attempt inherits no rules, but its handler's list still tells which outcomes are known.
  const known = spec.retry.notOn.length > 0 ? spec.retry.notOn : rules?.notOn ?? [];
  return names.some((name) => known.includes(name));
}
