/**
 * TimeoutQueue: many timeouts of one length, nearly all of which are cancelled, on one timer of the clock.
 *
 * Intuition: they run out in the order in which they were set, so a list is enough. A platform timer for each would
 * cost about 2 % of a job.
 * @module
 */
import type { Clock, Timer } from "./clock.ts";

class Timeout implements Timer {
  next: Timeout | undefined;

  constructor(readonly atMs: number, public fire: (() => void) | undefined) {}

  cancel(): void {
    this.fire = undefined;
  }
}

export class TimeoutQueue {
  #first: Timeout | undefined;
  #last: Timeout | undefined;
  #hasTimer = false;

  constructor(private readonly clock: Clock, private readonly delayMs: number) {}

  set(fire: () => void): Timer {
    const timeout = new Timeout(this.clock.monotonicMs() + this.delayMs, fire);
    while (this.#first !== undefined && this.#first.fire === undefined) this.#shift();
    if (this.#first === undefined) this.#first = timeout;
    else this.#last!.next = timeout;
    this.#last = timeout;
    if (!this.#hasTimer) this.#fireAt(timeout.atMs);
    return timeout;
  }

  #fireAt(atMs: number): void {
    this.#hasTimer = true;
    this.clock.after(Math.max(0, Math.ceil(atMs - this.clock.monotonicMs())), () => {
      const nowMs = Math.max(atMs, this.clock.monotonicMs());
      try {
        while (this.#first && (!this.#first.fire || this.#first.atMs <= nowMs)) {
          this.#shift().fire?.();
        }
      } finally {
        this.#hasTimer = false;
        if (this.#first !== undefined) this.#fireAt(this.#first.atMs);
      }
    });
  }

  #shift(): Timeout {
    const first = this.#first!;
    this.#first = first.next;
    first.next = undefined; // Whoever still holds it must not keep all later ones in memory.
    return first;
  }
}
