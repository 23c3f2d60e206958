/**
 * ChurnMap and ChurnSet: for entries that come and go with every job.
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

/**
 * Keeps the order of insertion. `keys` and `values` return copies. A loop over the map itself may delete the entry that
 * it is at, but must change nothing else: after a move, it would go on with the earlier entries.
 */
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

  /** The values without a copy, for a loop as over the map itself. */
  eachValue(): Iterable<Value> {
    return this.#entries.values();
  }

  [Symbol.iterator](): Iterator<[Key, Value]> {
    return this.#entries.entries();
  }

  #move(): void {
    const entries = new Map<Key, Value>();
    this.#entries.forEach((value, key) => entries.set(key, value));
    this.#entries = entries;
    this.#deletions = 0;
  }
}

/** Like {@link ChurnMap}, also in loops. */
export class ChurnSet<Value> {
  #values = new Set<Value>();
  #deletions = 0;

  get size(): number {
    return this.#values.size;
  }

  has(value: Value): boolean {
    return this.#values.has(value);
  }

  add(value: Value): void {
    this.#values.add(value);
  }

  delete(value: Value): boolean {
    if (!this.#values.delete(value)) return false;
    if (++this.#deletions > DELETIONS_MIN + 2 * this.#values.size) {
      this.#values = new Set(this.#values);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    this.#values = new Set();
  }

  values(): Value[] {
    return [...this.#values];
  }

  [Symbol.iterator](): Iterator<Value> {
    return this.#values.values();
  }
}
