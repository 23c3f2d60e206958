/**
 * JsonBody: parses a request's JSON within bounds of depth and memory, and keeps users' values as they were written.
 *
 * Invariant: nothing here throws or rejects (http.Y3).
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { parseInPieces } from "../../runtime/json/paced_driver.ts";
import {
  hasMoreCommas,
  JsonPart,
  parseWithLongParts,
  parseWithParts,
} from "../../runtime/json/part.ts";
import { type JsonScan, scanJson } from "../../runtime/json/scan.ts";
import { assertJson } from "../../runtime/json/syntax.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import { Pacer } from "../../runtime/pacer.ts";
import {
  CHECKED_VALUES_MAX,
  JSON_DEPTH_MAX,
  JSON_VALUES_MAX,
  PARSED_AT_ONCE_VALUES_MAX,
  VALUE_COUNTED_BYTES,
} from "../limits.ts";
import { TOO_MANY_VALUES } from "../schemas/validate.ts";
import { invalid, Problem } from "./problem.ts";
import { NO_MEMORY, type RequestMemory } from "./request_memory.ts";

const DECODER = new TextDecoder();
/** Several times slower: only for text in which the other one may have replaced something. */
const STRICT_DECODER = new TextDecoder("utf-8", { fatal: true });

/** How a body is read as JSON. */
export interface JsonOptions extends Reading {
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

export type Parsed = { readonly value: unknown } | Problem;

/** Waits only for a body with very many values. */
export function parseBody(
  bytes: Uint8Array,
  memory: RequestMemory,
  options: JsonOptions,
  clock: Clock,
): Parsed | Promise<Parsed> {
  const { depthMax = JSON_DEPTH_MAX } = options;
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
