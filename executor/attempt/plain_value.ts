/**
 * PlainValue: replacements for values that JSON would silently write as `{}`.
 *
 * Maps of texts or numbers become objects, other maps lists of pairs, sets lists, errors their name, message and fields.
 * @module
 */
import type { ErrorReport } from "../../actors/executor/port.ts";
import { PLUMBING, reportOf } from "./error_report.ts";

/** Tells whether JSON writes an object completely by itself. */
export function isOrdinary(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === Array.prototype || prototype === null;
}

/** How many entries the plain form of `value` has, before anything is copied. */
export function entryCount(value: object): number {
  return value instanceof Map || value instanceof Set ? value.size : 0;
}

/** The replacement of `value`; the value itself where none is needed. */
export function plainValue(value: object): object {
  if (value instanceof Map || value instanceof Headers || value instanceof URLSearchParams) {
    return entriesOf([...value]);
  }
  if (value instanceof Set) return [...value];
  return value instanceof Error ? errorValue(value) : value;
}

/** Tells whether JSON keeps nothing of `value`, although it is more than an empty object. */
export function isLost(value: object): boolean {
  return !isOrdinary(value) && !Array.isArray(value) && Object.keys(value).length === 0 &&
    typeof value.valueOf() === "object";
}

/** Without the request, which an HTTP client's error includes with its keys. */
export function withoutRequest(value: object): object {
  if (!Object.hasOwn(value, "config") || !Object.hasOwn(value, "stack")) return value;
  return Object.fromEntries(Object.entries(value).filter(([name]) => !PLUMBING.has(name)));
}

/** An object if all keys are different texts, else the pairs. */
function entriesOf(entries: readonly (readonly [unknown, unknown])[]): object {
  const keys = entries.map(([key]) => key);
  const names = keys.filter((key) => typeof key === "string" || typeof key === "number");
  return new Set(names.map(String)).size === entries.length
    ? Object.fromEntries(entries as readonly (readonly [string, unknown])[])
    : entries;
}

function errorValue(error: Error): object {
  const own = Object.entries(error).filter(([name]) => !PLUMBING.has(name) && name !== "stack");
  return { ...Object.fromEntries(own), ...withoutStack(reportOf(error)) };
}

function withoutStack({ stack: _, details, cause, errors, ...rest }: ErrorReport): object {
  return {
    ...details,
    ...rest,
    ...(cause && { cause: withoutStack(cause) }),
    ...(errors && { errors: errors.map(withoutStack) }),
  };
}
