/**
 * Messages: a job's messages, replies and effects.
 * @module
 */
import type { ActorId, InstanceId, NodeName } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import type { Item, OpenSpec } from "./collect/list.ts";
import type { ErrorReport } from "./attempt/error.ts";
import type { Submission } from "./submitting/submission.ts";
import type { EmitReport } from "./attempt/chunks.ts";
import type { StepCursor, StepTry, WaitReport } from "./attempt/waits.ts";
import type { AttemptKey, AttemptOrder, AttemptOutcome } from "./attempt/attempt.ts";
import type { PassedPriority } from "./passed_priority.ts";
import type { JobAmendment, JobChanges, JobSpec } from "./spec.ts";
import type {
  AssignedWorker,
  Completion,
  JobNews,
  JobState,
  JobStateName,
  KeySignals,
  Place,
} from "./state.ts";
import type {
  ChildEnd,
  JobWaits,
  Pace,
  RepairedItems,
  Signal,
  UndoneHistory,
  Vacancy,
} from "./waits/state.ts";

/** An instance that runs attempts. */
export interface ExecutorPlace {
  readonly node: NodeName;
  readonly boot: InstanceId;
}

/** A command that is meant for a list only while that has so many items. */
export interface IfItems {
  readonly ifItems?: number;
}

/** A user's command. */
interface Signed {
  /** The user, as in `JobSpec.submitter`; absent: unknown. */
  readonly by?: string;
}

/**
 * `onBehalfOf`: set if the sender acts for others: jobs that are not theirs then appear as missing. `supervisor`: the
 * sender of a report about a remote worker's attempt (worker.L1).
 */
export type JobMessage =
  & { readonly onBehalfOf?: OnBehalfOf; readonly supervisor?: InstanceId }
  & JobOrder;

/** A job's wake-up time has come, or almost, and a slot is reserved for it in `lane`. */
export interface StartMessage {
  readonly kind: "start";
  readonly lane?: string;
  /** The node that has the slot; absent: this one. */
  readonly executor?: ExecutorPlace;
  /** The remote worker that gets the attempt. */
  readonly worker?: AssignedWorker;
  /** That worker has a library of 0.10.0. */
  readonly hasOldLibrary?: true;
  /** Present if that worker is on probation (worker.PB1). */
  readonly refusedRetries?: RefusedRetries;
}

/**
 * The retries of jobs and steps that a start refuses. `last` stands for those whose failure may be final, and `risky` for
 * all of them and also a job's only attempt.
 */
export type RefusedRetries = "risky" | "all" | "last" | "none";

/** What a retried job waits for first: its parents in its ordinary flow, or these upfront flows (rerun_order.ts). */
export type AwaitedParents = "parents" | readonly string[];

/** A job, and what tells its present failure from its others. */
export interface FailedJob {
  readonly id: ActorId;
  readonly failure: string;
}

/** What a user's repair of a job has left to do (follow_up.ts). */
export interface FollowUp {
  /** To retry, in this order. */
  readonly jobs: readonly FailedJob[];
  /** Its flow is to go on. */
  readonly flowJob?: ActorId | undefined;
  /** The repair is a plain retry, so these jobs may run their other failed children too. */
  readonly isPlain?: true;
  readonly terms: Signed & {
    readonly onBehalfOf?: OnBehalfOf;
    readonly allowedHandlers?: readonly string[];
    readonly resumesFlow?: boolean;
    readonly atMs?: number;
  };
}

/** A user's command that repairs a job. */
interface Repairing extends Signed {
  readonly followUp?: FollowUp | undefined;
  /** Of a child: its ancestor that a schedule has made (schedule_overlap.ts). */
  readonly scheduledRoot?: ActorId;
}

/** A message without its sender. */
type JobOrder =
  | StartMessage
  /** That node counts the worker's attempt `token`, and takes it over from a supervisor that has ended. */
  | { readonly kind: "supervise"; readonly token: string; readonly node: ExecutorPlace }
  /** Items for its list, and the receipts of those that have an id. The answer's snapshot has no items. */
  | {
    readonly kind: "collect";
    readonly items: readonly Item[];
    /** Of each item. */
    readonly options: readonly OpenSpec[];
    /** The list is to close instead, and keeps its time. */
    readonly closes?: true;
    readonly receipts: readonly Omit<Draft, "shard">[];
  }
  /** It is due, but had to wait for a slot: show it as pending. */
  | { readonly kind: "overdue" }
  /** The attempt `token` ended; `ended-submitting`: with submissions. */
  | {
    readonly kind: "ended" | "ended-submitting";
    readonly token: string;
    readonly outcome: AttemptOutcome;
    /** The attempt's last lines for the job's log. */
    readonly log?: readonly string[];
    /** Its last ones. */
    readonly news?: JobNews;
    /** It wasn't the job's first attempt, and has stored a step's result or several new checkpoints. */
    readonly hasProgressed?: true;
    /** The ids of the steps in which it has failed, was lost or was postponed (setbacks.ts). */
    readonly unfinishedSteps?: readonly string[];
    /** The ids of the steps of the job's setbacks that have succeeded. */
    readonly succeededSteps?: readonly string[];
    /** The ids of the calls to whose outcome its handler has reacted with a step (waits/failed_calls.ts). */
    readonly reactedTo?: readonly string[];
  }
  /** The attempt `token`, which goes on running, reports its waits; `steps`: how many the job has stored. */
  | {
    readonly kind: "wait";
    readonly token: string;
    readonly report: WaitReport;
    readonly steps: number;
  }
  /** The attempt `token` stores a page of a fan-out's items, as one line. */
  | {
    readonly kind: "items";
    readonly token: string;
    readonly batch: string;
    readonly page: number;
    readonly line: string;
    /** Why the storage quota has no room for it; absent: it has. */
    readonly noRoom?: string | undefined;
  }
  /** The attempt `token` saves the cursor of a step. */
  | { readonly kind: "cursor"; readonly token: string; readonly cursor: StepCursor }
  /** The attempt `token` adds to the stream. `noRoom`: why its namespace has no room for that. */
  | {
    readonly kind: "emit";
    readonly token: string;
    readonly report: EmitReport;
    readonly noRoom?: string | undefined;
  }
  /** The attempt `token` stores the `line` of a step whose last chunk has the number `last`. */
  | {
    readonly kind: "emitted-step";
    readonly token: string;
    readonly step: string;
    readonly last: number;
    readonly line: string;
  }
  /** The attempt `token` is about to store a step that the job `child` undoes. */
  | {
    readonly kind: "undoable";
    readonly token: string;
    readonly step: StepTry;
    readonly child: Submission;
    /** As in `StepUndo`. */
    readonly dropped?: true | undefined;
  }
  /** The job in this line of the journal of undos is to begin; `history` comes with the first one. */
  | {
    readonly kind: "undo-next";
    readonly run: number | undefined;
    readonly line: number;
    readonly child: Submission;
    readonly history: UndoneHistory | undefined;
  }
  /** These children have ended. Without any, it only asks whether a fan-out has room. */
  | {
    readonly kind: "children-ended";
    readonly ends: readonly ChildEnd[];
    /** The time of each end that comes from the outbox. */
    readonly endedAtMs?: readonly number[];
    /** Those of them that were winding down, and that a key waits for. */
    readonly windingDown?: readonly ActorId[];
    /** The place that each of those children has left. */
    readonly places?: readonly (Place | undefined)[];
    /** Children that haven't ended, and whether each is being retried. */
    readonly retries?: readonly (readonly [child: ActorId, isRetrying: boolean])[];
  }
  /** Its parent has failed for it, or has gone on without it (waits/handled.ts). */
  | { readonly kind: "judged"; readonly handled: boolean }
  /** This child, or a job below it, is held instead of failing (failure/deferred_end.ts). */
  | { readonly kind: "holds-below"; readonly child: ActorId }
  /** Its parent's end is deferred. */
  | { readonly kind: "give-up" }
  /** Its children are over, for which its end was deferred at this time. */
  | { readonly kind: "end-deferred"; readonly sinceMs: number }
  /** A user corrects the result (JSON text) of this child, unless the job's hold is another by now. */
  | {
    readonly kind: "correct-call";
    readonly child: ActorId;
    readonly result: string;
    readonly heldSinceMs: number;
  }
  /** The order of its fan-out, which has `maxFailures`. */
  | { readonly kind: "pace"; readonly pace: Pace }
  /** It is in a deadlock, and is to run without the place that it waits with (order/deadlock_driver.ts). */
  | { readonly kind: "go-ahead"; readonly ticket: string }
  /** Its children are about to be retried or created, or an undo to begin. `isReminder`: by the entry that an earlier such message has made. */
  | { readonly kind: "hold-children"; readonly isReminder?: true }
  /** These children are over, of those that the job had left at work by `version`. */
  | {
    readonly kind: "children-stopped";
    readonly ids: readonly ActorId[];
    readonly version: number;
  }
  /** The payloads of a fan-out's items from number `created` on; `endsPage`: up to the last one of their page. */
  | {
    readonly kind: "fill";
    readonly base: ActorId;
    readonly created: number;
    readonly payloads: readonly string[];
    readonly endsPage: boolean;
  }
  /** The same for a fan-out that is being repaired. */
  | RepairedItems & { readonly kind: "repair-items" }
  /** These journals are of fan-outs of an earlier run. */
  | { readonly kind: "drop-journals"; readonly streams: readonly string[] }
  /** A user's signal; `body` is JSON text. `idempotency`: hashes of its key and of the request. */
  | {
    readonly kind: "signal";
    readonly name: string;
    readonly body: string;
    /** Only the wait with this key takes it. */
    readonly waitKey?: string;
    /** Read only by nodes of 0.10.0, where a wait with a key otherwise takes a signal without one. */
    readonly strict?: true;
    readonly idempotency?: { readonly key: string; readonly request: string };
  }
  /** Signals for its unique key. Their sender has looked for their receipts when its `KeySignals.count` was `since`. */
  | Pick<KeySignals, "submission" | "submittedAtMs"> & {
    readonly kind: "key-signals";
    readonly signals: readonly (
      & Pick<Signal, "name" | "body" | "strict">
      & { readonly receipt: Omit<Draft, "shard"> | undefined }
    )[];
    readonly since: number;
  }
  /** This successor has its unread signals, or, if it `isLost`, will never exist. */
  | {
    readonly kind: "passed-on";
    readonly successor: ActorId;
    /** As in `KeySignals`, if the job has kept them. */
    readonly keptAs?: ActorId;
    readonly isLost?: true;
  }
  /** A user drops the unread signals of this name: all, or those with this key, or of at least this age. */
  | {
    readonly kind: "drop-signals";
    readonly name: string;
    readonly waitKey?: string | undefined;
    readonly olderThanMs?: number | undefined;
  }
  /** The attempt `token` asks whether it is still the current one. */
  | { readonly kind: "commit-start"; readonly token: string }
  /** The progress of the attempt `token`, 0 to 100. */
  | { readonly kind: "progress"; readonly token: string; readonly percent: number }
  /** Its status, or the steps that it has begun. */
  | { readonly kind: "news"; readonly token: string; readonly news: JobNews }
  /** The attempt `token` stores `value` (JSON text) for later attempts; `final`: and no other one after it. */
  | {
    readonly kind: "checkpoint";
    readonly token: string;
    readonly value: string;
    readonly final?: true | undefined;
    readonly note?: string | undefined;
  }
  /** A new owner found it running, or an instance has ended: its attempt is lost if it ran there. */
  | {
    readonly kind: "adopted";
    /**
     * Instead: an earlier version has left out the labels of its group or its waits (an owner of such a version
     * does nothing), or a retry or a deletion is called off (unique.Q7, unique.Q12).
     */
    readonly reindex?: true;
  }
  /** One of its deadlines has passed, ms. */
  | { readonly kind: "deadline"; readonly atMs: number }
  /** An earlier version may have taken it out of the due index for lack of its handler. */
  | { readonly kind: "handler-known" }
  /** A user takes a failed job out of the inbox, or puts it back. */
  | Signed & { readonly kind: "dismiss" | "restore" }
  /** A user cancels it; with `ifQueuedBeforeMs`, only if it has been waiting since before then. */
  | Signed & IfItems & {
    readonly kind: "cancel";
    readonly ifQueuedBeforeMs?: number;
    /** Only if it has this version (unique.Q12). */
    readonly ifVersion?: number;
    /** Only if it waits for its parents in an upfront flow. */
    readonly ifParked?: true;
  }
  /** A user ends it with this result (JSON text), unless it has run, ended or been retried since it was read. */
  | Repairing & Pick<Completion, "receipt"> & {
    readonly kind: "complete";
    readonly result: string;
    /** It was completed by hand, and its parent has taken this result instead. */
    readonly corrects?: true;
    readonly ifRead: Pick<JobState, "finishedAtMs" | "startedAtMs" | "maxAttempts">;
  }
  /** A user cancels it, unless it has started. */
  | Signed & { readonly kind: "revoke" }
  /**
   * A user, or its flow, runs a failed, cancelled or held job again; `parents`: the present results from its flow;
   * `fromStart`: without its stored steps and checkpoint, and also if it completed.
   */
  | Repairing & {
    readonly kind: "retry";
    readonly parents?: string;
    readonly payload?: string;
    readonly fromStart?: boolean;
    /** A held job goes on despite the change that its error names. */
    readonly acceptChange?: boolean;
    /** If it has never started, it doesn't start before its time. */
    readonly keepsTime?: boolean;
    /** Its parent asks, and waits for its outcome. */
    readonly byParent?: true;
    /** A finished job is only retried if it has this version (unique.Q7). */
    readonly ifVersion?: number;
    /** It starts at this time instead of now. */
    readonly atMs?: number;
    readonly awaits?: AwaitedParents;
    /** Its `delay` in the upfront flows that it awaits. */
    readonly flowDelayMs?: number;
  }
  /** A user runs it again from a step. The rest is what stays of the job as it was in `ifVersion`. */
  | Repairing & HistoryPage & {
    readonly kind: "rerun";
    readonly waits: JobWaits;
    readonly begun: JobState["begun"];
    /** The steps that have chunks in the stream, and don't stay. */
    readonly discards?: readonly string[] | undefined;
    /** As in a retry. */
    readonly parents?: string | undefined;
    /** It starts at this time instead of now. */
    readonly atMs?: number | undefined;
    readonly awaits?: AwaitedParents | undefined;
    readonly flowDelayMs?: number | undefined;
  }
  /** Goes ahead of a `rerun` whose history is too large for one commit. */
  | HistoryPage & { readonly kind: "copy-history" }
  /** A user changes a waiting job. `askedAtMs` is of the clock that has turned a delay into the new time. */
  | Signed & { readonly kind: "update"; readonly changes: JobChanges; readonly askedAtMs?: number }
  /** A user purges a finished job, or wants its id: then only if its retention is over. */
  | { readonly kind: "purge"; readonly ifPastRetention?: true }
  /** The job with this key in its flow is being purged, and its result with it. */
  | { readonly kind: "forget-parent"; readonly key: string }
  /** An actor asks to be notified when the job ends. */
  | { readonly kind: "observe"; readonly observer: ActorId }
  /** The job that held its key has ended. */
  | { readonly kind: "key-free" }
  /** No other run of its schedule is in the way of its retry. */
  | { readonly kind: "schedule-free" }
  /** An upfront flow takes it as its node's job, if it is in that queue. */
  | {
    readonly kind: "join-flow";
    readonly flow: string;
    readonly node: number;
    readonly queue: string;
    /** The handlers that the flow's key may run; null: all. */
    readonly handlers: readonly string[] | null;
    /** The node has parents, and lacks `existing`. The previous release neither sends nor reads this. */
    readonly mustWait?: boolean;
  }
  /** That flow no longer holds it back. With `tellsKey`, the flow itself then tells the job's ordered key (order.T6). */
  | {
    readonly kind: "release";
    readonly flow: string;
    readonly isEarly?: true | undefined;
    readonly place?: Place | undefined;
    readonly priorities?: readonly PassedPriority[] | undefined;
    readonly tellsKey?: true;
  }
  /** A parent in that upfront flow runs again. `delayMs` is the job's `delay` there. */
  | { readonly kind: "await-flow"; readonly flow: string; readonly delayMs?: number }
  /** A job of its ordinary flow waits for its next end. `finishedAtMs` is what the sender has read. */
  | { readonly kind: "follow"; readonly follower: ActorId; readonly finishedAtMs: number | null }
  /** Its parents in its ordinary flow have run again. `isNeedless`: it compensates one that has now completed, or is a callback that a later one replaces. */
  | {
    readonly kind: "parents-ended";
    readonly ifAfterParentsMs: number;
    readonly parents?: string;
    /** That of a callback, with the new summary. */
    readonly payload?: string;
    /** Its `delay` in the flow. */
    readonly delayMs?: number;
    readonly isNeedless?: true;
  }
  | Signed & {
    readonly kind: "amend";
    readonly amendment: JobAmendment;
    readonly ifVersion?: number | undefined;
  }
  /** Its ordered key calls the place with this ticket. `callsAgain`: it will do so again if the job takes its turn. */
  | {
    readonly kind: "your-turn";
    readonly ticket: string;
    readonly callsAgain?: boolean;
    /** The job that it follows under its unique key is behind it (order.T8). */
    readonly isTooSoon?: true;
    /** A job of the key waits behind it (order.T9). */
    readonly isAwaited?: true;
  }
  /** A user runs a scheduled or retrying job now. */
  | Signed & { readonly kind: "run-now" }
  /** The same for one of many, at `atMs` at the latest. It ends no sleep but a step's backoff. */
  | Signed & IfItems & { readonly kind: "hurry"; readonly atMs?: number }
  /** A later submission with the same key replaces the spec. */
  | {
    readonly kind: "supersede";
    readonly spec: JobSpec;
    /** The unique key that the job must have: an id of the user's own may have gone to another job. */
    readonly ifKey?: string;
    /** That of the place which the submission has reserved in its ordered key (order.T12). */
    readonly ticket?: string;
    /** Nothing has joined that key between the job and the submission. */
    readonly isLast?: true;
  };

/** The terms of a `retry`. */
export type RetryWish = Omit<Extract<JobMessage, { readonly kind: "retry" }>, "kind">;

/** A job's reply to a request (`cancel`, `retry`, `run-now`, `progress`, `checkpoint`, `start`). */
export type JobReply =
  /** Done, and committed. */
  | {
    readonly kind: "done";
    /** What may surprise the user who asked for it. */
    readonly warning?: string;
    /** To a request of an attempt: that is current, but asks for more than a job may have. */
    readonly refusal?: string;
    /** With `refusal`: a later attempt may succeed. */
    readonly mayRetry?: true;
    /** To `wait`. `nextMs`: when the first awaited wait ends by itself. */
    readonly waits?: {
      readonly isApplied: boolean;
      readonly begun: number;
      readonly ended: number;
      readonly signals: number;
      readonly nextMs: number;
    };
    /** To `children-ended` and `fill`. */
    /** Some children that it has left may have stopped (waits/winding_down.ts). */
    readonly hasLeftChildren?: true;
    /** To `your-turn`: it still waits for its unique key. */
    readonly isFollower?: true;
    /** To `your-turn`: it is a retried undo that keeps this turn while it waits for that of another key. */
    readonly awaitsOtherKey?: true;
    /** To `your-turn`: it is a list that waits for its time only until a job waits for it (order.T9). */
    readonly yields?: true;
    readonly children?: {
      /** Not everything has fitted into one commit. */
      readonly again: boolean;
      readonly vacancy: Vacancy | undefined;
      /** Children that the job has cancelled itself, and waits for again. */
      readonly toRetry: readonly string[];
      /** A step is to be undone next. */
      readonly undoes?: true;
      /** The job's end is deferred until its children are over. */
      readonly defers?: true;
      /** A fan-out holds back its children, or has done so until now. */
      readonly paces?: true;
    };
    /** To `collect`: how many of the first items it has taken, and whether it has the next one already. */
    readonly list?: {
      readonly taken: number;
      readonly isNextKnown: boolean;
    };
    /** To `signal`: it was accepted before. */
    readonly repeated?: true;
    /** To `signal`: why none of the job's waits takes it. */
    readonly notTaken?: string;
    /** To `signal`: only this journal of the job tells whether its wait has already ended. */
    readonly lookIn?: string;
    /** To `signal`: the warning that the mailbox is filling up. */
    readonly crowded?: string;
    /** To `key-signals`: how many of the first ones it has taken. */
    readonly taken?: number;
    /** To `drop-signals`: how many there were. */
    readonly dropped?: number;
    /** To the end of a worker's attempt: what the job is now. */
    readonly state?: JobStateName;
    /** With `state`: the job is held instead of failed. */
    readonly held?: true;
    /** With `state`: why the attempt has failed. */
    readonly error?: Pick<ErrorReport, "name" | "message">;
  }
  /** Begun: a running attempt is being stopped. */
  | { readonly kind: "stopping" }
  /** The job's state does not allow it. */
  | {
    readonly kind: "refused";
    readonly state: JobStateName;
    readonly why: string;
    /** The reason without the ids and names in `why`; absent: it has none. */
    readonly general?: string;
    readonly reason?: SignalRefusal;
    /** To `retry`: it would build on an undone step. */
    readonly isUndone?: true;
    /** To `rerun`: the job has another version. */
    readonly isOutdated?: true;
    /** To `retry`: it is allowed once all nodes are upgraded. */
    readonly isTooEarly?: true;
  }
  /** It does not belong to those for whom the sender acts. */
  | { readonly kind: "missing" };

/** Lines for the journal of steps that a job has after a rerun. */
export interface HistoryPage {
  readonly ifVersion: number;
  readonly lines: readonly string[];
  /** The page before it has made `ifVersion`. */
  readonly isLaterPage?: true;
}

/** Why a signal is refused, other than for its job's end. Only one for a unique key gets `being-cancelled`. */
export type SignalRefusal = "mailbox-full" | "key-reused" | "being-cancelled";

/** Why a job stops an attempt: a user cancelled the job, or the attempt's node was taken for dead. */
export type AbortReason = "cancelled" | "deadline" | "lost";

/** A job's effects. Those with `worker` concern an attempt of a remote worker, and `boot` is its supervisor. */
export type JobEffect =
  /** Run an attempt on that instance; `repeated`: earlier ones may have stored steps. */
  | {
    readonly kind: "run";
    readonly boot: InstanceId;
    readonly order: AttemptOrder;
    readonly repeated: boolean;
    readonly worker?: AssignedWorker;
    /** With `worker`: its job is a suspect, and is kept apart for this long. */
    readonly trialMs?: number;
  }
  /** The supervisor of a worker's attempt has ended: this node is to follow it. */
  | {
    readonly kind: "take-over";
    readonly order: AttemptOrder;
    readonly worker: AssignedWorker;
    readonly startedAtMs: number;
  }
  /** Stop an attempt on its instance: signal first, terminate after the grace period. */
  | {
    readonly kind: "abort";
    readonly boot: InstanceId;
    readonly key: AttemptKey;
    readonly reason: AbortReason;
    readonly worker?: AssignedWorker;
  }
  /** That instance should be running the attempt: if it never began there, report its end. */
  | {
    readonly kind: "confirm";
    readonly boot: InstanceId;
    readonly key: AttemptKey;
    readonly worker?: AssignedWorker;
  }
  /** Tell whoever listens what the job was, and what it has become. The other fields are as in `JobEvent`. */
  | {
    readonly kind: "changed";
    readonly skippedVersions?: number;
    readonly before: JobState;
    readonly after: JobState;
    readonly runMs?: number | undefined;
    readonly hasPassed?: true;
  };

/** The effect of a start. */
export type RunEffect = Extract<JobEffect, { kind: "run" }>;

/** Those on whose behalf a job is read or gets a message. Absent fields are not checked. */
export interface OnBehalfOf {
  /** The flow or schedule that created it. */
  readonly maker?: ActorId;
  /** When that was created, ms: an older job was created by an earlier one with its id. */
  readonly makerSinceMs?: number;
  /** The job's queue belongs to one of them. */
  readonly namespaces?: readonly string[];
}
