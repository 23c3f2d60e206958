/**
 * RoundTrips: how long the latest calls over one link have taken.
 * @module
 */
import { SESSION_RENEW_MS } from "../limits.ts";
import type { Delay } from "./session_notes.ts";
import { SLOW_MS } from "./slowness.ts";

/** Calls are about 750 ms apart, so their median follows a change after 3 s. */
const KEPT = 7;
/** Of calls that end within this time, only the first counts: those that one break has held up end together, ms. */
const APART_MS = 400;

/** Times are monotonic, ms. */
export class RoundTrips {
  /** The latest first. */
  #tookMs: readonly number[] = [];
  #notedMs = -Infinity;

  note(askedMs: number, nowMs: number): void {
    if (nowMs - this.#notedMs < APART_MS) return;
    this.#notedMs = nowMs;
    this.#tookMs = [Math.round(nowMs - askedMs), ...this.#tookMs.slice(0, KEPT - 1)];
  }

  get delay(): Delay {
    const longest = this.#longest;
    return { usualMs: longest[KEPT >> 1] ?? 0, worstMs: longest[0] ?? 0 };
  }

  /** One more slow call would make that the usual delay, although some call was quick. Very slow calls are no chance. */
  get mayBeUnlucky(): boolean {
    const longest = this.#longest;
    const nextMs = longest[(KEPT >> 1) - 1] ?? 0;
    return nextMs >= SLOW_MS && this.delay.usualMs < SESSION_RENEW_MS &&
      longest.at(-1)! < nextMs / 2;
  }

  get #longest(): readonly number[] {
    return this.#tookMs.toSorted((one, other) => other - one);
  }
}
