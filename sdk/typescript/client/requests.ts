/**
 * Requests: the types of the bodies and queries that the client's calls take, derived from the generated ones.
 * @module
 */
import type * as api from "./api_types.ts";
import type { AnyHandlers, NamedCallback, NamedJob } from "./handler_types.ts";

/** `Value` as a program may write it: an optional field may be undefined, and a time may be a Date. */
export type Input<Value> = unknown extends Value ? unknown
  : Value extends readonly (infer Item)[] ? readonly Input<Item>[]
  : Value extends object ? {
      readonly [Key in keyof Value]:
        | Input<Value[Key]>
        | (Key extends TimeField ? Date : never)
        | (undefined extends Value[Key] ? undefined : never);
    }
  : Value;

type TimeField = "runAt" | "startAt" | "endAt" | "expires" | "from" | "to";

/** The query of an operation of the API. Numbers and booleans may also be given as text. */
export type QueryOf<Operation extends keyof api.operations> = AlsoText<
  Input<NonNullable<api.operations[Operation]["parameters"]["query"]>>
>;

type AlsoText<Query> = {
  readonly [Key in keyof Query]:
    | Query[Key]
    | (NonNullable<Query[Key]> extends number | boolean ? string : never);
};

/** A schedule: when it fires, and the job or flow that it starts. */
export type ScheduleRequest<Handlers = AnyHandlers> =
  & Input<Omit<api.ScheduleRequest, "job" | "flow">>
  & {
    readonly job?: (NamedJob<Handlers> & JobOptions<api.JobTemplateRequest>) | undefined;
    readonly flow?: Omit<FlowRequest<Handlers>, "id"> | undefined;
  };

/** A flow: its jobs and their dependencies. */
export type FlowRequest<Handlers = AnyHandlers> =
  & Input<Omit<api.FlowRequest, "jobs" | "callback">>
  & {
    readonly jobs: readonly (
      & Input<Omit<api.FlowNodeRequest, "job">>
      & { readonly job: NamedJob<Handlers> & JobOptions<api.FlowJobRequest> }
    )[];
    readonly callback?: (NamedCallback<Handlers> & JobOptions<api.FlowJobRequest>) | undefined;
  };

type JobOptions<Request> = Input<Omit<Request, "name" | "payload">>;

/** The settings of a queue to change; null removes a limit. */
export type QueueUpdate = Input<api.QueueUpdate>;

/** The limits of tenants to change; null removes one. */
export type TenantUpdate = Input<api.TenantUpdate>;

/** What a new API key may do. */
export type KeyGrant = Input<Omit<api.KeyRequest, "name">>;

/** The settings of an API key to change. */
export type KeyChange = Input<api.KeyChange>;

/**
 * Selects jobs for counting or for a command. `fromStart`, `fromStep` and `acceptChange` apply to `retry` only, and
 * `descendants` to `purge`.
 */
export type JobFilter = Input<
  api.JobAction & api.JobRetryAction & api.JobRunAction & api.JobPurgeAction
>;
