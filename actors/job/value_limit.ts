/**
 * ValueLimit: the size of payloads, results and steps' results, which `limits.valueKiB` sets.
 *
 * A value is large if versions up to 0.5.0 refused it. Only large values cost anything beyond a look at their length.
 * Not here: the room that they take in the memory budget (dispatch/history_gate_driver.ts).
 * @module
 */
import { exceedsBytes, utf8Bytes } from "../../runtime/json/text.ts";

/** The setting's default and maximum, bytes of JSON text in UTF-8. A result and a payload must fit into one commit. */
export const VALUE_BYTES_MAX = 2 * 1024 * 1024;
/** Its minimum, and the limit where it doesn't apply: in schedules, for jobs from SQL and for brokers' messages. */
export const SMALL_VALUE_BYTES_MAX = 256 * 1024;
/** Characters of the large values in one job's history, all of which each of its attempts has in memory. */
export const HISTORY_VALUES_CHARS_MAX = 64 * 1024 * 1024;

export const VALUE_SETTING = "limits.valueKiB";

/** The length of `text` if it is large, otherwise 0. */
export function largeChars(text: string): number {
  return text.length > SMALL_VALUE_BYTES_MAX ? text.length : 0;
}

/** The size of what a job is given, if that is large; otherwise 0. Parents' results come with their keys and states. */
export function largeInputChars(
  { payload, parents = "" }: { readonly payload: string; readonly parents?: string | undefined },
): number {
  const isLarge = payload.length > SMALL_VALUE_BYTES_MAX ||
    parents.length > 2 * SMALL_VALUE_BYTES_MAX;
  return isLarge ? payload.length + parents.length : 0;
}

/**
 * Tells whether a handler may return or pass on this JSON text. One that isn't large always fits, because earlier
 * versions counted characters. `bytesMax`: as in an attempt's `valueBytesMax`.
 */
export function fitsLimit(text: string, bytesMax: number = SMALL_VALUE_BYTES_MAX): boolean {
  return largeChars(text) === 0 || !exceedsBytes(text, bytesMax);
}

/** That limit, for messages. */
export function limitText(bytesMax: number = SMALL_VALUE_BYTES_MAX): string {
  return `${bytesMax} bytes of JSON (${VALUE_SETTING})`;
}

/** The end of a sentence about a value that is too large. */
export function sizeRule(text: string, bytesMax: number): string {
  return `must be at most ${limitText(bytesMax)}, but has ${utf8Bytes(text)}`;
}

/** Tells whether `value` is text that the highest setting allows. */
export function isValueText(value: unknown): value is string {
  return typeof value === "string" && !exceedsBytes(value, VALUE_BYTES_MAX);
}
