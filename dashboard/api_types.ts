/**
 * ApiTypes: the API's generated types, and what the dashboard's JSDoc derives from them. Browsers never load this file.
 * @module
 */
import type * as api from "../sdk/typescript/client/api_types.ts";

export type * from "../sdk/typescript/client/api_types.ts";

/** The methods that the API uses. */
export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

/** What stands for any id or name in the type of a path. */
export type Placeholder = "{id}";

/** The operations of a method, by their paths. */
type Operations<M extends Method> = {
  [
    P in keyof api.paths as api.paths[P][Lowercase<M>] extends undefined ? never
      : WithPlaceholders<P>
  ]: api.paths[P][Lowercase<M>];
};

type WithPlaceholders<P> = P extends `${infer Before}{${string}}${infer After}`
  ? `${Before}${Placeholder}${WithPlaceholders<After>}`
  : P;

/** The paths that have this method. */
export type Path<M extends Method> = keyof Operations<M>;

/** The query of a request. Fields that are null are left out. */
export type Query<M extends Method, P extends Path<M>> = Operations<M>[P] extends
  { parameters: { query?: infer Fields } } ? Nullable<NonNullable<Fields>>
  : never;

type Nullable<Fields> = [Fields] extends [never] ? Record<string, never>
  : { [Name in keyof Fields]?: Fields[Name] | null };

/** The body of a request. */
export type Body<M extends Method, P extends Path<M>> = Operations<M>[P] extends
  { requestBody?: infer Request } ? Json<Request>
  : never;

/** The answer to a request that succeeds. */
export type Answer<M extends Method, P extends Path<M>> = Operations<M>[P] extends
  { responses: infer Responses } ? Json<Responses[keyof Responses & (200 | 201 | 202)]>
  : never;

type Json<Message> = Message extends { content: { "application/json": infer Value } } ? Value
  : never;

/** A job of a flow. */
export type FlowJob = api.Flow["jobs"][number];

/** A request that is still being put together. */
export type Writable<Value> = { -readonly [Name in keyof Value]: Value[Name] };

/** The path of a form's field, such as `retry.attempts`: in one of the requests that forms make, or the form's own. */
export type FieldPath =
  | OwnFieldPath
  | Dotted<
    | api.JobRequest
    | api.JobRetryRequest
    | api.JobCompletion
    | Pick<api.JobRetryAction, "stepBefore" | "stepAfter">
    | api.JobFile
    | api.ScheduleRequest
    | api.CalendarRequest
    | api.CalendarFile
    | api.FlowRequest
    | api.FlowNodeRequest
    | api.QueueUpdate
    | api.QueuePauseRequest
    | api.AlertRuleRequest
    | api.AlertChannelRequest
    | api.AlertSilence
    | api.WebhookRequest
    | api.KeyRequest
    | api.ScheduleBackfill
  >;

/** Fields that forms read themselves, and don't send. The empty one is an item of a list. */
type OwnFieldPath =
  | ("" | "request" | "tag" | "again" | "files")
  | ("mode" | "time" | "day" | "weekdays")
  | ("withRule" | "withTest" | "withoutSecret");

type Dotted<Value> = Value extends readonly unknown[] ? never
  : Value extends object ? {
      [Name in keyof Value & string]: string extends Name ? never
        : Name | `${Name}.${Dotted<Value[Name]>}`;
    }[keyof Value & string]
  : never;
