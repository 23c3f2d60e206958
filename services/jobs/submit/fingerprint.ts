/**
 * Fingerprint: tells whether two requests under one Idempotency-Key are the same, by every digit.
 *
 * Intuition: jobs keep the fingerprint of their request. A store may hold some that were made of rounded numbers; so a
 * request with numbers that JavaScript rounds has a second one, by which those know it again. Of long whole numbers no
 * exact one is like a rounded one; a decimal with more digits than a number keeps is also taken for the rounded one.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { decimalOf, parseExact, type WrittenNumber } from "../../../runtime/json/numbers.ts";
import { pacedCanonicalJson } from "../../../runtime/json/paced_driver.ts";
import { JsonPart } from "../../../runtime/json/part.ts";
import { PIECE_CHARS } from "../../../runtime/json/pieces.ts";
import { canonicalJson, type Spelling } from "../../../runtime/json/text.ts";
import type { Pacer } from "../../../runtime/pacer.ts";
import type { Naming } from "../service.ts";

/** The fingerprints of one request. */
export interface Fingerprints {
  /** SHA-256 of it as it was sent, whatever the order of its keys: a `delay` means the same again. */
  readonly exact: string;
  /** What it was when numbers were rounded; absent when none was. */
  readonly rounded?: string;
}

/** The canonical JSON of the parts that {@link prepareFingerprints} has seen. */
const prepared = new WeakMap<JsonPart, Fingerprints>();

const ROUNDED: Spelling = {
  parse: JSON.parse,
  number: JSON.stringify,
  known: (part) => prepared.get(part)?.rounded ?? prepared.get(part)?.exact,
};

/** Notes whether it has met a number that JavaScript rounds. */
class ExactSpelling implements Spelling {
  isRounded = false;
  readonly parse = parseExact;

  number(number: number): string {
    if (!isLong(number)) return JSON.stringify(number);
    this.isRounded = true;
    // Spelled as no rounded number is: what was rounded to it is another request.
    return decimalOf(String(number));
  }

  written({ rawJSON }: WrittenNumber): string {
    this.isRounded = true;
    return decimalOf(rawJSON);
  }

  known(part: JsonPart): string | undefined {
    const texts = prepared.get(part);
    this.isRounded ||= texts?.rounded !== undefined;
    return texts?.exact;
  }
}

/** Marks the request `value`, parsed JSON of bounded depth. */
export function fingerprintsOf(value: unknown): Fingerprints {
  const spelling = new ExactSpelling();
  const exact = sha256(canonicalJson(value, spelling));
  return spelling.isRounded ? { exact, rounded: sha256(canonicalJson(value, ROUNDED)) } : { exact };
}

/**
 * Does the long work of {@link fingerprintsOf} for the payloads of `jobs` ahead, with pauses. The jobs may be of any
 * form. Undefined: there is little to do.
 */
export function prepareFingerprints(
  jobs: readonly unknown[],
  pacer: Pacer,
): Promise<void> | undefined {
  const parts = jobs.map((job) => Object(job).payload).filter((one) => one instanceof JsonPart);
  const chars = parts.reduce((sum, { text }) => sum + text.length, 0);
  return chars > PIECE_CHARS ? prepare(parts, pacer) : undefined;
}

async function prepare(parts: readonly JsonPart[], pacer: Pacer): Promise<void> {
  for (const part of parts) {
    const spelling = new ExactSpelling();
    const exact = await pacedCanonicalJson(part, spelling, pacer);
    const rounded = spelling.isRounded && await pacedCanonicalJson(part, ROUNDED, pacer);
    prepared.set(part, rounded ? { exact, rounded } : { exact });
    await pacer.pause();
  }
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
