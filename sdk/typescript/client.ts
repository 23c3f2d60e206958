/**
 * Client: the API as typed calls, for Deno, Node and browsers.
 *
 * Intuition: whoever submits a job knows its handler. With its definition, or the handlers' types as the argument of
 * `createClient`, payloads are checked and results typed.
 *
 *     const client = createClient({ url: "http://127.0.0.1:8080" });
 *     const job = await client.submit(sendInvoice, { customer: "c-17", cents: 4200 });
 *     const { charge } = await job.result();
 *
 * Invariants: client.C1. It uses `fetch`, streams, timers and abort signals, and one package, eventsource-parser.
 * client.C2. A submission that is repeated because its answer was lost makes no second job.
 *
 * Not here: submitting (client/submitter.ts), what is repeated when (client/requester.ts), waiting (client/job_handle.ts).
 * @module
 */
import { checkArguments, checkMethods, SIGNAL, VALUE } from "../../runtime/arguments.ts";
import { withDeclaredRule } from "../../handler/attempt/item_options.ts";
import { handlerName } from "../../handler/attempt/names.ts";
import { sentSignalOf } from "../../handler/attempt/sent_signal.ts";
import { compatRefusal } from "../../runtime/environment_driver.ts";
import { withWholeDelay } from "../../runtime/whole_delay.ts";
import { withQuery } from "./client/address.ts";
import { type Backup, openBackup } from "./client/backup.ts";
import { type BulkItemOutcome, isInDoubt, type ItemProblem, submitItems } from "./client/bulk.ts";
import { isIdTaken, RefusedError, unknownOutcome } from "./client/failures.ts";
import { Alerts, FailureInbox } from "./client/inbox.ts";
import { MatchingJobs } from "./client/matching.ts";
import type { WorkerList } from "./client/api_types.ts";
import { follow } from "./client/event_source.ts";
import type {
  AnyDefinition,
  AnyHandlers,
  ByUse,
  CollectingName,
  DefinitionOf,
  Forwarded,
  IfOptional,
  IfText,
  InPlaceOfName,
  JobName,
  JobOf,
  JobPayload,
  JobResult,
  Left,
  NamedJob,
  OnlyInCalls,
  PayloadOf,
  ResultOf,
  Right,
  SentPayload,
  SubmittedOf,
  Unchecked,
  ValueFor,
  WithCheckedSignal,
  WithList,
  WithSignal,
} from "./client/handler_types.ts";
import { type CallOptions, JobHandle } from "./client/job_handle.ts";
import { newJobId } from "./client/job_ids.ts";
import { writeJob } from "./client/json_text.ts";
import {
  ageOfGivenId,
  keyOfError,
  keyOfUnsentSignal,
  noteDoubtful,
  readKeyOfSignal,
} from "./client/error_keys.ts";
import { keyForSignal } from "./client/random_key.ts";
import type { JobFilter, QueryOf } from "./client/requests.ts";
import { type FirstAttempt, SerialBatches } from "./client/serial_batches.ts";
import { type ClientOptions, Requester, type RequesterOptions } from "./client/requester.ts";
import { Flows, Keys, NodeHandlers, Queues, Schedules, Tenants } from "./client/resources.ts";
import type {
  HistoryQuery,
  Job,
  JobCounts,
  JobEvent,
  JobHistory,
  Page,
  SubmitOptions,
} from "./client/shapes.ts";
import { behindStop, stopsKey } from "./client/signal_stops.ts";
import {
  type SqlTransaction,
  submitInTransaction,
  type TransactionOptions,
} from "./client/transaction.ts";
import { sharesKey, Submitter } from "./client/submitter.ts";
import { askByUniqueKey, type UniqueKeyOptions } from "./client/unique_key.ts";

export {
  JobNotCompletedError,
  RefusedError,
  UnreachableError,
  UnsendableError,
} from "./client/failures.ts";
export type { Query } from "./client/address.ts";
export type {
  AlertChannel,
  AlertChannelRequest,
  AlertRule,
  AlertRuleRequest,
  FailureGroup,
  Flow,
  Key,
  Queue,
  Schedule,
} from "./client/api_types.ts";
export type { Backup } from "./client/backup.ts";
export type { ItemProblem } from "./client/bulk.ts";
export type { ProblemDocument } from "./client/failures.ts";
export type { ActionCounts } from "./client/action_counts.ts";
export type { Alerts, AlertSettings, FailureInbox } from "./client/inbox.ts";
export type { JobCommand, MatchingJobs } from "./client/matching.ts";
export { JobHandle } from "./client/job_handle.ts";
export type { Deduplicated } from "./client/batcher.ts";
export type { CallOptions } from "./client/job_handle.ts";
export type { StreamEvent } from "./client/job_stream.ts";
export type { BrowserRequest } from "./client/stream_response.ts";
export type {
  FlowRequest,
  JobFilter,
  KeyChange,
  KeyGrant,
  QueryOf,
  QueueUpdate,
  ScheduleRequest,
  TenantUpdate,
} from "./client/requests.ts";
export type { SqlTransaction, TransactionOptions } from "./client/transaction.ts";
export type { UniqueKeyOptions } from "./client/unique_key.ts";
export type { ClientOptions, RequesterOptions } from "./client/requester.ts";
export type {
  Document,
  Flows,
  Keys,
  NodeHandlers,
  Queues,
  Schedules,
  Tenants,
} from "./client/resources.ts";
export type {
  AnyHandlers,
  AsJson,
  JobName,
  JobPayload,
  JobResult,
  Sendable,
  SentSignal,
} from "./client/handler_types.ts";
export type {
  HistoryQuery,
  Job,
  JobCounts,
  JobEvent,
  JobHistory,
  JobStateName,
  JobUpdate,
  LogPage,
  Page,
  SubmitOptions,
} from "./client/shapes.ts";

/** One of many submissions: as the arguments of `submit`, in one object. */
export type BulkJob<Handlers = AnyHandlers> =
  & NamedJob<Handlers, JobName<Handlers>>
  & BulkOptions;

/** One of many submissions that signals the job of its unique key. The compiler doesn't check the signal's body. */
export type BulkSignal<Handlers = AnyHandlers> =
  & (NamedJob<Handlers, JobName<Handlers>> | {
    readonly name: AnyDefinition;
    readonly payload?: unknown;
  })
  & WithSignal<SubmitOptions>;

/** A job of a list, as it is at run time. */
type ListedJob = BulkJob<AnyHandlers> & SubmitOptions;

type HandleOf<Handler> = JobHandle<PayloadOf<Handler>, ResultOf<Handler>>;
type BulkNames = readonly (AnyDefinition | string)[];
type BulkOptions = Omit<SubmitOptions, "idempotencyKey" | "signal">;

const CLIENT_OPTIONS: Readonly<Record<keyof ClientOptions, true>> = {
  url: true,
  key: true,
  fetch: true,
  batch: true,
  attempts: true,
  outage: true,
  bigint: true,
  wait: true,
  random: true,
};

/**
 * What became of one of many submissions. `exists`: another job of yours has its id; `refused`: also when others have
 * it. `unknown`: it may have been accepted; pass its `idempotencyKey` to `submit`, or submit it again with your own
 * `id`. That is null if it shares a key and has none.
 */
export type BulkOutcome<Payload = unknown, Result = unknown> =
  | { readonly kind: "accepted"; readonly job: JobHandle<Payload, Result> }
  | { readonly kind: "exists" | "refused"; readonly problem: ItemProblem }
  | {
    readonly kind: "unknown";
    readonly id: string | null;
    readonly problem: ItemProblem;
    readonly idempotencyKey?: string;
  };

/** One event of all jobs: a change, or that events are missing and what matters is to be read again. */
export type NodeEvent =
  | { readonly kind: "job"; readonly id: string; readonly job: JobEvent }
  | { readonly kind: "reset"; readonly detail: string };

/** Makes a client; it opens no connection before its first call. */
export function createClient<Handlers extends object = AnyHandlers>(
  options: ClientOptions,
): Client<Handlers>;
// `Parameters` sees only the last overload, and programs read its `url` as text.
export function createClient<Handlers extends object = AnyHandlers>(
  options: RequesterOptions,
): Client<Handlers>;
export function createClient<Handlers extends object>(options: ClientOptions): Client<Handlers> {
  checkArguments("createClient", [VALUE], [...arguments]);
  return new Client<Handlers>(options);
}

/**
 * The calls. Each rejects with a `RefusedError` (the API says no), an `UnreachableError` (it says nothing), an
 * `UnsendableError` (it was not asked), or the reason of its signal.
 *
 * Without an argument, the type stands for a client of any handlers, and checks no names.
 */
export class Client<Handlers extends object = Unchecked> {
  /** Schedules, by id. */
  readonly schedules: Schedules<Handlers>;
  /** Flows, by id. */
  readonly flows: Flows<Handlers>;
  /** Queues, by name. */
  readonly queues: Queues;
  /** The limits of tenants over all queues, by concurrency key. */
  readonly tenants: Tenants;
  /** Failed jobs, grouped by error. */
  readonly failures: FailureInbox;
  /** Rules and channels of alerts. */
  readonly alerts: Alerts;
  /** API keys, by name. */
  readonly keys: Keys;
  /** The handlers of the node that is asked. */
  readonly handlers: NodeHandlers;
  readonly #requester: Requester;
  readonly #submitter: Submitter;
  readonly #serial: SerialBatches;

  constructor(options: ClientOptions);
  // For `ConstructorParameters`, whose `url` programs read as text.
  constructor(options: RequesterOptions);
  constructor(options: ClientOptions) {
    checkArguments("createClient", [CLIENT_OPTIONS], [options]);
    const refusal = compatRefusal();
    if (refusal !== undefined) throw new TypeError(refusal);
    this.#requester = new Requester(options);
    this.#submitter = new Submitter(this.#requester);
    this.#serial = new SerialBatches(this.#requester);
    this.schedules = new Schedules(this.#requester);
    this.flows = new Flows(this.#requester);
    this.queues = new Queues(this.#requester);
    this.tenants = new Tenants(this.#requester);
    this.failures = new FailureInbox(this.#requester);
    this.alerts = new Alerts(this.#requester);
    this.keys = new Keys(this.#requester);
    this.handlers = new NodeHandlers(this.#requester);
  }

  /**
   * Submits a job; it is durable when this resolves (client.C2). With a shared key the job may be an earlier one.
   * Concurrent calls share requests, and each has its own outcome. Of a handler's definition, only the name is sent, and
   * what the call's `collect` leaves out. The handle of an item is that of its list.
   */
  submit<
    _Name extends Right<Late, JobName<Handlers>>,
    Handler extends unknown = unknown,
    Late extends unknown = unknown,
  >(
    handler: InPlaceOfName<Handler>,
    payload: ValueFor<Handler>,
    options?: SubmitOptions,
  ): Promise<HandleOf<Handler>>;
  /**
   * Signals the job of `unique.key`, and creates it with this payload and these options if there is none. The signal is
   * durable when this resolves, and counts once however often the client repeats its request.
   */
  submit<
    const Sent extends Left<Late, unknown>,
    const Handler extends unknown = unknown,
    Late extends unknown = unknown,
  >(
    handler: InPlaceOfName<Handler, AnyDefinition | JobName<Handlers>>,
    payload: ValueFor<Handler, SubmittedOf<DefinitionOf<Handlers, Handler>>>,
    options: WithCheckedSignal<SubmitOptions, Sent>,
  ): Promise<HandleOf<DefinitionOf<Handlers, Handler>>>;
  // These two are for handlers that collect: a whole list, and an item by name.
  submit<
    _Name extends Left<Late, unknown>,
    const Handler extends unknown = unknown,
    Late extends unknown = unknown,
  >(
    handler: InPlaceOfName<Handler, AnyDefinition | CollectingName<Handlers>>,
    payload: ValueFor<Handler, PayloadOf<DefinitionOf<Handlers, Handler>>>,
    options: WithList<SubmitOptions, _Name>,
  ): Promise<HandleOf<DefinitionOf<Handlers, Handler>>>;
  submit<
    const Name extends Right<Late, JobName<Handlers>>,
    Use extends unknown = "call",
    Late extends unknown = unknown,
  >(
    name: OnlyInCalls<Use, Name & CollectingName<Handlers>>,
    payload: OnlyInCalls<Use, NoInfer<SentPayload<Handlers, Name>>>,
    options?: SubmitOptions,
  ): Promise<HandleOf<DefinitionOf<Handlers, Name>>>;
  submit<
    _Name extends Right<Late, JobName<Handlers>>,
    Handler extends unknown = unknown,
    Late extends unknown = unknown,
  >(
    handler: InPlaceOfName<Handler> & IfOptional<PayloadOf<Handler>>,
    payload?: undefined,
    options?: SubmitOptions,
  ): Promise<HandleOf<Handler>>;
  // For a wrapper, whose arguments have the types of all overloads together.
  submit<
    const Name extends Right<Late, JobName<Handlers>>,
    Handler extends unknown = "call",
    Late extends unknown = unknown,
  >(
    name: Forwarded<Name, Handler>,
    payload: SentPayload<Handlers, Name> | ByUse<Handler, never, unknown>,
    options?: SubmitOptions,
  ): Promise<JobHandle<JobPayload<Handlers, Name>, JobResult<Handlers, Name>>>;
  // These two are only for a union with `ctx`, or with a client of other handlers; see `Left`.
  submit<const Name extends Left<Late, unknown>, _Use = "call", Late extends unknown = unknown>(
    name: Name & Left<IfText<Name>, JobName<Handlers>>,
    payload: Left<IfText<Name>, SentPayload<Handlers, Name>>,
    options?: Left<IfText<Name>, SubmitOptions>,
  ): Promise<Unchecked>;
  submit<const Name extends Left<Late, unknown>, _Use = "call", Late extends unknown = unknown>(
    name: Name & Right<IfText<Name>, JobName<Handlers>>,
    payload: Right<IfText<Name>, SentPayload<Handlers, Name>>,
    options?: Right<IfText<Name>, SubmitOptions>,
  ): Promise<Unchecked>;
  submit<
    const Name extends Right<Late, JobName<Handlers>>,
    _Handler = unknown,
    Late extends unknown = unknown,
  >(
    name: Name,
    payload: SentPayload<Handlers, Name>,
    options?: SubmitOptions,
  ): Promise<JobHandle<JobPayload<Handlers, Name>, JobResult<Handlers, Name>>>;
  async submit(
    handler: unknown,
    payload?: unknown,
    options: object = {},
  ): Promise<JobHandle> {
    const submission = await this.#submitter.submit(handler, payload, options);
    return new JobHandle(this.#requester, submission.id, submission);
  }

  /**
   * Submits a job in a transaction of the PostgreSQL that is Orrery's store: the job exists if and only if that commits.
   * No node is asked. Use the handle after the commit. That of an item names no job, because its list isn't known yet.
   */
  submitIn<
    _Name extends Right<Late, JobName<Handlers>>,
    Handler extends unknown = unknown,
    Late extends unknown = unknown,
  >(
    transaction: SqlTransaction,
    handler: InPlaceOfName<Handler>,
    payload: ValueFor<Handler>,
    options?: TransactionOptions,
  ): Promise<HandleOf<Handler>>;
  // For a whole list.
  submitIn<
    _Name extends Left<Late, unknown>,
    const Handler extends unknown = unknown,
    Late extends unknown = unknown,
  >(
    transaction: SqlTransaction,
    handler: InPlaceOfName<Handler, AnyDefinition | CollectingName<Handlers>>,
    payload: ValueFor<Handler, PayloadOf<DefinitionOf<Handlers, Handler>>>,
    options: WithList<TransactionOptions, _Name>,
  ): Promise<HandleOf<DefinitionOf<Handlers, Handler>>>;
  submitIn<
    _Name extends Right<Late, JobName<Handlers>>,
    Handler extends unknown = unknown,
    Late extends unknown = unknown,
  >(
    transaction: SqlTransaction,
    handler: InPlaceOfName<Handler> & IfOptional<PayloadOf<Handler>>,
    payload?: undefined,
    options?: TransactionOptions,
  ): Promise<HandleOf<Handler>>;
  submitIn<
    Name extends Right<Late, JobName<Handlers>>,
    Handler extends unknown = "call",
    Late extends unknown = unknown,
  >(
    transaction: SqlTransaction,
    name: Forwarded<Name, Handler>,
    payload: SentPayload<Handlers, Name> | ByUse<Handler, never, unknown>,
    options?: TransactionOptions,
  ): Promise<JobHandle<JobPayload<Handlers, Name>, JobResult<Handlers, Name>>>;
  // These two are only for a union with a client of other handlers.
  submitIn<
    Name extends Right<Late, JobName<Handlers>>,
    Use extends unknown = "call",
    Late extends unknown = unknown,
  >(
    transaction: SqlTransaction,
    name: Name,
    payload: Left<Use, SentPayload<Handlers, Name>>,
    options?: TransactionOptions,
  ): Promise<Unchecked>;
  submitIn<
    Name extends Right<Late, JobName<Handlers>>,
    Use extends unknown = "call",
    Late extends unknown = unknown,
  >(
    transaction: SqlTransaction,
    name: Name,
    payload: Right<Use, SentPayload<Handlers, Name>>,
    options?: TransactionOptions,
  ): Promise<Unchecked>;
  submitIn<
    Name extends Right<Late, JobName<Handlers>>,
    _Handler = unknown,
    Late extends unknown = unknown,
  >(
    transaction: SqlTransaction,
    name: Name,
    payload: SentPayload<Handlers, Name>,
    options?: TransactionOptions,
  ): Promise<JobHandle<JobPayload<Handlers, Name>, JobResult<Handlers, Name>>>;
  async submitIn(
    transaction: SqlTransaction,
    handler: unknown,
    payload?: unknown,
    options: TransactionOptions = {},
  ): Promise<JobHandle> {
    const name = handlerName(handler);
    const { bigint } = writeJob({ payload });
    const id = await submitInTransaction(
      transaction,
      { name, payload },
      withDeclaredRule(handler, options),
    );
    return new JobHandle(this.#requester, id, { bigint, deduplicated: null, isFromSql: true });
  }

  /**
   * Submits many jobs in their order, with few requests, and tells each one's fate; a job that is refused spoils no
   * other. Jobs without an `id` get one, so that repetitions make none twice (client.C2); those that share a key are
   * repeated as by `submit`. Rejects when requests fail as a whole: only with ids of your own, and for signals with
   * idempotency keys, may all of it be repeated.
   */
  submitMany<_List extends BulkNames, _Use extends unknown>(
    jobs: readonly BulkJob<Handlers>[],
    options?: CallOptions,
  ): Promise<BulkOutcome[]>;
  submitMany<List extends BulkNames, Use extends unknown = "call">(
    jobs:
      | readonly [] // Makes the compiler keep the type of each job.
      | readonly ByUse<Use, unknown, BulkJob<Handlers>>[]
        & readonly [
          ...{
            [At in keyof List]:
              & { readonly name: List[At] }
              & NoInfer<JobOf<List[At], Handlers>>
              & BulkOptions;
          },
        ],
    options?: CallOptions,
  ): Promise<{ [At in keyof List]: BulkOutcome<PayloadOf<List[At]>, ResultOf<List[At]>> }>;
  submitMany<_List extends BulkNames, Use extends unknown = "call">(
    jobs: readonly OnlyInCalls<Use, BulkSignal<Handlers> | BulkJob<Handlers>>[],
    options?: CallOptions,
  ): Promise<BulkOutcome[]>;
  // These two are only for a union with a client of other handlers.
  submitMany<_List extends BulkNames, Use extends unknown = "call">(
    jobs: readonly Left<Use, BulkJob<Handlers>>[],
    options?: CallOptions,
  ): Promise<BulkOutcome[]>;
  submitMany<_List extends BulkNames, Use extends unknown = "call">(
    jobs: readonly Right<Use, BulkJob<Handlers>>[],
    options?: CallOptions,
  ): Promise<BulkOutcome[]>;
  // Again, because `Parameters` and the types of mocks see only the last overload.
  submitMany<_List extends BulkNames, _Use extends unknown>(
    jobs: readonly BulkJob<Handlers>[],
    options?: CallOptions,
  ): Promise<BulkOutcome[]>;
  async submitMany(
    given: readonly object[],
    { signal }: CallOptions = {},
  ): Promise<readonly BulkOutcome[]> {
    const jobs = (given as readonly ListedJob[])
      .map((job) =>
        typeof job.name === "string"
          ? withDeclaredRule(job.name, job)
          : { ...withDeclaredRule(job.name, job), name: handlerName(job.name) }
      );
    // All before the first is sent: what cannot be written spoils the call, not half of it.
    const written = jobs.map((job, at) => {
      const id = job.id ?? (sharesKey(job) ? undefined : newJobId());
      const sent = sentSignalOf(job);
      const { key, retryAge } = sent && job.idempotencyKey != null
        ? readKeyOfSignal(String(job.idempotencyKey))
        : { key: sent && keyForSignal(), retryAge: ageOfGivenId(job.id) };
      const fields = sent ? { id, signal: sent, idempotencyKey: undefined } : { id };
      const request = Object.assign({}, withWholeDelay(job), fields);
      const { text, bigint } = writeJob(request, `jobs[${at}]`);
      return { id: id!, text, bigint, key, retryAge };
    });
    const stoppedKeys = new Set<string | undefined>();
    const isStopped = (at: number) => !!written[at]!.key && stoppedKeys.has(jobs[at]!.unique?.key);
    const outcomes: BulkOutcome[] = [];
    for (let from = 0; from < jobs.length; from = outcomes.length) {
      // Only up to the next job that takes another way, so that later jobs don't overtake it.
      let way = wayOf(jobs[from]!);
      // Alone, it waits behind earlier calls of `submit`, which may have its key.
      if (way === "serial" && from === 0 && this.#submitter.isBusy) way = "alone";
      let until = from + 1;
      while (way !== "alone" && until < jobs.length && wayOf(jobs[until]!) === way) until++;
      if (way !== "bulk") {
        const part = written.slice(from, until);
        const mustWait = (at: number) =>
          isStopped(from + at) || part[at]!.retryAge.ageS > 0 ||
          this.#submitter.hasCallBefore(jobs[from + at]!);
        for await (const attempts of this.#serial.firstAttempts(part, mustWait, signal)) {
          for (const first of attempts) {
            const at = outcomes.length;
            const [job, { key, retryAge }] = [jobs[at]!, written[at]!];
            if (first?.attempt.kind === "answer") {
              const { id, deduplicated = null, warnings } = first.attempt.body;
              const made = { bigint: written[at]!.bigint, deduplicated, warnings, isSignal: !!key };
              outcomes.push({ kind: "accepted", job: new JobHandle(this.#requester, id, made) });
            } else if (isStopped(at)) { // (client.SS1)
              outcomes.push(behindStop(first?.attempt, key!));
            } else {
              const outcome = await this.#submitKeyed(job, {
                first,
                signal,
                key,
                isRepeated: retryAge.ageS > 0,
              });
              const isStop = key && "problem" in outcome &&
                (outcome.kind === "unknown" || stopsKey(outcome.problem.status));
              if (isStop) stoppedKeys.add(job.unique?.key);
              outcomes.push(outcome);
            }
          }
        }
        continue;
      }
      const fates = await submitItems(this.#requester, written.slice(from, until), signal);
      for (let at = from; at < until; at++) {
        const [job, fate] = [jobs[at]!, fates[at - from]!];
        const { id, bigint } = written[at]!;
        // A conflict on an id that only we know, or after an answer that was lost, may be the job that we made.
        const isOurs = fate.kind === "exists" && (job.id == null ||
          fate.doubtful &&
            await this.#submitter.isSame(id, { name: job.name, payload: job.payload, signal }));
        if (fate.kind === "unknown" && job.id == null) noteDoubtful(id);
        if (isOurs === undefined) {
          outcomes.push({ kind: "unknown", id, problem: unknownOutcome(409) });
        } else if (fate.kind === "unknown" && job.id == null && fate.problem.repeatable !== false) {
          outcomes.push({ ...fate, id, idempotencyKey: keyOfError(id, { mayExist: true }) });
        } else outcomes.push(this.#outcome(isOurs ? { kind: "accepted" } : fate, id, bigint));
      }
    }
    return outcomes;
  }

  /** A handle of a job that there is; nothing is asked. `Name` says whose payload and result it has. */
  job<Name extends JobName<Handlers>>(
    id: string,
  ): JobHandle<JobPayload<Handlers, Name>, JobResult<Handlers, Name>> {
    return new JobHandle(this.#requester, id);
  }

  /** The latest job with this `unique.key`, while it is unfinished or holds the key; otherwise null. */
  findUnique(key: string, options: UniqueKeyOptions = {}): Promise<Job | null> {
    return askByUniqueKey(this.#requester, "GET", { ...options, key });
  }

  /** Cancels that job, and resolves with it; with null if there is none. */
  cancelUnique(key: string, options: UniqueKeyOptions = {}): Promise<Job | null> {
    return askByUniqueKey(this.#requester, "DELETE", { ...options, key });
  }

  /** A page of jobs; the filter's fields are those of `GET /jobs`. */
  async jobs(filter: QueryOf<"listJobs"> = {}): Promise<Page<"jobs", Job>> {
    const path = withQuery("/jobs", filter);
    return await this.#requester.call("GET", path);
  }

  /** All jobs of a filter, to count them or to act on them; nothing is asked yet. */
  matching(filter: JobFilter): MatchingJobs {
    return new MatchingJobs(this.#requester, filter);
  }

  /** How many jobs there are, by state, and by queue and state; of one queue, if it is named. */
  async counts(
    query: {
      readonly queue?: string | undefined;
      readonly waitingFor?: "any" | undefined;
    } = {},
  ): Promise<JobCounts> {
    return await this.#requester.call("GET", withQuery("/jobs/counts", query));
  }

  /** Throughput, failures, start lag and run times of the last hour, day or week. */
  async history(query: HistoryQuery = {}): Promise<JobHistory> {
    const path = withQuery("/history", { ...query });
    return await this.#requester.call("GET", path);
  }

  /** The remote workers that are connected, and the due jobs that none handles. */
  async workers(): Promise<WorkerList> {
    return await this.#requester.call("GET", "/workers");
  }

  /**
   * Changes of all jobs from now on, or from behind `after`, the `id` of an event; of those of `filter`, by `queue`,
   * `name` and `state`. Ends when the signal aborts.
   */
  async *events(
    { after, signal, filter = {} }:
      & CallOptions
      & { readonly after?: string | undefined; readonly filter?: QueryOf<"followEvents"> } = {},
  ): AsyncGenerator<NodeEvent, void> {
    const path = withQuery("/events", filter);
    const options = { path, lastEventId: after, signal };
    for await (const { event, id, data } of follow(this.#requester, options)) {
      if (event === "job") yield { kind: "job", id: id ?? "", job: data as unknown as JobEvent };
      if (event === "reset") yield { kind: "reset", detail: String(data.detail) };
    }
  }

  /** Begins to download the node's embedded store. */
  backup({ signal }: CallOptions = {}): Promise<Backup> {
    return openBackup(this.#requester, signal);
  }

  #outcome(fate: BulkItemOutcome, id: string, bigint: boolean): BulkOutcome {
    if (fate.kind === "refused") return fate;
    if (fate.kind === "unknown") return { ...fate, id };
    if (fate.kind === "exists") return { kind: "exists", problem: fate.problem };
    const submission = { bigint, deduplicated: null, warnings: fate.warnings };
    return { kind: "accepted", job: new JobHandle(this.#requester, fate.id ?? id, submission) };
  }

  async #submitKeyed(
    { name, payload, ...how }: ListedJob,
    { first, signal, key, isRepeated }: {
      /** The Idempotency-Key of a signal. */
      readonly key: string | undefined;
      /** An earlier call may have sent it. */
      readonly isRepeated: boolean;
      readonly first: FirstAttempt | undefined;
      readonly signal: AbortSignal | undefined;
    },
  ): Promise<BulkOutcome> {
    const keyed = key === undefined ? undefined : { idempotencyKey: key };
    try {
      const options = key === undefined
        ? { ...how, ...signal && { signal } }
        : { ...how, idempotencyKey: isRepeated ? key : keyOfUnsentSignal(key) };
      const made = await this.#submitter.submit(name, payload, options, first, signal);
      return { kind: "accepted", job: new JobHandle(this.#requester, made.id, made) };
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      const { problem } = error;
      if (isInDoubt(error)) return { kind: "unknown", id: how.id ?? null, problem, ...keyed };
      return { kind: isIdTaken(problem) ? "exists" : "refused", problem };
    }
  }
}

checkMethods(Client.prototype, { title: "client" }, {
  submit: [VALUE, VALUE, VALUE],
  submitIn: [VALUE, VALUE, VALUE, VALUE],
  submitMany: [VALUE, SIGNAL],
  job: [VALUE],
  findUnique: [VALUE, { ...SIGNAL, queue: true }],
  cancelUnique: [VALUE, { ...SIGNAL, queue: true }],
  jobs: [VALUE],
  matching: [VALUE],
  counts: [{ queue: true, waitingFor: true }],
  history: [VALUE],
  workers: [],
  events: [{ ...SIGNAL, after: true, filter: true }],
  backup: [SIGNAL],
});

/** How a job of a list is sent. Programs without types can give it fields that only `submit` understands. */
function wayOf(job: ListedJob): "bulk" | "serial" | "alone" {
  if (sentSignalOf(job)) return "serial";
  if (!sharesKey(job)) return "bulk";
  return "schedule" in job || "idempotencyKey" in job || "signal" in job ? "alone" : "serial";
}
