/**
 * Json: turns any value that a handler returns into JSON text of bounded size.
 *
 * Intuition: a result may be a gigabyte, a cycle, or an object whose getters never end. Its size is therefore counted
 * while it is written, and writing stops at the bound; measuring afterwards would already have spent the memory. Values
 * that JSON would write as `{}` or `null` are written with their contents (plain_value.ts), or reported to the caller.
 *
 * Invariant: executor.J1. The memory spent on a value beyond its bound is a small multiple of the bound.
 * @module
 */
import { isWrittenNumber, writtenNumber } from "../../runtime/json/numbers.ts";
import { entryCount, isLost, isOrdinary, plainValue, withoutRequest } from "./plain_value.ts";
import { JSON } from "./primordials.ts";

/** A value that cannot be kept: not JSON, or too long. Not retried: the same code would return the same. */
export class UnserializableError extends Error {
  override readonly name = "UnserializableError";
  readonly retryable = false;
}

/**
 * `value` as JSON text of at most `charsMax` characters; undefined becomes `null`. Throws
 * {@link UnserializableError} for cycles, BigInt, functions, symbols, binary data and anything too long.
 */
export function encodeJson(value: unknown, options: EncodeOptions): string {
  const { charsMax, what, lost } = options;
  if (value === undefined || value === null) return "null";
  switch (typeof value) {
    case "number":
      if (!Number.isFinite(value)) lost?.(`${what} is ${value}, which JSON writes as null`);
      return JSON.stringify(value);
    case "boolean":
      return JSON.stringify(value);
    case "function":
    case "symbol":
      throw new UnserializableError(`${what} is a ${typeof value}, which JSON cannot represent`);
    case "bigint": {
      if (options.digits !== true) throw new UnserializableError(`${what} is ${BIGINT_REFUSED}`);
      const digits = String(value);
      if (digits.length > charsMax) throw tooLong(options);
      return digits;
    }
    default:
      return encodeLarge(value, options);
  }
}

/** `what` names the value in messages ("the result"). */
export interface EncodeOptions {
  readonly charsMax: number;
  readonly what: string;
  /** Called once with something that JSON does not keep. */
  readonly lost?: (line: string) => void;
  /** True: BigInts are written as their digits; otherwise they are refused, because they would be read back as numbers. */
  readonly digits?: boolean;
}

const BIGINT_REFUSED =
  "a bigint, which would be read back as a number: set `bigint: true` on the handler to keep it";

/** The beginning of `text`, if possible all of it, whose JSON has at most `charsMax` characters. */
export function fitJson(text: string, charsMax: number): string {
  let fitting = text.slice(0, charsMax);
  for (let json = JSON.stringify(fitting); json.length > charsMax; json = JSON.stringify(fitting)) {
    fitting = fitting.slice(0, Math.floor(fitting.length * charsMax / json.length) - 1);
  }
  return fitting;
}

function tooLong({ what, charsMax }: EncodeOptions): UnserializableError {
  return new UnserializableError(`${what} is longer than ${charsMax} characters of JSON`);
}

function encodeLarge(value: unknown, options: EncodeOptions): string {
  const { charsMax, what, digits, lost } = options;
  let budget = charsMax;
  let told = false;
  let mark: string | undefined;
  const spend = (key: string, given: unknown): unknown => {
    let part = given;
    let loss: Loss | undefined;
    if (typeof given === "object" && given !== null) {
      if (isOrdinary(given)) part = withoutRequest(given);
      else {
        if (entryCount(given) > budget) throw tooLong(options);
        const plain = part = plainValue(given);
        if (isLost(plain)) loss = lossOf(plain);
      }
    } else if (typeof part === "number" && !Number.isFinite(part)) {
      loss = { thing: String(part), written: "null" };
    }
    budget -= key.length + sizeOf(part, what);
    if (budget < 0) throw tooLong(options);
    if (loss !== undefined && !told) {
      told = true;
      const place = key === "" ? "" : ` at \`${key.slice(0, 100)}\``;
      lost?.(`${what} contains ${loss.thing}${place}, which JSON writes as ${loss.written}`);
    }
    if (typeof part !== "bigint") return part;
    if (digits !== true) throw new UnserializableError(`${what} contains ${BIGINT_REFUSED}`);
    const written = writtenNumber(part);
    // Node.js 20 can't write digits as they are: they pass as marked text, which loses its quotes below.
    return isWrittenNumber(written) ? written : `${mark ??= crypto.randomUUID()}${part}`;
  };
  let text: string | undefined;
  try {
    text = JSON.stringify(value, spend);
  } catch (error) {
    if (error instanceof UnserializableError) throw error;
    throw new UnserializableError(`${what} cannot be written as JSON: ${reasonOf(error)}`);
  }
  if (text === undefined) return "null";
  if (mark !== undefined) text = text.replace(new RegExp(`"${mark}(-?\\d+)"`, "g"), "$1");
  // Escapes make the text longer than counted.
  if (text.length > charsMax) throw tooLong(options);
  return text;
}

/** The least that `part` adds to the text by itself. Arrays count all their commas at once, holes included. */
function sizeOf(part: unknown, what: string): number {
  if (typeof part === "string") return part.length;
  if (typeof part !== "object" || part === null) return 1;
  if (ArrayBuffer.isView(part) || part instanceof ArrayBuffer) {
    throw new UnserializableError(`${what} contains binary data: encode it as text, e.g. base64`);
  }
  return Array.isArray(part) ? part.length : 1;
}

/** A value that JSON does not keep, and its replacement. */
interface Loss {
  readonly thing: string;
  readonly written: string;
}

function lossOf(part: object): Loss {
  return part instanceof Promise
    ? { thing: "a promise", written: "{}: await it" }
    : { thing: `a ${part.constructor.name}`, written: "{}" };
}

function reasonOf(error: unknown): string {
  try {
    return error instanceof Error ? error.message.slice(0, 500) : "it throws when it is read";
  } catch {
    return "it throws when it is read";
  }
}
