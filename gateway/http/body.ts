/**
 * Body: reads request bodies within bounds of size and time.
 *
 * Intuition: a declared length is checked before a byte is read, and the server holds the client to
 * it, so the fast path may read all at once. A body of unknown length is counted as it comes. Unless a body is small,
 * it stays in the network until there is room for it in the memory budget.
 *
 * Invariants: http.Y1. No more than the allowed bytes are held (plus one chunk). http.Y2. Reading ends within the
 * time limit, with a problem if need be. http.Y3. Nothing here throws or rejects.
 * Not here: parsing (json_body.ts).
 * @module
 */
import { Buffer } from "node:buffer";
import type { Clock } from "../../runtime/clock.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import { VALUE_SETTING } from "../../actors/job/value_limit.ts";
import type { Deadlines } from "./deadlines.ts";
import { type JsonOptions, parseBody, type Parsed } from "./json_body.ts";
import { Problem } from "./problem.ts";
import { NO_MEMORY, type RequestMemory } from "./request_memory.ts";

/** What JSON is called. */
export const JSON_TYPES: readonly string[] = ["application/json"];

const TOO_SLOW = new Problem("too-slow", "the whole body must arrive within the time limit");
const BROKEN = new Problem("body-broken", "the body ended before its announced length");
/** What a read gives for a request whose body is absent or empty. */
export const MISSING = new Problem("not-json", "a JSON body is required", {
  errors: [{ path: "", message: "a body is required" }],
});

/** Checks that the content type is one of `allowed`, without its parameters. */
export function mediaType(headers: Headers, allowed: readonly string[]): string | Problem {
  const encoding = headers.get("content-encoding");
  if (encoding !== null && encoding.toLowerCase() !== "identity") {
    return new Problem("wrong-media-type", "send the body without content-encoding", {
      errors: [{ path: "Content-Encoding", message: "must be absent" }],
    });
  }
  const header = headers.get("content-type") ?? "";
  // The common spelling first: it spares the splitting.
  if (allowed[0] === header) return header;
  const [type = "", ...parameters] = header.toLowerCase().split(";").map((part) => part.trim());
  const charset = parameters.find((part) => part.startsWith("charset="))?.slice(8)
    .replaceAll('"', "");
  if (allowed.includes(type) && (charset === undefined || charset === "utf-8")) return type;
  return new Problem("wrong-media-type", `send ${allowed.join(" or ")} in UTF-8`, {
    errors: [{ path: "Content-Type", message: `must be ${allowed.join(" or ")}` }],
  });
}

/** A request whose body is to be read. */
export interface BodySource {
  readonly raw: Request;
  readonly memory: RequestMemory;
}

interface JsonBodyOptions extends JsonOptions {
  readonly bytesMax: number;
  /** `bytesMax` follows from the limit of payloads. */
  readonly hasPayload?: boolean | undefined;
}

/** Reads bodies; shared by all requests of a gateway. A small body takes no async call: this is the hot path. */
export class BodyReader {
  constructor(private readonly deadlines: Deadlines, private readonly clock: Clock) {}

  /** The whole body (http.Y1, http.Y2, http.Y3). */
  bytes(request: BodySource, bytesMax: number): Promise<Uint8Array | Problem> {
    const { raw, memory } = request;
    const declared = raw.headers.get("content-length");
    // Without touching `raw.body` where it can be helped: that would set up a stream.
    if (declared === null) return this.#undeclared(request, bytesMax);
    if (Number(declared) > bytesMax) return Promise.resolve(tooLarge(bytesMax));
    const room = memory.roomForBody(Number(declared));
    return room === true ? this.#timed(raw.bytes(), bytesMax) : this.#withRoom(raw, room, bytesMax);
  }

  async #withRoom(
    raw: Request,
    room: boolean | Promise<boolean>,
    bytesMax: number,
  ): Promise<Uint8Array | Problem> {
    // The server throws here if the client has left meanwhile.
    const read = async () => await raw.bytes();
    return await room ? await this.#timed(read(), bytesMax) : NO_MEMORY;
  }

  /** Once a body of unknown length is no longer small, it needs room for the largest. */
  async #undeclared({ raw, memory }: BodySource, bytesMax: number): Promise<Uint8Array | Problem> {
    const reader = raw.body?.getReader();
    if (reader === undefined) return MISSING;
    const small = Math.min(SMALL_BYTES, bytesMax);
    const start = await this.#timed(readBeyond(reader, { bytes: small }), bytesMax);
    let whole = start;
    if (!(start instanceof Problem) && start.length > SMALL_BYTES) {
      whole = await memory.roomForBody(bytesMax)
        ? await this.#timed(readBeyond(reader, { bytes: bytesMax, start }), bytesMax)
        : NO_MEMORY;
      if (!(whole instanceof Problem)) memory.body.resize(whole.length);
    }
    if (whole instanceof Problem) reader.cancel().catch(() => {});
    return whole;
  }

  #timed(reading: Promise<Uint8Array>, bytesMax: number): Promise<Uint8Array | Problem> {
    return new Promise((resolve) => {
      const done = this.deadlines.watch(() => resolve(TOO_SLOW));
      reading.then((bytes) => {
        done();
        resolve(measured(bytes, bytesMax));
      }, () => {
        done();
        resolve(BROKEN);
      });
    });
  }

  /** The whole body as JSON. */
  json(request: BodySource, options: JsonBodyOptions): Promise<Parsed> {
    const { bytesMax, hasPayload } = options;
    return this.bytes(request, bytesMax).then((bytes) => {
      if (!(bytes instanceof Problem)) return parseBody(bytes, request.memory, options, this.clock);
      const declared = request.raw.headers.get("content-length");
      return hasPayload && bytes.kind === "too-large" ? tooLarge(bytesMax, { declared }) : bytes;
    });
  }

  /** The value of a body that must be called JSON. `optional`: no body at all is `undefined`. */
  typedJson(
    request: BodySource,
    options: JsonBodyOptions & { readonly optional?: boolean | undefined },
  ): Promise<Parsed> {
    const { headers } = request.raw;
    const type = mediaType(headers, JSON_TYPES);
    if (type instanceof Problem && !(options.optional && !headers.has("content-type"))) {
      return Promise.resolve(type);
    }
    const reading = this.json(request, options);
    if (!options.optional) return reading;
    return reading.then((body) =>
      body === MISSING ? { value: undefined } : type instanceof Problem ? type : body
    );
  }
}

/** The server holds clients to the length they declare; callers in this process may not (http.Y1). */
function measured(bytes: Uint8Array, bytesMax: number): Uint8Array | Problem {
  if (bytes.length > bytesMax) return tooLarge(bytesMax);
  return bytes.length === 0 ? MISSING : bytes;
}

/** `withPayload`: it is probably the payload that is too large. */
function tooLarge(bytesMax: number, withPayload?: { readonly declared: string | null }): Problem {
  const size = withPayload?.declared ? `, but has ${Number(withPayload.declared)}` : "";
  const advice = withPayload ? `${size}; ${VALUE_SETTING} limits a payload` : "";
  const message = `must be at most ${bytesMax} bytes${advice}`;
  return new Problem("too-large", `the body ${message}`, { errors: [{ path: "", message }] });
}

/** Reads on after `start`, to the end or until there are more than `bytes`. Rejects when the body breaks off. */
async function readBeyond(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  { bytes, start }: { bytes: number; start?: Uint8Array },
): Promise<Uint8Array> {
  const chunks = start === undefined ? [] : [start];
  let total = start?.length ?? 0;
  while (total <= bytes) {
    const { done, value } = await reader.read();
    if (done) break;
    total += value.length;
    chunks.push(value);
  }
  return Buffer.concat(chunks);
}
