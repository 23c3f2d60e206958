/**
 * Call: a call of `ctx.submit` on its way from the handler to whoever reads it by the API's rules.
 * @module
 */
import type { NamedTexts } from "../spec.ts";
import type { Submission, SubmissionScope } from "./submission.ts";

/** A call whose arguments could be written as JSON. Steps store it in this form. */
export interface JobRequestCall {
  readonly kind: "submit";
  /** Name and options, JSON text. */
  readonly request: string;
  /** JSON text. */
  readonly payload: string;
  /** The step that made the call, and the call's number within it; absent: it was made outside of steps. */
  readonly step?: readonly [name: string, turn: number, call: number];
  /** The number of a call outside of steps, from 1. */
  readonly number?: number;
  /** An earlier attempt made the call, and stored it. */
  readonly restored?: true;
}

/** What tells a call from the others of its job. Calls in a step are numbered within it, so that skipping it changes no other. */
export type CallPlace = NonNullable<JobRequestCall["step"]> | number;

/** A call, or why its arguments can't be written as JSON. */
export type SubmitCall = JobRequestCall | { readonly kind: "unfit"; readonly problem: string };

/** Where a call comes from. */
export interface CallOrigin {
  readonly jobId: string;
  readonly submitter: SubmissionScope;
  /** The job's, which those that it submits inherit; absent: none. */
  readonly metadata?: NamedTexts | undefined;
  /** W3C traceparent of the attempt's span; absent: it is not traced. */
  readonly traceparent?: string;
}

/**
 * Reads a call by the API's rules; throws a {@link SubmissionRefused} that says what is wrong. `count`: the attempt's
 * calls outside of steps so far, including this one. `unmetered`: it takes nothing of a quota.
 */
export type ReadSubmission = (
  call: JobRequestCall,
  origin: CallOrigin & { readonly count: number; readonly unmetered?: boolean },
) => Submission;

/** Characters of a call's name and options: as many as the largest that are valid, and some. */
export const SUBMIT_REQUEST_CHARS_MAX = 64 * 1024;

/** Why `ctx.submit`, children and undos can't have the option `signal` (design/key-signals.md). */
export const SIGNAL_FROM_JOB_RULE = "only a client can signal the job of a key. Send the signal " +
  "with a client inside a step, and pass the step's idempotency key: see docs/actors.md";

/** A submission that is not accepted. */
export class SubmissionRefused extends Error {
  override readonly name = "SubmissionRefused";

  /** `retryable`: the same may be accepted later; else the same code would ask for the same again. */
  constructor(message: string, readonly retryable = false) {
    super(message);
  }
}
