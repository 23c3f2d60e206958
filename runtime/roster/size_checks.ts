/**
 * SizeChecks: whether a link carries large messages.
 *
 * Intuition: with a wrong MTU, small packets pass and large ones vanish. The first large message then blocks its
 * connection, but pings pass again on each new one. So a check sends a small message, and after its answer a large one.
 *
 * Invariant: roster.Z1. Only a peer that has just answered can fail a check, so a dead one never does.
 * @module
 */

/** A link without a sign of trouble is checked this often, ms. */
const EVERY_MS = 10_000;
/** A large message is overdue after this time, and this multiple of the small one's, ms. */
const OVERDUE = { ms: 700, times: 3 } as const;

/** Of one link. Times are monotonic, ms. */
export class SizeChecks {
  #failures = 0;
  #dueMs = -Infinity;
  #hasPassed = false;
  /** When the large message that is under way will be overdue. */
  #overdueMs = Infinity;

  /** Large messages in a row that were lost. */
  get failures(): number {
    return this.#failures;
  }

  get hasPassed(): boolean {
    return this.#hasPassed;
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this.#dueMs;
  }

  hurry(): void {
    this.#dueMs = -Infinity;
  }

  /** The latest large message was lost, or is overdue. */
  isInDoubt(nowMs: number): boolean {
    return this.#failures > 0 || nowMs >= this.#overdueMs;
  }

  /** The small message was answered, and the large one is sent (roster.Z1). */
  smallPassed(askedMs: number, nowMs: number): void {
    this.#overdueMs = nowMs + OVERDUE.ms + OVERDUE.times * (nowMs - askedMs);
  }

  largeEnded(hasPassed: boolean, nowMs: number): void {
    const wasOverdue = nowMs >= this.#overdueMs;
    this.#overdueMs = Infinity;
    // A probe also fails with another one on its connection.
    if (!hasPassed) return void (this.#failures += +wasOverdue);
    this.#failures = 0;
    this.#hasPassed = true;
    this.#dueMs = nowMs + EVERY_MS;
  }
}
