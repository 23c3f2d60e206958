/**
 * WorkerLinks: how well the workers reach this node.
 *
 * Intuition: only a worker can time the way to a node and back. When a request's was slow, it says so with its next request,
 * at whichever node. A worker that tells other nodes uses those too, so the nodes can be compared.
 * @module
 */
import type { Delay, Notes } from "./session_notes.ts";

/** Workers call every 3 s at least. Without a call they are silent, and then taken to have gone, ms. */
const UNCALLED_MS = { silent: 3_250, gone: 30_000 } as const;
/** Slow requests are usual once so many were told through other nodes, over so much time. */
const USUAL = { elsewhere: 3, overMs: 2_000 } as const;
/** Answers that may be without a complaint beyond half of all, because that is still on its way. */
const UNTOLD_MAX = 3;
const KEPT_MS = 10_000;

/** A time in which most requests were slow. */
interface Streak {
  readonly firstMs: number;
  leastMs: number;
  answered: number;
  slow: number;
  elsewhere: number;
}

/** One per node. Times are monotonic, ms. */
export class WorkerLinks {
  #calledMs = -Infinity;
  #streak: Streak | undefined;
  #latest = { linkMs: 0, atMs: -Infinity };

  /** A worker has sent a request. */
  called(nowMs: number): void {
    this.#calledMs = nowMs;
  }

  answered(): void {
    const streak = this.#streak;
    if (streak && ++streak.answered > 2 * streak.slow + UNTOLD_MAX) this.#streak = undefined;
  }

  /** A request at this node has spent `linkMs` on its way. `isElsewhere`: its worker has told another node. */
  wasSlow(
    { linkMs, isElsewhere }: { readonly linkMs: number; readonly isElsewhere: boolean },
    nowMs: number,
  ): void {
    const streak = this.#streak = this.#streakAt(nowMs) ??
      { firstMs: nowMs, leastMs: linkMs, answered: 0, slow: 0, elsewhere: 0 };
    streak.leastMs = Math.min(streak.leastMs, linkMs);
    streak.slow++;
    streak.elsewhere += +isElsewhere;
    this.#latest = { linkMs, atMs: nowMs };
  }

  delayAt(nowMs: number): Delay {
    const { linkMs, atMs } = this.#latest;
    const streak = this.#streakAt(nowMs);
    const isUsual = streak && streak.elsewhere >= USUAL.elsewhere &&
      atMs - streak.firstMs >= USUAL.overMs;
    return { usualMs: isUsual ? streak.leastMs : 0, worstMs: nowMs - atMs < KEPT_MS ? linkMs : 0 };
  }

  stateAt(nowMs: number): Notes["workers"] {
    const uncalledMs = nowMs - this.#calledMs;
    if (uncalledMs >= UNCALLED_MS.gone) return undefined;
    return uncalledMs >= UNCALLED_MS.silent ? "silent" : this.#streakAt(nowMs) ? "slow" : "calling";
  }

  #streakAt(nowMs: number): Streak | undefined {
    return nowMs - this.#latest.atMs < KEPT_MS ? this.#streak : undefined;
  }
}
