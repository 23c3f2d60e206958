/**
 * JsonNumbers: reads JSON without losing a digit of its numbers.
 *
 * Intuition: a JavaScript number keeps some 16 digits, ends at 1e308, and forgets whether it was `1` or `1.0`. So a
 * number that JavaScript would write differently is kept as text, which `JSON.stringify` writes back unchanged. Texts
 * without such numbers, nearly all, are parsed as usual.
 *
 * Source: the ECMAScript proposal "JSON.parse source text access".
 * @module
 */
import { unitAt } from "../units.ts";
import { DIGITS_SAFE, isDigit, isPart, scanJson, stringEnd } from "./scan.ts";

/** A number as it stood in JSON text: `JSON.stringify` writes the same characters. */
export interface WrittenNumber {
  readonly rawJSON: string;
}

type Reviver = (key: string, value: unknown, context: { readonly source: string }) => unknown;

/** Texts, so that digits within them are left alone, and numbers. */
const TEXTS_AND_NUMBERS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

const EXPONENT = /e/i;

/** `JSON.parse` that gives its reviver the source of each number: the numbers pass through it as their indexes. */
function parseByIndexes(text: string, reviver: Reviver): unknown {
  JSON.parse(text); // Throws for what is no JSON.
  const sources: string[] = [];
  const indexed = text.replace(
    TEXTS_AND_NUMBERS,
    (token) => token.startsWith('"') ? token : String(sources.push(token) - 1),
  );
  return JSON.parse(indexed, (key, value) => {
    const source = typeof value === "number" ? sources[value]! : "";
    return reviver(key, source === "" ? value : Number(source), { source });
  });
}

// TypeScript's types do not have them yet. Older browsers, in which the client may run, lack them: it needs neither.
const { rawJSON, isRawJSON } = JSON as unknown as {
  rawJSON(text: string): WrittenNumber;
  isRawJSON(value: unknown): value is WrittenNumber;
};

/** `JSON.parse` with a reviver that gets the source of each number. */
export const parseWithSource = ("rawJSON" in JSON ? JSON.parse : parseByIndexes) as (
  text: string,
  reviver: Reviver,
) => unknown;

/**
 * Parses `text` as `JSON.parse` does, except that numbers which JavaScript would write differently become {@link
 * WrittenNumber}s.
 */
export function parseAsWritten(text: string): unknown {
  if (scanJson(text).hasPlainNumbers) return JSON.parse(text);
  return parseWithSource(
    text,
    (_key, value, { source }) =>
      typeof value === "number" && String(value) !== source ? rawJSON(source) : value,
  );
}

/** The same, except that a number which only loses its form, such as `1.0`, stays plain. */
export function parseExact(text: string): unknown {
  if (!scanJson(text).mayLoseDigits) return JSON.parse(text);
  return parseWithSource(
    text,
    (_key, value, { source }) =>
      typeof value === "number" && !isExact(value, source) ? rawJSON(source) : value,
  );
}

/** Valid JSON with each number in JavaScript's form, if that has the same value: `1` for `1.000`. */
export function withShortestNumbers(text: string): string {
  let shortest = "";
  let from = 0;
  for (let at = 0; at < text.length; at++) {
    const unit = unitAt(text, at);
    if (unit === 0x22) at = stringEnd(text, at);
    if (unit !== 0x2d && !isDigit(unit)) continue;
    const start = at;
    while (isDigit(unitAt(text, at + 1))) at++;
    if (!isPart(unitAt(text, at + 1))) continue;
    while (isPart(unitAt(text, at + 1))) at++;
    const written = text.slice(start, at + 1);
    if (!isExact(Number(written), written)) continue;
    shortest += text.slice(from, start) + Number(written);
    from = at + 1;
  }
  return shortest + text.slice(from);
}

/** Tells whether `value` is a number that was kept as it was written. */
export function isWrittenNumber(value: unknown): value is WrittenNumber {
  return isRawJSON(value);
}

/** The JSON number `digits`, kept as written. */
export function writtenNumber(digits: string | bigint): WrittenNumber {
  return rawJSON(String(digits));
}

/** Tells whether the JavaScript number `read` has the value of the text `written` that it was parsed from. */
function isExact(read: number, written: string): boolean {
  if (written.length <= DIGITS_SAFE && !EXPONENT.test(written)) return true;
  return Number.isFinite(read) &&
    (String(read) === written || decimalOf(String(read)) === decimalOf(written));
}

/** One form for all JSON numbers of one value: `-12e-1` for `-1.20`. */
export function decimalOf(text: string): string {
  const [, sign = "", whole = "", decimals = "", power = "0"] =
    /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(text) ?? [];
  const digits = (whole + decimals).replace(/^0+/, "");
  // A loop, because /0+$/ takes quadratic time.
  let end = digits.length;
  while (digits.charCodeAt(end - 1) === 0x30) end--;
  if (end === 0) return "0";
  const exponent = BigInt(power) - BigInt(decimals.length) + BigInt(digits.length - end);
  return `${sign}${digits.slice(0, end)}e${exponent}`;
}
