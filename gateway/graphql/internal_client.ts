/**
 * InternalClient: where GraphQL's fields ask the HTTP API, as the one who sent the document.
 *
 * Invariants: graphql.K1. Every ask passes the guard with the caller's own credentials: scopes, namespaces and rates
 * hold, and writes are written down, as if each had been sent by itself. graphql.K2. At most {@link
 * CONCURRENT_REQUESTS_MAX} asks of one document are under way. graphql.K3. A document keeps at most
 * `GRAPHQL_READ_BYTES_MAX` of what it has read; once that is reached, its other fields ask nothing. graphql.K4. What it
 * keeps counts towards the memory budget. A read for which there is no room is dropped, waits, and is done again,
 * but counts once towards the rate.
 * @module
 */
import { parseExact } from "../../runtime/json/numbers.ts";
import { pacedJson, parseInPieces } from "../../runtime/json/paced_driver.ts";
import type { Pacer } from "../../runtime/pacer.ts";
import { scanJson } from "../../runtime/json/scan.ts";
import { type Claim, SMALL_BYTES } from "../../runtime/memory/budget.ts";
import { NO_MEMORY } from "../http/request_memory.ts";
import { GATEWAY_LIMITS, GRAPHQL_READ_BYTES_MAX, MEMORY_WAIT_MS } from "../limits.ts";
import { documentError } from "./query_complexity.ts";
import type { RestRequest, RestResponse } from "./rest_fields.ts";
import { GraphQLError } from "./deps.ts";

/** Asks of one document under way: a page's nested fields would be hundreds, and each may read a page. */
const CONCURRENT_REQUESTS_MAX = 4;
/** The memory of a parsed value beside its text, bytes. */
const VALUE_BYTES = 32;

/** Answers a request as if it had come over the caller's connection. */
export type Dispatch = (
  request: Request,
  how: { readonly isRepeated: boolean },
) => Response | Promise<Response>;

/** What a document is executed with. */
export interface DocumentMeans {
  readonly dispatch: Dispatch;
  /** For what it reads. */
  readonly claim: Claim;
  readonly pacer: Pacer;
}

/** What of the document's request goes with each ask. */
const FORWARDED_HEADERS = [
  ...["authorization", "x-api-key", "cookie", "sec-fetch-site"],
  ...["traceparent", "user-agent", "x-forwarded-for"],
];

/** Asks for one document. */
export class InternalClient {
  readonly #headers: Readonly<Record<string, string>>;
  readonly #origin: string;
  readonly #waiting: (() => void)[] = [];
  #underWay = 0;
  #readBytes = 0;
  #hasEnded = false;

  constructor(private readonly means: DocumentMeans, document: Request) {
    this.#origin = new URL(document.url).origin;
    this.#headers = Object.fromEntries(
      FORWARDED_HEADERS.flatMap((name) => {
        const value = document.headers.get(name);
        return value === null ? [] : [[name, value]];
      }),
    );
  }

  /**
   * The answer; null for a 404 if `orNull`. Rejects with a `GraphQLError` that carries the refusal. (graphql.K1,
   * graphql.K2)
   */
  async request(
    ask: RestRequest,
    { orNull = false }: { readonly orNull?: boolean } = {},
  ): Promise<RestResponse | null> {
    await this.#acquireSlot();
    try {
      const { claim, pacer } = this.means;
      for (let reserved = 0;;) {
        const read = await this.#read(ask, { orNull, reserved });
        if (read === null) return null;
        if (typeof read === "string") {
          return await parseInPieces(read, { parse: parseExact, pacer }) as RestResponse;
        }
        if (!await claim.grow(read, MEMORY_WAIT_MS)) { // (graphql.K4)
          throw refused(JSON.stringify(NO_MEMORY.document("/graphql")));
        }
        reserved += read;
      }
    } finally {
      this.#underWay--;
      this.#waiting.shift()?.();
    }
  }

  /** A stream of server-sent events; rejects as `ask` does. */
  async open(path: string): Promise<ReadableStream<Uint8Array>> {
    const response = await this.#send({ method: "GET", path });
    if (!response.ok || response.body === null) throw refused(await response.text());
    return response.body;
  }

  /** The document is answered or given up, so fields that are still under way keep nothing. Streams go on. */
  end(): void {
    this.#hasEnded = true;
  }

  /** The answer's text, or the bytes that it lacks beyond those that are `reserved` for it. */
  async #read(
    ask: RestRequest,
    { orNull, reserved }: { readonly orNull: boolean; readonly reserved: number },
  ): Promise<string | number | null> {
    this.#checkReadBytes();
    const response = await this.#send(ask, { isRepeated: reserved > 0 });
    const text = await response.text();
    if (this.#hasEnded || response.status === 404 && orNull) return null;
    if (!response.ok) throw refused(text);
    if (response.status === 204) {
      throw documentError("its record could not be read, and was deleted");
    }
    const { claim } = this.means;
    const bytes = text.length + scanJson(text).values * VALUE_BYTES;
    const lacking = this.#readBytes + bytes > SMALL_BYTES ? bytes - reserved : 0;
    if (lacking > 0 && claim.grow(lacking, 0) !== true) {
      if (ask.method === "GET") return lacking;
      // A change that was made is always reported.
      claim.force(claim.bytes + lacking);
    }
    this.#readBytes += bytes;
    if (ask.method === "GET") this.#checkReadBytes();
    return text;
  }

  #checkReadBytes(): void { // (graphql.K3)
    if (this.#readBytes <= GRAPHQL_READ_BYTES_MAX) return;
    throw documentError(
      `the document reads more than ${
        GRAPHQL_READ_BYTES_MAX / 2 ** 20
      } MiB: use a smaller limit, or fewer lists`,
    );
  }

  async #acquireSlot(): Promise<void> {
    while (this.#underWay >= CONCURRENT_REQUESTS_MAX) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    this.#underWay++;
  }

  async #send(
    { method, path, body, idempotencyKey }: RestRequest,
    how = { isRepeated: false },
  ): Promise<Response> {
    const { pacer } = this.means;
    const bytesMax = GATEWAY_LIMITS.bulkBytesMax;
    await pacer.pause();
    // A variable may be used many times.
    const text = body === undefined ? null : await pacedJson(body, { pacer, bytesMax });
    if (text === undefined) {
      throw documentError(
        `the arguments take more than ${bytesMax / 2 ** 20} MiB: send fewer jobs at once`,
      );
    }
    return await this.means.dispatch(
      new Request(new URL(path, this.#origin), {
        method,
        headers: {
          ...this.#headers,
          ...(body !== undefined && { "content-type": "application/json" }),
          ...(idempotencyKey !== undefined && { "idempotency-key": idempotencyKey }),
        },
        body: text,
      }),
      how,
    );
  }
}

/** The problem document as GraphQL tells errors. */
function refused(text: string): GraphQLError {
  const { type, title, status, detail, errors } = JSON.parse(text);
  return new GraphQLError(`${title}: ${detail}`, {
    extensions: {
      code: String(type).replace("urn:orrery:problem:", ""),
      status,
      ...(errors !== undefined && { errors }),
    },
  });
}
