/**
 * Arrival: the `Arrive-By` of a submission whose node's clock no check has told, as with one address.
 *
 * Intuition: a node recognises a first try that comes after its repetition for ten minutes, so a deadline within that time
 * is enough, and our own clock will do at first. If that is behind or far ahead, the node's answer tells the right time.
 * From there on, the monotonic clock counts. After a suspension that is behind, and so is corrected too.
 *
 * Invariants: client.A1. A repetition's deadline isn't much earlier than its first try's: the node judges both by it.
 * @module
 */

const ALLOWED_MS = 120_000;
/** A correction backwards by less needs no care, ms. */
const SLACK_MS = 10_000;
const SUBMISSIONS = new Set(["/job", "/jobs", "/jobs/batch", "/flow"]);

/** One per client. */
export class Arrival {
  /** The node's clock minus `performance.now()`, which no correction of our clock moves. */
  #originMs: number | undefined;
  /** The latest deadline by a clock that was ahead. */
  #aheadMs = 0;
  /** Until when tries got such deadlines, as `performance.now()`. */
  #aheadUntilMs = -Infinity;

  /** The header for a POST to `path` that is sent now, `ageS` after its first try; undefined: it is no submission. */
  header(path: string, ageS: number): string | undefined {
    if (!SUBMISSIONS.has(path)) return undefined;
    const nowMs = performance.now();
    const isOld = ageS > 0 && nowMs - 1_000 * ageS <= this.#aheadUntilMs; // (client.A1)
    if (isOld) this.#aheadUntilMs = nowMs;
    return String(Math.max(this.#deadlineMs(), isOld ? this.#aheadMs : 0));
  }

  /** Takes the node's time. Without one, as from a node of 0.10.0, it reads our own clock again. */
  set(nodeMs = Date.now()): void {
    const beforeMs = this.#deadlineMs();
    this.#originMs = nodeMs - performance.now();
    if (beforeMs - this.#deadlineMs() < SLACK_MS) return;
    this.#aheadMs = Math.max(beforeMs, this.#aheadMs);
    this.#aheadUntilMs = performance.now();
  }

  #deadlineMs(): number {
    this.#originMs ??= Date.now() - performance.now();
    return Math.max(0, Math.floor(this.#originMs + performance.now())) + ALLOWED_MS;
  }
}
