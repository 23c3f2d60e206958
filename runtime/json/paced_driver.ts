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
import { canonicalJson, type Spelling } from "./text.ts";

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

/** {@link canonicalJson} of a long part, with pauses. */
export async function pacedCanonicalJson(
  part: JsonPart,
  spelling: Spelling,
  pacer: Pacer,
): Promise<string> {
  const value = await parseInPieces(part.text, { parse: spelling.parse, pacer });
  const chunks: string[] = [];
  const tokens: string[] = [];
  for (const token of canonicalTokens(value, spelling)) {
    if (tokens.push(token) < TOKENS_AT_ONCE) continue;
    chunks.push(tokens.splice(0).join(""));
    await pacer.pause();
  }
  return chunks.join("") + tokens.join("");
}

const TOKENS_AT_ONCE = 1_000;

function* canonicalTokens(value: unknown, spelling: Spelling): Generator<string> {
  if (typeof value !== "object" || value === null || isWrittenNumber(value)) {
    return yield canonicalJson(value, spelling);
  }
  const keys = Array.isArray(value) ? undefined : Object.keys(value).sort();
  const { length } = keys ?? value as unknown[];
  yield keys ? "{" : "[";
  for (let at = 0; at < length; at++) {
    if (at > 0) yield ",";
    if (keys) yield `${JSON.stringify(keys[at])}:`;
    yield* canonicalTokens((value as Record<string, unknown>)[keys?.[at] ?? at], spelling);
  }
  yield keys ? "}" : "]";
}
