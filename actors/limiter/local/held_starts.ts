/**
 * HeldStarts: the starts of a rate that a node was granted, and when it claims more or returns some.
 *
 * Invariants: limiter.HS1. A start admits one attempt, from its time on, for `RATE_START_KEPT_MS`. limiter.HS2. A node
 * claims twice as many as before while it uses them up, and starts again with one after a pause, so that few are
 * withheld from other nodes. limiter.HS3. A start that is not used is returned. limiter.HS4. If the rate has a `burst`,
 * starts that were not used in time don't add up to a larger one. limiter.HS5. Starts of a low rate are claimed ahead
 * only while free slots wait for them. Otherwise they stay at the limiter, for the first node that has a slot.
 * limiter.HS6. Of a low rate, a node claims earlier each time that it got none. Otherwise the one nearest to the limiter
 * would get every start.
 * @module
 */
import {
  PERMIT_DEMAND_MS,
  PERMIT_REVIEW_MS,
  PERMIT_UNUSED_MS,
  RATE_AHEAD_MS,
  RATE_IDLE_MS,
  RATE_LEAD_MS,
  RATE_START_KEPT_MS,
} from "../../../runtime/limits.ts";
import type { Rate } from "../limits.ts";
import type { PermitClaim, PermitGrant } from "../messages.ts";
import type { Starts } from "../rate_window.ts";

/** A number of starts, usable from a time on. */
interface Granted {
  /** By this node's monotonic clock, ms. */
  readonly fromMs: number;
  /** The same time by the limiter's clock. */
  readonly atMs: number;
  count: number;
}

/** The most that is claimed at once; the limiter grants enough for some 200 ms. */
const PORTION_MAX = 1_000_000;
/** With a `burst`: how long a start is kept at least, and how late it may be used without delaying the next, ms. */
const KEPT_MS_MIN = 50;
const JITTER_MS = 5;
/** A rate is low if its starts are this far apart, ms: then it loses nothing while one waits for the right runner. */
const LOW_RATE_PACE_MS = 50;
/** So many slots in a row that come at once show that slots wait. In a busy fleet, single ones do by chance. */
const PROMPT_SLOTS_MIN = 3;

/** The starts of one limit. */
export class HeldStarts {
  #granted: Granted[] = [];
  /** To be returned (limiter.HS3). */
  #unused: Starts[] = [];
  #portion = 1;
  #refusedMs = -Infinity;
  /** The time of the last used start, by the limiter's clock. */
  #usedAtMs = 0;
  /** The limiter has no more before this time. */
  #moreAtMs = -Infinity;
  /** When the next start would be at an even pace, by those that were used here (limiter.HS4). */
  #evenMs = -Infinity;

  /** How many times in a row a job had a slot as soon as there could be a start (limiter.HS5). */
  #promptSlots = 0;
  /** A job has a slot now, and waits for the next claim. */
  #isNeeded = false;
  /** That need came after the last claim was sent, so its answer doesn't meet it. */
  #isNeedNew = false;
  /** Claims in a row that have left it without a start (limiter.HS6). */
  #denials = 0;
  #lagMs = 0;

  constructor(private rate: Rate) {}

  /** What the limiter said about its next start no longer holds. */
  reset(rate = this.rate): void {
    this.#evenMs = -Infinity;
    this.rate = rate;
    this.#moreAtMs = -Infinity;
  }

  hasRate({ limit, perMs, burst }: Rate): boolean {
    return limit === this.rate.limit && perMs === this.rate.perMs && burst === this.rate.burst;
  }

  /** True when it can be dropped: it has no starts, and no job will need one in a moment. */
  isIdle(nowMs: number): boolean {
    return this.#granted.length + this.#unused.length === 0 && !this.#inDemand(nowMs);
  }

  get isLow(): boolean {
    return this.#paceMs >= LOW_RATE_PACE_MS;
  }

  /** No start can be used before this time, ms. After it, one may still have to be claimed. */
  get nextMs(): number {
    const { burst = 1 } = this.rate;
    const pacedMs = this.#evenMs - (burst - 1) * this.#paceMs - JITTER_MS;
    return Math.max(pacedMs, this.#granted[0]?.fromMs ?? this.#moreAtMs);
  }

  /** How many starts it has whose time has come (limiter.HS1). */
  room(nowMs: number): number {
    this.#dropOld(nowMs);
    let room = 0;
    for (const { fromMs, count } of this.nextMs > nowMs ? [] : this.#granted) {
      if (fromMs > nowMs) break;
      room += count;
    }
    return room;
  }

  /** An attempt was admitted. */
  admitted(nowMs: number): void {
    const first = this.#granted[0];
    if (first === undefined) return;
    this.#usedAtMs = first.atMs;
    if (--first.count === 0) this.#granted.shift();
    if (this.rate.burst !== undefined) this.#evenMs = Math.max(this.#evenMs, nowMs) + this.#paceMs;
  }

  /** An admitted attempt did not start: its start can be used again. */
  returned(nowMs: number): void {
    this.#granted.unshift({ fromMs: nowMs, atMs: this.#usedAtMs, count: 1 });
    this.#evenMs -= this.#paceMs;
  }

  /** An attempt was refused; returns when to claim, ms, Infinity: there will be starts. */
  refused(nowMs: number): number {
    this.#refusedMs = nowMs;
    if (this.nextMs <= nowMs && !this.#isNeeded && !this.#claimsAhead) {
      this.#isNeeded = this.#isNeedNew = true;
      this.#promptSlots = nowMs - this.#moreAtMs < PERMIT_UNUSED_MS + this.#lagMs
        ? this.#promptSlots + 1
        : 0;
    }
    if (!this.#claimsAhead) return this.#isNeeded ? nowMs : Infinity;
    const last = this.#granted.at(-1)?.fromMs ?? -Infinity;
    if (last > nowMs + RATE_AHEAD_MS / 2) return Infinity;
    return Math.max(nowMs, this.#claimAheadAtMs);
  }

  /** When to claim at the latest, ms: unneeded starts are returned, needed ones are claimed in time. */
  review(nowMs: number): number {
    this.#dropOld(nowMs);
    if (this.#unused.length > 0 || this.#isNeeded && this.#isNeedNew) return nowMs;
    if (this.#granted.length === 0 && this.#claimsAhead && this.#inDemand(nowMs)) {
      return Math.max(nowMs, this.#claimAheadAtMs);
    }
    return this.#isUnneeded(nowMs) ? nowMs : Infinity;
  }

  /** This node's clock may be behind, or the starts are of an earlier rate. */
  suspend(): void {
    this.#giveUp(this.#granted.length);
  }

  /** The fields of a claim now (limiter.HS2). */
  claim(nowMs: number): Pick<PermitClaim, "starts" | "aheadMs" | "unused"> {
    this.#dropOld(nowMs);
    this.#isNeedNew = false;
    const isWanted = this.#inDemand(nowMs) && !this.#isUnneeded(nowMs);
    if (!isWanted) {
      this.#giveUp(this.#granted.length);
      this.#refusedMs = -Infinity;
      this.#promptSlots = 0;
      this.#portion = 1;
    }
    if (this.#unused.length > 0) this.#moreAtMs = -Infinity;
    const unused = this.#unused.splice(0);
    if (this.#claimsAhead) return { starts: isWanted ? this.#portion : 0, unused };
    return { starts: isWanted && this.#isNeeded ? 1 : 0, aheadMs: RATE_LEAD_MS, unused };
  }

  /** Takes the answer to a claim. */
  granted({ starts, nextInMs, lagMs = 0 }: PermitGrant, nowMs: number): void {
    this.#lagMs = lagMs;
    for (const { inMs, atMs, count } of starts) {
      this.#granted.push({ fromMs: nowMs + inMs, atMs, count });
    }
    this.#granted.sort((one, other) => one.fromMs - other.fromMs);
    this.#moreAtMs = nextInMs === null ? -Infinity : nowMs + nextInMs;
    // A start that it still has must not seem wanted: used late, it would add to the next ones.
    if (nextInMs !== null) this.#denials = this.#granted.length === 0 ? this.#denials + 1 : 0;
    if (this.#denials > 0 && this.isLow && this.#claimsAhead) {
      // The job isn't refused again, because its start is put off before its time has come.
      this.#refusedMs = Math.max(this.#refusedMs, this.#moreAtMs - this.#paceMs);
    }
    this.#isNeeded = this.#isNeedNew && starts.length === 0;
    if (starts.length > 0 && this.#claimsAhead) {
      this.#portion = Math.min(PORTION_MAX, 2 * this.#portion);
    }
  }

  /** (limiter.HS6) */
  get #claimAheadAtMs(): number {
    const leadMs = RATE_AHEAD_MS / 2 + (this.isLow ? this.#denials * PERMIT_REVIEW_MS : 0);
    return this.#moreAtMs - Math.min(leadMs, RATE_AHEAD_MS - PERMIT_REVIEW_MS);
  }

  get #claimsAhead(): boolean {
    return this.#promptSlots >= PROMPT_SLOTS_MIN || !this.isLow;
  }

  get #paceMs(): number {
    return this.rate.perMs / this.rate.limit;
  }

  /** A job was refused lately, and its start is near. */
  #inDemand(nowMs: number): boolean {
    return Math.max(nowMs, this.nextMs - RATE_AHEAD_MS / 2) - this.#refusedMs <
      PERMIT_DEMAND_MS + 2 * this.#lagMs;
  }

  /** There are some, and no job waits for them, although one could be used. */
  #isUnneeded(nowMs: number): boolean {
    const sinceMs = Math.max(this.#refusedMs, this.nextMs);
    const idleMs = this.isLow ? PERMIT_UNUSED_MS : RATE_IDLE_MS;
    return this.#granted.length > 0 && nowMs - sinceMs >= idleMs + this.#lagMs;
  }

  #dropOld(nowMs: number): void {
    const burstMs = Math.max(KEPT_MS_MIN, (this.rate.burst ?? Infinity) * this.#paceMs);
    const oldestMs = nowMs - Math.min(RATE_START_KEPT_MS, burstMs) - this.#lagMs;
    const first = this.#granted.findIndex(({ fromMs }) => fromMs >= oldestMs);
    this.#giveUp(first < 0 ? this.#granted.length : first);
  }

  /** The first `count` of the granted ones will be returned (limiter.HS3). */
  #giveUp(count: number): void {
    if (count === 0) return;
    for (const one of this.#granted.splice(0, count)) this.#unused.push([one.atMs, one.count]);
  }
}
