/**
 * JsonSyntax: checks JSON text without building its value, which for an object of many keys takes ten times as long.
 * @module
 */
import { unitAt } from "../units.ts";

/** Shorter text is checked faster by parsing it. */
const WALKED_CHARS_MIN = 16 * 1024;

const [QUOTE, COMMA, COLON, BACKSLASH] = [0x22, 0x2c, 0x3a, 0x5c];
/** Each is closed by the character two places further. */
const [OPEN_ARRAY, OPEN_OBJECT] = [0x5b, 0x7b];
const SCALAR = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
/** All but quotes, backslashes and control characters. */
const UNESCAPED = /[ !#-[\]-\uffff]*/y;
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;

/**
 * Runs of common members, each with its comma, which one search checks many times as fast as the walk. What they don't
 * match is left to the walk. Their counts are bounded, so that it can pause.
 */
const PLAIN_STRING = `"${UNESCAPED.source}"`;
const PLAIN = `(?:${PLAIN_STRING}|${SCALAR.source})`;
const KEY = `${PLAIN_STRING}: ?`;
const listOf = (member: string) => `(?:${member}, ?){0,63}${member}`;
const FLAT = `(?:${PLAIN}|\\{${listOf(KEY + PLAIN)}\\}|\\[${listOf(PLAIN)}\\])`;
const FLAT_ITEMS = new RegExp(`(?:${FLAT}, ?){0,16}`, "y");
const FLAT_MEMBERS = new RegExp(`(?:${KEY}${FLAT}, ?){0,16}`, "y");
/** So many are walked after a search that found no run, which keeps deeply nested text as cheap as it is to walk. */
const CHARS_AFTER_MISS = 64;

/** Throws a `SyntaxError` for exactly the texts that `JSON.parse` throws for. Cost: O(length). */
export function assertJson(text: string): void {
  if (text.length < WALKED_CHARS_MIN) JSON.parse(text);
  else Array.from(checkingJson(text));
}

/** As {@link assertJson}, but it yields now and then, so that its caller can pause. */
export function* checkingJson(text: string): Generator<void> {
  const open: number[] = [];
  for (let at = 0, yieldAt = WALKED_CHARS_MIN, searchAt = 0;;) {
    if (at > yieldAt) {
      yieldAt = at + WALKED_CHARS_MIN;
      yield;
    }
    const isInObject = open.at(-1) === OPEN_OBJECT;
    if (open.length > 0 && at >= searchAt) {
      const behindRun = behindMatch(text, at, isInObject ? FLAT_MEMBERS : FLAT_ITEMS);
      if (behindRun === at) searchAt = at + CHARS_AFTER_MISS;
      at = behindRun;
    }
    if (isInObject) {
      at = behind(text, behindBlanks(text, behindString(text, behindBlanks(text, at))), COLON);
    }
    at = behindBlanks(text, at);
    const first = unitAt(text, at);
    if (first === OPEN_ARRAY || first === OPEN_OBJECT) {
      open.push(first);
      at = behindBlanks(text, at + 1);
      if (unitAt(text, at) !== first + 2) continue;
    } else at = first === QUOTE ? behindString(text, at) : behindMatch(text, at, SCALAR);
    at = behindBlanks(text, at);
    while (open.length > 0 && unitAt(text, at) === open.at(-1)! + 2) {
      open.pop();
      at = behindBlanks(text, at + 1);
    }
    if (open.length === 0) return at === text.length ? undefined : fail(text, at);
    at = behind(text, at, COMMA);
  }
}

/** The first place from `start` on that has no white space. */
export function behindBlanks(text: string, start: number): number {
  for (let at = start;; at++) {
    const unit = unitAt(text, at);
    if (unit !== 0x20 && unit !== 0x0a && unit !== 0x0d && unit !== 0x09) return at;
  }
}

function behindString(text: string, start: number): number {
  let at = behindMatch(text, behind(text, start, QUOTE), UNESCAPED);
  while (unitAt(text, at) === BACKSLASH) {
    at = behindMatch(text, behindMatch(text, at, ESCAPE), UNESCAPED);
  }
  return behind(text, at, QUOTE);
}

function behind(text: string, at: number, unit: number): number {
  return unitAt(text, at) === unit ? at + 1 : fail(text, at);
}

function behindMatch(text: string, at: number, sticky: RegExp): number {
  sticky.lastIndex = at;
  return sticky.test(text) ? sticky.lastIndex : fail(text, at);
}

function fail(text: string, at: number): never {
  throw new SyntaxError(
    at < text.length
      ? `Unexpected character in JSON at position ${at}`
      : "Unexpected end of JSON input",
  );
}
