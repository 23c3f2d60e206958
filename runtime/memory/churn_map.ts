/**
 * ChurnMap: a map for entries that come and go with every job.
 *
 * Intuition: V8 replaces a `Map`'s table after some deletions, and the discarded table keeps its entries and points to
 * its successor. Once one table is in the old generation, that chain keeps all later ones alive until the next full
 * collection, and the collector copies every value that they held. Moving to a new `Map` now and then cuts the chain.
 *
 * Cost: amortised O(1), as a `Map`.
 * @module
 */

/** Deletions between two moves, in addition to twice the entries: far fewer jobs than fill the young generation. */
const DELETIONS_MIN = 128;

/** Keeps the order of insertion. `keys` and `values` return copies. */
export class ChurnMap<Key, Value> {
  #entries = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#entries.size;
  }

  has(key: Key): boolean {
    return this.#entries.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  set(key: Key, value: Value): void {
    this.#entries.set(key, value);
  }

  delete(key: Key): boolean {
    if (!this.#entries.delete(key)) return false;
    if (++this.#deletions > DELETIONS_MIN + 2 * this.#entries.size) this.#move();
    return true;
  }

  clear(): void {
    this.#entries = new Map();
  }

  keys(): Key[] {
    return [...this.#entries.keys()];
  }

  values(): Value[] {
    return [...this.#entries.values()];
  }

  #move(): void {
    const entries = new Map<Key, Value>();
    this.#entries.forEach((value, key) => entries.set(key, value));
    this.#entries = entries;
    this.#deletions = 0;
  }
}
