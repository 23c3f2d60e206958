/**
 * Connection: sends `POST /work` over connections that stay open, and moves on to the next address after a failure.
 * It sends the worker's declaration only until it has a digest for it.
 *
 * It uses `node:http`: `fetch` takes several times as much processor time and memory.
 * @module
 */
import { Buffer } from "node:buffer";
import * as http from "node:http";
import * as https from "node:https";
import { checkServerIdentity } from "node:tls";
import { urlToHttpOptions } from "node:url";
import { behavesAs } from "../../../runtime/compat_driver.ts";
import { certificateAdvice } from "../../../runtime/certificate_advice.ts";
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import { type ProblemDocument, RefusedError, UnreachableError } from "../client/failures.ts";
import { CLOCK } from "./clock.ts";
import type { Answer, Verdict } from "./protocol.ts";
import { untraced } from "./spans.ts";
import { Streaming } from "./streaming.ts";

const LINE_BREAK = 10;
/** An answer of more bytes is large: its time limit begins anew with each further piece. */
const SMALL_BYTES_MAX = 64 * 1024;

/** Where requests go and who sends them; plain data, because the heartbeat thread gets a copy. */
export interface Endpoint {
  readonly urls: readonly string[];
  readonly key: string | undefined;
  /** Shared by both threads. The index of the address in use. */
  readonly current: Int32Array<SharedArrayBuffer>;
  readonly id: string;
  /** JSON text. */
  readonly declaration: string;
}

/** It begins at a random address, so that a fleet with one list spreads over the nodes. */
export function endpointOf(
  { urls, key }: Pick<Endpoint, "urls" | "key">,
  worker: { readonly id: string },
): Endpoint {
  const current = new Int32Array(new SharedArrayBuffer(4));
  if (!behavesAs("0.4")) current[0] = Math.floor(Math.random() * urls.length);
  return { urls, key, current, id: worker.id, declaration: JSON.stringify(worker) };
}

/** A request under way. */
export interface Exchange {
  /** Rejects with a `RefusedError` or an `UnreachableError`. */
  readonly answer: Promise<Answer>;
  /** Gives the request up; `answer` rejects. */
  abort(): void;
}

interface Listeners {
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

interface OpenRequest extends Listeners {
  /** The index of its address. */
  readonly at: number;
  readonly fields: string;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
  readonly startTimer: () => ReturnType<typeof setTimeout>;
  timer: ReturnType<typeof setTimeout>;
  outgoing: http.ClientRequest | undefined;
}

export class Connection {
  /** That of the latest answer. */
  digest: string | undefined;
  readonly #endpoint: Endpoint;
  #declaration: string;
  readonly #targets: readonly Target[];
  readonly #open: OpenRequest[] = [];
  readonly #onSilent: ((at: number) => void) | undefined;

  /** `onSilent` gets the index of an address that is left because it didn't answer. */
  constructor(endpoint: Endpoint, onSilent?: (at: number) => void) {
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

  /** Tells whether the address in use is known to pass verdicts on while a poll waits. */
  get streams(): boolean {
    return this.#targets[Atomics.load(this.#endpoint.current, 0)]!.streaming.works;
  }

  /** `fields`: the request's other fields as JSON text, each after a comma. */
  send(fields: string, timeoutMs: number, { onVerdicts, onTransfer }: Listeners = {}): Exchange {
    const at = Atomics.load(this.#endpoint.current, 0);
    let open: OpenRequest;
    const answer = new Promise<Answer>((resolve, reject) => {
      const timeOut = () => this.#fail(open, new Error(`timed out after ${timeoutMs} ms`));
      const startTimer = () => setTimeout(timeOut, timeoutMs);
      const timer = startTimer();
      open = {
        at,
        fields,
        onVerdicts,
        onTransfer,
        resolve,
        reject,
        startTimer,
        timer,
        outgoing: undefined,
      };
      this.#open.push(open);
      this.#post(open);
    });
    return { answer, abort: () => this.#giveUp(open, new Error("the request was given up")) };
  }

  /** Gives up the requests that hang at an address which hasn't answered another one. */
  leave(at: number): void {
    for (const open of this.#open.filter((one) => one.at === at)) {
      this.#giveUp(open, new Error("it didn't answer another request, so this one was given up"));
    }
  }

  close(): void {
    for (const open of [...this.#open]) this.#giveUp(open, new Error("the worker has stopped"));
    for (const { options } of this.#targets) options.agent.destroy();
  }

  #post(open: OpenRequest): void {
    const { request, options, streaming } = this.#targets[open.at]!;
    const { id } = this.#endpoint;
    const declaration = this.#declaration;
    const { digest } = this;
    const fail = (error: unknown) => this.#fail(open, error);
    const sentAtMs = CLOCK.monotonicMs();
    const outgoing = open.outgoing = untraced(() => request(options));
    outgoing.on("error", fail).on("response", (response) => {
      const parts: Buffer[] = [];
      let bytes = 0;
      let seeksLine = open.onVerdicts !== undefined && response.statusCode === 200;
      let firstLineMs = Infinity;
      response.on("data", (part: Buffer) => {
        parts.push(part);
        bytes += part.length;
        if (bytes > SMALL_BYTES_MAX) this.#transferring(open);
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
          const answer = answerOf(response, joined(parts).toString());
          const nowMs = CLOCK.monotonicMs();
          if (open.onVerdicts !== undefined) streaming.note(firstLineMs, answer.waitedMs, nowMs);
          if (declaration === this.#declaration) this.digest = answer.declaration;
          this.#end(open);
          open.resolve(answer);
        } catch (error) {
          fail(error);
        }
      });
    });
    const worker = digest === undefined ? declaration : JSON.stringify({ id, declaration: digest });
    // In Node.js 20, Sentry sees a request only when its headers are written.
    untraced(() => outgoing.end(`{"worker":${worker}${open.fields}}`));
  }

  #transferring(open: OpenRequest): void {
    if (!this.#open.includes(open)) return;
    clearTimeout(open.timer);
    open.timer = open.startTimer();
    open.onTransfer?.();
  }

  #fail(open: OpenRequest, error: unknown): void {
    if (!this.#open.includes(open)) return;
    const { at } = open;
    const next = (at + 1) % this.#targets.length;
    Atomics.compareExchange(this.#endpoint.current, 0, at, next);
    if (error instanceof RefusedError) {
      this.#end(open);
      return open.reject(error);
    }
    this.#giveUp(open, causeOf(error));
    // A single address may be a load balancer's, with the other requests at other nodes.
    if (next === at) return;
    this.leave(at);
    this.#onSilent?.(at);
  }

  #giveUp(open: OpenRequest, cause: unknown): void {
    if (!this.#open.includes(open)) return;
    this.#end(open);
    open.reject(new UnreachableError(this.#targets[open.at]!.url, cause));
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

function answerOf({ statusCode = 0, statusMessage }: http.IncomingMessage, text: string): Answer {
  const body = parsed(text);
  if (statusCode !== 200) {
    const isProblem = typeof body?.type === "string";
    const title = statusMessage || "Refused";
    const made = { type: "about:blank", title, status: statusCode, detail: text.slice(0, 200) };
    throw new RefusedError(isProblem ? body as ProblemDocument : made);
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
