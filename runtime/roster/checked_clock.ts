/**
 * CheckedClock: a machine's clock, compared with the store's at each renewal of the session.
 *
 * Invariant: roster.C1. While another member has a right clock, a jump of this machine's is not followed until the store
 * has confirmed it. So nothing starts early in the seconds that the node needs to step out.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import { CLOCK_SKEW_MS_MAX } from "../limits.ts";

/** If it is the store's clock that has jumped, all nodes have said so after so many renewals and so much time. */
const WRONG_AFTER = { renewals: 4, ms: 2_000 } as const;

export class CheckedClock implements Clock {
  /** Another member's clock agrees with the store's. */
  hasWitness = false;
  readonly #machine: Clock;
  /** The store's time, and the machine's when it was last right, each less the monotonic time. */
  #storeOffsetMs: number | undefined;
  #rightOffsetMs: number | undefined;
  #far: { readonly sinceMs: number; renewals: number } | undefined;
  #isWrong = false;

  constructor(machine: Clock) {
    this.#machine = machine;
  }

  wallMs(): number {
    const wallMs = this.#machine.wallMs();
    if (!this.hasWitness || this.#rightOffsetMs === undefined) return wallMs;
    const steadyMs = Math.round(this.monotonicMs() + this.#rightOffsetMs);
    return Math.abs(wallMs - steadyMs) > CLOCK_SKEW_MS_MAX ? steadyMs : wallMs; // (roster.C1)
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs();
  }

  after(delayMs: number, fire: () => void): Timer {
    return this.#machine.after(delayMs, fire);
  }

  /** How far the machine's clock is ahead of the store's now; 0 before the first comparison. */
  get skewMs(): number {
    if (this.#storeOffsetMs === undefined) return 0;
    return this.#machine.wallMs() - this.monotonicMs() - this.#storeOffsetMs;
  }

  /** The store's time, as far as it is known. */
  get storeNowMs(): number {
    return Math.round(this.#machine.wallMs() - this.skewMs);
  }

  get isFar(): boolean {
    return Math.abs(this.skewMs) > CLOCK_SKEW_MS_MAX;
  }

  /** It was far from the store's from the start or for a while, and has not come close again. */
  get isWrong(): boolean {
    return this.#isWrong;
  }

  /** The store's clock showed `storeNowMs` at some moment since `askedMs`, so a slow answer proves no difference. */
  compare(storeNowMs: number, askedMs: number): void {
    const nowMs = this.monotonicMs();
    const offsetMs = this.#machine.wallMs() - nowMs;
    const isFirst = this.#storeOffsetMs === undefined;
    const atLeastMs = Math.max(this.#storeOffsetMs ?? offsetMs, storeNowMs - nowMs);
    this.#storeOffsetMs = Math.min(atLeastMs, storeNowMs - askedMs);
    if (this.isFar) {
      const far = this.#far ??= { sinceMs: nowMs, renewals: 0 };
      this.#isWrong ||= isFirst ||
        ++far.renewals >= WRONG_AFTER.renewals && nowMs - far.sinceMs >= WRONG_AFTER.ms;
      return;
    }
    this.#far = undefined;
    this.#rightOffsetMs = offsetMs;
    if (Math.abs(this.skewMs) <= CLOCK_SKEW_MS_MAX / 2) this.#isWrong = false;
  }
}
