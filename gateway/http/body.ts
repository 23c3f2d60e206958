/**
 * Body: reads request bodies within bounds of size and time.
 *
 * Intuition: a declared length is checked before a byte is read, and the server holds the client to
 * it, so the fast path may read all at once. A body of unknown length is counted as it comes. Unless a body is small,
 * it stays in the network until there is room for it in the memory budget.
 *
 * Invariants: http.Y1. No more than the allowed bytes are held (plus one chunk). http.Y2. Reading ends within the
 * time limit, with a problem if need be. http.Y3. Nothing here throws or rejects.
 * @module
 */
import { Buffer } from "node:buffer";
import type { Clock } from "../../runtime/clock.ts";
import {
  hasMoreCommas,
  JsonPart,
  parseWithLongParts,
  parseWithParts,
} from "../../runtime/json/part.ts";
import { parseInPieces } from "../../runtime/json/paced_driver.ts";
import { type JsonScan, scanJson } from "../../runtime/json/scan.ts";
import { assertJson } from "../../runtime/json/syntax.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import { Pacer } from "../../runtime/pacer.ts";
import { TOO_MANY_VALUES } from "../schemas/validate.ts";
import {
  CHECKED_VALUES_MAX,
  JSON_DEPTH_MAX,
  JSON_VALUES_MAX,
  PARSED_AT_ONCE_VALUES_MAX,
  VALUE_COUNTED_BYTES,
} from "../limits.ts";
import { VALUE_SETTING } from "../../actors/job/value_limit.ts";
import type { Deadlines } from "./deadlines.ts";
import { invalid, Problem } from "./problem.ts";
import { NO_MEMORY, type RequestMemory } from "./request_memory.ts";

/** What JSON is called. */
export const JSON_TYPES: readonly string[] = ["application/json"];

const DECODER = new TextDecoder();
/** Several times slower: only for text in which the other one may have replaced something. */
const STRICT_DECODER = new TextDecoder("utf-8", { fatal: true });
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

/** How a body is read as JSON. */
interface JsonOptions extends Reading {
  readonly bytesMax: number;
  /** `bytesMax` follows from the limit of payloads. */
  readonly hasPayload?: boolean | undefined;
  readonly depthMax?: number | undefined;
  /** `readNumbers` reads each value by itself, so it can be given a long body in pieces. */
  readonly isReadInPieces?: boolean | undefined;
}

/** How JSON keeps users' values as they were written. */
interface Reading {
  /** The names of the members that have them; absent: payloads, and the bodies of signals. */
  readonly valueFields?: readonly string[] | undefined;
  /** Absent: these members become {@link JsonPart}s. */
  readonly readNumbers?: ReadNumbers | undefined;
}

const VALUE_FIELDS = ["payload", "body"];

type Parsed = { readonly value: unknown } | Problem;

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
  json(request: BodySource, options: JsonOptions): Promise<Parsed> {
    return this.bytes(request, options.bytesMax).then((bytes) =>
      parseBody(bytes, request, options, this.clock)
    );
  }

  /** The value of a body that must be called JSON. `optional`: no body at all is `undefined`. */
  typedJson(
    request: BodySource,
    options: JsonOptions & { readonly optional?: boolean | undefined },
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

/** Waits only for a body with very many values. */
function parseBody(
  bytes: Uint8Array | Problem,
  { raw, memory }: BodySource,
  options: JsonOptions,
  clock: Clock,
): Parsed | Promise<Parsed> {
  const { bytesMax, hasPayload, depthMax = JSON_DEPTH_MAX } = options;
  if (bytes instanceof Problem) {
    const declared = raw.headers.get("content-length");
    return hasPayload && bytes.kind === "too-large" ? tooLarge(bytesMax, { declared }) : bytes;
  }
  const text = decodeUtf8(bytes);
  if (text instanceof Problem) return text;
  const scan = scanJson(text);
  const problem = depthProblem(scan, depthMax) ?? valuesProblem(scan, JSON_VALUES_MAX);
  if (problem !== null) return problem;
  const beyond = scan.values * VALUE_COUNTED_BYTES - bytes.length;
  const isDense = bytes.length > SMALL_BYTES && beyond > SMALL_BYTES;
  if (!isDense && scan.values <= PARSED_AT_ONCE_VALUES_MAX) {
    return parseScanned(text, scan, options);
  }
  const pacer = new Pacer(clock);
  return Promise.resolve(!isDense || memory.roomForValues(beyond))
    .then((hasRoom) => hasRoom ? parseWithPauses(text, scan, { ...options, pacer }) : NO_MEMORY);
}

async function parseWithPauses(
  text: string,
  scan: JsonScan,
  { pacer, ...options }: JsonOptions & { readonly pacer: Pacer },
): Promise<Parsed> {
  const crowded = crowdedProblem(text, scan, options);
  if (crowded !== null) return crowded;
  await pacer.pause();
  try {
    if (!options.isReadInPieces) return { value: valueOf(text, scan, options) };
    assertJson(text);
    return { value: await parseInPieces(text, { parse: options.readNumbers!, pacer }) };
  } catch (error) {
    return syntaxProblem(error);
  } finally {
    await pacer.pause();
  }
}

/** `bytes` as text, or why they are none. */
export function decodeUtf8(bytes: Uint8Array): string | Problem {
  try {
    const text = DECODER.decode(bytes);
    return text.includes("\uFFFD") ? STRICT_DECODER.decode(bytes) : text;
  } catch {
    return new Problem("not-json", "the body is not UTF-8", {
      errors: [{ path: "", message: "must be UTF-8" }],
    });
  }
}

/** Parses text with numbers that `JSON.parse` would change, or keys that it would sort; throws as that does. */
export type ReadNumbers = (text: string) => unknown;

/** `text` as JSON, or why it is none. Payloads keep their numbers and the order of their keys. */
export function parseJson(
  text: string,
  depthMax: number,
  readNumbers?: ReadNumbers,
): { readonly value: unknown } | Problem {
  const scan = scanJson(text);
  return depthProblem(scan, depthMax) ?? valuesProblem(scan, JSON_VALUES_MAX) ??
    parseScanned(text, scan, { readNumbers });
}

/** The refusal of JSON that nests too deep; null when it does not. */
export function depthProblem({ depth }: JsonScan, depthMax: number): Problem | null {
  if (depth <= depthMax) return null;
  const message = `must be nested at most ${depthMax} levels deep`;
  return new Problem("invalid", `the body ${message}`, { errors: [{ path: "", message }] });
}

/** The refusal of JSON that would take too much memory if it were parsed; null when it would not. */
export function valuesProblem({ values }: JsonScan, valuesMax: number): Problem | null {
  if (values <= valuesMax) return null;
  const message = `must have at most ${valuesMax} values`;
  return new Problem("too-large", `the JSON ${message}`, { errors: [{ path: "", message }] });
}

/** As {@link parseJson}, for text whose depth and size were checked. */
export function parseScanned(text: string, scan: JsonScan, reading: Reading = {}): Parsed {
  try {
    return crowdedProblem(text, scan, reading) ?? { value: valueOf(text, scan, reading) };
  } catch (error) {
    return syntaxProblem(error);
  }
}

/** Refuses what `check` would, but before the long work of parsing it; null for any other text. */
function crowdedProblem(
  text: string,
  { values }: JsonScan,
  { valueFields = VALUE_FIELDS }: Reading,
): Problem | null {
  const isCrowded = values > CHECKED_VALUES_MAX &&
    hasMoreCommas(text, CHECKED_VALUES_MAX, valueFields);
  return isCrowded ? invalid(TOO_MANY_VALUES.errors) : null;
}

function valueOf(text: string, scan: JsonScan, { valueFields, readNumbers }: Reading): unknown {
  if (!scan.hasPlainNumbers || scan.mayLoseOrder) {
    if (readNumbers !== undefined) return readNumbers(text);
    return valueFields ? parseWithParts(text, ...valueFields) : parseKeepingPayloads(text);
  }
  return scan.values <= PARSED_AT_ONCE_VALUES_MAX || readNumbers !== undefined
    ? JSON.parse(text)
    : parseWithLongParts(text, ...valueFields ?? VALUE_FIELDS);
}

function parseKeepingPayloads(text: string): unknown {
  if (!text.includes('"signal"')) return parseWithParts(text, "payload");
  const value = parseWithParts(text, "payload", "body");
  parseOtherBodies(value, "");
  return value;
}

/** Only the body of a signal is kept like a payload. A member of that name elsewhere, as in metadata, is a plain value. */
function parseOtherBodies(holder: unknown, holderName: string): void {
  if (typeof holder !== "object" || holder === null || holder instanceof JsonPart) return;
  const members = holder as Record<string, unknown>;
  for (const [name, value] of Object.entries(members)) {
    if (name === "body" && holderName !== "signal" && value instanceof JsonPart) {
      members[name] = parseWithParts(value.text, "payload");
    } else parseOtherBodies(value, name);
  }
}

/** The refusal of text that a parser of JSON threw `error` for. */
export function syntaxProblem(error: unknown): Problem {
  const message = error instanceof SyntaxError ? error.message : "not JSON";
  return new Problem("not-json", message, { errors: [{ path: "", message: "must be JSON" }] });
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
