/**
 * IndexedHeap: a binary heap whose items know their place in it, so that any of them can move or leave in O(log n).
 * @module
 */
import { pushed } from "./short_lists.ts";

/** An item is in at most one heap at a time. */
export interface Indexed {
  /** Belongs to the heap. */
  place: number;
}

export class IndexedHeap<Item extends Indexed> {
  #items: Item[] = [];

  constructor(private readonly before: (one: Item, other: Item) => boolean) {}

  /** The least item. */
  get first(): Item | undefined {
    return this.#items[0];
  }

  /** In no order. */
  get items(): readonly Item[] {
    return this.#items;
  }

  /** Adds the item, or moves it after what it is ordered by has changed. */
  put(item: Item): void {
    if (this.#items[item.place] !== item) {
      item.place = this.#items.length;
      this.#items = pushed(this.#items, item);
    }
    this.#settle(item, item.place);
  }

  /** Does nothing if the item is not here. */
  delete(item: Item): void {
    if (this.#items[item.place] !== item) return;
    const last = this.#items.pop()!;
    if (last !== item) this.#settle(last, item.place);
  }

  #settle(item: Item, from: number): void {
    const items = this.#items;
    let at = from;
    while (at > 0 && this.before(item, items[(at - 1) >> 1]!)) at = this.#move((at - 1) >> 1, at);
    for (let child = 2 * at + 1; at >= from && child < items.length; child = 2 * at + 1) {
      if (child + 1 < items.length && this.before(items[child + 1]!, items[child]!)) child++;
      if (!this.before(items[child]!, item)) break;
      at = this.#move(child, at);
    }
    items[at] = item;
    item.place = at;
  }

  /** Returns the place that has become free. */
  #move(from: number, to: number): number {
    (this.#items[to] = this.#items[from]!).place = to;
    return from;
  }
}
