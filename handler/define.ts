/**
 * Define: the types of a handler file, and `defineJob`, which marks a definition as a handler.
 *
 * Intuition: a handler is a plain object. In plain JavaScript that is `export default {…}`; {@link defineJob} around it
 * gives editors the type of `ctx`. This file imports only types, so that a handler that uses it stays as small as one that
 * does not.
 *
 * Not here: how definitions are checked when they are loaded (description.ts).
 * @module
 */
import type {
  AnyDefinition,
  AsJson,
  AsList,
  BodyOf,
  ByUse,
  ChildPayloadFor,
  DefinitionArguments,
  Deliverable,
  Forwarded,
  IfOptional,
  IfText,
  InPlaceOfName,
  Left,
  OnlyInCalls,
  PayloadOf,
  ResultOf,
  Signal,
  SubmitArguments,
  Unchecked,
  UndefinedOutsideFakes,
  ValueFor,
} from "../sdk/typescript/client/handler_types.ts";
import type { StandardSchema } from "./standard_schema.ts";

/** A span of time: ms, or text such as `"250ms" "30s" "5m" "2h" "7d"` or ISO 8601 `"PT30S"`. */
export type DurationLike = number | string;

/**
 * A handler's permissions, in Deno's terms: `true` for everything of a kind, a list for exactly that. Everything else
 * is refused. Relative paths are relative to the node's working folder.
 */
export interface HandlerPermissions {
  readonly net?: boolean | readonly string[] | undefined;
  readonly read?: boolean | readonly string[] | undefined;
  readonly write?: boolean | readonly string[] | undefined;
  readonly env?: boolean | readonly string[] | undefined;
  readonly run?: boolean | readonly string[] | undefined;
  readonly ffi?: boolean | readonly string[] | undefined;
  readonly sys?: boolean | readonly string[] | undefined;
  readonly import?: boolean | readonly string[] | undefined;
}

/** Retry rules for jobs of this handler that have none of their own; as in a job's `retry`. */
export interface HandlerRetry {
  readonly attempts?: number;
  readonly backoff?: "exponential" | "fixed";
  readonly base?: DurationLike;
  readonly factor?: number;
  readonly max?: DurationLike;
  readonly jitter?: number;
  /** Only these errors are retried. A name matches an error's `name`, its class, and its base classes below `Error`. */
  readonly on?: readonly string[];
  /** These errors are never retried; names match as in `on`. */
  readonly notOn?: readonly string[];
  /**
   * `hold`: instead of failing, the job waits for a person to retry, complete or cancel it, and so do its undos and its
   * parent. An error that `notOn` lists still fails it. Not for a step.
   */
  readonly exhausted?: "fail" | "hold";
  /** Only for a job: the rules that it leaves out, or those of this list, are its handler's. */
  readonly inherit?: boolean | readonly Exclude<keyof HandlerRetry, "inherit" | "exhausted">[];
}

/** In `on` and `notOn`, it matches its instances, whatever its name is. */
export type ErrorClass = abstract new (...args: never) => object;

/** The rules of a handler or a step. Those of a job are JSON, so they have only names. */
export interface RetryWithClasses extends Omit<HandlerRetry, "on" | "notOn"> {
  /** Only errors with these names, or of these classes, are retried. */
  readonly on?: readonly (string | ErrorClass)[];
  /** Errors with these names, or of these classes, are never retried. */
  readonly notOn?: readonly (string | ErrorClass)[];
}

/** How a job is to run, wherever it is described: the options of `POST /job`, with its rules. */
export interface JobOptions {
  readonly queue?: string;
  /** 0 to 9, 9 first. */
  readonly priority?: number;
  /** Longest run of one attempt. A handler can say `"none"`, to decline the default of its worker or node. */
  readonly timeout?: DurationLike;
  /** Ends an attempt that has stored no step, checkpoint, cursor or progress for this long. A handler can say `"none"`. */
  readonly idleTimeout?: DurationLike;
  readonly retry?: HandlerRetry;
  /** It is cancelled if it has not begun this long after its due time. */
  readonly expires?: DurationLike;
  readonly sla?: {
    readonly startWithin?: DurationLike;
    readonly finishWithin?: DurationLike;
    readonly succeedWithin?: DurationLike;
    /** It is cancelled if it has not ended this long after its due time, whatever it is doing. */
    readonly cancelAfter?: DurationLike;
  };
  readonly delivery?: "at-least-once" | "at-most-once";
  readonly tags?: readonly string[];
  readonly retention?: { readonly completed?: DurationLike; readonly failed?: DurationLike };
  readonly concurrencyKey?: string;
  /** Your own texts, such as a request's id. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** The job fails if its handler postpones it more often than this. Default: no limit. */
  readonly maxPostponements?: number;
  /**
   * The payload is an item for a list, which runs as one job when it has `size` items, or `wait` after its first. False:
   * the payload is a whole list.
   */
  readonly collect?:
    | { readonly key?: string; readonly wait?: DurationLike; readonly size?: number }
    | false;
}

/**
 * A schedule that a handler declares for itself: the fields of `PUT /schedule/{id}`, with the payload and the options of
 * its jobs in place of `job`. Their queue is the handler's.
 */
export interface HandlerSchedule<Payload = unknown> extends Omit<JobOptions, "queue"> {
  /** Default: the handler's name. */
  readonly id?: string;
  readonly payload?: Payload;
  /** True switches it off, until it is declared without this again. */
  readonly paused?: boolean;
  /** Exactly one of `cron`, `every` and `rrule` is given. */
  readonly cron?: string;
  readonly every?: DurationLike;
  readonly rrule?: string;
  readonly dialect?: "crontab" | "quartz" | "eventbridge";
  /** An IANA name. Default: UTC. */
  readonly timezone?: string;
  readonly startAt?: Date | string;
  readonly endAt?: Date | string;
  readonly count?: number;
  readonly jitter?: DurationLike;
  readonly daily?: { readonly from: string; readonly to: string };
  readonly overlap?:
    | "skip"
    | "skip-unstarted"
    | "queue-one"
    | "queue-all"
    | "allow"
    | "cancel-previous";
  readonly misfire?: {
    readonly policy?: "fire-once" | "skip" | "catch-up";
    readonly window?: DurationLike;
    readonly max?: number;
  };
  readonly dst?: {
    readonly gap?: "auto" | "run-after" | "skip";
    readonly overlap?: "auto" | "first" | "last" | "both";
  };
  readonly exclude?: {
    readonly dates?: readonly string[];
    readonly calendars?: readonly string[];
    readonly weekends?: boolean;
    readonly move?: "next-workday" | "previous-workday";
  };
  readonly succeedBy?: string;
  readonly pauseAfterFailures?: number;
  readonly alertAfterFailures?: number;
}

/**
 * How a submitted job is to run: the options of `POST /job`, with its rules and defaults, except that its default queue
 * is the one that its handler declares, or else that of the submitting job. `key` excludes `id` and `unique`.
 */
export interface SubmitOptions extends Omit<JobOptions, "expires"> {
  /** When it runs: a Date, or ISO 8601 text with a zone. Excludes `delay`. */
  readonly runAt?: Date | string;
  /** Counted from the submitting job's end. */
  readonly delay?: DurationLike;
  /** If it has not begun by then it is cancelled: a duration after its due time, a Date, or a time. */
  readonly expires?: DurationLike | Date;
  /** False: without a `concurrencyKey` it gets none, even if its queue has `perKey.inherit`. */
  readonly inheritKey?: boolean;
  /** The basis of its id, instead of its position among the attempt's submissions: any text, once in an attempt. */
  readonly key?: string;
  /** An id of your own. If a job with that id exists, none is created, and the submitting job's log says so. */
  readonly id?: string;
  /** No job is created while another one holds the key; the submitting job's log says so. */
  readonly unique?: {
    readonly key: string;
    readonly window?: DurationLike;
    /** A job of another handler may hold the key too. Otherwise the submitted job then fails. */
    readonly shared?: boolean;
  };
}

/**
 * Tells the compiler which handlers a program has, so that it checks the names and payloads of `ctx.submit`:
 *
 *     declare module "orrery" {
 *       interface Register { handlers: typeof handlers }
 *     }
 *
 * With `definitions: true` beside `handlers`, `ctx.submit` also takes their definitions.
 */
export interface Register extends Record<never, never> {}

/** The arguments of a call that names its handler. */
type JobArguments<Options, Absent = never> = Register extends { readonly handlers: infer Handlers }
  ? SubmitArguments<Handlers, Options>
  : [name: string, payload?: unknown, options?: Options | Absent];

/** Definitions must be asked for, because here they can't be hidden from a fake that expects names. */
type RegisteredArguments = Register extends
  { readonly handlers: infer Handlers; readonly definitions: true }
  ? JobArguments<SubmitOptions> | DefinitionArguments<Handlers, SubmitOptions>
  : JobArguments<SubmitOptions>;

/** What both `ctx.submit` and `ctx.call` take. With {@link Register}: what a wrapper of `ctx.call` passes on. */
type CommonArguments<Use> = "handlers" extends keyof Register ? [
    name: Forwarded<never, Use> | ByUse<Use, never, JobArguments<never>[0]>,
    payload?: JobArguments<never>[1],
    options?: CallOptions & WaitOptions<StepKey> | undefined,
    ...none: unknown[],
  ]
  : JobArguments<OnlyInCalls<Use, Omit<SubmitOptions, "id" | "unique">>>;

/**
 * Its type parameters match those of `ctx.call` and `client.submit`; see {@link Left}. Options stand in lists, because a
 * plain optional parameter would add `undefined` to a fake's arguments under `exactOptionalPropertyTypes`.
 */
interface OpenSubmit {
  /**
   * Submits a job that is created together with this one's successful end, or not at all: an attempt that fails, is
   * lost, postponed or cancelled submits nothing. Resolves with the new job's id, which a later attempt gets again. One
   * that is refused fails the attempt.
   */
  submit<Handler extends Left<Named, unknown>, _Undo extends unknown, Named extends unknown>(
    handler: InPlaceOfName<Handler>,
    payload: ValueFor<Handler>,
    ...rest: [options?: SubmitOptions]
  ): Promise<string>;
  submit<Handler extends Left<Named, unknown>, _Undo extends unknown, Named extends unknown>(
    handler: InPlaceOfName<Handler>,
    payload: ValueFor<Handler, PayloadOf<Handler>>,
    ...rest: [options: SubmitOptions & AsList]
  ): Promise<string>;
  submit<Handler extends Left<Named, unknown>, _Undo, Named extends unknown>(
    handler: InPlaceOfName<Handler> & IfOptional<PayloadOf<Handler>>,
    payload?: undefined,
    ...rest: [options?: SubmitOptions]
  ): Promise<string>;
  submit<_Handler extends Left<Named, unknown>, _Undo, Named extends unknown>(
    ...call: JobArguments<SubmitOptions>
  ): Promise<string>;
  // Only for `ctx[wait ? "call" : "submit"](…)`, which needs a signature that both have.
  submit<
    Result extends Left<Named, unknown> = unknown,
    Use extends unknown = "call",
    Named extends unknown = unknown,
  >(
    ...call: CommonArguments<Use>
  ): Promise<Result>;
  // Only for a union with a client.
  submit<
    const Name extends Left<Named, unknown>,
    Use extends unknown = "call",
    Named extends unknown = unknown,
  >(
    name: Name & Left<IfText<Name>, string>,
    payload: Left<IfText<Name>, unknown>,
    ...rest: [options?: Left<IfText<Name>, OnlyInCalls<Use, SubmitOptions>>]
  ): Promise<Unchecked>;
  // Again, because `Parameters` and the types of mocks see only the last overload.
  submit<_Handler extends Left<Named, unknown>, _Undo, Named extends unknown>(
    ...call: JobArguments<SubmitOptions, UndefinedOutsideFakes<Named>>
  ): Promise<string>;
}

interface RegisteredSubmit {
  /** Like {@link OpenSubmit.submit}, for the handlers of {@link Register}. */
  // No type parameter: so the compiler knows its result without looking at the handlers, whose results may depend on it.
  submit(...call: RegisteredArguments): Promise<string>;
}

type Submit = "handlers" extends keyof Register ? RegisteredSubmit : OpenSubmit;

/** A name of the type `any` passes for a definition; the type argument is then the result. */
type ChildResult<Handler> = Handler extends AnyDefinition ? ResultOf<Handler> : Handler;

/** A step's result as the handler gets it. */
export type StepResult<Result> = unknown extends Result ? Result
  : [Result] extends [PlainJson] ? Result
  : [void, Result] extends [Result, void] ? void
  : AsJson<Result>;

type PlainJson =
  | string
  | number
  | boolean
  | null
  | readonly PlainJson[]
  | { readonly [key: string]: PlainJson };

/** Tells the uses of one name apart, such as an item's id. Their order and checkpoints then don't matter. */
export type StepKey = string | number | bigint;

/** A {@link StepKey} that only calls check, so that options also pass for {@link SubmitOptions}, whose key is text. */
type OpenKey = Unchecked;

/** What a step has of its own. */
export interface CurrentStep<Cursor = unknown> {
  /** The same for all tries of this step, and for no other step: pass it to services that deduplicate. */
  readonly idempotencyKey: string;
  /** Aborts at the step's `timeout`, and with `ctx.signal`. */
  readonly signal: AbortSignal;
  /** The last value that this try or an earlier one has saved; null if there is none. */
  readonly cursor: Cursor | null;
  /** Stores how far the step has come (JSON, at most 4,096 characters); resolves once that is durable. */
  saveCursor(value: Cursor): Promise<void>;
}

export interface StepOptions<Result = unknown, Key = OpenKey> {
  readonly key?: Key;
  /** The longest run of one try, which then fails with a `StepTimeoutError`. */
  readonly timeout?: DurationLike | undefined;
  /** Tries the step again by these rules before its error is thrown. The job holds no slot in a long backoff. */
  readonly retry?: HandlerRetry | undefined;
  /** The handler that undoes the step if the job fails for good or is cancelled. Its payload is the step's result. */
  readonly undo?: string | UndoOptions<Result> | undefined;
  /** Stores what the step returns or saves after it was told to stop, even if it can have heard that. Default: false. */
  readonly keepLateResult?: boolean | undefined;
}

/** The payload of the job that a handler's `onFailure` names. */
export interface JobFailure<Payload = unknown> {
  /** The id, the handler and the payload of the job that has failed. */
  readonly id: string;
  readonly name: string;
  readonly payload: Payload;
  readonly error: {
    readonly name: string;
    readonly message: string;
    readonly stack?: string;
    readonly code?: string | number;
    readonly details?: Readonly<Record<string, string | number | boolean>>;
    readonly cause?: JobFailure["error"];
  };
}

/** The job that undoes a step. */
export interface UndoOptions<Result = unknown>
  extends Omit<SubmitOptions, "key" | "id" | "unique"> {
  /** Its handler. */
  readonly name: string;
  /** Makes its payload from the step's result. */
  readonly payload?: (result: Result) => unknown;
  /** A definition isn't taken for these options, because its payload would go unchecked. */
  readonly run?: never;
}

type UndoJob = Omit<UndoOptions, "name" | "payload">;

/** `Handler`, if it takes `Result` as its payload. */
type Taking<Handler, Result> =
  & Handler
  & AnyDefinition
  & NoInfer<
    unknown extends Result ? unknown
      : [Result] extends [ChildPayloadFor<Handler>] ? unknown
      : { readonly "its payload must be the result that it undoes": Result }
  >;

/** An `undo` that gets `Result`: the definition `Undo`, or options with the definition `Named`. */
type DefinedUndo<Result, Undo, Named> =
  | Taking<Undo, Result>
  | UndoJob & { readonly name: Taking<Named, Result>; readonly payload?: never };

/** The options of a step, with classes and definitions. */
interface CheckedStepOptions<Result, Undo, Named>
  extends Omit<StepOptions<unknown, StepKey>, "retry" | "undo"> {
  readonly retry?: RetryWithClasses | undefined;
  readonly undo?:
    | StepOptions<Result>["undo"]
    | DefinedUndo<Result, Undo, Named>
    | UndoJob & {
      readonly name: Named & AnyDefinition;
      readonly payload: (
        result: Result,
      ) => NoInfer<ChildPayloadFor<Named> | Promise<ChildPayloadFor<Named>>>;
    };
}

export interface WaitOptions<Key = OpenKey> {
  /**
   * Identifies the wait when the job resumes, like the name of a step, so that new code can add and remove other waits.
   * Default: `sleep`, the signal's name, or the child's handler.
   */
  readonly name?: string;
  readonly key?: Key;
}

export interface WaitForOptions extends WaitOptions {
  /** How long to wait at most: a duration, or until a Date. */
  readonly timeout?: DurationLike | Date;
  /** The wait also takes signals without a key, as a loop with checkpoints may need. It needs `key`. Default: false. */
  readonly keylessSignals?: boolean;
}

type UntimedWaitOptions = WaitOptions<StepKey> & Pick<WaitForOptions, "keylessSignals">;

type TimedWaitOptions = WaitForOptions & WaitOptions<StepKey> & {
  readonly timeout: DurationLike | Date;
};

/** How a child job runs. Its `delay` counts from its creation. */
type ChildOptions = WaitOptions & Omit<SubmitOptions, "key" | "id" | "unique">;

export interface CallOptions extends ChildOptions {
  /** The child goes on when this job ends before it. Default: it is cancelled then. */
  readonly detached?: boolean;
  /** The handler that undoes the completed child if this job fails for good or is cancelled. It gets the child's result. */
  readonly undo?: string | Omit<UndoOptions, "payload"> | undefined;
}

/** The options of a child, with definitions. */
interface CheckedCallOptions<Undo> extends Omit<CallOptions, "undo"> {
  readonly key?: StepKey;
  readonly undo?: CallOptions["undo"] | Undo;
}

type CallOptionsFor<Handler, Undo, Named> = OnlyInCalls<
  Handler,
  CheckedCallOptions<DefinedUndo<ResultOf<NoInfer<Handler>>, Undo, Named>>
>;

export interface CallEachOptions<Key = OpenKey> extends ChildOptions {
  readonly key?: Key;
  /** How many children exist unfinished at once: 1 to 1,000. Default: 100. */
  readonly concurrency?: number;
  /**
   * While so many items have failed or are being retried, no further one starts. When so many have failed for good or
   * were cancelled, the rest is skipped, and nothing more is retried. 1 to 1,000,000. Default: every item runs.
   */
  readonly maxFailures?: number | undefined;
}

/** How the child for one item of `ctx.callEach` ended. A skipped item is `cancelled`, with the error `ItemSkipped`. */
export type ChildOutcome<Result = unknown> =
  & { readonly index: number; readonly jobId: string }
  & (
    | { readonly state: "completed"; readonly result: Result }
    | {
      readonly state: "failed" | "cancelled";
      readonly error: { readonly name: string; readonly message: string };
      /** The item hasn't run because of `maxFailures`. If it had no child yet, its `jobId` is empty. */
      readonly skipped?: true;
    }
  );

/** The end of `ctx.callEach`. `for await` reads the outcomes, in the order of the items. */
export interface FanOut<Result = unknown> extends AsyncIterable<ChildOutcome<Result>> {
  readonly total: number;
  readonly completed: number;
  /** Items that failed, were cancelled or were skipped. */
  readonly failed: number;
  /** With `maxFailures`: those of the failed items that haven't run. */
  readonly skipped?: number;
}

/** How a parent ended, with its result. */
export interface ParentView {
  readonly state: "completed" | "failed" | "cancelled" | "skipped";
  readonly result?: unknown;
  readonly error?: { readonly name: string; readonly message: string };
  /** Its result or error was too large. */
  readonly omitted?: true;
}

/** The context of a handler's call. It may gain members: make fakes with `fakeContext` of `orrery/testing`. */
export interface HandlerContext extends Submit {
  readonly jobId: string;
  /** The name of the job, and of its handler. */
  readonly name: string;
  /** The queue that the job is in. */
  readonly queue: string;
  /** The job's. */
  readonly tags: readonly string[];
  /** The job's, or an empty object. */
  readonly metadata: Readonly<Record<string, string>>;
  /** When the job was created. */
  readonly createdAt: Date;
  /** 1 for the first. An attempt that was lost or interrupted is repeated under the same number. */
  readonly attempt: number;
  /** The number of the last attempt that the retry rules allow. It grows when a step that had failed succeeds. */
  readonly maxAttempts: number;
  /**
   * No retry follows if this attempt fails or, inside a step with its own `retry`, this try. An error that isn't retried
   * fails the job earlier.
   */
  readonly isLastAttempt: boolean;
  /** The same for every attempt of the job: pass it to services that deduplicate. */
  readonly idempotencyKey: string;
  /** The job's, or null. */
  readonly concurrencyKey: string | null;
  /** Grows with every attempt: pass it to storage that can refuse late writers. */
  readonly fence: number;
  /**
   * The ends of the jobs that this one waited for in its flow, by their keys; empty outside of flows. Together at most
   * 2 MiB and 64 KiB: omitted results are marked, and available at `GET /job/{id}`.
   */
  readonly parents: Readonly<Record<string, ParentView>>;
  /** When the job was due, as requested. */
  readonly scheduledFor: Date;
  /**
   * Aborts at the time-out, on cancellation and when the node drains. From then on the handler has its `grace` period
   * to clean up; the attempt ends as timed out or cancelled, whatever it returns or throws. After the grace period it
   * has ended: further calls of its code are refused, and the code is terminated as soon as no other attempt is in its
   * worker.
   */
  readonly signal: AbortSignal;
  /** The last value given to `checkpoint` by this attempt or an earlier one of this job; null when there is none. */
  readonly lastCheckpoint: unknown;
  /**
   * Runs `fn` once in the job's life. Resolves with its result, as JSON keeps it, once that is durable; a later
   * attempt gets the stored result and `fn` is not called. A name that is used again is the next step of that name; two
   * at once fail the job: give each a `key`. If its error fails the attempt, a retry calls `fn` again.
   * A crash between `fn`'s effect and the commit repeats `fn`.
   */
  step<Result, Undo = unknown, Named = unknown, Use extends unknown = "call">(
    name: string,
    fn: () => Result | Promise<Result>,
    options?:
      | StepOptions<StepResult<NoInfer<Result>>, StepKey>
      | OnlyInCalls<Use, CheckedStepOptions<StepResult<NoInfer<Result>>, Undo, Named>>,
  ): Promise<StepResult<Result>>;
  /** The innermost step that is running. Throws outside of steps. */
  currentStep<Cursor = unknown>(): CurrentStep<Cursor>;
  /**
   * Adds `value` (JSON, at most 256 Ki characters) to the job's stream, which `GET /job/{id}/stream` passes on. Only
   * inside a step: if that try fails, readers are told to discard its chunks. It waits only if the node falls behind.
   */
  emit(value: unknown): Promise<void>;
  /**
   * Guards a change of the code: false for a job that had passed this place before the change, and otherwise true. A job
   * gets the same answer in every replay.
   */
  patched(id: string): boolean;
  /**
   * Stores `value` (JSON, at most 64 Ki characters) for later attempts; resolves once it is durable. It throws after a
   * stop that the code can have heard of, since the work before it may be incomplete, unless it has `keepLate`.
   */
  checkpoint(value: unknown, options?: { readonly keepLate?: boolean | undefined }): Promise<void>;
  /** Reports the attempt's progress, 0 to 100. Only the latest value counts. Never fails. */
  progress(percent: number): Promise<void>;
  /** Sets the job's `status`: JSON of up to 1,024 characters. A replay doesn't set it back. Never fails. */
  status(value: unknown): Promise<void>;
  /**
   * Waits for a duration, or until a Date. Like all waits, it frees the job's slot and uses up no attempt: the handler is
   * called again later, and gets the stored results of its steps and waits. So do all work in steps. A step can't wait.
   */
  sleep(when: DurationLike | Date, options?: WaitOptions<StepKey>): Promise<void>;
  /** Waits for the next signal of this name, and resolves with its body; with undefined at the time-out. */
  waitFor<Declared extends unknown = unknown>(
    signal: InPlaceOfName<Declared, Signal>,
    options: TimedWaitOptions,
  ): Promise<BodyOf<Declared> | undefined>;
  waitFor<Declared extends unknown = unknown>(
    signal: InPlaceOfName<Declared, Signal>,
    options?: UntimedWaitOptions,
  ): Promise<BodyOf<Declared>>;
  waitFor<Body = unknown>(signal: string, options: TimedWaitOptions): Promise<Body | undefined>;
  waitFor<Body = unknown>(signal: string, options?: UntimedWaitOptions): Promise<Body>;
  /** Creates a child job, once, and waits for its result. If it fails or is cancelled, its error is thrown. */
  call<
    Handler extends Left<Named, unknown> = unknown,
    Undo extends unknown = unknown,
    Named extends unknown = unknown,
  >(
    handler: InPlaceOfName<Handler>,
    // As a list, so that the payload stays optional in a fake.
    ...rest: [
      payload: OnlyInCalls<Handler, NoInfer<ChildPayloadFor<Handler>>>,
      options?: CallOptionsFor<Handler, Undo, Named>,
    ]
  ): Promise<ChildResult<Handler>>;
  call<
    Handler extends Left<Named, unknown> = unknown,
    Undo = unknown,
    Named extends unknown = unknown,
  >(
    handler: InPlaceOfName<Handler> & IfOptional<PayloadOf<Handler>>,
    payload?: undefined,
    ...rest: [options?: CallOptionsFor<Handler, Undo, Named>]
  ): Promise<ChildResult<Handler>>;
  call<
    Result extends Left<Named, unknown> = unknown,
    Use extends unknown = "call",
    Named extends unknown = unknown,
  >(
    ...call: CommonArguments<Use>
  ): Promise<Result>;
  call<
    Result extends Left<Named, unknown> = unknown,
    Use extends unknown = "call",
    Named extends unknown = unknown,
  >(
    ...call: JobArguments<
      | CallOptions & WaitOptions<StepKey>
      | OnlyInCalls<
        Use,
        CheckedCallOptions<AnyDefinition | UndoJob & { readonly name: AnyDefinition }>
      >,
      UndefinedOutsideFakes<Named>
    >
  ): Promise<Result>;
  /**
   * Runs a child job for each item, which is its payload, and waits until all have ended, however they end. The items
   * are read once and stored: up to 1,000,000.
   */
  callEach<Handler extends unknown = unknown>(
    handler: InPlaceOfName<Handler>,
    items:
      & (
        | Iterable<NoInfer<ChildPayloadFor<Handler>>>
        | AsyncIterable<NoInfer<ChildPayloadFor<Handler>>>
      )
      & object,
    options?: CallEachOptions<StepKey>,
  ): Promise<FanOut<ChildResult<Handler>>>;
  callEach<Result = unknown>(
    name: string,
    items: Iterable<unknown> | AsyncIterable<unknown>,
    options?: CallEachOptions<StepKey>,
  ): Promise<FanOut<Result>>;
  /**
   * Return this from the handler: the job then runs again under its id, with this payload, a fresh history and its
   * unread signals. For loops that would pass 1,000 steps and waits. With a type argument, the payload is checked.
   */
  continueAsNew<Payload = unknown>(payload?: NoInfer<Deliverable<Payload>>): never;
  /**
   * Ends the attempt, by throwing; the job runs again at `when`: after a duration, or at a Date or a time in ISO 8601,
   * but not within a second. No attempt is spent; steps, checkpoint and progress stay. With `pause`, no job of its
   * queue, or of its concurrency key there, starts until then either, for a day at most: for a provider's rate limit.
   * `when` may also be the text of a `Retry-After` header: seconds, or an HTTP date.
   */
  postpone(
    when: DurationLike | Date,
    options?: {
      readonly pause?: "queue" | "key" | undefined;
      /** The delay to use if `when` isn't in the future, or is missing or invalid, which otherwise fails the job. */
      readonly fallback?: DurationLike | undefined;
    },
  ): never;
  /** Adds a line to the job's log. Values that are not text are shown as JSON, errors with their stack. */
  log(...parts: readonly unknown[]): void;
}

/** A handler file's default export. Its {@link JobOptions} apply to its jobs, unless they have their own. */
export interface JobDefinition<Payload = unknown, Result = unknown, Name extends string = string>
  extends JobOptions {
  /** The name that jobs use: unique among the node's handlers. */
  readonly name: Name;
  /** `{ wait, size }`: `run` gets a list, and each submission is one of its items. A `schema` describes the list. */
  readonly collect?: CollectOption;
  /** Validates the payload, and `run` gets its output. A job with an invalid payload fails without retries. */
  readonly schema?: StandardSchema;
  /** Runs it regularly. The schedule is created, and later changed, when the handler is loaded. */
  readonly schedule?: HandlerSchedule;
  /**
   * The name of the handler that gets a job with a {@link JobFailure} when a job of this one fails for good, or its
   * `sla.cancelAfter` cancels it. A function is refused, except as the method of a class, which is no option.
   */
  readonly onFailure?: string | ((...values: never[]) => unknown);
  /** How long an attempt may go on after its signal, to clean up. Default: 5 s; 2.5 s at most when the node stops. */
  readonly grace?: DurationLike;
  readonly permissions?: HandlerPermissions;
  /** `inline` runs in the node's own process, for trusted code only. Default: `worker`. */
  readonly isolation?: "worker" | "inline";
  /**
   * By default, an integer arrives as a BigInt only if a number would change its digits. `true`: all beyond ±(2^53 - 1)
   * do. `false`: they are rounded, as by `JSON.parse`.
   */
  readonly bigint?: boolean;
  /** Has no effect: every handler is strict. */
  readonly strict?: boolean;
  /** When steps that can't go on throw an `AttemptEndedError`, so that `finally` runs around them. Default: `end`. */
  readonly unwind?: Unwind;
  /** Does the work. The returned value becomes the job's result, as JSON. */
  run(ctx: HandlerContext, payload: Payload): Result | Promise<Result>;
}

/**
 * `end`: when the handler has returned or thrown. `always`: also when its job is suspended or held, and then waits throw
 * it too. `never`: they stay pending.
 */
export type Unwind = "end" | "always" | "never";

/** A definition whose schema, `run` and schedule agree: jobs are submitted with `Input`, and `run` gets `Payload`. */
export interface DefinedJob<
  Payload,
  Result,
  Name extends string,
  Input,
  Collect extends CollectOption = CollectOption,
> extends JobDefinition<Payload, Result, Name> {
  /** `{ wait, size }`: `run` gets a list, and each submission is one of its items. A `schema` describes the list. */
  readonly collect?: Collect;
  readonly schema?: StandardSchema<Input, Payload>;
  readonly schedule?: HandlerSchedule<NoInfer<Input>> & RequiredPayload<NoInfer<Input>>;
}

/** A definition as it is written. Its own type lists only names, so that its `retry` can be given to a job. */
interface WrittenJob<
  Payload,
  Result,
  Name extends string,
  Input,
  Use,
  Collect extends CollectOption,
> extends Omit<DefinedJob<Payload, Result, Name, Input>, "retry"> {
  /** `{ wait, size }`: `run` gets a list, and each submission is one of its items. A `schema` describes the list. */
  readonly collect?: Collect & NoInfer<TakingList<Collect, Input>>;
  readonly retry?: HandlerRetry | OnlyInCalls<Use, RetryWithClasses>;
}

type CollectRule = Exclude<JobOptions["collect"], false | undefined> & {
  /** Refuses items without a `collect.key`, which would all share one list. */
  readonly requireKey?: boolean;
};

/** A class may have a method of this name, which is no option. */
type CollectOption = CollectRule | false | CollectRule & ((...values: never[]) => unknown);

/** Nothing fits if the handler collects, and its `run` or its schema takes something other than a list. */
type TakingList<Collect, Input> = [Collect] extends [{ readonly wait: DurationLike }]
  ? unknown extends Input ? unknown
  : [Input] extends [readonly unknown[] | undefined] ? unknown
  : { readonly "run and schema must take a list of items": Input }
  : unknown;

/** What a worker or a test node runs. */
export interface AnyJob extends Omit<JobDefinition<never>, "retry"> {
  readonly retry?: RetryWithClasses;
}

/** The same as an argument: only a call sees the classes of errors, and takes a handler whose `collect` is private. */
export type GivenJob<Use> =
  | JobDefinition<never>
  | OnlyInCalls<Use, AnyJob | Omit<AnyJob, "collect">>;

type RequiredPayload<Input> = undefined extends Input ? unknown
  : null extends Input ? unknown
  : { readonly payload: unknown };

/** Marks what `defineJob` returns. It is the same symbol in every copy of this module. */
const DEFINED = Symbol.for("orrery.job");

/** Tells whether `value` was made with {@link defineJob}. */
export function isDefinedJob(value: unknown): boolean {
  return typeof value === "object" && value !== null && Object.hasOwn(value, DEFINED);
}

/** Returns `definition`, with types for `ctx`, and marked so that it is a handler also as a named export. */
export function defineJob<
  Payload = unknown,
  Result = unknown,
  Name extends string = string,
  Input = Payload,
  Use extends unknown = "call",
  Collect extends CollectOption = CollectOption,
>(
  definition: WrittenJob<Payload, Result, Name, Input, Use, Collect>,
): DefinedJob<Payload, Result, Name, Input, Collect> {
  Reflect.defineProperty(definition, DEFINED, { value: true });
  return definition as DefinedJob<Payload, Result, Name, Input, Collect>;
}

/** Declares a signal. `ctx.waitFor` and `job.signal` take it in place of its name, and then know its body's type. */
export function defineSignal<Body = null>(name: string): Signal<AsJson<Body>> {
  return { kind: "signal", name };
}
