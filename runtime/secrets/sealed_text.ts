/**
 * The form of an encrypted text.
 * @module
 */

/** The beginning of every encrypted text. No valid address begins so. */
export const SEALED_PREFIX = "encrypted:";

/** The id of the key that `text` is encrypted with; null: it is not encrypted. */
export function keyIdOf(text: string): string | null {
  return text.startsWith(SEALED_PREFIX) ? text.split(":")[1] ?? "" : null;
}
