/**
 * KeyShares: how much each API key has of something that a node has only so much of.
 *
 * Intuition: a key gets more only while it has less than is still free. So one key can have half, the next a half of the
 * rest, and those that have little always find room.
 *
 * Source: Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches" (1998).
 * @module
 */
import { ChurnMap } from "../../runtime/memory/churn_map.ts";

export class KeyShares {
  readonly #byKey = new ChurnMap<string, number>();
  #free: number;

  /** `keyMax`: what a key can have while the others have nothing. All together can have twice as much. */
  constructor(keyMax: number) {
    this.#free = 2 * keyMax;
  }

  of(key: string): number {
    return this.#byKey.get(key) ?? 0;
  }

  hasRoom(key: string): boolean {
    return this.of(key) < this.#free;
  }

  /** A negative amount is given back. */
  add(key: string, amount: number): void {
    const share = this.of(key) + amount;
    if (share === 0) this.#byKey.delete(key);
    else this.#byKey.set(key, share);
    this.#free -= amount;
  }
}
