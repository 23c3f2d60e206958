/**
 * Cursor: where a list goes on, sealed so that only what this API gave out comes back.
 *
 * Intuition: the store's cursor is opaque to us, and a damaged one, or one of another list, would
 * make it answer nonsense. A checksum over the list's terms and the cursor finds both. It is no
 * secret: it guards against mistakes; whoever forges one gets an odd page of what they may read anyway.
 * @module
 */
import { Buffer } from "node:buffer";
import { fnv1a } from "../../runtime/ids.ts";

const HASH_CHARS = 7;

/** The text for clients. `terms` are the filter and order it belongs to. */
export function sealCursor(cursor: string, terms: string): string {
  return hash(`${terms}\n${cursor}`) +
    Buffer.from(cursor).toString("base64url");
}

/** The store's cursor; undefined when it was damaged or belongs to other terms. */
export function openCursor(sealed: string, terms: string): string | undefined {
  const cursor = Buffer.from(sealed.slice(HASH_CHARS), "base64url").toString();
  return sealCursor(cursor, terms) === sealed ? cursor : undefined;
}

/** FNV-1a in base 36. */
function hash(text: string): string {
  return (fnv1a(text) >>> 0).toString(36).padStart(HASH_CHARS, "0");
}
