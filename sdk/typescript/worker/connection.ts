/**
 * Connection: sends `POST /work` over connections that stay open, and moves on to the next address after a failure.
 * It sends the worker's declaration only until it has a digest for it.
 *
 * Each move begins a new turn, with new connections: behind a single address, these may lead to another node.
 *
 * It uses `node:http`: `fetch` takes several times as much processor time and memory.
 * @module
 */
import { Buffer } from "node:buffer";
import * as http from "node:http";
import * as https from "node:https";
import { checkServerIdentity } from "node:tls";
import { urlToHttpOptions } from "node:url";
import { retryAfterMs } from "../../../actors/job/retry_after.ts";
import { certificateAdvice } from "../../../runtime/certificate_advice.ts";
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import {
  detailOf,
  type ProblemDocument,
  RefusedError,
  UnreachableError,
} from "../client/failures.ts";
import { CLOCK } from "./clock.ts";
import type { Answer, Verdict } from "./protocol.ts";
import { busyMs, SlowRequests } from "./slow_requests.ts";
import { untraced } from "./spans.ts";
import { Streaming } from "./streaming.ts";
import { TimeLimits } from "./time_limits.ts";

const LINE_BREAK = 10;
/** A node sends spaces while it prepares a large answer. The time limit begins anew with each. */
const SPACE = 32;
/** A request or an answer of more bytes is large. The time limit begins anew with each further piece of an answer. */
const SMALL_BYTES_MAX = 64 * 1024;
/** The problem of a node that sends its workers away. It has applied nothing. */
const NOT_READY = "urn:orrery:problem:not-ready";
/** So many requests in a row are repeated at once after that. */
const DETOURS_MAX = 5;
/** A longer `Retry-After` is cut to this, so that the worker notices when its key's rate is raised, ms. */
const RETRY_AFTER_MS_MAX = 60_000;
const PROBE_MS = 4_000;
/** A timer that is so late shows that this thread was blocked, and couldn't read the answer, ms. */
const BLOCKED_MS = 250;

/** Where requests go and who sends them; plain data, because the heartbeat thread gets a copy. */
export interface Endpoint {
  readonly urls: readonly string[];
  readonly key: string | undefined;
  /** Shared by both threads. It counts through the addresses, and only grows. */
  readonly turn: BigInt64Array<SharedArrayBuffer>;
  readonly id: string;
  /** JSON text. */
  readonly declaration: string;
}

/** It begins at a random address, so that a fleet with one list spreads over the nodes. */
export function endpointOf(
  { urls, key }: Pick<Endpoint, "urls" | "key">,
  worker: { readonly id: string },
): Endpoint {
  const turn = new BigInt64Array(new SharedArrayBuffer(8));
  turn[0] = BigInt(Math.floor(Math.random() * urls.length));
  return { urls, key, turn, id: worker.id, declaration: JSON.stringify(worker) };
}

/** A 429. Nothing of the request was applied, so its poll has lost no attempts. */
export class RateLimitedError extends RefusedError {
  /** `pauseMs`: how long the worker must send no poll. */
  constructor(problem: ProblemDocument, readonly pauseMs: number) {
    super(problem);
  }
}

/** A request under way. */
export interface Exchange {
  /** Rejects with a `RefusedError` or an `UnreachableError`. */
  readonly answer: Promise<Answer>;
  /** Gives the request up; `answer` rejects. */
  abort(): void;
}

interface SendOptions {
  /** The header `Kept-Histories`. */
  readonly kept?: string | undefined;
  /** Gets the verdicts that a node sends ahead. Only for requests whose poll may wait. */
  readonly onVerdicts?: ((verdicts: readonly Verdict[]) => void) | undefined;
  /** Called for each piece of a large answer. */
  readonly onTransfer?: (() => void) | undefined;
}

interface Target {
  readonly streaming: Streaming;
  readonly url: string;
  readonly request: typeof http.request;
  readonly options: http.RequestOptions & { readonly agent: http.Agent };
}

interface OpenRequest extends SendOptions {
  turn: number;
  /** Its failure moves nothing. */
  readonly isProbe: boolean;
  isLarge: boolean;
  readonly timeoutMs: number;
  readonly fields: string;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
  timer: ReturnType<typeof setTimeout> | undefined;
  outgoing: http.ClientRequest | undefined;
}

export class Connection {
  /** That of the latest answer. */
  digest: string | undefined;
  readonly limits = new TimeLimits();
  readonly #endpoint: Endpoint;
  #declaration: string;
  readonly #targets: readonly Target[];
  readonly #open: OpenRequest[] = [];
  readonly #onSilent: ((turn: number) => void) | undefined;
  /** The turn that the idle connections belong to. */
  #pooledTurn = -1;
  #silentTurn = -1;
  #detours = 0;
  readonly #slowRequests = new SlowRequests();

  /** `onSilent` gets a turn that is left because its node didn't answer. */
  constructor(endpoint: Endpoint, onSilent?: (turn: number) => void) {
    const { urls, key } = endpoint;
    const headers = {
      "content-type": "application/json",
      prefer: "early-verdicts",
      ...(key !== undefined && { authorization: `Bearer ${key}` }),
    };
    this.#targets = urls.map((url) => {
      const address = new URL(`${url.replace(/\/+$/, "")}/work`);
      const isSecure = address.protocol === "https:";
      const agent = isSecure
        ? new https.Agent({
          keepAlive: true,
          checkServerIdentity: serverCheck(checkServerIdentity),
        })
        : new http.Agent({ keepAlive: true });
      // Node copies the options several times for each request, so they have only what it needs.
      const { hostname, port, path, auth } = urlToHttpOptions(address);
      const options = { method: "POST", host: hostname, port, path, auth, agent, headers };
      const request = isSecure ? https.request : http.request;
      return { url, request, options, streaming: new Streaming() };
    });
    this.#endpoint = endpoint;
    this.#declaration = endpoint.declaration;
    this.#onSilent = onSilent;
  }

  /** Later requests have this declaration, which is JSON text. */
  declare(declaration: string): void {
    if (declaration === this.#declaration) return;
    this.#declaration = declaration;
    this.digest = undefined;
  }

  get addresses(): number {
    return this.#targets.length;
  }

  get turn(): number {
    return Number(Atomics.load(this.#endpoint.turn, 0));
  }

  /** Tells whether the address in use is known to pass verdicts on while a poll waits. */
  get streams(): boolean {
    return this.#targetOf(this.turn).streaming.works;
  }

  /** `fields`: the request's other fields as JSON text, each after a comma. */
  send(fields: string, timeoutMs: number, options?: SendOptions): Exchange {
    return this.#begin({ fields, timeoutMs }, options);
  }

  /** Tells whether the address of that turn answers a request with `worker` alone. */
  probe(turn: number): Promise<boolean> {
    return this.#begin({ fields: "", timeoutMs: PROBE_MS, probed: turn }).answer
      .then(() => true, () => false);
  }

  /** Does nothing if the turn `from` is over. */
  move({ from, to }: { readonly from: number; readonly to: number }): void {
    Atomics.compareExchange(this.#endpoint.turn, 0, BigInt(from), BigInt(to));
  }

  /** Gives up the requests that hang at a node which hasn't answered another one in that turn. */
  leave(turn: number): void {
    const nowMs = CLOCK.monotonicMs();
    if (turn > this.#silentTurn) this.limits.noteSilence(nowMs);
    this.#silentTurn = Math.max(this.#silentTurn, turn);
    this.#closeIdle();
    for (const open of [...this.#open]) {
      if (open.turn > turn || this.#targetOf(open.turn) !== this.#targetOf(turn)) continue;
      // Behind a single address, it may be at another node, or the only link may be slow.
      if (this.addresses === 1 && (open.isLarge || this.limits.isPatient(nowMs))) continue;
      this.#giveUp(open, new Error("it didn't answer another request, so this one was given up"));
    }
  }

  close(): void {
    for (const open of [...this.#open]) this.#giveUp(open, new Error("the worker has stopped"));
    for (const { options } of this.#targets) options.agent.destroy();
  }

  #targetOf(turn: number): Target {
    return this.#targets[turn % this.addresses]!;
  }

  /** `probed`: the turn of a probe. */
  #begin(
    { fields, timeoutMs, probed }: { fields: string; timeoutMs: number; probed?: number },
    { kept, onVerdicts, onTransfer }: SendOptions = {},
  ): Exchange {
    let open: OpenRequest;
    const answer = new Promise<Answer>((resolve, reject) => {
      open = {
        turn: probed ?? this.#enterTurn(),
        isProbe: probed !== undefined,
        isLarge: fields.length > SMALL_BYTES_MAX,
        timeoutMs,
        fields,
        kept,
        onVerdicts,
        onTransfer,
        resolve,
        reject,
        timer: undefined,
        outgoing: undefined,
      };
      this.#open.push(open);
      this.#post(open);
    });
    return { answer, abort: () => this.#giveUp(open, new Error("the request was given up")) };
  }

  /** The other thread may have begun the turn. */
  #enterTurn(): number {
    const { turn } = this;
    if (turn !== this.#pooledTurn) this.#closeIdle();
    return this.#pooledTurn = turn;
  }

  #closeIdle(): void {
    for (const { options } of this.#targets) {
      for (const socket of Object.values(options.agent.freeSockets).flat()) socket?.destroy();
    }
  }

  #startTimer(open: OpenRequest, nowMs: number): void {
    const timeOut = () =>
      this.#fail(open, new Error(`timed out after ${open.timeoutMs} ms`), { isTimeout: true });
    clearTimeout(open.timer);
    open.timer = setTimeout(() => {
      if (CLOCK.monotonicMs() - nowMs < open.timeoutMs + BLOCKED_MS) timeOut();
      else open.timer = setTimeout(timeOut, BLOCKED_MS);
    }, open.timeoutMs);
  }

  #post(open: OpenRequest): void {
    const { request, options, streaming } = this.#targetOf(open.turn);
    const { id } = this.#endpoint;
    const declaration = this.#declaration;
    const { digest } = this;
    const fail = (error: unknown) => open.outgoing === outgoing && this.#fail(open, error);
    const [sentAtMs, busyBeforeMs] = [CLOCK.monotonicMs(), busyMs()];
    this.#startTimer(open, sentAtMs);
    const outgoing: http.ClientRequest = open.outgoing = untraced(() => request(options));
    const slowRequest = this.#slowRequests.takeHeader();
    if (open.kept) outgoing.setHeader("kept-histories", open.kept);
    if (slowRequest) outgoing.setHeader("slow-request", slowRequest);
    outgoing.on("error", fail).on("response", (response) => {
      const { socket } = response;
      const parts: Buffer[] = [];
      let bytes = 0;
      let seeksLine = open.onVerdicts !== undefined && response.statusCode === 200;
      let firstLineMs = Infinity;
      response.on("data", (part: Buffer) => {
        parts.push(part);
        bytes += part.length;
        if (bytes > SMALL_BYTES_MAX) this.#transferring(open);
        else if (part.at(-1) === SPACE && this.#open.includes(open)) {
          this.#startTimer(open, CLOCK.monotonicMs());
        }
        if (!seeksLine || !part.includes(LINE_BREAK)) return;
        seeksLine = false;
        const verdicts = earlyVerdicts(joined(parts));
        if (verdicts === undefined || !this.#open.includes(open)) return;
        firstLineMs = CLOCK.monotonicMs() - sentAtMs;
        open.onVerdicts?.(verdicts);
      }).on("error", fail).on("end", () => {
        if (!this.#open.includes(open)) return;
        try {
          // The node doesn't know the digest, or is too old to read one. It has applied nothing.
          if (response.statusCode === 400 && digest !== undefined) {
            this.digest = undefined;
            return this.#post(open);
          }
          if (response.statusCode === 503) socket.destroy();
          const answer = answerOf(response, joined(parts).toString());
          const nowMs = CLOCK.monotonicMs();
          if (open.onVerdicts !== undefined) streaming.note(firstLineMs, answer.waitedMs, nowMs);
          if (declaration === this.#declaration) this.digest = answer.declaration;
          if (!open.isProbe) this.limits.advisedWaitMs = answer.pollWaitMs;
          if (!open.isLarge) this.limits.noteSmallAnswer(nowMs - sentAtMs, nowMs);
          this.#detours = 0;
          if (this.#wantsNewWay(open, answer, nowMs - sentAtMs - (busyMs() - busyBeforeMs))) {
            socket.destroy();
            this.move({ from: open.turn, to: open.turn + 1 });
          }
          this.#end(open);
          open.resolve(answer);
        } catch (error) {
          fail(error);
        }
      });
    });
    const worker = digest === undefined ? declaration : JSON.stringify({ id, declaration: digest });
    // Sentry may see a request only when its headers are written.
    untraced(() => outgoing.end(`{"worker":${worker}${open.fields}}`));
  }

  #wantsNewWay(open: OpenRequest, { instance, waitedMs }: Answer, tookMs: number): boolean {
    if (instance === undefined || open.isLarge) return false;
    return this.#slowRequests.note(instance, tookMs - waitedMs) && this.addresses === 1;
  }

  #transferring(open: OpenRequest): void {
    if (!this.#open.includes(open)) return;
    open.isLarge = true;
    this.#startTimer(open, CLOCK.monotonicMs());
    open.onTransfer?.();
  }

  #fail(open: OpenRequest, error: unknown, { isTimeout = false } = {}): void {
    if (!this.#open.includes(open)) return;
    if (open.isProbe) return this.#giveUp(open, error);
    if (error instanceof RefusedError) return this.#refused(open, error);
    const { turn } = open;
    this.move({ from: turn, to: turn + 1 });
    this.#giveUp(open, causeOf(error));
    // A load balancer may close one connection while the others work.
    if (this.addresses === 1 && !isTimeout) return;
    this.leave(turn);
    this.#onSilent?.(turn);
  }

  #refused(open: OpenRequest, error: RefusedError): void {
    const { turn } = open;
    if (this.addresses > 1 || error.status === 503) this.move({ from: turn, to: turn + 1 });
    if (error.problem.type === NOT_READY && this.#detours++ < DETOURS_MAX) {
      open.turn = this.#enterTurn();
      return this.#post(open);
    }
    this.#end(open);
    open.reject(error);
  }

  #giveUp(open: OpenRequest, cause: unknown): void {
    if (!this.#open.includes(open)) return;
    this.#end(open);
    open.reject(new UnreachableError(this.#targetOf(open.turn).url, cause));
    open.outgoing?.destroy();
  }

  #end(open: OpenRequest): void {
    this.#open.splice(this.#open.indexOf(open), 1);
    clearTimeout(open.timer);
  }
}

/** When all addresses of a host refuse, Node's error has a code but no message. */
function causeOf(error: unknown): unknown {
  const advice = certificateAdvice(error, "NODE_EXTRA_CA_CERTS");
  if (advice) return new Error(`${(error as Error).message}; ${advice}`, { cause: error });
  return error instanceof AggregateError && error.message === "" ? error.errors[0] : error;
}

function joined(parts: readonly Buffer[]): Buffer {
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
}

/** Reads a first line of the form `{"verdicts":[…],`. */
function earlyVerdicts(body: Buffer): readonly Verdict[] | undefined {
  const line = body.toString("utf8", 0, body.indexOf(LINE_BREAK));
  return line.endsWith("],") ? parsed(`${line.slice(0, -1)}}`)?.verdicts : undefined;
}

function answerOf(response: http.IncomingMessage, text: string): Answer {
  const { statusCode = 0, statusMessage } = response;
  const body = parsed(text);
  if (statusCode !== 200) {
    const isProblem = typeof body?.type === "string";
    const title = statusMessage || "Refused";
    const detail = detailOf(statusCode, response.headers.location ?? null, text);
    const made = { type: "about:blank", title, status: statusCode, detail };
    const problem = isProblem ? body as ProblemDocument : made;
    if (statusCode !== 429) throw new RefusedError(problem);
    const askedMs = retryAfterMs(response.headers["retry-after"], CLOCK.wallMs());
    throw new RateLimitedError(problem, Math.min(askedMs, RETRY_AFTER_MS_MAX));
  }
  if (Array.isArray(body?.attempts) && Array.isArray(body.verdicts)) return body as Answer;
  throw new Error("the answer is not Orrery's; check the url");
}

function parsed(text: string): Partial<Answer> & { type?: unknown } | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
