/**
 * Requester: one request of the API, repeated until it is answered, where a repetition can do no harm.
 *
 * Intuition: 429 and 503 say that nothing was accepted, so anybody may ask again. When no answer came, and after a
 * 504, nobody knows: only what means the same the second time is repeated. That is what HTTP calls idempotent, and
 * whatever carries an Idempotency-Key.
 *
 * Invariants: client.R1. A request that is not repeatable is sent again only when nothing was accepted. client.R2. All
 * repetitions of one call carry the same body and the same Idempotency-Key. client.R3. A `Retry-After` is a lower bound
 * of the wait. client.R4. A change that may have been accepted never ends with a 429 or 503, which say that it wasn't.
 *
 * Source: RFC 9110 §9.2.2, §10.2.3; exponential backoff with full jitter.
 * @module
 */
import {
  problemOf,
  RefusedError,
  unknownOutcome,
  UnreachableError,
  UnsendableError,
} from "./failures.ts";
import { readJson, writeJson } from "./json_text.ts";

/** Attempts of one call, the first included. */
const ATTEMPTS_DEFAULT = 6;
/** The wait before the second attempt is up to this, ms; it doubles from there. */
const BACKOFF_BASE_MS = 200;
/** No wait of our own is longer, ms. */
const BACKOFF_MAX_MS = 10_000;
/** A longer `Retry-After` is not waited for, ms: the call is refused instead. */
const RETRY_AFTER_MAX_MS = 60_000;
/** An attempt without an answer is given up after this, ms: above the API's own deadlines. */
const ANSWER_MS_MAX = 30_000;

/** Resolves after `ms`; rejects with the signal's reason when it aborts. */
export type Wait = (ms: number, signal?: AbortSignal) => Promise<void>;

/** Where and how requests are sent. */
export interface RequesterOptions {
  /** The API's address, as in `http://127.0.0.1:8080`. */
  readonly url: string;
  /** The API key, sent as `Authorization: Bearer`. */
  readonly key?: string | undefined;
  /** Default: the platform's. */
  readonly fetch?: typeof fetch;
  /** Attempts of one call, from 1 (no repetition) on. */
  readonly attempts?: number;
  /**
   * Whole numbers beyond ±(2^53 - 1) come as BigInt instead of rounded. Jobs that were submitted with a BigInt are
   * always read so.
   */
  readonly bigint?: boolean;
  /** How time passes between attempts; tests give their own. */
  readonly wait?: Wait;
  /** From 0 up to 1, exclusively; for the jitter. */
  readonly random?: () => number;
}

/** One request. */
export interface ApiRequest extends WrittenRequest {
  readonly json?: unknown;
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
  readonly signal?: AbortSignal | undefined;
  /** Default: as the client reads. */
  readonly bigint?: boolean | undefined;
}

/** An answer that is no refusal. */
export interface ApiAnswer<Body> {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Body;
  /** An earlier attempt of the same call got no answer: it may have done what this one was asked for. */
  readonly doubtful: boolean;
}

/** Sends requests. */
export class Requester {
  readonly #fetch: typeof fetch;
  readonly #attempts: number;
  readonly #random: () => number;
  // Private at run time too: whoever prints a job prints what it holds.
  readonly #options: RequesterOptions;
  readonly wait: Wait;

  constructor(options: RequesterOptions) {
    this.#options = options;
    // Browsers refuse a fetch that is called as somebody's method.
    this.#fetch = options.fetch ?? ((input, init) => globalThis.fetch(input, init));
    this.#attempts = Math.max(1, options.attempts ?? ATTEMPTS_DEFAULT);
    this.#random = options.random ?? Math.random;
    this.wait = options.wait ?? waitMs;
  }

  /** Attempts of one call. */
  get attempts(): number {
    return this.#attempts;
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
  async send<Body>({ json, ...asked }: ApiRequest): Promise<ApiAnswer<Body>> {
    // Once for all attempts (client.R2).
    const request = json === undefined ? asked : { ...asked, text: writeJson(json) };
    let doubtful = false;
    for (let attempt = 1;; attempt++) {
      const outcome: Outcome<Body> = await this.#once<Body>(request, doubtful);
      if (outcome.kind === "answer") return outcome.answer;
      const last = attempt >= this.#attempts || outcome.afterMs > RETRY_AFTER_MAX_MS;
      if (last || !(outcome.untouched || isRepeatable(request))) { // (client.R1)
        const error = doubtful && outcome.untouched && outcome.error instanceof RefusedError
          ? new RefusedError(unknownOutcome(outcome.error.status), true) // (client.R4)
          : outcome.error;
        error.idempotencyKey = request.headers?.["idempotency-key"];
        throw error;
      }
      // A read changes nothing, so nothing about it is in doubt.
      doubtful ||= !outcome.untouched && (request.method ?? "GET") !== "GET";
      await this.wait(Math.max(outcome.afterMs, this.backoffMs(attempt)), request.signal); // (client.R3)
    }
  }

  /** One attempt, unread. `bounded`: given up without an answer in time; a stream has no such bound. */
  async open(
    request: WrittenRequest,
    { bounded }: { readonly bounded: boolean },
  ): Promise<Response> {
    const { method = "GET", path, text, signal } = request;
    const bounds = [signal, bounded ? AbortSignal.timeout(ANSWER_MS_MAX) : undefined]
      .filter((bound) => bound !== undefined);
    const { url, key } = this.#options;
    const headers = {
      ...(text !== undefined && { "content-type": "application/json" }),
      ...(key != null && { authorization: `Bearer ${key}` }),
      ...request.headers,
    };
    checkHeaders(headers);
    if (this.#options.fetch === undefined) checkAddress(url);
    return await this.#fetch(addressOf(url, path), {
      method,
      headers,
      ...(text !== undefined && { body: text }),
      ...(bounds.length > 0 && { signal: AbortSignal.any(bounds) }),
    });
  }

  /** The API's address. */
  get url(): string {
    return this.#options.url;
  }

  /** How long to wait after the `attempt`th failure, ms. */
  backoffMs(attempt: number): number {
    return this.#random() * Math.min(BACKOFF_MAX_MS, BACKOFF_BASE_MS * 2 ** (attempt - 1));
  }

  async #once<Body>(request: WrittenRequest, doubtful: boolean): Promise<Outcome<Body>> {
    let response: Response;
    let text: string;
    try {
      response = await this.open(request, { bounded: true });
      text = await response.text();
    } catch (error) {
      request.signal?.throwIfAborted();
      if (error instanceof UnsendableError) throw error;
      const unreachable = new UnreachableError(this.#options.url, error);
      return { kind: "failure", error: unreachable, untouched: false, afterMs: 0 };
    }
    const { status, headers } = response;
    if (response.ok) {
      const bigint = request.bigint ?? this.#options.bigint ?? false;
      const body = (text === "" ? null : readJson(text, bigint)) as Body;
      return { kind: "answer", answer: { status, headers, body, doubtful } };
    }
    const error = new RefusedError(problemOf(response, text), doubtful);
    const untouched = status === 429 || status === 503;
    if (!untouched && status !== 502 && status !== 504) throw error;
    return { kind: "failure", error, untouched, afterMs: retryAfterMs(headers) };
  }
}

/**
 * Where `path` is on the node at `url`, which may be below a path of its own. A slash within an id goes as a comma: proxies
 * decode or refuse `%2F`.
 */
export function addressOf(url: string, path: string): string {
  const [place = "", ...query] = path.split("?");
  return url.replace(/\/+$/, "") + [place.replaceAll("%2F", ","), ...query].join("?");
}

/** What became of one attempt. */
type Outcome<Body> =
  | { readonly kind: "answer"; readonly answer: ApiAnswer<Body> }
  | {
    readonly kind: "failure";
    readonly error: RefusedError | UnreachableError;
    /** Nothing was accepted. */
    readonly untouched: boolean;
    readonly afterMs: number;
  };

/** A page's script may name the API relative to its own address. */
function checkAddress(url: string): void {
  const base = globalThis.location?.href;
  const isHttp = URL.canParse(url, base) && /^https?:$/.test(new URL(url, base).protocol);
  if (!isHttp) throw new UnsendableError("the url does not begin with http:// or https://");
}

/** Platforms quote what a header cannot hold, and so would show the key. */
function checkHeaders(headers: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(headers)) {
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

/** Seconds or a date (RFC 9110 §10.2.3), as ms from now; 0 when it says neither. */
function retryAfterMs(headers: Headers): number {
  const text = headers.get("retry-after");
  if (text === null) return 0;
  const ms = /^[0-9]+$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - Date.now();
  return Number.isFinite(ms) ? Math.max(0, ms) : 0;
}

/** The platform's timer as a {@link Wait}. */
export function waitMs(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const giveUp = () => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", giveUp);
      resolve();
    }, ms);
    signal?.addEventListener("abort", giveUp, { once: true });
  });
}
