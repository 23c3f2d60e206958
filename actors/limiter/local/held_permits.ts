/**
 * HeldPermits: the permits of one limit that a node holds, and when it claims more or returns some.
 *
 * Intuition: permits are reused while there is demand. A refused job creates a request, which the next claim includes;
 * unused permits are returned after a while, sooner when another node wants them.
 *
 * Invariants: limiter.PG1. No more attempts are admitted than permits are held, nor than this node's share while others
 * want some. limiter.PG2. Permits that were not confirmed since this node's lease was last invalid are not used.
 * limiter.PG3. Permits that a claim returns are not used any more, whether the claim arrives or not.
 * limiter.PG4. A node that has no slot for its permits stops wanting them: they wait at the limiter for one that has.
 * @module
 */
import {
  PERMIT_DEMAND_MS,
  PERMIT_IDLE_MS,
  PERMIT_IDLE_WANTED_MS,
  PERMIT_POLL_MS,
  PERMIT_RENEW_MS,
  PERMIT_SLICE_MS,
  PERMIT_UNUSED_MS,
} from "../../../runtime/limits.ts";
import { GATHERING_LAGS } from "../lag.ts";
import type { PermitClaim, PermitGrant } from "../messages.ts";

/** The running attempts of the limit on this node, and the time by a monotonic clock. */
export interface LimitUsage {
  readonly taken: number;
  readonly nowMs: number;
}

/** The permits of one limit. */
export class HeldPermits {
  #held = 0;
  /** The number to reduce to, because others want some. */
  #share: number | null = null;
  #confirmed = true;
  #refusedMs = -Infinity;
  /** The last claim requested more, and there was none. */
  #unsatisfied = false;
  /** The limiter assumes that this node wants more than it has. */
  #wished = false;
  #claimedMs = -Infinity;
  /** Since when it has had room, and admitted nothing (limiter.PG4). */
  #unusedSinceMs = Infinity;
  /** Most simultaneous attempts in the present period, and in the previous one. */
  #peak = 0;
  #peakBefore = 0;
  #periodMs = -Infinity;
  #lagMs = 0;
  /** Until then a job that has a permit here waits for its other limits (limiter.PB6). */
  #keptUntilMs = -Infinity;

  /** `firstWish`: permits requested when there was no attempt before. `isUncontested`: limiter.PG4 would help nobody. */
  constructor(private readonly firstWish: number, private readonly isUncontested: () => boolean) {}

  /** Permits held. */
  get held(): number {
    return this.#held;
  }

  /** True when it can be dropped. */
  get isIdle(): boolean {
    return this.#held === 0 && !this.#wished;
  }

  /** True when the limiter has said that there are no more for this node. It calls when there are. */
  get isDenied(): boolean {
    return this.#unsatisfied;
  }

  /** How many more attempts can be admitted beside `taken` (limiter.PG1, limiter.PG2). */
  room(taken: number): number {
    return this.#confirmed ? Math.max(0, Math.min(this.#held, this.#share ?? Infinity) - taken) : 0;
  }

  /** An attempt was admitted, and is included in `taken`. */
  admitted(taken: number): void {
    if (taken > this.#peak) this.#peak = taken;
    this.#unusedSinceMs = Infinity;
    this.#keptUntilMs = -Infinity;
  }

  /** A job could have a permit, but lacks something else (limiter.PB6). */
  keep(nowMs: number, lagMs: number): void {
    const forMs = Math.max(PERMIT_SLICE_MS, GATHERING_LAGS * lagMs);
    this.#keptUntilMs = Math.max(this.#keptUntilMs, nowMs + forMs);
  }

  /** An attempt was refused; returns when to claim, ms. */
  refused(nowMs: number): number {
    this.#refusedMs = nowMs;
    this.#unusedSinceMs = Infinity;
    // The limiter calls when there are more; this is in case that call is lost.
    return this.#unsatisfied ? Math.max(nowMs, this.#claimedMs + PERMIT_POLL_MS) : nowMs;
  }

  /** When to claim at the latest, ms: to return permits, or to repeat a request. */
  review({ taken, nowMs }: LimitUsage): number {
    const isWanted = this.#share !== null;
    if (this.#held > Math.max(taken, this.#share ?? Infinity)) return nowMs;
    if (nowMs < this.#keptUntilMs) return this.#claimedMs + PERMIT_RENEW_MS;
    this.#unusedSinceMs = this.room(taken) > 0 ? Math.min(this.#unusedSinceMs, nowMs) : Infinity;
    if (
      (this.#wished && !this.isUncontested() || isWanted) &&
      nowMs - this.#unusedSinceMs >= PERMIT_UNUSED_MS + this.#lagMs / 2
    ) {
      this.#refusedMs = -Infinity; // (limiter.PG4)
      this.#peak = this.#peakBefore = taken;
      return nowMs;
    }
    if (this.#wished && !this.#inDemand(nowMs)) return nowMs;
    let atMs = this.#held > 0 ? this.#claimedMs + PERMIT_RENEW_MS : Infinity;
    if (isWanted) atMs = this.#claimedMs + 2 * (PERMIT_SLICE_MS + this.#lagMs);
    const idleMs = (isWanted ? PERMIT_IDLE_WANTED_MS : PERMIT_IDLE_MS) + this.#lagMs;
    if (nowMs < this.#periodMs + idleMs) return atMs;
    const isSurplus = this.#held > this.#needed(taken);
    this.#periodMs = nowMs;
    this.#peakBefore = this.#peak;
    this.#peak = taken;
    return isSurplus && !this.#inDemand(nowMs) ? nowMs : atMs;
  }

  /** This node may have lost its permits (limiter.PG2). */
  suspend(): void {
    this.#confirmed = false;
  }

  /** The fields of a claim now (limiter.PG3). */
  claim({ taken, nowMs }: LimitUsage): Pick<PermitClaim, "keep" | "want"> {
    const wishes = this.#inDemand(nowMs);
    const useful = !this.#confirmed
      ? 0
      : wishes || nowMs < this.#keptUntilMs
      ? this.#held
      : this.#needed(taken);
    const keep = Math.max(taken, Math.min(this.#held, useful, this.#share ?? Infinity));
    this.#held = keep;
    this.#claimedMs = nowMs;
    this.#wished = wishes;
    return { keep, want: wishes ? Math.max(keep + 1, 2 * taken, this.firstWish) : keep };
  }

  /** Takes the answer to the last claim. */
  granted({ held, share, lagMs = 0 }: PermitGrant): void {
    this.#lagMs = lagMs;
    this.#unsatisfied = this.#wished && held <= this.#held;
    this.#confirmed = true;
    this.#held = held;
    this.#share = share;
  }

  #inDemand(nowMs: number): boolean {
    return nowMs - this.#refusedMs < PERMIT_DEMAND_MS + 2 * this.#lagMs;
  }

  #needed(taken: number): number {
    return Math.max(taken, this.#peak, this.#peakBefore);
  }
}
