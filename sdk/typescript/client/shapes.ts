/**
 * Shapes: what the API says of jobs.
 *
 * What the API says of itself is written from its schemas (api_types.ts); here is what the client makes of it.
 * @module
 */
import type * as api from "./api_types.ts";
import type { Input } from "./requests.ts";

export type { Attempt as AttemptRecord, ErrorReport, JobStateName } from "./api_types.ts";

/** `Type` as programs may make one of their own, as for a test: what was always there must be, what came later may be. */
type Made<Type, Always extends keyof Type> =
  & Pick<Type, Always>
  & Partial<Omit<Type, Always>>;

/** What the client types otherwise. */
type JobFields = Omit<api.Job, "payload" | "result" | "waiting" | "retry">;

/** A job. Times are ISO 8601 in UTC; `result` is null before it has completed. */
export interface Job<Payload = unknown, Result = unknown> extends
  Made<
    JobFields,
    | ("id" | "name" | "queue" | "state" | "priority" | "checkpoint" | "error" | "progress")
    | ("createdAt" | "runAt" | "startedAt" | "finishedAt" | "attempt" | "maxAttempts" | "tags")
    | ("scheduleId" | "flowId" | "node" | "version")
  > {
  readonly payload: Payload;
  readonly result: Result | null;
  /** `blockedBy`: the job that its ordered or unique key waits for. */
  readonly waiting:
    | { readonly reason: string; readonly detail: string; readonly blockedBy?: string }
    | null;
  /** As it was asked for, durations in ms. */
  readonly retry?: Partial<api.Job["retry"]>;
}

/** One change of a job. */
export interface JobEvent extends
  Made<
    api.JobEvent,
    "jobId" | "version" | "state" | "name" | "queue" | "attempt" | "progress" | "at"
  > {}

/** Which history is asked for: by default that of all jobs in the last hour. */
export type HistoryQuery = {
  readonly range?: "hour" | "day" | "week";
  readonly name?: string;
  readonly queue?: string;
  /** Also the figures of each handler, or of each queue. */
  readonly by?: "name" | "queue";
};

/** The numbers of jobs, by state and by queue. */
export interface JobCounts extends api.JobCounts {}

/** Throughput, failures and durations over time. */
export interface JobHistory extends api.JobHistory {}

/** A page of a job's log. */
export interface LogPage extends api.JobLog {}
/** A job's steps and waits, and its unread signals. */
export interface JobTimeline extends api.JobTimeline {}

/** A page of a list: `cursor` is null at its end. */
export type Page<Name extends string, Item> =
  & { readonly [Key in Name]: readonly Item[] }
  & { readonly cursor: string | null };

/** Milliseconds, or text such as `"30s"`, `"2h"`, `"PT30S"`. */
export type Duration = number | string;

/** How a job is to be run; what is left out has the API's default. `runAt` and `delay` exclude each other. */
export interface SubmitOptions extends
  Omit<
    api.JobRequest,
    "name" | "payload" | "schedule" | "runAt" | "expires" | "retry" | "sla" | "signal"
  > {
  readonly runAt?: string | Date;
  /** It is cancelled unless it has begun by then: a duration from its time on, or a moment. */
  readonly expires?: Duration | Date;
  readonly retry?: Input<api.RetryRequest>;
  readonly sla?: NonNullable<api.JobRequest["sla"]>;
  /** The same key and job, however often submitted, make one job. The client's own retries need none. */
  readonly idempotencyKey?: string;
  readonly signal?: AbortSignal;
}

/** What may be changed of a job that waits; what is left out stays, and null takes away. */
export interface JobUpdate<Payload = unknown>
  extends
    Omit<api.JobUpdate, "payload" | "runAt" | "expires" | "retry">,
    Pick<SubmitOptions, "runAt" | "retry"> {
  readonly payload?: Payload;
  readonly expires?: Duration | Date | null;
}

/** Tells whether a job does not leave `state` by itself. */
export function isFinal(state: api.JobStateName): boolean {
  return state === "completed" || state === "failed" || state === "cancelled";
}
