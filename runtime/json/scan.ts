/**
 * JsonScan: what has to be known about JSON text before it is parsed: how deep it nests, how much it holds, and whether
 * `JSON.parse` keeps its numbers.
 *
 * Intuition: one pass over the text finds all that, without recursion or allocation; strings are skipped.
 * @module
 */
import { unitAt } from "../units.ts";

export interface JsonScan {
  /** How deep arrays and objects nest; 0 for a bare value. */
  readonly depth: number;
  /** About how many values it holds: its commas, arrays and objects. Parsed, each takes some 30 bytes. */
  readonly values: number;
  /** The commas in the outermost array or object: one less than its items. */
  readonly outerCommas: number;
  /** JavaScript writes every number as it stands there: `JSON.stringify(JSON.parse(text))` changes none. */
  readonly hasPlainNumbers: boolean;
  /** Some number may change its value in JavaScript, not only its form. */
  readonly mayLoseDigits: boolean;
  /** Some key begins with a digit: JavaScript sorts those that are whole numbers. */
  readonly mayLoseOrder: boolean;
}

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const SPACE = 0x20;
const MINUS = 0x2d;
const PLUS = 0x2b;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
const LETTER_E = 0x65;
/** Numbers of so many digits survive parsing and writing unchanged. */
export const DIGITS_SAFE = 15;

/** Scans the JSON `text`, which may be invalid. Cost: O(length). */
export function scanJson(text: string): JsonScan {
  let depth = 0;
  let deepest = 0;
  let values = 0;
  let outerCommas = 0;
  let hasPlainNumbers = true;
  let mayLoseDigits = false;
  let mayLoseOrder = false;
  const { length } = text;
  for (let at = 0; at < length; at++) {
    const unit = unitAt(text, at);
    if (unit === QUOTE) {
      const isNumeric = isDigit(unitAt(text, at + 1));
      at = stringEnd(text, at);
      if (isNumeric) mayLoseOrder ||= isColonNext(text, at + 1);
    } else if (unit === 0x7b || unit === 0x5b) {
      values++;
      if (++depth > deepest) deepest = depth;
    } else if (unit === COMMA) {
      values++;
      if (depth === 1) outerCommas++;
    } else if (unit === 0x7d || unit === 0x5d) {
      depth--;
    } else if (unit <= NINE && (unit >= ZERO || unit === MINUS)) {
      let end = at;
      while (isDigit(unitAt(text, end))) end++;
      if (end === at || end - at > DIGITS_SAFE || isPart(unitAt(text, end))) {
        while (isPart(unitAt(text, end))) end++;
        hasPlainNumbers &&= isPlain(text, at, end);
        mayLoseDigits ||= !hasPlainNumbers && !isShort(text, at, end) && !isPlain(text, at, end);
      }
      at = end - 1;
    }
  }
  return { depth: deepest, values, outerCommas, hasPlainNumbers, mayLoseDigits, mayLoseOrder };
}

/** The index of the quote that ends the string beginning at `start`; the text's end if there is none. */
export function stringEnd(text: string, start: number): number {
  let at = text.indexOf('"', start + 1);
  while (at !== -1) {
    let slashes = 0;
    while (unitAt(text, at - 1 - slashes) === BACKSLASH) slashes++;
    if (slashes % 2 === 0) return at;
    at = text.indexOf('"', at + 1);
  }
  return text.length;
}

/** Text without brackets, and short strings without escapes. `indexOf` is faster for long ones. */
const BETWEEN_BRACKETS = /(?:[^"[\]{}]+|"[^"\\]{0,64}"){0,256}/y;

/** Passes over the comma at `start` and what follows it. It stops outside a string, at the next bracket or before. */
export function towardsBracket(text: string, start: number): number {
  BETWEEN_BRACKETS.lastIndex = start;
  BETWEEN_BRACKETS.test(text);
  return BETWEEN_BRACKETS.lastIndex;
}

function isColonNext(text: string, start: number): boolean {
  let at = start;
  while (unitAt(text, at) <= SPACE) at++;
  return unitAt(text, at) === COLON;
}

export function isDigit(unit: number): boolean {
  return unit >= ZERO && unit <= NINE;
}

/** Tells whether a number can have this character. */
export function isPart(unit: number): boolean {
  return isDigit(unit) || unit === POINT || (unit | 0x20) === LETTER_E || unit === MINUS ||
    unit === PLUS;
}

/** Tells whether a number keeps the value of the text that it is parsed from, if perhaps not its form. */
function isShort(text: string, start: number, end: number): boolean {
  if (end - start > DIGITS_SAFE) return false;
  for (let at = start; at < end; at++) if ((unitAt(text, at) | 0x20) === LETTER_E) return false;
  return true;
}

function isPlain(text: string, start: number, end: number): boolean {
  const number = text.slice(start, end);
  return String(Number(number)) === number;
}
