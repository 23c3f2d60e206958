/**
 * Route: one operation of the API, declared once: how it is reached, what it takes and answers, and who handles it.
 *
 * Intuition: the declaration is the one source. Its handler gets what the schemas make of a request, and returns what
 * they say of the answer; the compiler holds both to them. The Hono app, the OpenAPI document, the `Allow` headers and
 * the shapes of GraphQL and the client are made from it, so they cannot disagree.
 * @module
 */
import type { Context, z } from "../../deps.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import type { AccessRequirement, Caller } from "../auth/access_requirements.ts";
import type { Exemption } from "../auth/control_requests.ts";
import { check, refused } from "../schemas/validate.ts";
import { type BodyReader, MISSING } from "./body.ts";
import { type ReadNumbers } from "./json_body.ts";
import type { LateAnswer } from "./late_answer.ts";
import { asksForDryRun, dryRunRefusal, MisplacedFields } from "./misplaced_fields.ts";
import { invalid, Problem } from "./problem.ts";
import type { JsonText, Reply } from "./reply.ts";
import type { RequestHeader } from "./request_headers.ts";
import type { MemoryKinds, RequestMemory } from "./request_memory.ts";

/** One documented answer. */
export interface RouteResponse {
  readonly description: string;
  readonly schema?: z.ZodType;
  /** `application/json` unless said otherwise. */
  readonly type?: string;
}

/** What a body must be. */
export interface RouteBody<Schema extends z.ZodType = z.ZodType> {
  readonly schema: Schema;
  /** Shown in the documentation in place of a schema that leaves the rest to the handler. */
  readonly shown?: z.ZodType;
  /** A request without one is taken for an empty object. */
  readonly optional?: boolean;
  /** For a route that was released without a body: all but `dryRun` is ignored, whatever its type. */
  readonly readsOnlyDryRun?: true;
  /** Absent: as for all routes. */
  readonly bytesMax?: number;
  /** That size follows from the limit of payloads, which a refusal then names. */
  readonly hasPayload?: boolean;
  /** Absent: as for all routes. */
  readonly depthMax?: number;
  /** The names of the members that have users' values. Absent: payloads, and the bodies of signals. */
  readonly valueFields?: readonly string[];
  /** Absent: only those members keep their numbers as they were written. */
  readonly readNumbers?: ReadNumbers;
  /** `readNumbers` reads each value by itself, so it can be given a long body in pieces. */
  readonly isReadInPieces?: true;
}

/** A body that the handler reads itself: of the hot path, or without end. */
export interface RawBody {
  /** The handler passes the body to `misplaced.refusal`. Otherwise no query may repeat a field of it. */
  readonly isCompared?: true;
  readonly schema: z.ZodType;
  readonly types: readonly string[];
}

/** What is sent for `Value`, which code may hold as read-only. */
type Sent<Value> = unknown extends Value ? unknown
  : Value extends string | number | boolean | null | undefined ? Value
  : Value extends readonly (infer Item)[] ? readonly Sent<Item>[]
  : { readonly [Key in keyof Value]: Sent<Value[Key]> };

type SentBy<Response> = Response extends { readonly schema: z.ZodType<infer Value> } ? Sent<Value>
  : unknown;

type Responses = Readonly<Record<number, RouteResponse>>;

/**
 * What a handler hands back: the value or the text of a 200, a {@link Reply} of another status, a refusal, or, where
 * no JSON is sent, a response.
 */
export type Answer<Declared> =
  | {
    [Status in keyof Declared]: Status extends 200 ?
        | SentBy<Declared[Status]>
        | JsonText<SentBy<Declared[Status]>>
        | Reply<200, SentBy<Declared[Status]>>
        | LateAnswer<SentBy<Declared[Status]>>
      : Reply<Status & number, SentBy<Declared[Status]>>;
  }[keyof Declared]
  | Response
  | Problem;

type Headers = Readonly<Record<string, RequestHeader<unknown>>>;

/** A request as its route's schemas have read it. */
export interface RouteRequest<Params = unknown, Query = unknown, Read = unknown, Body = unknown> {
  readonly params: Params;
  readonly query: Query;
  readonly headers: Read;
  readonly body: Body;
  /** The body before its schema made something of it: as people wrote it. */
  readonly sent: unknown;
  readonly raw: Request;
  readonly context: Context;
  readonly memory: RequestMemory;
  /** A handler that reads its own body passes it to `compare`. Undefined: a read, or there is no query. */
  readonly misplaced?: MisplacedFields | undefined;
}

interface Declaration {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** OpenAPI's form: `/job/{id}`. */
  readonly path: string;
  /** What whoever calls it must be allowed; checked before `handle` is called. */
  readonly access: AccessRequirement;
  /** Unique, camel case: the name in generated clients. */
  readonly id: string;
  readonly tag:
    | "jobs"
    | "schedules"
    | "calendars"
    | "flows"
    | "alerts"
    | "webhooks"
    | "queues"
    | "operations";
  readonly summary: string;
  readonly description?: string;
  readonly rawBody?: RawBody;
  /** For a route that must not wait for its key's other requests; absent: the usual ones. */
  readonly memoryKinds?: MemoryKinds;
}

/** One operation. */
export interface Route extends Declaration {
  readonly params?: z.ZodObject;
  readonly query?: z.ZodObject;
  /** Request headers beyond the usual, by their names. */
  readonly headers?: Headers;
  readonly body?: RouteBody;
  readonly responses: Responses;
  /** Present: Celery's remote control uses this route. It tells whether a request is of that. */
  readonly remoteControl?: (
    request: RouteRequest,
    caller: Caller,
  ) => Exemption | Promise<Exemption>;
  /**
   * Present: the route takes an `Idempotency-Key` (repetitions.ts), and answers a repetition so. A first answer is stored,
   * so it must be small, and have no secret and no value of a job.
   */
  readonly repetition?: "first-answer" | Route["handle"];
  /** `caller` brings the services that he may use: what is asked for somebody goes through those. */
  readonly handle: (request: RouteRequest, caller: Caller) => unknown;
}

type HeadersRead<Declared> = {
  readonly [Name in keyof Declared]: Declared[Name] extends RequestHeader<infer Value> ? Value
    : never;
};

/** Declares an operation: `handle` is typed by what stands before it. */
export function route<
  Params extends z.ZodObject = z.ZodObject<Record<never, never>>,
  Query extends z.ZodObject = z.ZodObject<Record<never, never>>,
  Read extends Headers = Record<never, never>,
  Body extends z.ZodType = z.ZodUndefined,
  Declared extends Responses = Responses,
>(
  declaration: Declaration & {
    readonly params?: Params;
    readonly query?: Query;
    readonly headers?: Read;
    readonly body?: RouteBody<Body>;
    readonly responses: Declared;
    readonly remoteControl?: (
      request: RouteRequest<z.output<Params>, z.output<Query>, HeadersRead<Read>, z.output<Body>>,
      caller: Caller,
    ) => Exemption | Promise<Exemption>;
    readonly repetition?:
      | "first-answer"
      | ((request: RouteRequest<z.output<Params>>, caller: Caller) => Promise<Answer<Declared>>);
    readonly handle: (
      request: RouteRequest<z.output<Params>, z.output<Query>, HeadersRead<Read>, z.output<Body>>,
      caller: Caller,
    ) => Answer<Declared> | Promise<Answer<Declared>>;
  },
): Route {
  // What the handler takes is what `callHandler` reads by the same declaration.
  return declaration as unknown as Route;
}

/** How bodies are read. */
export interface BodyOptions {
  readonly bodies: BodyReader;
  readonly bodyBytesMax: number;
}

/** A request that has passed the guard. */
export interface Incoming
  extends BodyOptions, Pick<RouteRequest, "context" | "memory" | "misplaced"> {
  readonly caller: Caller;
}

/** Undefined for a read, and for a request without a query. */
export function misplacedFieldsOf(route: Route, url: string): MisplacedFields | undefined {
  if (route.method === "GET" || !url.includes("?")) return undefined;
  const { body, rawBody, query } = route;
  return new MisplacedFields({ body: body?.shown ?? (body ?? rawBody)?.schema, query }, url);
}

/** Reads what `route` declares of a request, and has it handled; at once where there is no body to wait for. */
export function callHandler(route: Route, incoming: Incoming): unknown {
  const { caller, misplaced, bodies, bodyBytesMax } = incoming;
  const { body } = route;
  const isCompared = body !== undefined || route.rawBody?.isCompared;
  const request = (!isCompared && misplaced?.refusal()) || readHead(route, incoming);
  if (request instanceof Problem) return request;
  if (body?.readsOnlyDryRun) {
    return bodies.bytes(request, SMALL_BYTES).then((read) => {
      if (read instanceof Problem && read !== MISSING) return read;
      const dryRun = asksForDryRun(read instanceof Problem ? "" : new TextDecoder().decode(read));
      const whole = withBody(request, body.schema, { dryRun });
      return whole instanceof Problem ? whole : route.handle(whole, caller);
    });
  }
  if (body !== undefined) {
    const options = { bytesMax: bodyBytesMax, ...body };
    // Not awaited: the body must not stay in memory while its handler waits.
    return bodies.typedJson(request, options).then((read) => {
      const whole = read instanceof Problem ? read : withBody(request, body.schema, read.value);
      return whole instanceof Problem ? whole : route.handle(whole, caller);
    });
  }
  if (route.method === "GET" || route.rawBody !== undefined || request.raw.body === null) {
    return route.handle(request, caller);
  }
  // A body that the route doesn't take is ignored, unless it asks for a dry run.
  return bodies.bytes(request, SMALL_BYTES).then((read) =>
    (!(read instanceof Problem) && dryRunRefusal(new TextDecoder().decode(read))) ||
    route.handle(request, caller)
  );
}

/** All but the body. */
function readHead(route: Route, { context, memory, misplaced }: Incoming): RouteRequest | Problem {
  const params = route.params === undefined ? undefined : readParams(route.params, context);
  if (params instanceof Problem) return params;
  const { raw } = context.req;
  const headers: Record<string, unknown> = {};
  for (const name in route.headers) {
    const value = headers[name] = route.headers[name]!.read(raw.headers);
    if (value instanceof Problem) return value;
  }
  const query = route.query === undefined ? undefined : readQuery(route.query, raw);
  if (query instanceof Problem) return query;
  return {
    params,
    query,
    headers,
    body: undefined,
    sent: undefined,
    raw,
    context,
    memory,
    misplaced,
  };
}

/** A comma in a parameter is a slash: proxies decode `%2F`, or refuse it, and no name of ours has a comma. */
function readParams(schema: z.ZodObject, context: Context): unknown {
  const given = Object.entries(context.req.param() as Record<string, string>)
    .map(([name, text]) => [name, text.replaceAll(",", "/")]);
  const checked = check(schema, Object.fromEntries(given));
  return checked.ok ? checked.value : invalid(checked.errors);
}

/** The parameters that may be repeated. */
const LIST_PARAMETERS = ["where", "ids"];

function readQuery(schema: z.ZodObject, { url }: Request): unknown {
  const parameters = new URL(url).searchParams;
  const names = [...parameters.keys()].filter((name) => !LIST_PARAMETERS.includes(name));
  const lists = LIST_PARAMETERS.filter((name) => parameters.has(name))
    .map((name) => [name, parameters.getAll(name)]);
  const repeated = names.find((name, at) => names.indexOf(name) !== at);
  const checked = repeated === undefined
    ? check(schema, Object.fromEntries([...parameters, ...lists]))
    : refused(
      repeated,
      "must be given once",
      Object.hasOwn(schema.shape, repeated) ? "invalid" : "unknown-field",
    );
  return checked.ok ? checked.value : invalid(checked.errors);
}

function withBody(
  request: RouteRequest,
  schema: z.ZodType,
  sent: unknown = {},
): RouteRequest | Problem {
  const refusal = request.misplaced?.refusal(sent);
  if (refusal) return refusal;
  const checked = check(schema, sent);
  return checked.ok ? { ...request, body: checked.value, sent } : invalid(checked.errors);
}
