/**
 * What the job service is asked about lists and commands, and what it answers.
 * @module
 */
import type { FollowUp, OnBehalfOf } from "../../actors/job/messages.ts";
import type { JobState, JobStateName } from "../../actors/job/state.ts";
import type { Unanswered } from "../../runtime/actor/unanswered.ts";
import type { FieldCondition } from "./find/where.ts";

/** Whose things a list is to have. */
export interface Within {
  /**
   * Only what belongs to queues of these namespaces is wanted. What does not is left out where the store can tell, so
   * that a page costs what it holds; whoever may not see others' things has to look all the same.
   */
  readonly within?: readonly string[];
}

/** A job and where it lives. */
export interface JobRecord {
  readonly id: string;
  readonly version: number;
  readonly job: JobState;
  readonly shard: number;
  /** Why a due job does not run yet, for people; null when nothing is missing. */
  readonly waiting: JobWaitReason | null;
}

/** Why a due job does not run yet. */
export interface JobWaitReason {
  readonly reason:
    | "handler-unknown"
    | "queue-paused"
    | "handler-paused"
    | "tenant-paused"
    | "worker-paused"
    | "concurrency-limit"
    | "rate-limit"
    | "no-free-slot"
    | "flow-parents"
    | "held-child"
    | "kept-apart"
    | "node-unavailable"
    | "key-order";
  readonly detail: string;
  /** The job that its ordered or unique key, or its end, waits for, if it is known. */
  readonly blockedBy?: string;
}

/** What became of a command on one job. */
export type CommandOutcome =
  | { readonly kind: "done"; readonly record: JobRecord; readonly warnings?: readonly string[] }
  | { readonly kind: "stopping"; readonly record: JobRecord; readonly warnings?: readonly string[] }
  | Unmet;

/** Why a command was not, or not surely, done. */
export type Unmet =
  | {
    readonly kind: "refused";
    readonly state: JobStateName;
    readonly why: string;
    /** The reason without the ids and names in `why`, to group refusals; absent: it has none. */
    readonly general?: string;
    /** As in the job's reply. */
    readonly isOutdated?: true;
    /** Of a rerun: the reason passes by itself. */
    readonly isTemporary?: true;
    /** The version gate is closed for now. */
    readonly isTooEarly?: true;
    readonly needless?: Needless;
  }
  | Unanswered;

/** Why a job needs no rerun from a step: it has had it, has not run that step, ran it at another time, or has no failed items.
 * A child needs no retry of any kind if its error is handled. */
export type Needless =
  | "alreadyRerun"
  | "withoutStep"
  | "outsidePeriod"
  | "withoutFailedItems"
  | "handled";

/** The step from which a job is to run again. */
export interface RerunWish {
  /** Without a key, it means all keys. */
  readonly step: string;
  readonly turn: number;
  /** Only if the step ran in this period, which has ended. A rerun from before its end never counts as this one. */
  readonly period?: { readonly afterMs?: number; readonly beforeMs: number };
  /** Steps and waits with other keys stay, even if they began later. */
  readonly onlyItems?: true | undefined;
  /** The step is a fan-out, and only its failed items run again. */
  readonly onlyFailed?: true | undefined;
  /** A job takes a rerun with this id only once. */
  readonly id?: string;
  /** Without an id, any earlier rerun from this step counts as this one. */
  readonly isOneOfMany?: true;
}

/** Who asks for a change. */
export interface RequestedBy {
  /** The caller's name; absent: nobody who is known. */
  readonly by?: string;
  /** For whom: jobs of others are `missing`; absent: there are no others. */
  readonly onBehalfOf?: OnBehalfOf;
}

/** What a retry may say. */
export interface RetryOptions extends RequestedBy {
  /** JSON text, from now on. */
  readonly payload?: string;
  /** Keep no step and no checkpoint; completed jobs too. */
  readonly fromStart?: boolean;
  /** A held job goes on despite the change that its error names. */
  readonly acceptChange?: boolean;
  /** Instead of the three above; waiting and completed jobs too. */
  readonly fromStep?: RerunWish;
  /** From its flow, for a rerun: the results of its parents from now on. */
  readonly parents?: string;
  /** Its flow goes on even after a compensation, and the retry is refused if it can't. */
  readonly resumesFlow?: boolean;
  /** The only handlers that the caller may run by that. */
  readonly allowedHandlers?: readonly string[];
  /** It starts at this time instead of now. */
  readonly atMs?: number;
  /** It is stored with the change. */
  readonly followUp?: FollowUp;
  /** Only if the stored job has this version. */
  readonly ifVersion?: number;
}

/** A completion by hand. */
export interface CompletionRequest extends RequestedBy, Pick<RetryOptions, "allowedHandlers"> {
  /** JSON text. */
  readonly result: string;
  /** Its Idempotency-Key. */
  readonly key?: string | undefined;
  /** The jobs that its stored steps have submitted are never created. */
  readonly dropsSubmissions?: boolean | undefined;
}

/** A command on all jobs of a filter. */
export interface BulkRequest
  extends Omit<RetryOptions, "payload" | "atMs" | "ifVersion" | "followUp"> {
  readonly filter: JobFilter;
  /** Only these jobs, at most `FIND_LIMIT_MAX`; `limit` and `cursor` then don't apply. */
  readonly ids?: readonly string[];
  readonly command: "cancel" | "retry" | "run" | "purge" | "dismiss" | "restore";
  /** For `purge`: with the jobs that they have created, at any depth. `limit` then doesn't apply, and `cursor` does. */
  readonly descendants?: boolean;
  /** Change nothing, and say what would happen. */
  readonly dryRun?: boolean;
  /** Jobs that were submitted or have ended at or after this time are left alone. */
  readonly asOfMs?: number;
  /** For `retry` and `run`: the starts are spread over this period. */
  readonly spreadMs?: number;
  readonly limit: number;
  readonly cursor?: string;
}

/** Which jobs a list or a bulk action means: all given conditions hold. */
export interface JobFilter {
  readonly state?: JobStateName;
  /** It is retrying, or a step of it waits for its next try. */
  readonly inBackoff?: true;
  /** It is scheduled, pending or retrying. A purge cancels such jobs first. */
  readonly queued?: true;
  readonly name?: string;
  readonly queue?: string;
  readonly tag?: string;
  /** Its `sla.cancelAfter` has cancelled it. Only the node itself asks for this (find/past_deadline.ts). */
  readonly pastDeadline?: true;
  readonly scheduleId?: string;
  readonly flowId?: string;
  readonly concurrencyKey?: string;
  /** The id of a failure group. */
  readonly failure?: string;
  /** A term such as `signal:approval` (actors/job/stored/wait_labels.ts), or `nothing`. */
  readonly waitingFor?: string;
  /** A part of its id, payload, error, name or tags, in any case. */
  readonly search?: string;
  readonly where?: readonly FieldCondition[];
  /** The id of a worker that has had one of its kept attempts. */
  readonly worker?: string;
  /** `child`: a handler has called it; `top`: any other job. */
  readonly level?: "top" | "child";
  readonly idPrefix?: string;
  /** The id is `idPrefix` and a number below this one (find/numbered.ts). */
  readonly idCount?: number;
  /** From its first start to its end, or until now, ms. */
  readonly tookAtLeastMs?: number;
  /** Ended at or after, ms. */
  readonly finishedFromMs?: number;
  /** Ended before, ms. */
  readonly finishedToMs?: number;
  /** Created at or after, ms. */
  readonly fromMs?: number;
  /** Created before, ms. */
  readonly toMs?: number;
}

/** Which page of a list. */
export interface JobListQuery extends Within {
  readonly filter: JobFilter;
  readonly order: "newest" | "oldest";
  readonly limit: number;
  /** From a page of a list with the same filter and order. */
  readonly cursor?: string;
  /** The page that ends at the cursor, not the one that begins there. Needs a cursor. */
  readonly backwards?: boolean;
}

/** When the request's first batch began, ms. Its `asOfMs` is the millisecond after that one. */
export function beganMsOf({ asOfMs }: BulkRequest, nowMs: number): number {
  return asOfMs === undefined ? nowMs : asOfMs - 1;
}
