/**
 * Shapes: what the API says of jobs, with the types of their handlers.
 *
 * Intuition: a handler's `run` already says what it takes and gives; these types read it from there. The wire is JSON,
 * so a result is typed as JSON keeps it: a Date comes back as text, a function not at all.
 * What the API says of itself is written from its schemas (api_types.ts); here is what the client makes of it.
 * @module
 */
import type * as api from "./api_types.ts";
import type { Input } from "./requests.ts";

/** Anything that can be a handler: what `defineJob` returns, or a plain object. */
export interface HandlerLike {
  run(ctx: never, payload: never): unknown;
}

/** A handler, or the module whose default export it is. */
export type HandlerSource = HandlerLike | { readonly default: HandlerLike };

type Definition<Source> = Source extends { readonly default: infer Default } ? Default : Source;

/** What a handler takes; `unknown` when it takes no payload. */
export type PayloadOf<Source> = Definition<Source> extends
  { run(ctx: never, payload: infer Payload): unknown } ? Payload : unknown;

/** What a handler gives, as JSON keeps it. */
export type ResultOf<Source> = Definition<Source> extends
  { run(ctx: never, payload: never): infer Result } ? AsJson<Awaited<Result>> : unknown;

/**
 * What arrives when `Value` was sent, or returned: a Date comes as text, a Set as list, a Map as object, and nothing as
 * `null`. A BigInt is a number there unless BigInts are asked for.
 */
export type AsJson<Value> = unknown extends Value ? unknown
  : Value extends { toJSON(): infer Json } ? AsJson<Json>
  : Value extends string | number | boolean | null ? Value
  : Value extends undefined | void ? null
  : Value extends bigint ? number | bigint
  : Value extends (...args: never) => unknown ? never
  : Value extends ReadonlySet<infer Item> ? AsJson<Item>[]
  : Value extends ReadonlyMap<infer Key, infer Item>
    ? Key extends string | number ? Record<string, AsJson<Item>> : [AsJson<Key>, AsJson<Item>][]
  : Value extends readonly unknown[] ? { [Index in keyof Value]: AsJson<Value[Index]> }
  : { [Key in keyof Value]: MemberAsJson<Value[Key]> };

/** A member that may be undefined may be missing. */
type MemberAsJson<Value> = unknown extends Value ? unknown
  : [Value] extends [undefined | void] ? null
  : undefined extends Value ? AsJson<Exclude<Value, undefined>> | undefined
  : AsJson<Value>;

/** Whatever arrives as `Value` when it is sent: a Date for a text, a BigInt for a number, a Set for a list. */
export type Sendable<Value> = unknown extends Value ? unknown
  :
    | Value
    | (Value extends string ? { toJSON(): Value }
      : Value extends number ? (number extends Value ? bigint : never)
      : Value extends readonly (infer Item)[]
        ? ReadonlySet<Sendable<Item>> | { readonly [Index in keyof Value]: Sendable<Value[Index]> }
      : Value extends object ? { readonly [Key in keyof Value]: Sendable<Value[Key]> }
      : never);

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
  readonly waiting: { readonly reason: string; readonly detail: string } | null;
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
    "name" | "payload" | "schedule" | "runAt" | "expires" | "retry" | "sla"
  > {
  readonly runAt?: string | Date;
  /** It is cancelled unless it has begun by then: a duration from its time on, or a moment. */
  readonly expires?: Duration | Date;
  readonly retry?: Input<api.RetryRequest>;
  readonly sla?: NonNullable<api.JobRequest["sla"]>;
  /** Your own; one is made when it is left out, so that a repeated request makes no second job. */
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
