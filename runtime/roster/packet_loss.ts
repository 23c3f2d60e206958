/**
 * PacketLoss: how many packets a link loses, judged by its round trips.
 *
 * Intuition: TCP sends a lost packet again after 200 ms, and doubles that time with each further loss. So loss shows as
 * single late round trips between quick ones, which hardly change the usual delay. The ordinary calls are too few to tell
 * 10 % from 2 %, so a late one asks for more.
 *
 * Invariant: roster.X1. A link that has become slow, or silent, loses nothing: a late round trip counts only when a
 * quick one follows soon. roster.X5. A link isn't slow if a quarter of its latest round trips were quick.
 * @module
 */
import type { Delay, Loss } from "./session_notes.ts";

/** A round trip with a lost packet is at least this late, ms. */
export const RESEND_MS = 180;
/** Round trips count for so long, ms. */
export const LOSS_WITHIN_MS = 15_000;
/** Among round trips that take so long anyway, a late one proves nothing, ms. */
const QUICK_MS_MAX = 150;
/** More late round trips in a row are a delay (roster.X1). */
const LATE_IN_A_ROW_MAX = 6;
/** So many round trips within this time tell a slow link from one that was unlucky (roster.X5). */
const LATEST = { count: 24, withinMs: 3_000 } as const;
/** Round trips that follow a late one. A link that loses 10 % hardly ever passes so many in time. */
const FOLLOWING = 30;
/** Round trips that a comparison with another link needs. */
const COMPARED = 150;
/** A lossy link loses more than this share, and so many packets besides that 2 % in each direction never does by chance. */
const LOSSY = { share: 0.08, besides: 7 } as const;

/** A difference of so many standard deviations is no chance. */
const DEVIATIONS = 3;

/** Times are monotonic, ms. */
export class PacketLoss {
  #trips: { readonly endMs: number; readonly lost: number }[] = [];
  /** The packets that each of the latest round trips has lost, if they were late. */
  #late: number[] = [];
  #latest: { readonly endMs: number; readonly tookMs: number }[] = [];
  #quickMs = Infinity;
  #lateUntilMs = -Infinity;
  #sinceLate = Infinity;

  /** Round trips that overlap a late one don't count: one lost packet holds up all of them. */
  note(askedMs: number, nowMs: number): void {
    if (askedMs < this.#lateUntilMs) return;
    const tookMs = nowMs - askedMs;
    this.#latest = [...this.#latestAt(nowMs), { endMs: nowMs, tookMs }];
    const lost = this.#quickMs < QUICK_MS_MAX ? resendsWithin(tookMs - this.#quickMs) : 0;
    if (lost > 0) this.#lateUntilMs = nowMs;
    if (lost > 0 && this.#late.push(lost) <= LATE_IN_A_ROW_MAX) return;
    const ended = lost > 0 ? [] : [...this.#late, 0];
    this.#sinceLate = ended.length > 1 ? 0 : this.#sinceLate + 1;
    this.#trips = [...this.#recent(nowMs), ...ended.map((lost) => ({ endMs: nowMs, lost }))];
    this.#late = [];
    this.#quickMs = tookMs;
  }

  lossAt(nowMs: number): Loss {
    const trips = this.#recent(nowMs);
    return { lost: trips.reduce((sum, { lost }) => sum + lost, 0), of: trips.length };
  }

  /** By chance, most of a few round trips may have met a lost packet or a busy processor (roster.X5). */
  withoutChance({ usualMs, worstMs }: Delay): Delay {
    const quickest = this.#latest.map(({ tookMs }) => tookMs).sort((one, other) => one - other);
    const quartileMs = quickest[quickest.length >> 2] ?? Infinity;
    return { usualMs: Math.min(usualMs, Math.round(quartileMs)), worstMs };
  }

  /** Tells whether the latest round trips are too few to rule out chance. */
  hasFewAt(nowMs: number): boolean {
    return this.#latestAt(nowMs).length < LATEST.count;
  }

  /** `excused`: so many late round trips have other causes. `isCompared`: some link in the cluster may be lossy. */
  needsMore(
    nowMs: number,
    { excused, isCompared }: { readonly excused: number; readonly isCompared: boolean },
  ): boolean {
    if (this.#quickMs >= QUICK_MS_MAX) return false;
    const { lost, of } = this.lossAt(nowMs);
    return isCompared && of < COMPARED || this.#sinceLate < FOLLOWING && lost > excused;
  }

  #latestAt(nowMs: number) {
    return this.#latest.filter(({ endMs }) => nowMs - endMs < LATEST.withinMs);
  }

  #recent(nowMs: number) {
    return this.#trips.filter(({ endMs }) => nowMs - endMs < LOSS_WITHIN_MS);
  }
}

/** How often a packet must have been lost to be so late. */
export function resendsWithin(lateMs: number): number {
  return Math.floor(Math.log2(1 + Math.max(0, lateMs) / RESEND_MS));
}

export function isLossy({ lost, of }: Loss): boolean {
  return lost >= LOSSY.besides + LOSSY.share * of;
}

/** Tells whether the link may turn out lossy, or hasn't recovered yet. */
export function isSuspect({ lost, of }: Loss): boolean {
  return lost >= LOSSY.besides / 2 + LOSSY.share / 2 * of;
}

/** Tells whether one link loses twice as much as the other, and chance can't account for the difference. */
export function losesFarMore(one: Loss, other: Loss): boolean {
  // A link without losses doesn't note how often it was measured.
  const of = other.lost === 0 ? Math.max(other.of, COMPARED) : other.of;
  const share = Math.min(0.5, (one.lost + other.lost) / (one.of + of));
  const deviation = Math.sqrt(share * (1 - share) * (1 / one.of + 1 / of));
  return shareOf(one) - shareOf(other) >= Math.max(shareOf(other), DEVIATIONS * deviation);
}

export function shareOf({ lost, of }: Loss): number {
  return lost / Math.max(1, of);
}
