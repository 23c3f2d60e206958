/**
 * Connection: sends `POST /work` over connections that stay open, and moves on to the next address after a failure.
 *
 * It uses `node:http`: `fetch` takes several times as much processor time and memory.
 * @module
 */
import * as http from "node:http";
import * as https from "node:https";
import { checkServerIdentity } from "node:tls";
import { urlToHttpOptions } from "node:url";
import { certificateAdvice } from "../../../runtime/certificate_advice.ts";
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import { type ProblemDocument, RefusedError, UnreachableError } from "../client/failures.ts";
import type { Answer } from "./protocol.ts";

/** Where requests go and who sends them; plain data, because the heartbeat thread gets a copy. */
export interface Endpoint {
  readonly urls: readonly string[];
  readonly key: string | undefined;
  /** The `worker` field of every request, JSON text. */
  readonly worker: string;
}

/** A request under way. */
export interface Exchange {
  /** Rejects with a `RefusedError` or an `UnreachableError`. */
  readonly answer: Promise<Answer>;
  /** Gives the request up; `answer` rejects. */
  abort(): void;
}

interface Target {
  readonly url: string;
  readonly request: typeof http.request;
  readonly options: http.RequestOptions & { readonly agent: http.Agent };
}

export class Connection {
  readonly #targets: readonly Target[];
  readonly #worker: string;
  #current: number;

  constructor({ urls, key, worker }: Endpoint) {
    const headers = {
      "content-type": "application/json",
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
      return { url, request: isSecure ? https.request : http.request, options };
    });
    this.#worker = worker;
    this.#current = 0;
  }

  /** `fields`: the request's other fields as JSON text, each after a comma. */
  send(fields: string, timeoutMs: number): Exchange {
    const at = this.#current;
    const { url, request, options } = this.#targets[at]!;
    let abort = () => {};
    const answer = new Promise<Answer>((resolve, reject) => {
      let settled = false;
      const settle = () => {
        const isFirst = !settled;
        settled = true;
        clearTimeout(timer);
        return isFirst;
      };
      const fail = (error: unknown) => {
        if (!settle()) return;
        if (this.#current === at) this.#current = (at + 1) % this.#targets.length;
        reject(error instanceof RefusedError ? error : new UnreachableError(url, causeOf(error)));
      };
      const timer = setTimeout(() => {
        fail(new Error(`timed out after ${timeoutMs} ms`));
        outgoing.destroy();
      }, timeoutMs);
      const outgoing = request(options);
      outgoing.on("error", fail).on("response", (response) => {
        let text = "";
        response.setEncoding("utf8").on("data", (part) => text += part).on("error", fail);
        response.on("end", () => {
          try {
            const read = answerOf(response, text);
            if (settle()) resolve(read);
          } catch (error) {
            fail(error);
          }
        });
      });
      outgoing.end(`{"worker":${this.#worker}${fields}}`);
      abort = () => {
        if (!settle()) return;
        reject(new UnreachableError(url, new Error("the request was given up")));
        outgoing.destroy();
      };
    });
    return { answer, abort };
  }

  close(): void {
    for (const { options } of this.#targets) options.agent.destroy();
  }
}

/** When all addresses of a host refuse, Node's error has a code but no message. */
function causeOf(error: unknown): unknown {
  const advice = certificateAdvice(error, "NODE_EXTRA_CA_CERTS");
  if (advice) return new Error(`${(error as Error).message}; ${advice}`, { cause: error });
  return error instanceof AggregateError && error.message === "" ? error.errors[0] : error;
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
