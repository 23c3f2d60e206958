/**
 * Batcher: sends concurrent submissions together, in one `POST /jobs/batch`.
 *
 * Intuition: calls that are made in the same turn, or while a request is under way, go together in the next request. So
 * a call on its own waits for nothing, and batches grow with the load. Under much load a second batch follows before the
 * first is answered, so that client, node and store work at the same time; under little load, calls follow a request that
 * takes longer than {@link FOLLOW_MS}, so that they don't wait for a distant node. The node keeps them in order. All this is
 * below the retries: to each call it looks like one attempt of its own `POST /job`.
 *
 * Invariants: client.G1. Each call gets the outcome that it would get alone; if the node or a proxy refuses a batch
 * as such, its calls are sent alone. client.G2. Attempts begin at the node in the order in which they are sent, unless
 * a request takes longer than {@link STALL_MS}.
 *
 * Not here: which call is next (call_queue.ts).
 * @module
 */
import { onAbort } from "./aborts.ts";
import { BATCH_CALLS_MAX, CallQueue, type QueuedCall } from "./call_queue.ts";
import type { RetryAge } from "./retry_age.ts";
import type { ProblemDocument } from "./failures.ts";
import type { ApiAnswer, Attempt, EarlierAttempt, Requester, WrittenRequest } from "./requester.ts";
import { newKey } from "./random_key.ts";
import { outsideTraces, type TraceContext } from "./trace_context.ts";

/** Fewer calls are not worth a second request. */
const FOLLOWING_CALLS_MIN = 16;
/** While fewer calls than that are under way, any number may follow the latest request after this long, ms. */
const FOLLOW_MS = 10;
/** How long no batch follows another after one went to another node than the one before it, ms. */
const NO_FOLLOWING_MS = 10_000;
/** Characters of one request: below the API's 2 MiB, even if each takes three bytes. */
export const BATCH_CHARS_MAX = 640 * 1024;
/** A longer submission may be too large for `POST /job`, which alone can tell. */
export const CALL_CHARS_MAX = 160 * 1024;
/** What a submission takes in a batch beside its job and its key, characters. */
export const CALL_OVERHEAD_CHARS = 100;
/** Calls wait no longer than this for an earlier request, ms: its node may be dead while others work. */
const STALL_MS = 2_000;
/** How long calls go alone after a proxy has refused the route of batches, ms: its rules may change. */
export const UNSUPPORTED_MS = 60_000;

/** A `POST /job`. */
export interface SubmitRequest extends WrittenRequest {
  readonly text: string;
  readonly retryAges: readonly [RetryAge];
  readonly trace: TraceContext;
  /** As in {@link QueuedCall}. */
  readonly orderKey: string | undefined;
  /** It has a unique, debounce or throttle key, whose order the node keeps only within a batch. */
  readonly sharesKey: boolean;
  /** It can't be part of a batch. */
  readonly alone: boolean;
}

/** What the node says of a job that it has. */
export interface Accepted {
  readonly id: string;
  readonly deduplicated?: Deduplicated | null;
  readonly warnings?: readonly string[];
}

type BatchOutcome =
  & { readonly status: number }
  & (Accepted | { readonly problem: ProblemDocument; readonly retryAfterS?: number });

export interface BatchAnswer {
  readonly outcomes?: readonly BatchOutcome[];
  readonly early?: boolean;
}

/** One call of `submit`, over all its attempts. */
interface Call extends QueuedCall {
  readonly request: SubmitRequest;
  /** They settle its current attempt. */
  resolve: (attempt: Attempt<Accepted>) => void;
  reject: (error: unknown) => void;
}

/** A request under way. */
interface Sent {
  /** What the next batch calls it; undefined: none may follow before it is answered. */
  readonly name: string | undefined;
  readonly calls: number;
  /** It was sent {@link FOLLOW_MS} ago or more. */
  isSlow: boolean;
}

const NOTHING = () => {};
const NO_HEADERS = { get: () => null };
const RESOLVED = Promise.resolve();

/** Gathers the submissions of one client. */
export class Batcher {
  readonly #requester: Requester;
  readonly #queue = new CallQueue<Call>();
  #calls = 0;
  #batches = 0;
  /** The requests that later calls have to wait for, oldest first. */
  #sent: Sent[] = [];
  #name: string | undefined;
  #isScheduled = false;
  /** Runs while calls wait for a request. */
  #stallTimer: ReturnType<typeof setTimeout> | undefined;
  #charsMax = BATCH_CHARS_MAX;
  /** Until then calls are sent alone, and at once unless one of their order key is under way; as `Date.now()`. */
  #aloneUntilMs: number;
  #noFollowingUntilMs = 0;

  constructor(requester: Requester) {
    this.#requester = requester;
    this.#aloneUntilMs = requester.batches ? 0 : Infinity;
  }

  /** True while calls wait or are under way. */
  get isBusy(): boolean {
    return this.#queue.size + this.#sent.length > 0;
  }

  /** Tells whether a call with this order key is unfinished. */
  hasCallOf(key: string | undefined): boolean {
    return this.#queue.hasCallOf(key);
  }

  /** Sends a submission until it is answered, unless its `first` attempt was. Rejects as `Requester.send` does. */
  send(request: SubmitRequest, first?: EarlierAttempt<Accepted>): Promise<ApiAnswer<Accepted>> {
    const { alone, text, headers, orderKey, signal } = request;
    const chars = text.length + (headers?.["idempotency-key"]?.length ?? 0) + CALL_OVERHEAD_CHARS;
    const call: Call = {
      request,
      number: this.#calls++,
      signal,
      // With `batch: false`, calls have no order.
      orderKey: this.#requester.batches ? orderKey : undefined,
      chars: alone || chars > CALL_CHARS_MAX ? Infinity : chars,
      before: undefined,
      after: undefined,
      resolve: NOTHING,
      reject: NOTHING,
    };
    this.#queue.begin(call);
    const answer = this.#requester.retrying(request, () => this.#attempt(call), first);
    if (signal == null && orderKey === undefined) return answer;
    const unwatch = onAbort(signal, () => call.reject(signal?.reason));
    return answer.finally(() => {
      unwatch();
      this.#queue.finish(call);
      this.#schedule();
    });
  }

  #attempt(call: Call): Promise<Attempt<Accepted>> {
    return new Promise((resolve, reject) => {
      call.signal?.throwIfAborted();
      call.resolve = resolve;
      call.reject = reject;
      this.#queue.add(call);
      this.#schedule();
    });
  }

  /** Sends what waits when the other calls of this turn have joined. */
  #schedule(): void {
    if (this.#isScheduled || this.#queue.size === 0) return;
    this.#isScheduled = true;
    void RESOLVED.then(() => {
      this.#isScheduled = false;
      this.#sendWhatMayGo();
    });
  }

  #sendWhatMayGo(): void {
    const nowMs = Date.now();
    if (nowMs < this.#aloneUntilMs) return this.#sendAll();
    const mayFollow = nowMs >= this.#noFollowingUntilMs;
    if (this.#sent.length === 0) {
      const { size } = this.#queue;
      // Callers that wait for their answers would otherwise all be in one batch, with none to follow it.
      const isSplit = mayFollow && size >= 2 * FOLLOWING_CALLS_MIN &&
        !this.#queue.first!.request.sharesKey;
      const half = isSplit ? Math.ceil(size / 2) : size;
      this.#send(this.#queue.take(Math.min(half, BATCH_CALLS_MAX), this.#charsMax));
    }
    if (mayFollow) this.#follow();
    if (this.#queue.size === 0 || this.#sent.length === 0) return;
    this.#stallTimer ??= setTimeout(() => this.#sendAll(), STALL_MS); // (client.G2)
  }

  /** Sends a batch behind the requests that are under way, if it is worth it. */
  #follow(): void {
    const latest = this.#sent.at(-1);
    if (latest?.name === undefined || this.#queue.size === 0) return;
    const isLarge = this.#sent.length === 1 && this.#queue.size >= FOLLOWING_CALLS_MIN;
    const underWay = this.#sent.reduce((sum, { calls }) => sum + calls, 0);
    if (!isLarge && !(latest.isSlow && underWay < FOLLOWING_CALLS_MIN)) return;
    const calls = this.#queue.take(BATCH_CALLS_MAX, this.#charsMax);
    if (calls.length === 1 && calls[0]!.chars > this.#charsMax) this.#queue.add(calls[0]!);
    else this.#send(calls, latest.name);
  }

  /** Sends all calls without waiting for any request. */
  #sendAll(): void {
    const areAlone = Date.now() < this.#aloneUntilMs;
    const take = () => this.#queue.take(BATCH_CALLS_MAX, this.#charsMax, { areAlone });
    for (let calls; (calls = take()).length > 0;) {
      if (areAlone) { for (const call of calls) this.#send([call]); }
      else this.#send(calls);
    }
    this.#sent = [];
    this.#stopStallTimer();
  }

  #stopStallTimer(): void {
    clearTimeout(this.#stallTimer);
    this.#stallTimer = undefined;
  }

  /** `after`: the name of the latest request under way. */
  #send(calls: readonly Call[], after?: string): void {
    const [first] = calls;
    if (first === undefined) return;
    const isFollowable = this.#requester.batches &&
      !calls.some(({ request, chars }) => request.sharesKey || chars === Infinity);
    const sent: Sent = {
      name: isFollowable ? `${this.#name ??= newKey()}-${this.#batches++}` : undefined,
      calls: calls.length,
      isSlow: false,
    };
    this.#sent.push(sent);
    const slowTimer = !isFollowable || calls.length >= FOLLOWING_CALLS_MIN
      ? undefined
      : setTimeout(() => {
        sent.isSlow = true;
        this.#schedule();
      }, FOLLOW_MS);
    const done = () => {
      clearTimeout(slowTimer);
      const at = this.#sent.indexOf(sent);
      if (at !== -1) this.#sent.splice(at, 1);
      if (at === 0) this.#stopStallTimer();
      this.#schedule();
    };
    const fail = (error: unknown) => {
      for (const { reject } of calls) reject(error);
      done();
    };
    if (calls.length === 1 && after === undefined) {
      const request = named(first.request, sent.name);
      request.trace.within(() => this.#requester.attempt<Accepted>(request)).then((attempt) => {
        first.resolve(attempt);
        done();
      }, fail);
      return;
    }
    const items = calls.map(({ request }) => itemOf(request)).join();
    const names = (sent.name ? `"name":"${sent.name}",` : "") +
      (after ? `"after":"${after}",` : "");
    const text = `{${names}"submissions":[${items}]}`;
    const retryAges = calls.map(({ request }) => request.retryAges[0]);
    const request = { method: "POST", path: "/jobs/batch", text, retryAges } as const;
    outsideTraces(() => this.#requester.attempt<BatchAnswer>(request))
      .then((attempt) => this.#answer(calls, attempt, text.length))
      .then(done, fail);
  }

  #answer(calls: readonly Call[], attempt: Attempt<BatchAnswer>, chars: number): void {
    const { outcomes, early } = attempt.kind === "answer" && attempt.body || {};
    // Calls that are retried wait equally long, and so stay together and in order.
    let jitter: number | undefined;
    const shared = () => jitter ??= this.#requester.random();
    if (outcomes?.length === calls.length) {
      return calls.forEach((call, at) => {
        const own = attemptOf(outcomes[at]!, shared);
        if (own.kind === "answer") this.#queue.finish(call);
        call.resolve(own);
      });
    }
    const status = attempt.kind === "refused" ? attempt.problem.status : undefined;
    if (attempt.kind !== "answer" && (status === undefined || isAboutEveryCall(status))) {
      return calls.forEach(({ resolve }) => resolve({ ...attempt, jitter: shared() }));
    }
    // The batch was refused as such (client.G1).
    if (early) this.#noFollowingUntilMs = Date.now() + NO_FOLLOWING_MS;
    else if (status === 413) this.#charsMax = Math.min(this.#charsMax, chars / 2);
    else if (status !== 400) this.#aloneUntilMs = Date.now() + UNSUPPORTED_MS;
    for (const call of calls) {
      if (status === 400) call.chars = Infinity;
      this.#queue.add(call);
    }
  }
}

function named(request: SubmitRequest, name: string | undefined): SubmitRequest {
  if (name === undefined) return request;
  return { ...request, headers: { ...request.headers, "batch-name": name } };
}

function itemOf({ text, headers, trace }: SubmitRequest): string {
  return batchItem(
    text,
    headers?.["idempotency-key"],
    trace.traceparent(),
    headers?.["batch-token"],
  );
}

/** One submission of a batch, as JSON. */
export function batchItem(
  text: string,
  key?: string,
  traceparent?: string,
  token?: string,
): string {
  let item = `{"job":${text}`;
  if (key !== undefined) item += `,"idempotencyKey":${JSON.stringify(String(key).trim())}`;
  if (traceparent !== undefined) item += `,"traceparent":${JSON.stringify(traceparent)}`;
  if (token !== undefined) item += `,"token":"${token}"`;
  return `${item}}`;
}

export function attemptOf(outcome: BatchOutcome, jitter: () => number): Attempt<Accepted> {
  if (!("problem" in outcome)) {
    return { kind: "answer", status: outcome.status, headers: NO_HEADERS, body: outcome };
  }
  const { problem, retryAfterS = 0 } = outcome;
  return { kind: "refused", problem, afterMs: retryAfterS * 1_000, jitter: jitter() };
}

/** True for refusals that have nothing to do with the request being a batch. */
export function isAboutEveryCall(status: number): boolean {
  return status === 401 || status === 429 || (status >= 500 && status !== 501);
}

/** How the submission that gave a handle met an earlier job of its shared key or its list. */
export type Deduplicated =
  | "kept"
  | "replaced"
  | "debounced"
  | "throttled"
  | "collected";
