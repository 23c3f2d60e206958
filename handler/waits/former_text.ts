/**
 * FormerText: a payload as version 0.3.0 wrote it, by which a replay knows a call that began then.
 *
 * Few texts differ. That version kept the stack that an error's `toJSON` gives, took `config` out of every object with
 * a `stack`, and wrote the maps, headers and errors of other realms and libraries as their fields.
 * @module
 */
import { errorValue } from "../attempt/error_report.ts";
import { entriesOf, withoutRequest } from "../attempt/plain_value.ts";
import { JSON, Object } from "../attempt/primordials.ts";

/** For a value whose size is known to be bounded. Undefined: that version refused it. */
export function formerText(value: unknown): string | undefined {
  const mark = crypto.randomUUID();
  try {
    return JSON.stringify(
      value,
      (_key, part) => typeof part === "bigint" ? `${mark}${part}` : formerValue(part),
    )?.replace(new RegExp(`"${mark}(-?\\d+)"`, "g"), "$1");
  } catch {
    return undefined;
  }
}

function formerValue(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Map || value instanceof Headers || value instanceof URLSearchParams) {
    return entriesOf([...value]);
  }
  if (value instanceof Set) return [...value];
  if (value instanceof Error) return errorValue(value);
  const isPlain = [globalThis.Object.prototype, null].includes(Object.getPrototypeOf(value));
  return isPlain && Object.hasOwn(value, "stack") ? withoutRequest(value) : value;
}
