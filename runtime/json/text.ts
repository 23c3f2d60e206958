/**
 * JsonText: properties of JSON beside its value: its depth, its size in bytes, and one canonical form for all equal
 * values.
 * @module
 */
import { isWrittenNumber, type WrittenNumber } from "./numbers.ts";
import { JsonPart } from "./part.ts";
import { scanJson } from "./scan.ts";

/** Tells whether a parsed value nests deeper than `max`; never recurses beyond that. */
export function isDeeper(value: unknown, max: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  if (value instanceof JsonPart) return scanJson(value.text).depth > max;
  if (max === 0) return true;
  if (Array.isArray(value)) return value.some((item) => isDeeper(item, max - 1));
  for (const name in value) {
    if (isDeeper((value as Record<string, unknown>)[name], max - 1)) return true;
  }
  return false;
}

/** True when `text` takes more than `max` bytes in UTF-8. Counts bytes only when the length does not decide it. */
export function exceedsBytes(text: string, max: number): boolean {
  if (text.length > max) return true;
  if (text.length * 3 <= max) return false;
  return utf8Bytes(text) > max;
}

const BEYOND_ASCII = /[\u0080-\uffff]/;
const ENCODER = new TextEncoder();
const SCRATCH = new Uint8Array(48 * 1024);
/** From this length on, encoding a text is faster than searching it. */
const ENCODED_CHARS_MIN = 128;

/** The bytes that `text` takes in UTF-8. */
export function utf8Bytes(text: string): number {
  if (text.length >= ENCODED_CHARS_MIN && 3 * text.length <= SCRATCH.length) {
    return ENCODER.encodeInto(text, SCRATCH).written;
  }
  return BEYOND_ASCII.test(text) ? ENCODER.encode(text).length : text.length;
}

/**
 * Tells whether `JSON.stringify(value)` would take more than `max` bytes, without writing it: a value that holds one
 * large part many times is small in memory, and huge as text. Cost: O(`max`).
 */
export function writesMoreThan(value: unknown, max: number): boolean {
  let left = max;
  const exceeds = (part: unknown): boolean => {
    if (typeof part !== "object" || part === null || isWrittenNumber(part)) {
      return (left -= utf8Bytes(JSON.stringify(part) ?? "")) < 0;
    }
    if ("toJSON" in part && typeof part.toJSON === "function") return exceeds(part.toJSON());
    if (Array.isArray(part)) return (left -= part.length + 1) < 0 || part.some(exceeds);
    const entries = Object.entries(part);
    return (left -= 2 * entries.length + 1) < 0 ||
      entries.some(([key, inner]) => exceeds(key) || exceeds(inner));
  };
  return exceeds(value);
}

/** How to write numbers, and those of a {@link JsonPart}. */
export interface Spelling {
  readonly parse: (text: string) => unknown;
  readonly number: (number: number) => string;
  /** Writes numbers that JavaScript cannot represent; only needed for what `parse` returns. */
  readonly written?: (number: WrittenNumber) => string;
  /** The canonical JSON of a part, if it is known already. */
  readonly known?: (part: JsonPart) => string | undefined;
}

/**
 * JSON of `value` with sorted keys: equal values give equal text, whatever order they were written in.
 * `value` must come from JSON and be of bounded depth.
 */
export function canonicalJson(value: unknown, spelling: Spelling): string {
  if (typeof value === "number") return spelling.number(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (value instanceof JsonPart) {
    return spelling.known?.(value) ?? canonicalJson(spelling.parse(value.text), spelling);
  }
  if (isWrittenNumber(value)) return spelling.written?.(value) ?? value.rawJSON;
  if (Array.isArray(value)) return `[${value.map((item) => canonicalJson(item, spelling)).join()}]`;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, part]) =>
    `${JSON.stringify(key)}:${canonicalJson(part, spelling)}`
  );
  return `{${entries.join()}}`;
}
