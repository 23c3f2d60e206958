/**
 * JobHandle: one job, from the side of who waits for it.
 *
 * Invariants: client.H1. `result` trusts only the job as it is read from the store. So a wait that is refused, silent or
 * cut costs time, and polling takes its place.
 * @module
 */
import { checkMethods, SIGNAL, VALUE } from "../../../runtime/arguments.ts";
import { signalName } from "../../../handler/attempt/names.ts";
import { withWholeDelay } from "../../../runtime/whole_delay.ts";
import { segment, withQuery } from "./address.ts";
import type { JobAmendment, PurgedJob } from "./api_types.ts";
import type { Deduplicated } from "./batcher.ts";
import { unlessDeadlocked } from "./deadlock_checks.ts";
import { EndWatcher, endWatcherOf } from "./end_watcher.ts";
import { follow, type FollowOptions, openEvents } from "./event_source.ts";
import {
  assertValues,
  JobNotCompletedError,
  type ProblemDocument,
  RefusedError,
} from "./failures.ts";
import type { BodyOf, IfOptional, InPlaceOfName, Signal, ValueFor } from "./handler_types.ts";
import { isListId } from "./job_ids.ts";
import { followStream, keptAfter, type StreamChunk, type StreamEvent } from "./job_stream.ts";
import { purgeWithOptions } from "./matching.ts";
import { newKey } from "./random_key.ts";
import type { ApiRequest, Requester } from "./requester.ts";
import { RetryAge } from "./retry_age.ts";
import {
  isFinal,
  type Job,
  type JobEvent,
  type JobTimeline,
  type JobUpdate,
  type LogPage,
} from "./shapes.ts";
import { type BrowserRequest, streamResponse } from "./stream_response.ts";

/** The wait between two looks at a job whose events do not come, ms. */
const POLL_MS = 1_000;
const RETRY_FIELDS = {
  payload: true,
  fromStart: true,
  acceptChange: true,
  resumeFlow: true,
  fromStep: true,
  fromTurn: true,
  rerunId: true,
  onlyItems: true,
  onlyFailed: true,
} as const;
const OR_ITEM = ". Or it was an item for a list: submitIn can't know the list's job, so look for " +
  "that by its handler";
const NO_ANSWER = "a signal has no result, and a later job of its key may get it: submit a job " +
  "for the answer, or wait for this job with client.job(id)";

/** How a call may be given up. */
export interface CallOptions {
  readonly signal?: AbortSignal;
}

type SignalOptions = CallOptions & {
  /** Only the `ctx.waitFor` with this key takes the signal. */
  readonly key?: string | number | bigint | undefined;
  readonly idempotencyKey?: string | undefined;
};

/** What a submission knows of its job. */
export interface Submission {
  readonly deduplicated: Deduplicated | null;
  readonly warnings?: readonly string[] | undefined;
  /** Its payload held a BigInt: whole numbers beyond ±(2^53 - 1) are read as such. */
  readonly bigint: boolean;
  /** It was made in a transaction, where an item gets an id that is no job's. */
  readonly isFromSql?: true;
  /** It has sent a signal, which a later job may get. */
  readonly isSignal?: boolean;
}

/**
 * A job that may be waited for, followed and changed. Every call rejects as `Requester.send` does. The handle from the
 * submission of an item only reads its list: a command rejects with a `TypeError`, because it would hit the other items.
 */
export class JobHandle<Payload = unknown, Result = unknown> {
  /**
   * Set when the job was there before: `kept` is another submission's job as it is, which has got the signal if there
   * was one; `collected` is the list that an item has joined; the others are that job with what was submitted now.
   */
  readonly deduplicated: Deduplicated | null;
  /** What may surprise whoever submitted it so, as `timeout: 30`, which is 30 ms; undefined: nothing. */
  readonly warnings: readonly string[] | undefined;
  readonly #requester: Requester;
  /** Undefined: it is another's job, as far as this handle knows. */
  readonly #submission: Submission | undefined;

  constructor(requester: Requester, readonly id: string, submission?: Submission) {
    this.#requester = requester;
    this.#submission = submission;
    this.deduplicated = submission?.deduplicated ?? null;
    this.warnings = submission?.warnings;
  }

  /** The job as it is now. */
  async get({ signal }: CallOptions = {}): Promise<Job<Payload, Result>> {
    return await this.#ask({ path: this.#path, signal });
  }

  /**
   * The job's result, when it has completed; waits without end, or until the signal aborts. Rejects with a
   * `JobNotCompletedError` when it has failed or was cancelled, and with a `RefusedError` that says so when it was
   * deleted before it could be read: its `retention` is too short. With a key that only observes, it rejects at once.
   * So it does, like `ended`, if this handle is from the submission of a signal. In a handler, both reject with a
   * `RefusedError` of the kind `deadlock` if the job can't end while that handler waits: use `ctx.call` there.
   */
  result(options: CallOptions = {}): Promise<Result> {
    return this.#checked(options, (options) => this.#result(options));
  }

  async #result(options: CallOptions): Promise<Result> {
    const job = await this.#ended(options, assertValues).catch(async (error) => {
      if (!(error instanceof RefusedError && error.status === 404)) throw error;
      // A job without retention is gone, but the node has remembered its result.
      const problem = this.#requester.batches ? error.problem : await this.#askAlone(options);
      const outcome = problem?.["outcome"] as JobEvent["outcome"];
      if (outcome?.state !== "completed") throw error;
      return { state: outcome.state, result: outcome.result };
    });
    if (job.state !== "completed") throw new JobNotCompletedError(job);
    return job.result as Result;
  }

  /** The job when it is over, however it ended (client.H1). */
  ended(options: CallOptions = {}): Promise<Job<Payload, Result>> {
    return this.#checked(options, (options) => this.#ended(options));
  }

  /** Its promise must be the one that the caller gets. */
  #checked<Value>(
    { signal }: CallOptions,
    wait: (options: CallOptions) => Promise<Value>,
  ): Promise<Value> {
    const terms = { requester: this.#requester, id: this.id, signal };
    return unlessDeadlocked(terms, (signal) => wait(signal ? { signal } : {}));
  }

  /** `check` sees the job whenever it is polled, which is the only way for a key that only observes. */
  async #ended(options: CallOptions, check?: (job: Job) => void): Promise<Job<Payload, Result>> {
    if (this.#submission?.isSignal) throw new TypeError(NO_ANSWER);
    let exists = this.#submission !== undefined;
    for (;;) {
      const outcome = await endWatcherOf(this.#requester).wait(this.id, options.signal);
      if (outcome.kind === "ended") return this.#read(outcome.text) as Job<Payload, Result>;
      if (outcome.kind === "missing") {
        const error = new RefusedError(this.#read(outcome.text) as ProblemDocument);
        throw exists ? deletedOr(error, this.id, this.#submission) : error;
      }
      const job = await this.get(options).catch((error) => {
        throw exists ? deletedOr(error, this.id, this.#submission) : error;
      });
      exists = true;
      check?.(job);
      if (isFinal(job.state)) return job;
      if (outcome.kind === "alone" && !job.valuesHidden && await this.#endIsTold(options)) continue;
      await this.#requester.wait(POLL_MS, options.signal);
    }
  }

  /** The job's changes from now on, its current state first; ends behind a final state. */
  async *events({ signal }: CallOptions = {}): AsyncGenerator<JobEvent, void> {
    const options = { path: this.#events, signal, bigint: this.#bigint };
    for await (const { event, data } of follow(this.#requester, options)) {
      if (event !== "job") continue;
      const told = data as unknown as JobEvent;
      yield told;
      if (isFinal(told.state)) return;
    }
  }

  /**
   * What its steps emit, from the start or behind the `eventId` in `after`, until the job has ended. Once a node has
   * answered, it outlasts any outage.
   */
  async *stream<Value = unknown>(
    { after, signal }: CallOptions & { readonly after?: string | undefined } = {},
  ): AsyncGenerator<StreamEvent<Value>, void> {
    let hasBegun = false;
    const onOutage = (error: unknown) => {
      if (!hasBegun) throw error;
      const why = (error as Error).message;
      console.warn(`orrery: the stream of job ${this.id} keeps reconnecting: ${why}`);
    };
    const options = { path: this.#stream, lastEventId: after, signal, onOutage };
    for await (const event of this.#streamEvents<Value>(options)) {
      hasBegun = true;
      yield event;
    }
  }

  /** The values that its steps have emitted so far, without discarded ones. */
  async emitted<Value = unknown>({ signal }: CallOptions = {}): Promise<Value[]> {
    const events = this.#streamEvents<Value>({ path: `${this.#stream}?follow=false`, signal });
    let kept: StreamChunk<Value>[] = [];
    for await (const event of events) kept = keptAfter(kept, event);
    return kept.map(({ value }) => value);
  }

  /** Its stream as server-sent events, for your own route. Check first that the job is this user's. */
  async streamResponse(request: BrowserRequest): Promise<Response> {
    return await streamResponse(this.#requester, { id: this.id, path: this.#stream }, request);
  }

  /** A page of what its attempts have logged, oldest first, behind line `after`; go on with its `next`. */
  async logs(
    { after = 0, limit, signal }: CallOptions & {
      readonly after?: number | undefined;
      readonly limit?: number | undefined;
    } = {},
  ): Promise<LogPage> {
    const path = withQuery(`${this.#path}/logs`, { after, limit });
    return (await this.#requester.send<LogPage>({ path, signal })).body;
  }

  /** Its steps, waits and children in order, and the signals that it hasn't taken yet. */
  async timeline({ signal }: CallOptions = {}): Promise<JobTimeline> {
    const path = `${this.#path}/timeline`;
    return (await this.#requester.send<JobTimeline>({ path, signal })).body;
  }

  /**
   * Sends it a signal for `ctx.waitFor(name)`, now or later; resolves when that is durable. Calls with the same name and
   * `idempotencyKey` count once, and so do the client's own retries.
   */
  signal<Declared extends unknown>(
    signal: InPlaceOfName<Declared, Signal>,
    body: ValueFor<Declared, BodyOf<Declared>>,
    options?: SignalOptions,
  ): Promise<void>;
  signal<Declared extends unknown>(
    signal: InPlaceOfName<Declared, Signal> & IfOptional<BodyOf<Declared>>,
    body?: undefined,
    options?: SignalOptions,
  ): Promise<void>;
  signal<_Declared>(name: string, body?: unknown, options?: SignalOptions): Promise<void>;
  async signal(
    name: string | Signal,
    body: unknown = null,
    { key, idempotencyKey = newKey(), signal }: SignalOptions = {},
  ): Promise<void> {
    const path = withQuery(`${this.#commandPath}/signal/${segment(signalName(name))}`, { key });
    const headers = { "idempotency-key": idempotencyKey };
    const answer = await this.#requester.send<
      { readonly warnings?: readonly string[] } | undefined
    >({
      method: "POST",
      path,
      json: body,
      headers,
      signal,
      orderKey: this.id,
      retryAges: [new RetryAge()],
    });
    for (const warning of answer.body?.warnings ?? []) {
      console.warn(`orrery: the signal for job ${this.id} was accepted, but ${warning}`);
    }
  }

  /** Drops its unread signals of this name: all, or those with `key`, or those `olderThan`. Resolves with their number. */
  async dropSignals(
    name: string | Signal,
    { key, olderThan, signal }: Omit<SignalOptions, "idempotencyKey"> & {
      readonly olderThan?: string | number | undefined;
    } = {},
  ): Promise<number> {
    const path = withQuery(`${this.#commandPath}/signal/${segment(signalName(name))}`, {
      key,
      olderThan,
    });
    // A repetition could drop signals that have come since.
    const request = { method: "DELETE", path, repeatable: false, signal } as const;
    return (await this.#requester.send<{ readonly dropped: number }>(request)).body.dropped;
  }

  /** Runs a scheduled or retrying job now. */
  async runNow({ signal }: CallOptions = {}): Promise<Job<Payload, Result>> {
    return await this.#ask({ method: "POST", path: `${this.#commandPath}/run`, signal });
  }

  /** Cancels it; resolves with the job. A running attempt is stopped after that. */
  async cancel({ signal }: CallOptions = {}): Promise<Job<Payload, Result>> {
    try {
      return await this.#ask({ method: "DELETE", path: this.#commandPath, signal });
    } catch (error) {
      // The answer to an earlier attempt was lost: it may have done what was asked.
      if (!(error instanceof RefusedError && error.status === 409 && error.doubtful)) throw error;
      const job = await this.get(signal === undefined ? {} : { signal });
      if (job.state !== "cancelled") throw error;
      return job;
    }
  }

  /** Cancels it unless it has started or finished; resolves with the job either way. */
  async revoke({ signal }: CallOptions = {}): Promise<Job<Payload, Result>> {
    return await this.#ask({
      method: "POST",
      path: `${this.#commandPath}/revoke`,
      repeatable: true,
      isHarmfulLate: true,
      signal,
    });
  }

  /**
   * Runs a failed or cancelled job again, under another payload when one is given. Its flow, and the ancestors that
   * have failed for it, go on. `fromStart`: with new idempotency keys, without what it has kept, and also a completed
   * one. A held job is tried now; `acceptChange` lets it go on with its new code.
   * `fromStep` runs that step again, and what came after it, also in a waiting or completed job.
   */
  async retry(
    options:
      & CallOptions
      & {
        readonly payload?: Payload;
        readonly fromStart?: boolean;
        readonly acceptChange?: boolean;
        /** The job's flow goes on even after a compensation. */
        readonly resumeFlow?: boolean;
        readonly fromStep?: string;
        /** Which use of a repeated name is meant; by default the first. */
        readonly fromTurn?: number;
        /** The job takes the rerun with this id only once. */
        readonly rerunId?: string;
        /** Keeps the steps that have other keys than `fromStep`, even if they began later. */
        readonly onlyItems?: boolean;
        /** `fromStep` is a fan-out, and only its failed items run again. */
        readonly onlyFailed?: boolean;
      } = {},
  ): Promise<Job<Payload, Result>> {
    const { signal } = options;
    const json = Object.fromEntries(
      Object.keys(RETRY_FIELDS).map((name) => [name, Reflect.get(options, name)]),
    );
    const isPlain = Object.values(json).every((value) => value === undefined);
    const job = await this.#ask({
      method: "POST",
      path: `${this.#commandPath}/retry`,
      ...(!isPlain && { json }),
      signal,
    });
    for (const text of job.warnings ?? []) {
      console.warn(`orrery: job ${this.id} was retried, but ${text}`);
    }
    return job;
  }

  /**
   * Ends a waiting, held or failed job as if its handler had returned `result`, so its parent, flow and key go on. Calls
   * with the same result and `idempotencyKey` count once, and so do the client's own retries.
   */
  async complete(
    result: Result,
    { dropSubmissions, idempotencyKey = newKey(), signal }: CallOptions & {
      /** Complete it although the jobs that its steps have submitted are never created. */
      readonly dropSubmissions?: boolean | undefined;
      readonly idempotencyKey?: string | undefined;
    } = {},
  ): Promise<Job<Payload, Result>> {
    const job = await this.#ask({
      method: "POST",
      path: `${this.#commandPath}/complete`,
      json: { result: result ?? null, dropSubmissions },
      headers: { "idempotency-key": idempotencyKey },
      signal,
    });
    for (const text of job.warnings ?? []) {
      console.warn(`orrery: job ${this.id} was completed, but ${text}`);
    }
    return job;
  }

  /** Changes a job that waits; refused when it has started or is over. */
  async update(
    changes: JobUpdate<Payload>,
    { signal }: CallOptions = {},
  ): Promise<Job<Payload, Result>> {
    const json = withWholeDelay(changes);
    return await this.#ask({ method: "PATCH", path: this.#commandPath, json, signal });
  }

  /** Sets its payload, status or checkpoint, or adds to its log, in any state. A running attempt doesn't notice. */
  async amend(json: JobAmendment, { signal }: CallOptions = {}): Promise<Job<Payload, Result>> {
    return await this.#ask({
      method: "POST",
      path: `${this.#commandPath}/amend`,
      json,
      signal,
    });
  }

  /**
   * Deletes a finished job for good, with its log and its steps. `descendants`: first its children, its undos and the
   * jobs that it has submitted, at any depth; if one of them has to stay, so does the job, and the call rejects.
   * Jobs that still wait for it in upfront flows are cancelled.
   * `onWarning` gets the node's warnings, which are logged by default.
   */
  async purge(
    { descendants, onWarning = console.warn, signal }: CallOptions & {
      readonly descendants?: boolean;
      readonly onWarning?: (text: string) => void;
    } = {},
  ): Promise<void> {
    const request = { method: "POST", path: `${this.#commandPath}/purge`, signal } as const;
    const { warnings = [], cancels } = descendants
      ? await purgeWithOptions(this.#requester, this.id, { descendants, signal })
      : (await this.#requester.send<PurgedJob>(request)).body;
    for (const text of cancels ? [...warnings, `it cancels ${cancels.join(", ")}`] : warnings) {
      onWarning(`orrery: purge of job ${this.id}: ${text}`);
    }
  }

  async #ask(request: ApiRequest): Promise<Job<Payload, Result>> {
    const bigint = this.#bigint;
    return (await this.#requester.send<Job<Payload, Result>>({ ...request, bigint })).body;
  }

  async *#streamEvents<Value>(asked: FollowOptions): AsyncGenerator<StreamEvent<Value>, void> {
    const options = { ...asked, bigint: this.#bigint };
    for await (const { event, id, data } of followStream(this.#requester, options)) {
      yield { type: event, ...(id !== null && { eventId: id }), ...data } as StreamEvent<Value>;
    }
  }

  #read(text: string): unknown {
    return this.#requester.read(text, this.#bigint);
  }

  /** Undefined: as the client reads. */
  get #bigint(): true | undefined {
    return this.#submission?.bigint || undefined;
  }

  /** What `POST /jobs/wait` says of a job that is gone, in a request that no other call shares. */
  async #askAlone({ signal }: CallOptions): Promise<ProblemDocument | undefined> {
    const outcome = await new EndWatcher(this.#requester, { asks: true }).wait(this.id, signal);
    return outcome.kind === "missing" ? this.#read(outcome.text) as ProblemDocument : undefined;
  }

  get #path(): string {
    return `/job/${segment(this.id)}`;
  }

  get #commandPath(): string {
    if (this.#submission === undefined || !isListId(this.id)) return this.#path;
    throw new TypeError(
      `this is the handle of an item, and a command would hit all items of its list ${this.id}. ` +
        "To command the whole list, use client.job(id)",
    );
  }

  get #events(): string {
    return `${this.#path}/events`;
  }

  get #stream(): string {
    return `${this.#path}/stream`;
  }

  /** For nodes without `POST /jobs/wait`. True when an event told of the end; false when the stream could not, or no longer, tell it. */
  async #endIsTold({ signal }: CallOptions): Promise<boolean> {
    try {
      for await (
        const { event, data } of openEvents(this.#requester, {
          path: this.#events,
          signal,
          bigint: this.#bigint,
        })
      ) {
        if (event === "job" && isFinal((data as unknown as JobEvent).state)) return true;
      }
    } catch {
      signal?.throwIfAborted();
    }
    return false;
  }
}

checkMethods(JobHandle.prototype, { title: "job" }, {
  get: [SIGNAL],
  result: [SIGNAL],
  ended: [SIGNAL],
  events: [SIGNAL],
  stream: [{ ...SIGNAL, after: true }],
  emitted: [SIGNAL],
  streamResponse: [VALUE],
  logs: [{ ...SIGNAL, after: true, limit: true }],
  timeline: [SIGNAL],
  signal: [VALUE, VALUE, { ...SIGNAL, key: true, idempotencyKey: true }],
  dropSignals: [VALUE, { ...SIGNAL, key: true, olderThan: true }],
  runNow: [SIGNAL],
  cancel: [SIGNAL],
  revoke: [SIGNAL],
  retry: [{ ...SIGNAL, ...RETRY_FIELDS }],
  complete: [VALUE, { ...SIGNAL, dropSubmissions: true, idempotencyKey: true }],
  update: [VALUE, SIGNAL],
  amend: [VALUE, SIGNAL],
  purge: [{ ...SIGNAL, descendants: true, onWarning: true }],
});

/** A bare 404 for a job that there was says neither what became of it nor what to do. */
function deletedOr(error: unknown, id: string, submission: Submission | undefined): unknown {
  if (!(error instanceof RefusedError && error.status === 404)) return error;
  const detail =
    `job ${id} has finished and was already deleted: set a longer \`retention\` to read it` +
    `${submission?.isFromSql ? OR_ITEM : ""}`;
  return new RefusedError({ ...error.problem, detail }, error.doubtful);
}
