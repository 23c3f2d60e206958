/**
 * JobState: everything about one job, as its actor holds it.
 * @module
 */
import type { ActorId, InstanceId } from "../../runtime/ids.ts";
import type { Setback } from "./attempt/attempt.ts";
import type { ErrorReport } from "./attempt/error.ts";
import type { BegunStep } from "./attempt/step_starts.ts";
import type { JobSpec } from "./spec.ts";
import type { JobStream } from "./stream/state.ts";
import type { Traits } from "./submitting/submission.ts";
import type { JobWaits, Pages } from "./waits/state.ts";

/** How a recorded attempt ended. */
export type AttemptEnd = "ok" | "error" | "timeout" | "lost" | "cancelled" | "interrupted";

/** One recorded attempt. */
export interface AttemptRecord {
  /** A lost or interrupted attempt is repeated under the same number. */
  readonly number: number;
  readonly node: string;
  /** The id of the remote worker that ran it; absent: `node` did, or a version before 0.5.0 has written the job since. */
  readonly worker?: string;
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  readonly outcome: AttemptEnd;
  readonly error: ErrorReport | null;
}

/** The remote worker that has an attempt. */
export interface AssignedWorker {
  readonly id: string;
  readonly leaseMs: number;
  /** The number of the poll whose answer had the attempt. */
  readonly poll: number;
  /** A limit on concurrency counts the attempt. */
  readonly isLimited: boolean;
}

/** The attempt under way. */
export interface RunningAttempt {
  readonly number: number;
  readonly token: string;
  readonly node: string;
  readonly boot: InstanceId;
  readonly startedAtMs: number;
  /** A user cancelled it. */
  readonly cancelling: boolean;
  /** Present: this worker runs it, and `node` only supervises it. */
  readonly worker?: AssignedWorker;
}

/** Why, and for how long, a job's next attempt is kept apart from others (suspicion.ts). */
export interface Suspicion {
  /** From 1 on. */
  readonly level: number;
  readonly trialMs: number;
}

/** A job's place in an upfront flow. */
export interface FlowMembership {
  readonly id: string;
  readonly node: number;
  /** The flow has yet to release it. */
  readonly waits: boolean;
}

/** What a job knows of its upfront flows (upfront.ts). */
export interface UpfrontState {
  readonly flows: readonly FlowMembership[];
  /** Its next attempt waits for them. */
  readonly isParked?: true;
  /** A parent's failure has released it, whatever the others do. */
  readonly isEarly?: true;
  /** From its release to its start, ms; absent: it has a time of its own. */
  readonly delayMs?: number;
}

/** Where the work that a job belongs to stands in its queues (started_first.ts). */
export interface Place {
  /** The job waits as if it had been due since then, ms. */
  readonly atMs: number;
  /** How often the job, and those that it lends some to, may still start from there. */
  readonly starts: number;
}

/** What a job keeps once it has got a signal by its unique key (waits/key_signals.ts). */
export interface KeySignals {
  /** Grows with each such signal, and when the job is retried. */
  readonly count: number;
  /** A short mark for each of the latest ones. */
  readonly recent: string;
  /** The job that the latest one would have created, as a stored body for `submittedAtMs`. Its successor is made of this. */
  readonly submission: string;
  readonly submittedAtMs: number;
  /** The job that has left it signals, and the one that gets those which it has left itself. */
  readonly predecessor?: ActorId;
  readonly successor?: ActorId;
  /** It has ended, and keeps its unread ones for the key's next job. This is the name of that hand-over. */
  readonly keptAs?: ActorId;
  /** A person has cancelled it while it was stopping for its deadline, so its signals stay with it. */
  readonly wasStopped?: true;
}

/** A job: its immutable spec and all that changes. */
export interface JobState {
  readonly spec: JobSpec;
  readonly createdAtMs: number;
  readonly state: JobStateName;
  /** When it is or was next due, ms. */
  readonly runAtMs: number;
  /** Attempts that count: started and neither lost nor interrupted. */
  readonly counted: number;
  /** Lost attempts, counted separately, bounded by `LOST_ATTEMPTS_MAX`. */
  readonly lost: number;
  /** How often in a row it came back before its handler was called (returns.ts). */
  readonly returns?: number;
  /** How often its handler has postponed it while it had a limit, and asked for a cooldown (postponements.ts). */
  readonly postponements?: number | undefined;
  readonly cooldowns?: number | undefined;
  /** Those of its failures, losses and postponements that count only until their steps succeed (setbacks.ts). */
  readonly setbacks?: readonly Setback[] | undefined;
  /** The failures that no longer count for that reason, since its last manual retry. */
  readonly recovered?: number | undefined;
  /** Present: its last attempts were lost with their remote workers. */
  readonly suspicion?: Suspicion;
  /** Attempts allowed in all; a manual retry raises it, and so does each recovered failure. */
  readonly maxAttempts: number;
  readonly startedAtMs: number | null;
  /** Read it with `firstStartOf`. Null: it runs from scratch, and no attempt has ended since. */
  readonly firstStartedAtMs?: number | null;
  readonly finishedAtMs: number | null;
  readonly running: RunningAttempt | null;
  /**
   * `handler`: a node lacked its handler, or a remote worker has it, so it waits in that handler's lane. `key`: it is not woken
   * while another job holds its key.
   */
  readonly waiting: "handler" | "key" | null;
  /** Its place in the order of its key (actors/order/); absent: none. While it is held, it is not woken. */
  readonly turn?: {
    readonly ticket: string;
    readonly isHeld: boolean;
    /** Its key will call it again, so an end before this time needs no outbox entry (order.T5), ms. */
    readonly watchedToMs?: number;
  };
  readonly upfront?: UpfrontState;
  /** Absent: it waits by its own due time. */
  readonly place?: Place;
  /** Present: it waits while its parents in an ordinary flow run again, and then until this time (rerun_order.ts). */
  readonly afterParentsMs?: number | undefined;
  /** It was retried, and the schedule of this job, itself or an ancestor, has yet to let it run (schedule_overlap.ts). */
  readonly awaitsSchedule?: ActorId;
  /** Its fan-out keeps it from starting, and has moved its time (waits/pace.ts), ms. */
  readonly putOff?: { readonly fromMs: number; readonly toMs: number };
  /** The jobs that wait so for this one's next end. */
  readonly followers?: readonly ActorId[];
  /** As in `CreatesJobs` (actors/order/turns.ts). */
  readonly lastJoin?: string;
  /** The line for its log about its key or that of its new jobs; empty: it is logged. */
  readonly keyWarning?: string;
  readonly progress: number | null;
  /** What its handler has last given to `ctx.status`, JSON text. */
  readonly status?: string | undefined;
  /** Only if the status was set after the error of a step or child: the one before that error. */
  readonly statusBeforeError?: string | undefined;
  /** As an attempt has last reported them. Those that were stored since are in its journal too. */
  readonly begun?: readonly BegunStep[] | undefined;
  /** JSON text; `null` when there is none. */
  readonly checkpoint: string;
  /** What the library of its handler has stored with that. */
  readonly checkpointNote?: string | undefined;
  /** JSON text; `null` when there is none. */
  readonly result: string;
  readonly error: ErrorReport | null;
  /** The latest `ATTEMPTS_KEPT_MAX` ended attempts. */
  readonly attempts: readonly AttemptRecord[];
  /** The missed service levels. */
  readonly breached: readonly ServiceLevel[];
  /** From when `sla.cancelAfter` counts, ms; `NEVER_MS`: from its parents' end. Absent: from its spec's time, or its creation if that is later. */
  readonly cancelFromMs?: number;
  /** If it expires at all, then not before this time, ms. Only lists that 0.10.0 has stored have it. */
  readonly lateItemsExpireAtMs?: number;
  /** The version of the last webhook event; absent: none. */
  readonly newsVersion?: number;
  /** The version of its last event, if later ones have made none, as those for chunks and cursors don't. */
  readonly eventVersion?: number;
  /** How often it has run from scratch, or continued as new; absent: once. */
  readonly run?: number;
  /** Its open list has items that the stored body lacks: the lines of their journal, and the size of the stored list. */
  readonly tail?: { readonly lines: number; readonly storedChars: number } | undefined;
  /** Where the store has most of its long mailbox (waits/paging.ts). */
  readonly pages?: Pages;
  /** It was purged: its data is gone, and the row is deleted soon (purge.ts). */
  readonly purged?: true;
  /** A repetition has created it, so its first try may still come (job.TS2). */
  readonly keepsId?: true;
  /** It may have deadline actors that its spec doesn't tell of (leftovers.ts). */
  readonly hasOldDeadlines?: true;
  /** When the latest item has joined its list, ms; absent: at its creation. */
  readonly lastItemAtMs?: number;
  /** It is failed, and a user has taken it out of the inbox. Stored in its labels only. */
  readonly dismissed?: true;
  /** It has failed, and its parent has not failed for it (waits/handled.ts). */
  readonly handled?: true;
  /** It is a called child, and its latest retry or rerun was not its parent's. */
  readonly runsAlone?: true;
  /** The jobs that `onFailure` has created for its latest `FAILURE_JOBS_KEPT_MAX` failures, so that a purge finds them. */
  readonly failureJobs?: readonly ActorId[];
  /** Ids of the jobs that it submitted with its success, or when it last continued; absent: none. */
  readonly submitted?: readonly string[];
  /** For each of those that has some, until the first rerun. */
  readonly submittedTraits?: readonly (Traits | null)[] | undefined;
  /** Its waits and its mailbox; absent: it has had neither waits nor signals. */
  readonly waits?: JobWaits;
  /** The children that it no longer awaits, and that its key does (waits/winding_down.ts). It added the last in `version`. */
  readonly leftChildren?: { readonly ids: readonly ActorId[]; readonly version: number };
  readonly keySignals?: KeySignals;
  /** Absent: no step of its run has emitted. */
  readonly stream?: JobStream;
  /** Who changed it last, or ran it again or at once, as in `JobSpec.submitter`; absent: unknown. */
  readonly changedBy?: string;
  /** Who cancelled it last, likewise. */
  readonly cancelledBy?: string;
  /** Its latest completion by hand. It outlasts a rerun, so that a late repetition is known. */
  readonly completion?: Completion;
}

/** A completion by hand (commands/complete.ts). */
export interface Completion {
  /** The job's `finishedAtMs` since then. */
  readonly atMs: number;
  /** As in `JobSpec.submitter`; absent: unknown. */
  readonly by?: string | undefined;
  /** A hash of the request's idempotency key and result; absent: it had no key. */
  readonly receipt?: string | undefined;
}

/** Tells whether this change ends the job. A failed one ends again if it is completed by hand. */
export function isEnd({ before, after }: Record<"before" | "after", JobState>): boolean {
  return before.finishedAtMs === null
    ? after.finishedAtMs !== null
    : before.state === "failed" && after.state === "completed";
}

/** What an attempt has reported about itself, with the node's times. */
export type JobNews = Pick<JobState, "status" | "begun"> & {
  /** As in `AttemptNews`. */
  readonly beforeError?: string | undefined;
  /** Only with the attempt's end. */
  readonly progress?: number;
};

/** The deadlines that a job can miss: of its start, its end, its success. */
export type ServiceLevel = "start" | "finish" | "success";

/** The journal with the log lines of a job's attempts, and users' changes of it. */
export const LOG_STREAM = "log";
/** Recorded attempts of a job; older ones are dropped, but still counted. */
export const ATTEMPTS_KEPT_MAX = 20;
/** Remembered jobs of `onFailure`. If a job has so many, a purge searches for them. */
export const FAILURE_JOBS_KEPT_MAX = 5;
/** Lost attempts of one job before it fails as poison. */
export const LOST_ATTEMPTS_MAX = 3;

/** The states of a job, as users see them. */
export type JobStateName = typeof JOB_STATES[number];

/** Every state, for schemas and loops. */
export const JOB_STATES = [
  "scheduled",
  "pending",
  "running",
  "retrying",
  "completed",
  "failed",
  "cancelled",
] as const;

/**
 * From when the job's start counts as late, ms. It can't be late before it was accepted, except that a schedule should
 * have created it in time.
 */
export function lateFromMs(
  { spec, runAtMs, createdAtMs }: Pick<JobState, "spec" | "runAtMs" | "createdAtMs">,
): number {
  return spec.scheduleId === undefined ? Math.max(runAtMs, createdAtMs) : runAtMs;
}
