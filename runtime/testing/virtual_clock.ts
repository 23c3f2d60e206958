/**
 * VirtualClock: time that moves only when a test moves it.
 *
 * Intuition: wall clock and monotonic clock advance together; the wall clock alone can jump, as after a correction by
 * NTP. Timers run on the monotonic one, as the platform's do, so a jump fires none.
 *
 * Invariants: runtime.K2. Timers fire in the order of their times, equal ones in the order they were set, each
 * with the clock standing at its time. runtime.K3. Without `advance` nothing fires.
 * @module
 */
import { setImmediate } from "node:timers";
import type { Clock, Timer } from "../clock.ts";
import { Heap } from "../wakeups/heap.ts";

interface Pending {
  readonly atMs: number;
  readonly order: number;
  /** Null: it was cancelled, or has fired. */
  fire: (() => void) | null;
}

export class VirtualClock implements Clock {
  readonly isManual = true;
  #monotonicMs = 0;
  #wallOffsetMs: number;
  readonly #pending = new Heap<Pending>((left, right) =>
    left.atMs < right.atMs || (left.atMs === right.atMs && left.order < right.order)
  );
  #set = 0;
  #timers = 0;

  /** Starts with the wall clock at `wallMs` and the monotonic one at 0. */
  constructor(wallMs = 1_800_000_000_000) {
    this.#wallOffsetMs = wallMs;
  }

  wallMs(): number {
    return this.#wallOffsetMs + this.#monotonicMs;
  }

  monotonicMs(): number {
    return this.#monotonicMs;
  }

  after(delayMs: number, fire: () => void): Timer {
    const atMs = this.#monotonicMs + Math.max(0, delayMs);
    const pending: Pending = { atMs, order: this.#set++, fire };
    this.#pending.push(pending);
    this.#timers++;
    return { cancel: () => void this.#take(pending) };
  }

  /** Timers set and not fired. */
  get timers(): number {
    return this.#timers;
  }

  /** When the next timer fires, ms from now; undefined when none is set. */
  get nextTimerInMs(): number | undefined {
    const next = this.#next();
    return next && Math.max(0, next.atMs - this.#monotonicMs);
  }

  /** Moves the wall clock alone, forward or back. */
  jumpWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  /** Lets `ms` pass; fires what is due meanwhile (runtime.K2), without giving promises a turn. */
  advance(ms: number): void {
    const untilMs = this.#monotonicMs + ms;
    for (let next = this.#next(); next && next.atMs <= untilMs; next = this.#next()) {
      this.#fire(next);
    }
    this.#monotonicMs = untilMs;
  }

  /** Lets `ms` pass; promises drain before the first timer, between timers and after the last. */
  async pass(ms: number): Promise<void> {
    const untilMs = this.#monotonicMs + ms;
    await settle();
    for (let next = this.#next(); next && next.atMs <= untilMs; next = this.#next()) {
      this.#fire(next);
      await settle();
    }
    this.#monotonicMs = Math.max(this.#monotonicMs, untilMs);
  }

  #fire(next: Pending): void {
    this.#monotonicMs = Math.max(this.#monotonicMs, next.atMs);
    this.#take(next)?.();
  }

  /** The callback of `pending`, once. */
  #take(pending: Pending): Pending["fire"] {
    const { fire } = pending;
    if (fire) this.#timers--;
    pending.fire = null;
    return fire;
  }

  #next(): Pending | undefined {
    let next = this.#pending.peek();
    while (next && !next.fire) {
      this.#pending.pop();
      next = this.#pending.peek();
    }
    return next;
  }
}

/** Resolves after all promises that can settle have: one turn of the event loop. */
export function settle(): Promise<void> {
  return new Promise((resume) => void setImmediate(resume));
}
