/**
 * DelayMeter: measures what holds this node up, for the comparison with its peers (slowness.ts).
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import { SESSION_TTL_MS } from "../limits.ts";
import { LOSS_WITHIN_MS, PacketLoss, RESEND_MS, resendsWithin } from "./packet_loss.ts";
import { RoundTrips } from "./round_trips.ts";
import type { Delay, Delays } from "./session_notes.ts";

/** Out of step with the 100 ms in which Linux applies a CPU limit. */
const TICK_MS = 125;
/** Timers are this late without a pause, ms. */
const JITTER_MS = 10;
/** Breaks are usual if, without the longest, they add up to `totalMs` within `withinMs`. */
const USUAL = { totalMs: 1_800, withinMs: 10_000 } as const;
/** Longer, so that a break of all nodes still shows on the others while it counts against one, ms. */
const WORST_WITHIN_MS = 15_000;
/** The use of the processor is a mean over about this time, ms. */
const BUSY_OVER_MS = 5_000;

/** A sound link carries at least so much in a millisecond. */
const BYTES_PER_MS = 1_000;

export interface DelayMeterOptions {
  readonly clock: Clock;
  /** The processor time that this process has used, ms; absent: its work takes none. */
  readonly processorMs?: (() => number) | undefined;
}

/** One per node. Times are monotonic, ms. */
export class DelayMeter {
  readonly storeLoss = new PacketLoss();
  readonly #options: DelayMeterOptions;
  readonly #renewals = new RoundTrips();
  readonly #pauses = new Breaks();
  readonly #outages = new Breaks();
  /** How many lost packets each pause or large call may have looked like. */
  #excuses: readonly { readonly count: number; readonly atMs: number }[] = [];
  /** The latest large call, and how long it may have taken on a sound link. */
  #largeCall = { ms: 0, endMs: -Infinity };
  #renewedMs = Infinity;
  #firstMs = Infinity;
  #busy = 0;
  #ticker: Timer | undefined;

  constructor(options: DelayMeterOptions) {
    this.#options = options;
  }

  get delays(): Omit<Delays, "links" | "workers"> {
    const nowMs = this.#options.clock.monotonicMs();
    return {
      store: this.storeLoss.withoutChance(this.#renewals.delay),
      pauses: this.#pauses.delayAt(nowMs),
      // A new node can't vouch for the store before its start.
      outages: nowMs - this.#firstMs < USUAL.withinMs
        ? { usualMs: 0, worstMs: USUAL.withinMs }
        : this.#outages.delayAt(nowMs),
      busy: Math.round(this.#busy * 100) / 100,
    };
  }

  /** The renewals may soon look slow, and only more round trips can tell whether the link is (roster.X5). */
  get needsStoreProbe(): boolean {
    return this.#renewals.mayBeUnlucky &&
      this.storeLoss.hasFewAt(this.#options.clock.monotonicMs());
  }

  /** See `Losses.excused`. */
  get excused(): number {
    return this.#recentExcuses().reduce((sum, { count }) => sum + count, 0);
  }

  /** A call of this size to the store was late. It has held up others, and its jobs may have come from a peer. */
  carried(bytes: number): void {
    const ms = bytes / BYTES_PER_MS;
    if (ms < RESEND_MS) return;
    this.#excuse(ms / RESEND_MS);
    this.#largeCall = { ms, endMs: this.#options.clock.monotonicMs() };
  }

  /** The store has answered a renewal. */
  renewed(askedMs: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    const gapMs = nowMs - this.#renewedMs;
    if (gapMs > 2 / 3 * SESSION_TTL_MS) this.#outages.note(gapMs, nowMs);
    this.#firstMs = Math.min(this.#firstMs, nowMs);
    this.#renewedMs = nowMs;
    // The time behind a large job would go to whichever node got that job.
    const { ms, endMs } = this.#largeCall;
    this.#renewals.note(Math.max(askedMs, Math.min(endMs, askedMs + ms)), nowMs);
    this.storeLoss.note(askedMs, nowMs);
  }

  /** Pauses and the use of the processor are measured from now on. Idempotent. */
  start(): void {
    if (this.#ticker === undefined) this.#tickLater();
  }

  stop(): void {
    this.#ticker?.cancel();
    this.#ticker = undefined;
  }

  #excuse(count: number): void {
    if (count <= 0) return;
    this.#excuses = [...this.#recentExcuses(), { count, atMs: this.#options.clock.monotonicMs() }];
  }

  /** They outlast the round trips that they have held up, which are noted later. */
  #recentExcuses() {
    const sinceMs = this.#options.clock.monotonicMs() - LOSS_WITHIN_MS - SESSION_TTL_MS;
    return this.#excuses.filter(({ atMs }) => atMs > sinceMs);
  }

  #tickLater(): void {
    const { clock, processorMs = () => 0 } = this.#options;
    const [setMs, usedMs] = [clock.monotonicMs(), processorMs()];
    this.#ticker = clock.after(TICK_MS, () => {
      const nowMs = clock.monotonicMs();
      const tookMs = Math.max(TICK_MS, nowMs - setMs);
      if (tookMs - TICK_MS > JITTER_MS) this.#pauses.note(tookMs - TICK_MS, nowMs);
      // The pause may have begun at any time since the timer was set, so a short one only may have been long enough.
      this.#excuse(resendsWithin(tookMs) * Math.min(1, (tookMs - RESEND_MS) / TICK_MS));
      const share = (processorMs() - usedMs) / tookMs;
      this.#busy += (share - this.#busy) * Math.min(1, tookMs / BUSY_OVER_MS);
      this.#tickLater();
    });
  }
}

/** Times in which nothing went on. A single one, however long, is no habit. */
class Breaks {
  #breaks: readonly { readonly ms: number; readonly endMs: number }[] = [];

  note(ms: number, endMs: number): void {
    const recent = this.#breaks.filter((one) => endMs - one.endMs < WORST_WITHIN_MS);
    this.#breaks = [...recent, { ms: Math.round(ms), endMs }].sort((a, b) => b.ms - a.ms);
  }

  delayAt(nowMs: number): Delay {
    const within = (spanMs: number) => this.#breaks.filter(({ endMs }) => nowMs - endMs < spanMs);
    const others = within(USUAL.withinMs).slice(1);
    const isUsual = others.reduce((sum, { ms }) => sum + ms, 0) >= USUAL.totalMs;
    return { usualMs: isUsual ? others[0]!.ms : 0, worstMs: within(WORST_WITHIN_MS)[0]?.ms ?? 0 };
  }
}
