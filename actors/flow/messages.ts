/**
 * Messages: a flow's messages, replies and effects.
 * @module
 */
import type { JobMessage } from "../job/messages.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { PassedPriority } from "../job/passed_priority.ts";
import type { Place } from "../job/state.ts";
import type { FlowStateName, JobEnd, NodeEnd, RetryTime } from "./state.ts";

/** The messages that a flow actor handles. */
export type FlowMessage =
  /** It is time to check whether notifications of jobs were lost. */
  | { readonly kind: "wake" }
  /** The shard has a new owner, or the node restarted: messages under way are lost. */
  | { readonly kind: "adopted" }
  /** One of its jobs has ended. */
  | { readonly kind: "job-over"; readonly jobId: string }
  /** The result of a `look` in that run: jobs that have ended, and children whose parents all have. */
  | {
    readonly kind: "looked";
    readonly run: number;
    readonly resumes?: number;
    readonly ends: readonly JobEnding[];
    readonly gathered: readonly GatheredParents[];
  }
  /** The result of retrying a node's job: it runs, or does not exist any more. */
  | {
    readonly kind: "retried";
    readonly run: number;
    readonly node: number;
    readonly outcome: "runs" | "gone";
  }
  /** An earlier version has indexed it in another way. */
  | { readonly kind: "reindex" }
  /** A user cancels the flow. `by`: the user's name, if it is known; here and below. */
  | { readonly kind: "cancel"; readonly by?: string }
  /** A user cancels one job that still waits for its parents. */
  | { readonly kind: "revoke"; readonly key: string }
  /** A user runs the jobs again that did not complete. */
  | { readonly kind: "retry"; readonly by?: string }
  /** A user lets it go on from these failed jobs, also while others run. */
  | {
    readonly kind: "resume";
    readonly jobs: readonly JobToResume[];
    readonly by?: string;
    /** It refuses if it has started a compensation for one of them. */
    readonly unlessCompensated?: true;
  }
  /** All jobs of an upfront flow exist, except those whose ids others have taken. */
  | { readonly kind: "made"; readonly taken: readonly number[] }
  /** A user frees the job `jobId` of an upfront flow from this parent. */
  | { readonly kind: "detach"; readonly jobId: string; readonly parentId: string }
  | { readonly kind: "released"; readonly nodes: readonly number[] }
  | { readonly kind: "reported"; readonly reports: readonly NodeReport[] }
  /** These jobs of an upfront flow are being purged with their descendants. */
  | { readonly kind: "erase"; readonly jobIds: readonly string[] }
  | { readonly kind: "move-outcomes"; readonly lines: readonly MovedLine[] }
  /** These jobs of it are being purged. */
  | { readonly kind: "forget"; readonly jobIds: readonly string[] };

/** The state of a job of an upfront flow. */
export interface JobReport {
  readonly jobId: ActorId;
  readonly version: number;
  /** `detail`: its result or error, as JSON text. `keptToMs`: when it is deleted, or 0. Absent: it has not ended. */
  readonly end?: { readonly status: JobEnd; readonly detail: string; readonly keptToMs: number };
  /** It was cancelled because a job that it depends on was deleted. */
  readonly isOrphan?: true;
  /** With an end: as in `FlowState`. */
  readonly placeMs?: number;
  readonly priority?: PassedPriority | undefined;
}

export interface NodeReport extends JobReport {
  readonly node: number;
  /** The job has yet to be released. */
  readonly waits: boolean;
}

/** A line of an upfront flow's outcomes that must outlast an erasure. */
export interface MovedLine {
  readonly node: number;
  readonly line: number;
  readonly text: string;
}

export interface Release extends NodeJob {
  readonly isEarly?: true;
  /** What its parents pass on. */
  readonly priorities?: readonly PassedPriority[];
}

export interface JobToResume {
  readonly id: string;
  /** Absent: the job has been retried already. */
  readonly retry?: RetryTime;
  /** The results of its parents, if one of them was rerun since the job got them. */
  readonly parents?: string | undefined;
}

/** A node whose job has ended. */
export interface JobEnding {
  readonly node: number;
  /** `gone`: there is no such job, or it belongs to others. */
  readonly end: JobEnd | "gone";
  /** The node's id was used by another job before its own could be created. */
  readonly taken?: true;
  readonly hasExpired?: true;
  /** As in `FlowState`. */
  readonly placeMs?: number;
  readonly priority?: PassedPriority | undefined;
}

/** A node with its parents' outcomes. */
export interface GatheredParents {
  readonly node: number;
  /** The end of each parent, in the order of the edges, on which `parents` is based. */
  readonly ends: string;
  /** JSON text: `{[key]: {state, result?, error?}}`. */
  readonly parents: string;
}

export type FlowReply =
  /** `canErase` is in the answers about an erasure. Only nodes of 0.10.0 read it. */
  | { readonly kind: "done"; readonly canErase?: true }
  /** Begun: open jobs are being stopped. */
  | { readonly kind: "stopping" }
  | { readonly kind: "refused"; readonly state: FlowStateName; readonly why: string };

/** A flow's effects. */
export type FlowEffect =
  /** Read which of these jobs have ended, gather the results of these children's parents, and reply with `looked`. */
  | {
    readonly kind: "look";
    readonly run: number;
    readonly resumes?: number;
    readonly open: readonly NodeJob[];
    readonly children: readonly ChildQuery[];
    /** The flow's only open job has reported its end, so no other end could share this check and its commit. */
    readonly isOnly?: true;
  }
  /** Create the jobs of an upfront flow, and reply with `made`. */
  | { readonly kind: "make" }
  /** Let these run, and reply with `released`. */
  | {
    readonly kind: "release";
    readonly jobs: readonly Release[];
    readonly place: Place | undefined;
  }
  /** Tell its schedule that it has ended. */
  | { readonly kind: "notify-schedule"; readonly scheduleId: string }
  /** Cancel these jobs. */
  | {
    readonly kind: "cancel";
    readonly jobIds: readonly ActorId[];
    readonly by?: string;
    readonly ifParked?: true;
    readonly hasLarge?: true;
  }
  /** Run this node's job again, with these outcomes of its parents, and reply with `retried`. */
  | {
    readonly kind: "retry";
    readonly run: number;
    readonly node: number;
    readonly jobId: ActorId;
    readonly parents: string;
    readonly time?: RetryTime;
    readonly by?: string;
  };

/** A node and its job. */
export interface NodeJob {
  readonly node: number;
  readonly jobId: ActorId;
}

/** A child that could be created, and its parents in the order of its edges. */
export interface ChildQuery {
  readonly node: number;
  readonly parents: readonly ParentQuery[];
}

/** A parent whose outcome is requested. */
export interface ParentQuery {
  readonly key: string;
  readonly jobId: ActorId;
  /** How it ended; null: to be read. */
  readonly end: NodeEnd | null;
}

/** What a flow sends a job to run it again. */
export type FlowRetry = Extract<JobMessage, { kind: "retry" }>;

/** `done`: the job service has dealt with the job. `left`: the flow is to send it that message. Undefined: it asks again later. */
export type FlowRetryOutcome = "done" | "left" | undefined;
