/**
 * Unanswered: the writes whose answers were lost. Sent again, such a write says that it is a repetition, so that the node
 * doesn't do it twice.
 * @module
 */
import { clockOffsetMs } from "./clock_offset.js";

/** The routes that refuse an Idempotency-Key, and the fields of submissions that do. */
const KEYLESS_PATHS = ["/schedule", "/jobs", "/jobs/batch"];
const KEYLESS_FIELDS = ["id", "schedule", "unique", "debounce", "throttle"];
/** What they create may be deleted by the time of the repetition, so the node needs its age. */
const AGED_PATH = /^\/(job|flow|job\/[^/]+\/signal\/[^/]+)$/;
/** How long a submission may be under way, ms. */
const ARRIVES_WITHIN_MS = 120_000;

/** @type {Map<string, {key: string, sentMs: number}>} the first tries */
const lost = new Map();

/** One try of a request that writes. */
export class Write {
  #name;
  #first;

  /**
   * @param {string} method
   * @param {string} address
   * @param {Record<string, unknown>} body
   */
  constructor(method, address, body) {
    const [path] = address.split("?");
    const isSubmission = path === "/job" || path === "/flow";
    const takesKey = method === "POST" && !KEYLESS_PATHS.includes(path) &&
      !(isSubmission && KEYLESS_FIELDS.some((field) => body[field] !== undefined));
    // With a key, the node also notices a repetition that was edited.
    this.#name = JSON.stringify([method, address, takesKey || body]);
    const earlier = lost.get(this.#name);
    const nowMs = Date.now();
    const { key, sentMs } = this.#first = earlier ?? { key: randomKey(), sentMs: nowMs };
    /** Since the first try. */
    this.ageMs = nowMs - sentMs;
    const ageS = Math.max(1, Math.ceil(this.ageMs / 1_000));
    this.isRepetition = earlier !== undefined;
    /** @type {Record<string, string>} */
    this.headers = {
      ...(takesKey ? { "idempotency-key": key } : path === "/job" && { "batch-token": key }),
      ...(earlier && AGED_PATH.test(path) && { "retry-age": String(ageS) }),
      ...(path === "/job" && { "arrive-by": String(nowMs - clockOffsetMs() + ARRIVES_WITHIN_MS) }),
    };
  }

  /**
   * A refusal that says nothing about an earlier try changes nothing here.
   * @param {number} status 0: there was no answer
   * @param {{repeatable?: boolean}} [problem]
   */
  ended(status, { repeatable = true } = {}) {
    const isSettled = status >= 200 && status < 300 || [404, 409, 422].includes(status);
    if (isSettled || !repeatable) lost.delete(this.#name);
    else if (status === 0 || status >= 500 && status !== 503) lost.set(this.#name, this.#first);
  }
}

/** A text that nobody else has; `randomUUID` is missing on pages that came unencrypted. */
export function randomKey() {
  return crypto.getRandomValues(new BigUint64Array(1))[0].toString(36);
}
