/**
 * Requester: one request of the API, repeated until it is answered, where a repetition can do no harm.
 *
 * Intuition: 429 and 503 say that nothing was accepted, so anybody may ask again. When no answer came, and after a
 * 504, nobody knows: only what means the same the second time is repeated. That is what HTTP calls idempotent, and
 * whatever carries an Idempotency-Key.
 *
 * Invariants: client.R1. A request that is not repeatable is sent again only when nothing was accepted, or with
 * the token of a lost batch, by which the node finds that out. client.R2. All
 * repetitions of one call carry the same body and the same Idempotency-Key. client.R3. A `Retry-After` is a lower bound
 * of the wait. client.R4. A change that may have been accepted never ends with a 429 or 503, which say that it wasn't.
 * client.R5. A request that a node may still handle goes to another node only if the second of the two does nothing.
 * client.R6. A change that may have been accepted isn't repeated at a node of another store.
 * client.R7. With several addresses, a request with an order key is sent only when the earlier ones with that key have ended.
 * client.R8. A success that isn't a node's, and a refusal that isn't a node's at an address that is left, count as no answer.
 *
 * Source: RFC 9110 §9.2.2, §10.2.3; exponential backoff with full jitter.
 * @module
 */
import { parseValue } from "../../../runtime/json/values.ts";
import { onAbort, unlessAborted } from "./aborts.ts";
import {
  Addresses,
  addressesOf,
  ANSWER_MS_MAX,
  type Deadline,
  hasStrayComma,
  type Visit,
} from "./addresses.ts";
import { Arrival } from "./arrival.ts";
import { type RetryAge, retryAgeHeader, wasNotSent } from "./retry_age.ts";
import {
  isForeign,
  isOutcomeUnknown,
  noNode,
  type ProblemDocument,
  problemOf,
  RefusedError,
  unknownOutcome,
  UnreachableError,
  UnsendableError,
} from "./failures.ts";
import { withGuardedStandIns } from "./hidden_values.ts";
import { writeJson } from "./json_text.ts";
import { isNodeAnswer } from "./node_answers.ts";
import { steadyMs } from "./steady_clock.ts";
import { outsideTraces } from "./trace_context.ts";
import {
  type Exchange,
  fetchTransport,
  type HttpResponse,
  keepingMethod,
  onceConnectable,
  platformTransport,
  type ResponseHead,
  type Transport,
} from "./transport.ts";

/** Attempts of one call, the first included. */
const ATTEMPTS_DEFAULT = 6;
/** The wait before the second attempt is up to this, ms; it doubles from there. */
const BACKOFF_BASE_MS = 200;
/** No wait of our own is longer, ms. */
const BACKOFF_MAX_MS = 10_000;
/** A longer `Retry-After` is not waited for, ms: the call is refused instead. */
const RETRY_AFTER_MAX_MS = 60_000;
const STRAY_COMMA = "the url has a comma that no http:// or https:// follows";

/** Resolves after `ms`; rejects with the signal's reason when it aborts. */
export type Wait = (ms: number, signal?: AbortSignal) => Promise<void>;

/** Where and how requests are sent. */
export interface RequesterOptions {
  /** The API's address, as in `http://127.0.0.1:8080`, or those of several nodes with commas between them. */
  readonly url: string;
  /** The API key, sent as `Authorization: Bearer`. */
  readonly key?: string | undefined;
  /** Default: the platform's. */
  readonly fetch?: typeof fetch;
  /**
   * Whether concurrent calls of `submit`, and of `result`, share requests. Turn it off if your `fetch` depends on the
   * caller, as by `AsyncLocalStorage`. Default: true, except in Cloudflare Workers, where callers can't share requests.
   */
  readonly batch?: boolean;
  /** Attempts of one call, from 1 (no repetition) on. */
  readonly attempts?: number;
  /** While no node takes a call, it is tried for so many ms, even beyond its `attempts`. Default: 0. */
  readonly outage?: number;
  /**
   * By default, an integer is a BigInt only if a number would change its digits. `true`: all beyond ±(2^53 - 1) are, as
   * in jobs that were submitted with a BigInt. `false`: they are rounded.
   */
  readonly bigint?: boolean;
  /** How time passes between attempts; tests give their own. */
  readonly wait?: Wait;
  /** From 0 up to 1, exclusively; for the jitter. */
  readonly random?: () => number;
}

/** The options of a client, which may have a list of addresses. */
export interface ClientOptions extends Omit<RequesterOptions, "url"> {
  /** A node, a load balancer, or several nodes of one cluster: the first is used, and another when it fails. */
  readonly url: string | readonly string[];
}

/** One request. */
export interface ApiRequest extends WrittenRequest {
  readonly json?: unknown;
  /** See client.R7. Submissions have their order from call_queue.ts. */
  readonly orderKey?: string;
}

/** One request, with its body as text. */
export interface WrittenRequest {
  readonly method?: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly path: string;
  /** JSON. */
  readonly text?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** Sent again when its fate is unknown. Default: as HTTP says of the method, or with an Idempotency-Key. */
  readonly repeatable?: boolean;
  /**
   * Although it is `repeatable`, it could make a second job or undo a later change if a node handled it long after its
   * repetition. Default: true for PUT and DELETE.
   */
  readonly isHarmfulLate?: boolean;
  /** One for each job or flow that it submits, in their order. */
  readonly retryAges?: readonly RetryAge[];
  readonly signal?: AbortSignal | undefined;
  /** Default: as the client reads. */
  readonly bigint?: boolean | undefined;
}

/** An answer that is no refusal. */
export interface ApiAnswer<Body> {
  readonly status: number;
  readonly headers: ResponseHead["headers"];
  readonly body: Body;
  /** An earlier attempt of the same call got no answer: it may have done what this one was asked for. */
  readonly doubtful: boolean;
}

/** What became of one attempt. `jitter`: from 0 to 1, for the wait before the next one; absent: a new random number. */
export type Attempt<Body> =
  | { readonly kind: "answer" } & Omit<ApiAnswer<Body>, "doubtful">
  | {
    readonly kind: "refused";
    readonly problem: ProblemDocument;
    /** What `Retry-After` said, or 0. */
    readonly afterMs: number;
    readonly jitter?: number;
  }
  | {
    readonly kind: "unreachable";
    readonly url: string;
    readonly cause: unknown;
    readonly jitter?: number;
  };

/** An attempt that was made together with those of other calls; the times are as `steadyMs()`. */
export interface EarlierAttempt<Body> {
  readonly attempt: Attempt<Body>;
  readonly beganMs: number;
  readonly endedMs: number;
  /** It followed another call's. If its outcome is unknown, the next attempt finds that out, and isn't counted. */
  readonly isFollower: boolean;
}

/** Sends requests. */
export class Requester {
  readonly #attempts: number;
  /** By address; undefined until the addresses and the key were checked. */
  #transports: ReadonlyMap<string, Transport> | undefined;
  // Private at run time too: whoever prints a job prints what it holds.
  readonly #options: ClientOptions;
  readonly #addresses: Addresses;
  readonly #arrival = new Arrival();
  /** By order key: resolves when the calls so far have ended. */
  readonly #turns = new Map<string, Promise<void>>();
  readonly wait: Wait;
  readonly random: () => number;
  /** Whether concurrent calls may share a request. */
  readonly batches: boolean;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#addresses = new Addresses(
      addressesOf(options.url),
      (url, isAside) => {
        const ask = () => outsideTraces(() => askReady(this.#checked().get(url)!, url));
        return isAside && !options.fetch ? onceConnectable(url, ask) : ask();
      },
    );
    this.#attempts = Math.max(1, options.attempts ?? ATTEMPTS_DEFAULT);
    this.random = options.random ?? Math.random;
    this.batches = options.batch ?? globalThis.navigator?.userAgent !== "Cloudflare-Workers";
    this.wait = options.wait ?? waitMs;
  }

  /** Reads JSON from the node; by default, with long whole numbers as the client's option says. */
  read(text: string, bigint = this.#options.bigint): unknown {
    return withGuardedStandIns(parseValue(text, bigint), text);
  }

  /** Attempts of one call. */
  get attempts(): number {
    return this.#attempts;
  }

  /** Tells whether a call that began at `sinceMs` goes on beyond its attempts, after this status or no answer. */
  outlasts(status: number | undefined, sinceMs: number): boolean {
    const { outage = 0 } = this.#options;
    return outage > 0 && status !== 429 && steadyMs() - sinceMs < outage;
  }

  /** The body of the answer to a plain request. Rejects as {@link send} does. */
  async call<Body>(
    method: NonNullable<ApiRequest["method"]>,
    path: string,
    json?: unknown,
  ): Promise<Body> {
    return (await this.send<Body>({ method, path, json })).body;
  }

  /**
   * Sends until it is answered. Rejects with a `RefusedError`, an `UnreachableError`, an `UnsendableError`, or the
   * signal's reason.
   */
  async send<Body>({ json, orderKey, ...asked }: ApiRequest): Promise<ApiAnswer<Body>> {
    // Once for all attempts (client.R2).
    const request = json === undefined ? asked : { ...asked, text: writeJson(json) };
    if (request.headers !== undefined) checkHeaders(request.headers);
    const send = () => this.retrying(request, () => this.attempt<Body>(request));
    if (orderKey === undefined || !this.batches || !this.#addresses.areSeveral) return await send();
    const before = this.#turns.get(orderKey);
    const answer = before ? unlessAborted(before, request.signal).then(send) : send();
    const turn = Promise.allSettled([before, answer]).then(() => {
      if (this.#turns.get(orderKey) === turn) this.#turns.delete(orderKey);
    });
    this.#turns.set(orderKey, turn);
    return await answer;
  }

  /** Makes attempts of `request` with `once`, after the `first` if given, until it is answered. Rejects as {@link send} does. */
  async retrying<Body>(
    request: WrittenRequest,
    once: () => Promise<Attempt<Body>>,
    first?: EarlierAttempt<Body>,
  ): Promise<ApiAnswer<Body>> {
    let doubtful = false;
    const sinceMs = steadyMs();
    for (let count = 1, earlier = first;; count++, earlier = undefined) {
      const beganMs = earlier?.beganMs ?? steadyMs();
      const attempt = earlier?.attempt ?? await once();
      if (attempt.kind === "answer") {
        return { status: attempt.status, headers: attempt.headers, body: attempt.body, doubtful };
      }
      const [status, afterMs] = attempt.kind === "refused"
        ? [attempt.problem.status, attempt.afterMs]
        : [undefined, 0];
      const isPatient = this.outlasts(status, sinceMs);
      const untouched = status === 429 || status === 503;
      const isUnsent = attempt.kind === "unreachable" && wasNotSent(attempt.cause);
      const isUnknown = status === undefined || isOutcomeUnknown(status);
      const isFinal = attempt.kind === "refused" && attempt.problem.repeatable === false;
      const { areSeveral } = this.#addresses;
      const mayComeLate = areSeveral && isUnknown && !isUnsent; // (client.R5)
      if (isUnknown && earlier?.isFollower && !mayComeLate) count = 0;
      if (status === 409 && !isRepeatable(request)) doubtful = false; // The node has found out.
      const last = isFinal || count >= this.#attempts && !isPatient || afterMs > RETRY_AFTER_MAX_MS;
      const isHarmless = untouched || count === 0 || (isPatient || areSeveral) && isUnsent;
      const isSafe = isRepeatable(request) && !(mayComeLate && isHarmfulLate(request));
      if (areSeveral && status !== undefined && status >= 500) await this.checkNode(request.signal);
      // A read changes nothing, so nothing about it is in doubt.
      const isInDoubt: boolean = doubtful ||
        isUnknown && !(areSeveral && isUnsent) && (request.method ?? "GET") !== "GET";
      const isRepeated = !last && (isHarmless || isUnknown && isSafe); // (client.R1)
      const choosing = isRepeated && isInDoubt && this.#addresses.choosing();
      if (choosing) await unlessAborted(choosing, request.signal);
      const isStranded = isInDoubt &&
        this.#addresses.hasChangedStoreSince(first?.beganMs ?? sinceMs); // (client.R6)
      if (isUnknown && !isUnsent) {
        for (const retryAge of request.retryAges ?? []) retryAge.start(beganMs);
      }
      if (!isRepeated || isStranded) {
        const error = attempt.kind === "unreachable"
          ? new UnreachableError(attempt.url, attempt.cause)
          : doubtful && untouched
          ? new RefusedError(unknownOutcome(status), true) // (client.R4)
          : new RefusedError(attempt.problem, doubtful);
        if (!isFinal) error.idempotencyKey = request.headers?.["idempotency-key"];
        throw error;
      }
      doubtful = isInDoubt;
      const pauseMs = Math.max(afterMs, this.backoffMs(count, attempt.jitter)); // (client.R3)
      const passedMs = earlier === undefined ? 0 : steadyMs() - earlier.endedMs;
      await this.wait(Math.max(0, pauseMs - passedMs), request.signal);
    }
  }

  /** After a server's error: leaves the node if it isn't ready and another is. Rejects with the signal's reason. */
  async checkNode(signal: AbortSignal | undefined): Promise<void> {
    const checking = this.#addresses.check();
    if (checking) await unlessAborted(checking, signal);
  }

  /**
   * One attempt, whose headers were checked; a write that only its deadline has stopped is sent again within it. Rejects
   * with an `UnsendableError`, or the signal's reason. `late`: the node's refusal of it, for the time of our own clock.
   */
  async attempt<Body>(request: WrittenRequest, late?: ProblemDocument): Promise<Attempt<Body>> {
    const { signal, path } = request;
    signal?.throwIfAborted();
    this.#checked();
    const choosing = this.#addresses.choosing();
    if (choosing) await unlessAborted(choosing, signal);
    const { url } = this;
    const deadline = (request.method ?? "GET") === "GET" ? undefined : this.#addresses.deadline();
    const ageS = request.retryAges?.reduce((most, { ageS }) => Math.max(most, ageS), 0) ?? 0;
    // A node of 0.10.0 tells no time.
    const arriveBy = deadline || request.method !== "POST" || late && !late.nodeTime
      ? deadline?.header
      : this.#arrival.header(path, ageS);
    const exchange = this.exchange(request, undefined, { deadline, arriveBy });
    const unwatch = onAbort(signal, () => exchange.abort(signal?.reason));
    let response: HttpResponse;
    try {
      response = await exchange.response;
    } catch (cause) {
      signal?.throwIfAborted();
      return { kind: "unreachable", url, cause };
    } finally {
      unwatch();
    }
    const { status, headers, text } = response;
    const nodeMs = arriveBy && Number(headers.get("node-time"));
    if (nodeMs) this.#arrival.set(nodeMs);
    if (status >= 300) {
      const problem = problemOf(response, text);
      const isLate = problem.type === "urn:orrery:problem:late-request";
      // A proxy answers 502 if the node's refusal comes while it is still passing the body on.
      const hasMoreTime = deadline && (isLate || status === 502) &&
        this.#addresses.allowMoreThan(deadline);
      if (isLate && hasMoreTime) return await this.attempt(request);
      if (isLate && !deadline && !late) {
        this.#arrival.set(problem.nodeTime as number | undefined);
        return await this.attempt(request, problem);
      }
      if (await this.isLeft(url, problem, signal)) {
        return { kind: "unreachable", url, cause: noNode(status) };
      }
      return { kind: "refused", problem, afterMs: retryAfterMs(headers) };
    }
    try {
      const body = (status === 204 ? null : this.read(text, request.bigint)) as Body;
      if (status === 204 && request.method === "DELETE" || isNodeAnswer(path, body)) {
        return { kind: "answer", status, headers, body };
      }
    } catch {
      // It isn't even JSON.
    }
    this.#addresses.failedAt(url);
    return { kind: "unreachable", url, cause: noNode(status) };
  }

  /** Tells whether a refusal counts as no answer (client.R8). Rejects with the signal's reason. */
  async isLeft(url: string, problem: ProblemDocument, signal?: AbortSignal): Promise<boolean> {
    return isForeign(problem) && await unlessAborted(this.#addresses.leaves(url), signal);
  }

  /** Sends `request` once, and gives it up without an answer in time. Throws an `UnsendableError`. */
  exchange(
    request: WrittenRequest,
    onText?: (text: string) => void,
    { deadline, arriveBy }: {
      readonly deadline?: Deadline | undefined;
      readonly arriveBy?: string | undefined;
    } = {},
  ): Exchange {
    const { method = "GET", path, text: body } = request;
    const transport = this.#checked().get(this.url)!;
    const url = addressOf(this.url, path);
    const isStream = onText !== undefined;
    const headers = this.#headersOf(request);
    if (arriveBy) headers["arrive-by"] = arriveBy;
    const exchange = transport({ url, method, headers, body, onText });
    const visit = this.#addresses.visit({ giveUp: exchange.abort, isStream, deadline });
    const timer = setTimeout(
      () =>
        exchange.abort(new DOMException(`no response within ${ANSWER_MS_MAX} ms`, "TimeoutError")),
      ANSWER_MS_MAX,
    );
    const done = (how?: "failed" | "abandoned") => {
      clearTimeout(timer);
      visit.end(how);
    };
    exchange.response.then(
      ({ status }) => done(status >= 500 ? "abandoned" : undefined),
      () => done("failed"),
    );
    return {
      response: exchange.response,
      abort(reason) {
        visit.end("abandoned");
        exchange.abort(reason);
      },
    };
  }

  /** One attempt of a request whose response is a stream, which may take any time. */
  async open(request: WrittenRequest): Promise<Response> {
    const { method = "GET", path, text, signal } = request;
    this.#checked();
    checkHeaders(request.headers ?? {});
    return await keepingMethod(this.#options.fetch, addressOf(this.url, path), {
      method,
      headers: this.#headersOf(request),
      ...(text !== undefined && { body: text }),
      ...(signal !== undefined && { signal }),
    });
  }

  /** The address in use. */
  get url(): string {
    return this.#addresses.url;
  }

  /** Watches the stream that is opened next, and calls `giveUp` if its node is left. */
  visit(giveUp: (reason: Error) => void): Visit {
    this.#checked();
    return this.#addresses.visit({ giveUp, isStream: true });
  }

  /** How long to wait after the `attempt`th failure, ms. */
  backoffMs(attempt: number, jitter = this.random()): number {
    return jitter * Math.min(BACKOFF_MAX_MS, BACKOFF_BASE_MS * 2 ** (attempt - 1));
  }

  #headersOf({ text, headers, retryAges }: WrittenRequest): Record<string, string> {
    const { key } = this.#options;
    const all: Record<string, string> = {};
    if (text !== undefined) all["content-type"] = "application/json";
    if (key != null) all.authorization = `Bearer ${key}`.trimEnd();
    const retryAge = retryAges && retryAgeHeader(retryAges);
    if (retryAge !== undefined) all["retry-age"] = retryAge;
    return Object.assign(all, headers);
  }

  /** The transports; throws an `UnsendableError` if an address or the key is invalid. */
  #checked(): ReadonlyMap<string, Transport> {
    if (this.#transports !== undefined) return this.#transports;
    const { fetch } = this.#options;
    const { urls } = this.#addresses;
    if (urls.length === 0) {
      throw new UnsendableError("the url is an empty list: give the address of at least one node");
    }
    if (hasStrayComma(urls)) throw new UnsendableError(STRAY_COMMA);
    checkHeaders(this.#headersOf({ path: "" }));
    if (fetch === undefined) urls.forEach(checkAddress);
    return this.#transports = new Map(
      urls.map((
        url,
      ) => [url, fetch === undefined ? platformTransport(url) : fetchTransport(fetch)]),
    );
  }
}

/** Asks whether the node at `url` is ready. That needs no key, and counts towards no rate limit. */
export function askReady(transport: Transport, url: string): Exchange {
  const ready = addressOf(url, "/readyz");
  return transport({ url: ready, method: "GET", headers: {}, body: undefined, onText: undefined });
}

/**
 * Where `path` is on the node at `url`, which may be below a path of its own. A slash within an id goes as a comma: proxies
 * decode or refuse `%2F`.
 */
export function addressOf(url: string, path: string): string {
  if (!path.includes("%2F") && !url.endsWith("/")) return url + path;
  const [place = "", ...query] = path.split("?");
  return url.replace(/\/+$/, "") + [place.replaceAll("%2F", ","), ...query].join("?");
}

/** A page's script may name the API relative to its own address. */
function checkAddress(url: string): void {
  if (/^\w+:\/\/[^/@]*,[^@]*$/.test(url)) {
    throw new UnsendableError(STRAY_COMMA);
  }
  const base = globalThis.location?.href;
  const isHttp = URL.canParse(url, base) && /^https?:$/.test(new URL(url, base).protocol);
  if (!isHttp) throw new UnsendableError("the url does not begin with http:// or https://");
}

/** Platforms quote what a header cannot hold, and so would show the key. */
export function checkHeaders(headers: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(headers)) {
    if (/^[\x20-\x7e]*$/.test(value)) continue;
    try {
      new Headers([[name, value]]);
    } catch {
      const what = name === "authorization" ? "the key" : name;
      throw new UnsendableError(
        `${what} contains a character that is not allowed in an HTTP header`,
      );
    }
  }
}

function isRepeatable({ method = "GET", headers, repeatable }: WrittenRequest): boolean {
  const isIdempotent = method === "GET" || method === "PUT" || method === "DELETE";
  return repeatable ?? (isIdempotent || headers?.["idempotency-key"] !== undefined);
}

function isHarmfulLate(request: WrittenRequest): boolean {
  return request.isHarmfulLate ?? (request.method === "PUT" || request.method === "DELETE");
}

/** Seconds or a date (RFC 9110 §10.2.3), as ms from now; 0 when it says neither. */
function retryAfterMs(headers: ResponseHead["headers"]): number {
  const text = headers.get("retry-after") ?? "";
  return Math.max(0, /^\d+$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - Date.now()) ||
    0;
}

/** The platform's timer as a {@link Wait}. */
export function waitMs(ms: number, signal?: AbortSignal): Promise<void> {
  let timer: ReturnType<typeof setTimeout>;
  return unlessAborted(new Promise<void>((resolve) => timer = setTimeout(resolve, ms)), signal)
    .finally(() => clearTimeout(timer));
}
