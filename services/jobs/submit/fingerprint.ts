/**
 * Fingerprint: tells whether two requests under one Idempotency-Key are the same, by every digit.
 *
 * Intuition: jobs keep the fingerprint of their request. A store may hold some that were made of rounded numbers; so a
 * request with numbers that JavaScript rounds has a second one, by which those know it again. Of long whole numbers no
 * exact one is like a rounded one; a decimal with more digits than a number keeps is also taken for the rounded one.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { decimalOf, parseExact } from "../../../runtime/json/numbers.ts";
import { canonicalJson } from "../../../runtime/json/text.ts";
import type { Naming } from "../service.ts";

/** The fingerprints of one request. */
export interface Fingerprints {
  /** SHA-256 of it as it was sent, whatever the order of its keys: a `delay` means the same again. */
  readonly exact: string;
  /** What it was when numbers were rounded; absent when none was. */
  readonly rounded?: string;
}

/** Marks the request `value`, parsed JSON of bounded depth. */
export function fingerprintsOf(value: unknown): Fingerprints {
  let isRounded = false;
  const exact = canonicalJson(value, {
    parse: parseExact,
    number(number) {
      if (!isLong(number)) return JSON.stringify(number);
      isRounded = true;
      // Spelled as no rounded number is: what was rounded to it is another request.
      return decimalOf(String(number));
    },
    written({ rawJSON }) {
      isRounded = true;
      return decimalOf(rawJSON);
    },
  });
  if (!isRounded) return { exact: sha256(exact) };
  const rounded = canonicalJson(value, { parse: JSON.parse, number: JSON.stringify });
  return { exact: sha256(exact), rounded: sha256(rounded) };
}

/** Tells whether what has the key, and is marked `kept`, came of the same request. */
export function isSameRequest(
  kept: string | null | undefined,
  { exact, rounded }: { readonly exact: string | null; readonly rounded: string | undefined },
): boolean {
  return typeof kept === "string" && (kept === exact || kept === rounded);
}

function isLong(number: number): boolean {
  return Number.isInteger(number) && !Number.isSafeInteger(number);
}

/** How a request names its job or flow: by its own id, by its Idempotency-Key, or not at all. */
export function namingOf(
  id: string | undefined,
  key: string | null,
  prints: Fingerprints | undefined,
): Naming {
  if (id !== undefined) return { kind: "own", id };
  if (key === null) return { kind: "generated" };
  const rounded = prints?.rounded;
  return { kind: "idempotent", key, ...(rounded !== undefined && { rounded }) };
}
