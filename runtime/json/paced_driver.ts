/**
 * PacedJson: reads and writes long JSON with pauses, so that other work goes on meanwhile.
 * @module
 */
import type { Pacer } from "../pacer.ts";
import { isWrittenNumber } from "./numbers.ts";
import type { JsonPart } from "./part.ts";
import { PIECE_CHARS, piecesOf } from "./pieces.ts";
import { stringEnd } from "./scan.ts";
import { behindBlanks } from "./syntax.ts";
import { canonicalJson, type Spelling, utf8Bytes } from "./text.ts";

/** As `parse(text)`, for valid JSON of bounded depth, and a `parse` that reads each value by itself. */
export async function parseInPieces(
  text: string,
  { parse, pacer }: { readonly parse: (text: string) => unknown; readonly pacer: Pacer },
): Promise<unknown> {
  const opening = behindBlanks(text, 0);
  const isArray = text[opening] === "[";
  const hasMembers = (isArray || text[opening] === "{") &&
    !"]}".includes(text[behindBlanks(text, opening + 1)]!);
  if (text.length <= PIECE_CHARS || !hasMembers) return parse(text);
  const whole = isArray ? [] as unknown[] : {};
  for (const { text: piece, long } of piecesOf(text)) {
    await pacer.pause();
    if (Array.isArray(whole)) {
      if (long === undefined) whole.push(...parse(piece) as unknown[]);
      else whole.push(await parseInPieces(long, { parse, pacer }));
    } else if (long === undefined) {
      for (const [key, value] of Object.entries(parse(piece) as object)) define(whole, key, value);
    } else {
      const keyEnd = stringEnd(long, behindBlanks(long, 0)) + 1;
      const value = await parseInPieces(long.slice(long.indexOf(":", keyEnd) + 1), {
        parse,
        pacer,
      });
      define(whole, JSON.parse(long.slice(0, keyEnd)), value);
    }
  }
  return whole;
}

/** An assignment would take `__proto__` for the prototype. */
function define(holder: object, key: string, value: unknown): void {
  Object.defineProperty(holder, key, {
    value,
    enumerable: true,
    writable: true,
    configurable: true,
  });
}

/** {@link canonicalJson} of a long part. */
export async function pacedCanonicalJson(
  part: JsonPart,
  spelling: Spelling,
  pacer: Pacer,
): Promise<string> {
  const value = await parseInPieces(part.text, { parse: spelling.parse, pacer });
  const tokens = tokensOf(value, {
    keysOf: (object) => Object.keys(object).sort(),
    write: (scalar) => canonicalJson(scalar, spelling),
  });
  return (await joined(tokens, { pacer, bytesMax: Infinity }))!;
}

interface Joining {
  readonly pacer: Pacer;
  readonly bytesMax: number;
}

/** As `JSON.stringify`, for parsed values. Undefined: it has more than `bytesMax`. Cost: O(`bytesMax`). */
export function pacedJson(value: unknown, joining: Joining): Promise<string | undefined> {
  const write = (scalar: unknown) => JSON.stringify(scalar ?? null);
  return joined(tokensOf(value, { keysOf: Object.keys, write }), joining);
}

async function joined(tokens: Iterable<string>, { pacer, bytesMax }: Joining) {
  const pieces: string[] = [];
  let [piece, bytes] = ["", 0];
  for (const token of tokens) {
    if ((piece += token).length < PIECE_CHARS) continue;
    if ((bytes += utf8Bytes(piece)) > bytesMax) return undefined;
    pieces.push(piece);
    piece = "";
    await pacer.pause();
  }
  return bytes + utf8Bytes(piece) > bytesMax ? undefined : pieces.join("") + piece;
}

interface Writing {
  readonly keysOf: (object: object) => readonly string[];
  readonly write: (scalar: unknown) => string;
}

function* tokensOf(value: unknown, writing: Writing): Generator<string> {
  if (typeof value !== "object" || value === null || isWrittenNumber(value)) {
    return yield writing.write(value);
  }
  const isArray = Array.isArray(value);
  let isFirst = true;
  yield isArray ? "[" : "{";
  for (const key of isArray ? value.keys() : writing.keysOf(value)) {
    const member = (value as Record<string, unknown>)[key];
    if (member === undefined && !isArray) continue;
    yield (isFirst ? "" : ",") + (isArray ? "" : `${JSON.stringify(key)}:`);
    yield* tokensOf(member, writing);
    isFirst = false;
  }
  yield isArray ? "]" : "}";
}
