/**
 * Keys: a step or wait with a key is stored under the name `NAME [key KEY]`.
 * @module
 */
import { WAIT_NAME_CHARS_MAX } from "./waits.ts";

const KEYED = /^(.*?) \[key (.*)\]$/s;

/** Throws a `TypeError` that names the mistake. */
export function withKey(name: string, key: unknown): string {
  const isText = typeof key === "string" && key !== "";
  // A long id arrives as a number if that prints the same digits.
  const isWhole = typeof key === "bigint" ||
    Number.isInteger(key) && Math.abs(key as number) < 1e21;
  if (!isText && !isWhole) {
    const shown = key === "" ? "empty" : Object(key) === key ? "an object" : String(key);
    throw new TypeError(`key must be a string or a whole number, such as an id, but is ${shown}`);
  }
  const stored = `${name} [key ${key}]`;
  if (stored.length <= WAIT_NAME_CHARS_MAX) return stored;
  throw new TypeError(
    `the name and the key can have ${WAIT_NAME_CHARS_MAX - " [key ]".length} characters ` +
      "together: use a hash of a longer key",
  );
}

export function keyOf(stored: string): string | undefined {
  return KEYED.exec(stored)?.[2];
}

export function withoutKey(stored: string): string {
  return KEYED.exec(stored)?.[1] ?? stored;
}

/**
 * What a report's `awaited` has beside the id of a wait that also takes signals without a key. It is no field of its own,
 * because a node of 0.10.0 refuses those, but passes over an id that it doesn't know.
 */
export function keylessMarkOf(waitId: string): string {
  return `keyless:${waitId}`;
}

/** Likewise for a sleep or a wait for a signal that the handler has begun, but doesn't listen to yet (waits.KS7). */
export function unheardMarkOf(waitId: string): string {
  return `unheard:${waitId}`;
}
