/**
 * KeyMark: what is remembered of a secret key: by it the key is known again, and not found out.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";

/** Of several keys each has its own; no key can be made of one. */
const MARK_CHARS = 12;

/** The mark of a key. */
export function markOf(key: string): string {
  return sha256(key).slice(0, MARK_CHARS);
}
