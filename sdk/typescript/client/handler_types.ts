/**
 * HandlerTypes: the names of jobs, and their payloads and results, as they follow from a program's handlers.
 *
 * `Handlers` is the type of a list of handlers, of an object or module that has them as members, or of a map by name.
 * The wire is JSON, so a result is typed as JSON keeps it: a Date comes back as text, a function not at all.
 * @module
 */

/** Anything that can be a handler: what `defineJob` returns, or a plain object. */
interface HandlerLike {
  run(ctx: never, payload: never): unknown;
}

/** Any handler's definition, where it stands for its name. */
export interface AnyDefinition extends HandlerLike {
  readonly name: string;
}

/** A signal's name, with the type of its body as that arrives: what `defineSignal` returns. */
export interface Signal<Body = unknown> {
  readonly kind: "signal";
  readonly name: string;
  /** Exists only for the compiler. */
  readonly types?: { readonly body: Body };
}

/** The option `signal` of a submission. `Declared` is the type of what `defineSignal` returns, or text for a plain name. */
export type SentSignal<Declared = string | Signal> =
  & { readonly name: Declared & (string | Signal) }
  & SentBody<[Declared] extends [Signal<infer Body>] ? Body : unknown>;

type SentBody<Body> = IsOptional<Body> extends true ? { readonly body?: Deliverable<Body> }
  : { readonly body: Deliverable<Body> };

/** `Options` for a submission that signals the job of its unique key, and creates that job if there is none. */
export type WithSignal<Options, Sent = SentSignal> = Omit<Options, "signal"> & {
  readonly unique: { readonly key: string };
  readonly signal: Sent;
  readonly id?: never;
};

/** A signal as a call has written it, if its body fits its name. */
export type CheckedSignal<Sent> =
  & Sent
  & NoInfer<SentSignal<Sent extends { readonly name: infer Declared } ? Declared : never>>;

/** `Sent` is a first type parameter, so it is text only in a client's fake, as in {@link WithList}. */
export type WithCheckedSignal<Options, Sent> = [Sent & 0] extends [never] ? Options
  : WithSignal<Options, CheckedSignal<Sent>>;

/** A handler, or the module whose default export it is. */
type HandlerSource = HandlerLike | { readonly default: HandlerLike };

type Definition<Source> = Source extends { readonly default: infer Default } ? Default
  : Source;

/** Handlers that nothing is known of: any name, any payload, any result. */
export type AnyHandlers = Readonly<
  Record<string, { run(ctx: never, payload: unknown): unknown }>
>;

/** The payload of a handler's jobs: the input of its schema, or else what `run` takes, or else `unknown`. */
export type PayloadOf<Source> = TypesOfSchema<Definition<Source>> extends
  { readonly input: infer Input; readonly output: infer Output }
  ? unknown extends Output ? RunPayload<Source> : Input
  : RunPayload<Source>;

/** `Yes` for a handler that is known to declare `collect`. */
type IfCollects<Source, Yes, No> = Definition<Source> extends { readonly collect?: infer Rule }
  ? [NonNullable<Rule>] extends [never] ? No
  : [NonNullable<Rule>] extends [{ readonly wait: number | string }] ? Yes
  : No
  : No;

/** What `submit` takes for a handler: one item if it collects, or else its payload. */
export type SubmittedOf<Source> = IfCollects<Source, ItemOf<PayloadOf<Source>>, PayloadOf<Source>>;

type ItemOf<List> = List extends readonly (infer Item)[] ? Item : List;

/** The option that says that a payload is a whole list. */
export interface AsList {
  readonly collect: false;
}

/**
 * `Options` with {@link AsList}. `Name` is a first type parameter that nothing is inferred for, so it is text only in a
 * client's fake, which must see one type of options to spread them.
 */
export type WithList<Options, Name> = { text: Options; other: Options & AsList }[IfText<Name>];

type TypesOfSchema<Handler> = Handler extends
  { readonly schema?: { readonly "~standard": { readonly types?: infer Types } } | undefined }
  ? NonNullable<Types>
  : unknown;

type RunPayload<Source> = Definition<Source> extends
  { run(ctx: never, payload: infer Payload): unknown } ? Payload : unknown;

/** What a handler gives, as JSON keeps it. */
export type ResultOf<Source> = Definition<Source> extends
  { run(ctx: never, payload: never): infer Result } ? AsJson<Awaited<Result>> : unknown;

/**
 * What arrives when `Value` was sent, or returned: a Date comes as text, a Set as list, a Map as object, and nothing as
 * `null`. A small BigInt comes as a number. What is refused, such as a promise, is `never`.
 */
export type AsJson<Value> = unknown extends Value ? unknown
  : Value extends { toJSON(): infer Json } ? AsJson<Json>
  : Value extends string | number | boolean | null ? Value
  : Value extends undefined | void ? null
  : Value extends bigint ? number | bigint
  : Value extends Refused ? never
  : Value extends FetchResponse ? { ok: boolean; status: number; statusText: string }
  : Value extends TextPairs ? Record<string, string> | [string, string][]
  : Value extends ReadonlySet<infer Item> ? AsJson<Item>[]
  : Value extends ReadonlyMap<infer Key, infer Item>
    ? Key extends string | number ? Record<string, AsJson<Item>> : [AsJson<Key>, AsJson<Item>][]
  : Value extends readonly unknown[] ? ListAsJson<Value>
  : { [Key in keyof Value as KeptKey<Value, Key>]: MemberAsJson<Value[Key]> };

/** Only tuples are mapped: the compiler does that at once, which never ends for a type that contains itself. */
type ListAsJson<List extends readonly unknown[]> = IsTuple<List> extends true
  ? { [Index in keyof List]: AsJson<List[Index]> }
  : List extends unknown[] ? AsJson<List[number]>[]
  : readonly AsJson<List[number]>[];

type IsTuple<List extends readonly unknown[]> = "0" extends keyof List ? true
  : List[number][] extends List ? false
  : true;

type Refused =
  | symbol
  | ((...args: never) => unknown)
  | PromiseLike<unknown>
  | RegExp
  | ArrayBufferLike
  | ArrayBufferView;

/** `Response`, and `Headers` or `URLSearchParams`, in programs that have no types of the DOM. */
interface FetchResponse {
  readonly statusText: string;
  readonly bodyUsed: boolean;
  arrayBuffer(): unknown;
}
interface TextPairs {
  append(name: string, value: string): void;
  has(name: string): boolean;
}

/** Methods, members under symbols and the stack of an error don't arrive. */
type KeptKey<Value, Key extends keyof Value> = Key extends symbol ? never
  : unknown extends Value[Key] ? Key
  : [Value[Key]] extends [never] ? Key
  : [Value[Key]] extends [(...args: never) => unknown] ? never
  : [Key, Value] extends ["stack", Error] ? (undefined extends Value[Key] ? never : Key)
  : Key;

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

/** Like {@link Sendable}, but nothing fits where `Value` has a part that JSON can't deliver, such as a Date. */
export type Deliverable<Value> = unknown extends Value ? unknown
  : Value extends string | number | boolean | null | undefined | void ? Sendable<Value>
  : Value extends
    bigint | Refused | ReadonlySet<unknown> | ReadonlyMap<unknown, unknown> | { toJSON(): unknown }
    ? NotDeliveredByJson<Value>
  : Value extends readonly unknown[]
    ? IsTuple<Value> extends true ? Readonly<{ [Index in keyof Value]: Deliverable<Value[Index]> }>
    : readonly Deliverable<Value[number]>[] | ReadonlySet<Deliverable<Value[number]>>
  : { readonly [Key in keyof Value]: Deliverable<Value[Key]> };

/** Unlike `never`, it explains itself in the compiler's message. */
interface NotDeliveredByJson<Value> {
  readonly "JSON can't deliver this type: let the handler take what arrives": Value;
}

/** What may be submitted to this definition: its payload, or one item if it collects. */
export type PayloadFor<Handler> = Deliverable<SubmittedOf<Handler>>;

/** What a child or an undo may get. It has {@link PayloadFor}, because generic functions pass that on. */
export type ChildPayloadFor<Handler> = PayloadFor<Handler> | Deliverable<PayloadOf<Handler>>;

/** A payload or a body, beside the definition `Given`. */
export type ValueFor<Given, Value = SubmittedOf<Given>> = OnlyInCalls<
  Given,
  NoInfer<Deliverable<Value>>
>;

/** Nothing fits unless `Value` may be left out. */
export type IfOptional<Value> = IsOptional<Value> extends true ? unknown : never;

/** A name of the type `any` passes for a declared signal; the type argument is then the body. */
export type BodyOf<Declared> = Declared extends Signal<infer Body> ? Body : Declared;

/**
 * Tells a call, where the type parameter `Given` is inferred or has its default, from `Parameters<…>` and from a fake or
 * a wrapper such as `{ submit: (name) => … }`. Those know only its constraint, and must see only the forms with names.
 * `Given` must be declared `extends unknown`, and all overloads must have the same type parameters.
 */
type UseOf<Given> = Given extends unknown ? keyof Given extends never ? "fake" : "call" : never;

export type ByUse<Given, InCalls, InFakes> = { call: InCalls; fake: InFakes }[UseOf<Given>];

/** `Value` stands outside of {@link ByUse}, so that type arguments are inferred from it. */
export type OnlyInCalls<Given, Value> = Value & ByUse<Given, unknown, never>;

/** A definition in a call that also takes names. */
export type InPlaceOfName<Given, Kind = AnyDefinition> = OnlyInCalls<Given, Given & Kind>;

/** The name that a wrapper passes on. No definition fits, and none is inferred as part of `Name`. */
export type Forwarded<Name, Given> = Name | InPlaceOfName<Given, { readonly forwarded: never }>;

/**
 * A union of overloaded methods, as in `(ctx ?? client).submit(…)`, can be called only through a signature that is
 * identical in all of them, with its type parameters. `Left` and `Right` are `Value` in a call, but each `Left` counts
 * as identical to each `Right`, because the compiler compares `this` only where both functions have it. So each method
 * keeps its own parameters, and a call through the union is checked against one of them. `Use` is a type parameter of
 * the method, declared `extends unknown`.
 */
export type Left<Use, Value> = ThisOf<Use, (this: Value) => void, () => void>["value"];
export type Right<Use, Value> = ThisOf<Use, () => void, (this: Value) => void>["value"];

/** A `Use` that is settled once `Name` is known to be text. That is so in a client's fake, which thus sees plain types. */
export type IfText<Name> = [Name & 0] extends [never] ? "text" : "other";

/** `Use` keeps it from being worked out before the call. As a member, the type can be assigned to until then. */
type ThisOf<Use, First, Second> = Use extends unknown
  ? [Use, First, Second] extends [unknown, (this: infer One) => void, (this: infer Other) => void]
    ? { value: One & Other }
  : never
  : never;

/**
 * `undefined` in `Parameters<…>`, and nothing in a fake's own parameters: while `Given` is open, the compiler ignores a
 * branch of the type `any`.
 */
export type UndefinedOutsideFakes<Given> = {
  [use: string]: undefined;
  fake: never;
}[unknown extends Given ? Unchecked : "fake"];

/** For a value that programs use as several types, none of which fits all uses. */
// deno-lint-ignore no-explicit-any
export type Unchecked = any;

/** A job as an object, with a definition or with the name of one of `Handlers`. */
export type JobOf<Handler, Handlers> = Handler extends AnyDefinition ? IfCollects<
    Handler,
    ItemOrList<Handler, PayloadFor<Handler>, Deliverable<PayloadOf<Handler>>>,
    IsOptional<PayloadOf<Handler>> extends true
      ? { readonly name: Handler; readonly payload?: PayloadFor<Handler> }
      : { readonly name: Handler; readonly payload: PayloadFor<Handler> }
  >
  : NamedJob<Handlers, JobName<Handlers>>;

type ItemOrList<Name, Item, List> =
  | { readonly name: Name; readonly payload: Item; readonly collect?: object | undefined }
  | { readonly name: Name; readonly payload: List } & AsList;

/** Every node has these; flows, schedules and `ctx.submit` may use them beside the handlers. */
type BuiltinName = "http" | "command" | "echo" | "noop" | "sleep" | "fail";

/** A handler's own name, or `Otherwise` if the compiler only knows that it is a string. */
type NameOf<Source, Otherwise> = Source extends HandlerSource
  ? Definition<Source> extends { readonly name: infer Name extends string }
    ? string extends Name ? Otherwise : Name
  : Otherwise
  : never;

type ByName<Handlers> = unknown extends Handlers ? AnyHandlers
  : Handlers extends readonly (infer Source)[] ? { [One in Source as NameOf<One, string>]: One }
  : { [Key in keyof Handlers as NameOf<Handlers[Key], Key>]: Handlers[Key] };

type HandlerNamed<Handlers, Name> = Name extends keyof ByName<Handlers> ? ByName<Handlers>[Name]
  : unknown;

/** `Given`, or the handler that it names. */
export type DefinitionOf<Handlers, Given> = Given extends string ? HandlerNamed<Handlers, Given>
  : Given;

/** The names of the handlers. */
export type JobName<Handlers = AnyHandlers> = keyof ByName<Handlers> & string;

/** What a job of this name is submitted with: the input of its handler's schema, or what its `run` takes, or one item of that. */
export type JobPayload<Handlers, Name> = SubmittedOf<HandlerNamed<Handlers, Name>>;

/** The payload of a job of this name, whose handler collects. */
type JobList<Handlers, Name> = PayloadOf<HandlerNamed<Handlers, Name>>;

/** The names of the handlers that collect. */
export type CollectingName<Handlers, Name = JobName<Handlers>> = Name extends unknown
  ? IfCollects<HandlerNamed<Handlers, Name>, Name, never>
  : never;

/** The result of a job of this name, as JSON keeps it. */
export type JobResult<Handlers, Name> = ResultOf<HandlerNamed<Handlers, Name>>;

/** What may be sent as the payload of a job of this name. */
export type SentPayload<Handlers, Name> =
  | JobPayload<Handlers, Name>
  | Sendable<JobPayload<Handlers, Name>>;

type IsOptional<Payload> = undefined extends Payload ? true : null extends Payload ? true : false;

/** The name and payload of any one job. */
export type NamedJob<Handlers, Name = JobName<Handlers> | BuiltinName> = Name extends unknown
  ? IfCollects<
    HandlerNamed<Handlers, Name>,
    ItemOrList<Name, SentPayload<Handlers, Name>, Sendable<JobList<Handlers, Name>>>,
    IsOptional<JobPayload<Handlers, Name>> extends true
      ? { readonly name: Name; readonly payload?: SentPayload<Handlers, Name> }
      : { readonly name: Name; readonly payload: SentPayload<Handlers, Name> }
  >
  : never;

/** The same of a flow's callback, to whose payload the node adds `flow`. */
export type NamedCallback<Handlers, Name = JobName<Handlers> | BuiltinName> = Name extends unknown
  ? { readonly name: Name } & CallbackPayload<WithoutFlow<JobPayload<Handlers, Name>>>
  : never;

type WithoutFlow<Payload> = Payload extends object ? Omit<Payload, "flow"> : Payload;

type CallbackPayload<Payload> = Record<never, never> extends Payload
  ? { readonly payload?: Sendable<Payload> }
  : { readonly payload: Sendable<Payload> };

/** The same as the arguments of a call. */
export type SubmitArguments<Handlers, Options, Name = JobName<Handlers> | BuiltinName> =
  Name extends unknown ?
      | (IsOptional<JobPayload<Handlers, Name>> extends true
        ? [name: Name, payload?: SentPayload<Handlers, Name>, options?: Options]
        : [name: Name, payload: SentPayload<Handlers, Name>, options?: Options])
      | IfCollects<
        HandlerNamed<Handlers, Name>,
        [name: Name, payload: Sendable<JobList<Handlers, Name>>, options: Options & AsList],
        never
      >
    : never;

/** The same with the definition of one of `Handlers`. */
export type DefinitionArguments<Handlers, Options, Name = JobName<Handlers>> = Name extends unknown
  ? [
    handler: Definition<HandlerNamed<Handlers, Name>>,
    ...rest:
      | [payload: Deliverable<JobPayload<Handlers, Name>>, options?: Options]
      | (IsOptional<JobPayload<Handlers, Name>> extends true ? [] : never)
      | IfCollects<
        HandlerNamed<Handlers, Name>,
        [payload: Deliverable<JobList<Handlers, Name>>, options: Options & AsList],
        never
      >,
  ]
  : never;
