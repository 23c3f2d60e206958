/**
 * Submission: a job that an attempt submits, to come to be with its successful end.
 *
 * Intuition: it is read and named while the attempt runs, and travels with the attempt's outcome. Its job is made in
 * the commit that completes the one that submitted it (submission_drafts.ts).
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { ATOMIC_INSERTS_MAX } from "../../../runtime/limits.ts";
import type { FlowJobPlan } from "../../flow/spec.ts";
import type { DedupRule } from "../../unique/spec.ts";
import type { StepUse } from "../attempt/step_starts.ts";
import type { JobLimits } from "../spec.ts";
import type { JobTrace } from "../job_trace.ts";

/** A job that is to be made. `delayMs` counts from when the attempt's end is committed. */
export interface Submission extends FlowJobPlan {
  readonly id: ActorId;
  /** Its id lies in another shard: it is made by a relay, a job of our own (relay.ts). Absent: with the end itself. */
  readonly relay?: Relay;
  /** As in `KnownJob`. Only a call outside of steps has them, if it has no id, and no key or a new one. */
  readonly traits?: Traits;
  readonly place?: string;
  readonly hasNewKey?: true;
  /** The span that it is submitted in; absent: it is that of the submitting job. */
  readonly trace?: JobTrace;
  /** As a child or an undo, it can get its parent's priority (place.KP5). */
  readonly followsPriority?: true;
}

/** How a job of another shard is made. */
export interface Relay {
  /** Of the relay, which lives with the submitting job. */
  readonly id: ActorId;
  /** The key that it shares with others; null: it has an id of its own. */
  readonly gate: DedupRule | null;
}

/** Hashes of what was submitted. They outlast the job, which may be deleted long before a rerun. */
export type Traits = readonly [
  handler: string,
  timelessPayload: string,
  payload: string,
  options?: string,
  concurrencyKey?: string,
];

/** A submitted job as a rerun knows it (pairing.ts). */
export interface KnownJob {
  readonly id: string;
  /** Absent: a version before 0.7.0 has created it, and it is gone. Only its place tells which call it was. */
  readonly traits?: Traits | undefined;
  /** The id that its call's number had in the first run; absent: `id`. */
  readonly place?: string | undefined;
  /** Only of a call: its key is one that no earlier run has submitted. */
  readonly hasNewKey?: true | undefined;
}

/** What a job that is rerun has submitted before. */
export interface EarlierJobs {
  readonly jobs: readonly KnownJob[];
}

/** What an attempt's submissions are made under. */
export interface SubmissionScope {
  /** Differs between the jobs that had an id one after another, and between a job's runs: each submits jobs of its own. */
  readonly series: string;
  /** The same for its children, which are new after an undo or a rerun; absent: `series`. */
  readonly childSeries?: string;
  /** The same for the steps that submit new jobs after a rerun. */
  readonly stepSeries?: readonly (StepUse & { readonly series: string })[];
  /** After a rerun. Calls that have traits then get ids from `childSeries`, which no earlier job has. */
  readonly earlier?: EarlierJobs;
  /** The ids of all jobs of earlier runs, if `earlier` has any. */
  readonly earlierIds?: readonly string[];
  readonly queue: string;
  /** Where its submissions may go; absent: anywhere. */
  readonly namespaces?: readonly string[];
  /** What they are held to, as the submitting job; absent: nothing. */
  readonly limits?: JobLimits;
}

/** Actors that the submissions of one attempt may come to; beside them a commit has room for reports and news. */
export const SUBMITTED_ACTORS_MAX = ATOMIC_INSERTS_MAX - 4;
/** Bytes of the submissions of one attempt, which are in one commit with its result. */
export const SUBMITTED_BYTES_MAX = 3 * 1024 * 1024;

/** Why a submission beyond these bounds is refused. Handlers in every language get this text. */
export const TOO_MANY_SUBMITTED: string =
  `an attempt can submit at most ${SUBMITTED_ACTORS_MAX} jobs (one with an sla or expires counts ` +
  `twice) and ${SUBMITTED_BYTES_MAX} bytes in total. For more, use ctx.callEach, which also ` +
  "waits for them, or a client's submitMany (in Python call_each and submit_many, in Go CallEach " +
  "and SubmitMany)";
