/**
 * WorkerLinks: how well the workers reach this node.
 *
 * Intuition: only a worker can time the way to a node and back. When a request's was slow, it says so with its next request,
 * at whichever node. A worker that tells other nodes uses those too, so the nodes can be compared.
 * @module
 */
import { resendsWithin } from "./packet_loss.ts";
import type { Delay, Losses, Notes } from "./session_notes.ts";

/** Workers call every 3 s at least. Without a call they are silent, and then taken to have gone, ms. */
const UNCALLED_MS = { silent: 3_250, gone: 30_000 } as const;
/** Slow requests are usual once so many were told through other nodes, over so much time. */
const USUAL = { elsewhere: 3, overMs: 2_000 } as const;
/** Answers that may be without a complaint beyond half of all, because that is still on its way. */
const UNTOLD_MAX = 3;
const KEPT_MS = 10_000;
/** Requests are counted in so many spans of this length, ms. A node can't ask for more, so it needs longer than for its own links. */
const COUNTED = { spans: 6, spanMs: 5_000 } as const;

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
  /** The latest last. */
  #spans: { readonly fromMs: number; lost: number; of: number }[] = [];
  #lostAnswers = { count: 0, atMs: -Infinity };
  #latest = { linkMs: 0, atMs: -Infinity };

  /** A worker has sent a request. */
  called(nowMs: number): void {
    this.#calledMs = nowMs;
  }

  /** See `Losses.answers`. */
  lostLargeAnswers(count: number, nowMs: number): void {
    if (count !== this.#lostAnswers.count) this.#lostAnswers = { count, atMs: nowMs };
  }

  answered(): void {
    this.#spanAt(this.#calledMs).of++;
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
    if (isElsewhere) this.#spanAt(nowMs).lost += Math.min(2, resendsWithin(linkMs));
  }

  delayAt(nowMs: number): Delay {
    const { linkMs, atMs } = this.#latest;
    const streak = this.#streakAt(nowMs);
    const isUsual = streak && streak.elsewhere >= USUAL.elsewhere &&
      atMs - streak.firstMs >= USUAL.overMs;
    return { usualMs: isUsual ? streak.leastMs : 0, worstMs: nowMs - atMs < KEPT_MS ? linkMs : 0 };
  }

  lossesAt(nowMs: number): Pick<Losses, "workers" | "answers"> {
    const spans = this.#spans.filter(({ fromMs }) =>
      nowMs - fromMs < COUNTED.spans * COUNTED.spanMs
    );
    const total = (name: "lost" | "of") => spans.reduce((sum, span) => sum + span[name], 0);
    const { count, atMs } = this.#lostAnswers;
    return {
      workers: spans.length > 0 ? { lost: total("lost"), of: total("of") } : undefined,
      answers: count > 0 && nowMs - atMs < KEPT_MS ? count : undefined,
    };
  }

  stateAt(nowMs: number): Notes["workers"] {
    const uncalledMs = nowMs - this.#calledMs;
    if (uncalledMs >= UNCALLED_MS.gone) return undefined;
    return uncalledMs >= UNCALLED_MS.silent ? "silent" : this.#streakAt(nowMs) ? "slow" : "calling";
  }

  #spanAt(nowMs: number): { lost: number; of: number } {
    const latest = this.#spans.at(-1);
    if (latest !== undefined && nowMs - latest.fromMs < COUNTED.spanMs) return latest;
    const span = { fromMs: nowMs, lost: 0, of: 0 };
    this.#spans = [...this.#spans.slice(1 - COUNTED.spans), span];
    return span;
  }

  #streakAt(nowMs: number): Streak | undefined {
    return nowMs - this.#latest.atMs < KEPT_MS ? this.#streak : undefined;
  }
}
