/**
 * JobService: what the gateway's routes ask of the node, in the terms of the API.
 *
 * Not here: HTTP and validation (gateway/jobs), how it is done over the actor system (job_service.ts).
 * @module
 */
import type { FanOutCounts } from "../../actors/job/waits/fan_out_counts.ts";
import type { DedupRule } from "../../actors/unique/spec.ts";
import type { HandlerInfo, HandlersStatus } from "../../dispatch/executor.ts";
import type { Unanswered } from "../../runtime/actor/unanswered.ts";
import type { Store } from "../../runtime/store/port.ts";
import type { SignalRefusal } from "../../actors/job/messages.ts";
import type { JobAmendment, JobChanges, JobSpec } from "../../actors/job/spec.ts";
import type { JobStateName } from "../../actors/job/state.ts";
import type { QueueState, QueueUpdate } from "../../actors/queue/state.ts";
import type { FailureGroups, FailureQuery } from "./find/failures.ts";
import type { MatchCounts, MatchQuery } from "./find/matches.ts";
import type { BulkResult } from "./bulk/bulk.ts";
import type { PurgeOutcome } from "./purge.ts";
import type {
  BulkRequest,
  CommandOutcome,
  CompletionRequest,
  JobListQuery,
  JobRecord,
  RequestedBy,
  RetryOptions,
  Unmet,
} from "./requests.ts";
import type { StreamReader, StreamWish } from "../streams/events.ts";
import type { Timeline } from "./timeline.ts";
import type { Readiness, ShardView } from "../../runtime/system/actor_system.ts";

/** How a submission names its job or flow. */
export type Naming =
  & (
    | { readonly kind: "generated" }
    /** The user's own id: taken ids are `taken`. `isOfMessage`: it comes again only with the same message of a broker. */
    | { readonly kind: "own"; readonly id: string; readonly isOfMessage?: true }
    | IdempotentNaming
  )
  & {
    /** An earlier try may have made it so long ago that it is deleted: if the name is free, it is `untraceable`. */
    readonly mayBeDeleted?: boolean;
    /** For an item: the client that has generated its id sends it for the first time. */
    readonly isFirstTry?: true;
    /** For an item: its id came in a request. An item can't have an id of the user's own, so that is a client's. */
    readonly isOfClient?: true;
    /** For a repetition: no earlier try was before this time, ms. An item has it only with `isOfClient`. */
    readonly triedAtMs?: number;
  };

/** A job may also share a key with others. */
export type JobNaming =
  | Naming & {
    /** For a named job from SQL: the row of the store's inbox that it replaces (store.I1). */
    readonly receipt?: number;
  }
  /** `id`: the user's own, only with a unique key. `mayBeDeleted` is only for such an id, or for a signal's. */
  | {
    readonly kind: "gated";
    readonly gate: DedupRule;
    readonly id?: string;
    readonly mayBeDeleted?: true;
    /** As in `Naming`, for such an id. */
    readonly triedAtMs?: number;
    readonly tried?: TokenTry;
  };

/** A try of a submission with a key. All its tries have one token, so that they count once (submit/earlier_try.ts). */
export interface TokenTry {
  readonly token: string;
  /** It is the first with its token, which can arrive after the repetitions. */
  readonly mayBeLate: boolean;
  /** No earlier try was before this time, ms; undefined: this is the first. */
  readonly firstTryMs: number | undefined;
  /** Its job may be deleted by now. */
  readonly mayBeDeleted: boolean;
}

/** Names a unique key. */
export interface UniqueKeyQuery {
  readonly key: string;
  /** Only a job of this queue is meant. Callers with namespaces have their keys by queue. */
  readonly queue?: string | undefined;
}

/** From an Idempotency-Key: the same request again is `replayed`, another one is `key-reused`. */
export interface IdempotentNaming {
  readonly kind: "idempotent";
  readonly key: string;
  /** The request's other fingerprint, if it has two (submit/fingerprint.ts). */
  readonly rounded?: string;
  /** For an item: a short fingerprint without `collect.wait` and `collect.size`, which a repetition may compute anew. */
  readonly withoutWait?: string;
}

/** A job that may be submitted. */
export interface Submission {
  readonly spec: JobSpec;
  readonly naming: JobNaming;
  /** The span that it is made in, as a W3C traceparent; absent: the one that is active. */
  readonly traceparent?: string;
  /** It repeats a try whose outcome is unknown. */
  readonly isRepetition?: true;
}

/**
 * Takes the result of the submission at `at` of its list: its outcome, a `Fault`, or `Refused`. It must not throw, and
 * may be called before `submitAll` returns.
 */
export type SubmitAnswer = (at: number, result: SubmitOutcome | Error) => void;

/** What became of a submission. */
export type SubmitOutcome =
  | { readonly kind: "accepted"; readonly record: JobRecord; readonly warning?: string }
  | { readonly kind: "replayed"; readonly record: JobRecord; readonly warning?: string }
  | { readonly kind: "key-reused"; readonly id: string }
  /** Nothing was made, because it may have run already (`mayBeDeleted`), or its key no longer tells. */
  | { readonly kind: "untraceable"; readonly id: string; readonly hasKey?: true }
  /** `why`: the id is not the caller's, for people; absent: a job has it that he may see. */
  | { readonly kind: "taken"; readonly id: string; readonly why?: string }
  /** Another job has the key, and stands for this one. */
  | { readonly kind: "kept"; readonly record: JobRecord; readonly warning?: string }
  /** The job that had the key, and had not started, is this one now; or it has collected it; or it is kept, and has got its signal. */
  | {
    readonly kind: "merged";
    readonly record: JobRecord;
    readonly how: "replaced" | "debounced" | "throttled" | "collected" | "kept";
    readonly warning?: string;
  }
  /** Another job has the key. */
  | {
    readonly kind: "key-held";
    readonly id: string;
    readonly why: string;
    /** That job is of another handler, and this option of the submission doesn't say `shared`. */
    readonly unshared?: DedupRule["mode"];
  };

/** What has the id or the idempotency key of a submission. */
export type NameHolder =
  | { readonly kind: "job"; readonly record: JobRecord }
  /** `isSame`: it came of the same request. */
  | { readonly kind: "item"; readonly isSame: boolean }
  /** The id is not the caller's; `why` is for people. */
  | { readonly kind: "others"; readonly why: string };

/** A signal for a job. */
export interface SignalRequest extends Pick<RequestedBy, "onBehalfOf"> {
  readonly name: string;
  /** JSON text. */
  readonly body: string;
  /** Its Idempotency-Key; null: none. */
  readonly key: string | null;
  /** Only the wait with this key takes it. */
  readonly waitKey?: string | undefined;
}

/** Which unread signals of a job to drop: all of this name, or those with this key, or of at least this age. */
export interface SignalChoice extends Pick<RequestedBy, "onBehalfOf"> {
  readonly name: string;
  readonly waitKey?: string | undefined;
  readonly olderThanMs?: number | undefined;
}

export type DropOutcome = { readonly kind: "dropped"; readonly count: number } | Unmet;

/** What became of a signal. */
export type SignalOutcome =
  | {
    readonly kind: "accepted";
    /** Why no wait takes it. */
    readonly notTaken?: string;
    /** The warning that the mailbox is filling up. */
    readonly crowded?: string;
  }
  | { readonly kind: "repeated" }
  | {
    readonly kind: "refused";
    readonly state: JobStateName;
    readonly why: string;
    readonly reason?: SignalRefusal;
  }
  | Unanswered;

/** A page of a list, in the list's order. */
export interface JobPage {
  readonly records: readonly JobRecord[];
  /** Where it goes on: after this page, or, backwards, before it. Null: there is nothing more. */
  readonly cursor: string | null;
}

/** One change of a job, as event streams tell it. */
export interface StreamedEvent {
  /** Grows with every event that this process start gives out. */
  readonly sequence: number;
  readonly jobId: string;
  /** The job's version that the event made: ordered per job, across restarts. */
  readonly version: number;
  /** How many versions before that never existed, or have no event; absent: none. */
  readonly skippedVersions?: number | undefined;
  readonly state: JobStateName;
  readonly name: string;
  readonly queue: string;
  readonly attempt: number;
  readonly progress: number | null;
  /** JSON text; absent: the job has none. */
  readonly status?: string | undefined;
  /** At the end of a job without retention: its result, or else its error, as JSON text. */
  readonly outcome?: string | undefined;
  /** How many of its steps have begun to wait for their next try; absent: none. */
  readonly stepRetries?: number | undefined;
  /** Absent if the job awaits no fan-out. */
  readonly fanOuts?: readonly FanOutCounts[] | undefined;
  /** As in the API's events. */
  readonly change?: "status" | "details" | "parked" | "released" | undefined;
  /** How long after it was due the attempt under way was started, ms; null: none is under way. */
  readonly lagMs: number | null;
  readonly atMs: number;
}

/** What a subscriber can still get. */
export interface EventSubscription {
  /** Events after the asked one that are still held, oldest first. */
  readonly backlog: readonly StreamedEvent[];
  /** True when events after the asked one are gone, or were never heard of. */
  readonly gap: boolean;
  /** The sequence that was given out last: what comes is later. */
  readonly latest: number;
  stop(): void;
}

/** What a subscriber wants. */
export interface EventSubscriptionOptions {
  /** The last sequence seen; undefined: only what comes. */
  readonly after?: number;
  /** Undefined: the events of all jobs. */
  readonly jobId?: string;
  /** Called when events to come are missing, or may be, with the reason for people. */
  readonly missed?: (why: string) => void;
}

/** The wish to hear of events wherever they are made, for as long as it lasts. */
export interface RemoteSubscription {
  /**
   * Resolves when all nodes that can be reached tell their events to this one, with what the others still hold of
   * the one job that is meant.
   */
  readonly heard: Promise<readonly StreamedEvent[]>;
  stop(): void;
}

/** A durable step that an attempt completed; `result` is JSON text. */
export interface JobStep {
  readonly name: string;
  readonly result: string;
  /** It is a wait or the error of a step, which only keeps its place: pages are counted in these. */
  readonly isHidden?: true;
}

/** Selects a part of a job's steps. */
export interface StepRange {
  /** How many are left out at the beginning. */
  readonly after?: number;
  /** They end with the one that brings them to so many bytes. */
  readonly bytesMax?: number;
}

/** A job has got another owner. `past`: events of it, in any order, that may not have been heard. */
export type OnJobMoved = (past: readonly StreamedEvent[]) => void;

/** The event feed: the latest `EVENTS_BUFFERED_MAX` changes of which this node heard, and the ones to come. */
export interface JobFeed {
  /** Names this process start: part of global event ids. */
  readonly boot: string;
  /**
   * Other nodes' events come while somebody attends to them; a job's id: those of that job alone. With `onMoved`, only
   * its owner is asked, so its past events may be incomplete.
   */
  attend(jobId?: string, onMoved?: OnJobMoved): RemoteSubscription;
  /** `push` and `missed` must not throw. */
  subscribe(
    wish: EventSubscriptionOptions,
    push: (event: StreamedEvent) => void,
  ): EventSubscription;
}

/** A queue's settings. */
export type QueueSettings = QueueState;

/** What of a queue's limits is in use, on all nodes. */
export interface QueueUse {
  /** Attempts under way. */
  readonly running: number;
  /** Starts that the rate counts now; null: it has none. */
  readonly starts: number | null;
}

/** The node's services for the gateway. Methods that reach the store reject with `Fault`. */
export interface JobService {
  /** Submits jobs in their order, and answers each by itself (submit.L1). Never throws. */
  submitAll(submissions: readonly Submission[], answer: SubmitAnswer): void;
  /** What has the job's own id, or the item's name. It submits nothing, but rejects if the caller may not submit this. */
  findHolder(submission: Submission): Promise<NameHolder | undefined>;
  get(id: string): Promise<JobRecord | undefined>;
  /** The id of the latest job of a unique key, while that is unfinished or holds the key. */
  findUnique(query: UniqueKeyQuery): Promise<string | undefined>;
  list(query: JobListQuery): Promise<JobPage>;
  /** Jobs by queue and state: `{default: {pending: 3}}`. `only`: those that wait for a signal, a child or a sleep. */
  counts(only?: "waiting"): Promise<ReadonlyMap<string, ReadonlyMap<JobStateName, number>>>;
  /** Counts the jobs of a filter, a bounded number at a time. */
  matches(query: MatchQuery): Promise<MatchCounts>;
  /** Failed jobs, grouped by error. */
  failures(query: FailureQuery): Promise<FailureGroups>;
  command(
    id: string,
    command: "cancel" | "revoke" | "retry" | "run-now",
    terms?: RetryOptions,
  ): Promise<CommandOutcome>;
  /** Ends a job that isn't running, as if its handler had returned this result. */
  complete(id: string, request: CompletionRequest): Promise<CommandOutcome>;
  /** Changes a job that waits. */
  update(id: string, changes: JobChanges, asked?: RequestedBy): Promise<CommandOutcome>;
  /** Writes to a job in any state. */
  amend(id: string, amendment: JobAmendment, asked?: RequestedBy): Promise<CommandOutcome>;
  /** Deletes a finished job for good. */
  purge(id: string, asked?: RequestedBy): Promise<PurgeOutcome>;
  /** Applies a command to up to `limit` jobs of the filter; `cursor` continues it. */
  bulk(request: BulkRequest): Promise<BulkResult>;
  /** Lines of a job's log after line `after`; undefined when there is no such job. */
  logs(
    id: string,
    query: { after: number; limit: number },
  ): Promise<readonly { n: number; text: string }[] | undefined>;
  /** The durable steps that a job's attempts completed, in their order; undefined when there is no such job. */
  steps(id: string, range?: StepRange): Promise<readonly JobStep[] | undefined>;
  /** A job's steps and waits; undefined when there is no such job. */
  timeline(id: string): Promise<Timeline | undefined>;
  /** Opens what a job's steps emit; undefined when there is no such job. The caller closes it. */
  stream(id: string, wish: StreamWish): Promise<StreamReader | undefined>;
  /** Puts a signal into a job's mailbox. */
  signal(id: string, signal: SignalRequest): Promise<SignalOutcome>;
  dropSignals(id: string, choice: SignalChoice): Promise<DropOutcome>;
  queue(name: string): Promise<QueueSettings>;
  /** The queues that are configured or were ever set. With `over`, only the patterns that include that queue. */
  queueSettings(over?: string): Promise<readonly QueueSettings[]>;
  setQueue(settings: QueueUpdate): Promise<QueueSettings>;
  /** `running`: its running jobs, if the caller has counted them. */
  queueUse(settings: QueueSettings, running?: number): Promise<QueueUse>;
  /** Whether the queue has `perKey.ordered`, as far as this node knows. */
  isOrdered(queue: string): boolean;
  handlers(): readonly HandlerInfo[];
  readonly feed: JobFeed;
}

/** A node of the cluster, as this one knows it. */
export interface NodeView {
  readonly id: string;
  readonly state: "alive" | "suspect" | "dead" | "left" | "draining";
  /** Why a process that is still running takes no part; its state is `left` then. */
  readonly excluded?: { readonly reason: string; readonly message: string };
  readonly roles: readonly string[];
  /** Where its API is; null when it has none. */
  readonly http: string | null;
  /** Where other nodes reach it; null when it is alone. */
  readonly peer: string | null;
  /** Attempts under way and slots in all. */
  readonly load: { readonly running: number; readonly slots: number };
  /** How many shards it owns. */
  readonly shards: number;
  /** Of Orrery. */
  readonly version: string;
}

/** What health and cluster routes ask of the node. */
export interface NodeService {
  readonly node: string;
  readiness(): Readiness;
  shards(): Promise<readonly ShardView[]>;
  /** Attempts under way and slots in all, of this node. */
  load(): { readonly running: number; readonly slots: number };
  /** Every node that is known, this one first, and those that are gone for a while. */
  nodes(): Promise<readonly NodeView[]>;
  /** What the node measures of itself, for Prometheus; absent: nothing. */
  readonly metrics?:
    | (() => Promise<{ readonly contentType: string; readonly text: string }>)
    | undefined;
  readonly backup?: Store["backup"];
  /** By which `doctor` recognises it (node/fingerprint.ts); absent: its store is in memory. */
  readonly fingerprint?: string | undefined;
  /** The handlers of this node, and what is wrong with the others. */
  handlers(): HandlersStatus;
  /** Reads the handlers folder again; resolves when its new code is in use. */
  reloadHandlers(): Promise<HandlersStatus>;
  /** Begins the drain of a node, whose process exits 0 when it is done; false when none has that name. */
  drain(id: string): Promise<boolean>;
}
