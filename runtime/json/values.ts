/**
 * JsonValues: users' values as JavaScript programs get them: integers keep their digits, and `NaN` and the infinities
 * have a form in JSON.
 *
 * Intuition: an integer becomes a BigInt only if a number would print other digits, so whatever JavaScript wrote comes
 * back as a number. The forms that JSON lacks are spelled as no writer spells anything else, so that no other value
 * needs an escape, and nodes pass them on as they do all numbers.
 *
 * Invariant: json.V1. A text without such numbers costs two searches beyond `JSON.parse`.
 * @module
 */
import { parseWithSource, writtenNumber } from "./numbers.ts";

/** The option `bigint`. True: every integer beyond ±(2^53 - 1) is a BigInt. False: none is. */
export type BigIntChoice = boolean | undefined;

/** Handlers may replace the global one. */
const { parse } = JSON;

/** A reader that doesn't know it gets no number at all, instead of a wrong one. */
const NAN = '{"NaN":0e0}';
/** Far faster to search for, because JSON has many braces. */
const NAN_END = NAN.slice(2);
/** Takes its place while the text is parsed. */
const NAN_SOURCE = "-0e-000";

/** Sixteen digits that begin neither a text nor decimals. V8 searches for `\d{16}` ten times as slowly. */
const LONG = new RegExp(`[^\\d."](${"\\d".repeat(16)}[\\d.eE+-]*)`, "g");
/** `e0` is the mark of {@link markedDigits}. */
const LONG_INTEGER = /^(-?\d{16,})(e0)?$/;

/** Parses a user's value. */
export function parseValue(text: string, bigint?: BigIntChoice): unknown {
  const hasNaN = text.includes(NAN_END);
  if (!hasNaN && !mayHaveBigInt(text, bigint)) return parse(text); // (json.V1)
  // Within a string, its quotes would have backslashes.
  return parseWithSource(hasNaN ? text.replaceAll(NAN, NAN_SOURCE) : text, (_, value, context) => {
    if (typeof value !== "number") return value;
    if (hasNaN && context.source === NAN_SOURCE) return NaN;
    const digits = bigIntDigits(context.source, bigint);
    return digits === undefined ? value : BigInt(digits);
  });
}

/** Parses `text` as `JSON.parse` does, except that an integer whose digits would change becomes their text. */
export function parseWithDigitsAsText(text: string): unknown {
  if (!mayHaveBigInt(text, undefined)) return parse(text);
  return parseWithSource(
    text,
    (_key, value, { source }) =>
      typeof value === "number" ? bigIntDigits(source, undefined) ?? value : value,
  );
}

/** The JSON of what {@link parseValue} has returned. */
export function stringifyValue(value: unknown): string {
  return JSON.stringify(value, (_key, one) => {
    if (typeof one === "bigint") return writtenNumber(one);
    if (typeof one !== "number" || Number.isFinite(one)) return one;
    return Number.isNaN(one) ? { NaN: writtenNumber("0e0") } : writtenNumber(nonFiniteJson(one));
  });
}

/** The JSON of `NaN` or an infinity. `JSON.parse` and Python's `json` read the infinities as they are. */
export function nonFiniteJson(number: number): string {
  return Number.isNaN(number) ? NAN : number > 0 ? "1e999" : "-1e999";
}

/** The JSON of a BigInt, with a mark if its digits alone would be read as a number that isn't exact. */
export function markedDigits(value: bigint): string {
  const [digits, number] = [`${value}`, Number(value)];
  return Number.isSafeInteger(number) || `${number}` !== digits ? digits : `${digits}e0`;
}

/** Tells whether `text` may have the mark of {@link markedDigits}, which other languages read as a float. */
export function mayHaveMarkedDigits(text: string): boolean {
  return /\de0/.test(text);
}

/** Digits within a string can only make it true. */
function mayHaveBigInt(text: string, bigint: BigIntChoice): boolean {
  if (bigint === false || text.length < 16) return false;
  if (bigIntDigits(text.trim(), bigint) !== undefined) return true;
  LONG.lastIndex = 0;
  for (let found; (found = LONG.exec(text)) !== null;) {
    if (bigIntDigits(found[1]!, bigint) !== undefined) return true;
  }
  return false;
}

/** Undefined: the number that was written as `source` is no BigInt. */
function bigIntDigits(source: string, bigint: BigIntChoice): string | undefined {
  const found = bigint === false ? null : LONG_INTEGER.exec(source);
  if (found === null) return undefined;
  const [, digits, mark] = found;
  const number = Number(digits);
  if (Number.isSafeInteger(number)) return undefined;
  return bigint || mark !== undefined || `${number}` !== digits ? digits : undefined;
}
