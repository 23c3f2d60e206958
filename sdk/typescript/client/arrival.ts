/**
 * Arrival: the `Arrive-By` of a submission whose node's clock no check has told, as with one address.
 *
 * Intuition: a node recognises a first try that comes after its repetition for ten minutes, so a deadline within that time
 * is enough, and our own clock will do for it. If that clock is behind, the node's refusal tells the right time.
 * @module
 */
import type { ProblemDocument } from "./failures.ts";

const ALLOWED_MS = 120_000;
const SUBMISSIONS = new Set(["/job", "/jobs", "/jobs/batch", "/flow"]);

/** One per client. */
export class Arrival {
  /** The node's clock minus `performance.now()`, which no correction of our clock moves; undefined: it hasn't told. */
  #originMs: number | undefined;

  /** The header for a POST to `path` that is sent now; undefined: it is no submission. */
  header(path: string): string | undefined {
    if (!SUBMISSIONS.has(path)) return undefined;
    const nowMs = this.#originMs === undefined ? Date.now() : this.#originMs + performance.now();
    return String(Math.max(0, Math.floor(nowMs)) + ALLOWED_MS);
  }

  /** Takes the refusal of a late request, and returns the header with which to send it again. */
  after({ nodeTime }: ProblemDocument, path: string): string | undefined {
    if (typeof nodeTime !== "number") return undefined; // A node of 0.10.0.
    this.#originMs = nodeTime - performance.now();
    return this.header(path);
  }
}
