/**
 * The types that users of a trial replay see.
 * @module
 */
import type { DurationLike } from "../../../handler/define.ts";

export interface ReplayOptions {
  /** A job whose replay takes longer is skipped. Default: 10 s. */
  readonly timeout?: DurationLike | undefined;
}

interface ReplayedJob {
  readonly id: string;
  readonly handler: string;
}

/** What a trial replay has found. */
export interface ReplayReport {
  /** The jobs that were checked, including those that would stray. */
  replayed: number;
  /** Jobs that the code would hold or fail, or lead on another way than their history took. */
  readonly strayed:
    (ReplayedJob & { readonly error: { readonly name: string; readonly message: string } })[];
  /** Other jobs that would get a `ReplayWarning`, once for each. */
  readonly warned: (ReplayedJob & { readonly warning: string })[];
  /** Unfinished jobs with a history that could not be checked. */
  readonly skipped: (ReplayedJob & { readonly reason: string })[];
}
