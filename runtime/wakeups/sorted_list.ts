/**
 * SortedList: items in their order, for those that mostly arrive in it and leave from the front.
 *
 * Cost: O(1) for such items; any other is put in its place by a binary search and a move of those behind it.
 * @module
 */
import { pushed } from "../memory/short_lists.ts";
import type { Before } from "./heap.ts";

export class SortedList<Item> {
  /** Those before `#first` have left. */
  #items: (Item | undefined)[] = [];
  #first = 0;

  constructor(private readonly before: Before<Item>) {}

  get size(): number {
    return this.#items.length - this.#first;
  }

  /** The item in this place, from 0. */
  at(place: number): Item | undefined {
    return place < this.size ? this.#items[this.#first + place] : undefined;
  }

  add(item: Item): void {
    const items = this.#items;
    let low = this.#first;
    let high = items.length - 1;
    if (high < low || !this.before(item, items[high]!)) {
      this.#items = pushed(items, item);
      return;
    }
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.before(item, items[middle]!)) high = middle;
      else low = middle + 1;
    }
    if (low === this.#first && low > 0) items[--this.#first] = item;
    else items.splice(low, 0, item);
  }

  /** Removes the first item. */
  shift(): void {
    this.#items[this.#first++] = undefined;
    if (this.#first < this.size) return;
    this.#items = this.#items.slice(this.#first);
    this.#first = 0;
  }

  /** Drops the items that `keep` refuses, then all but the first `count`; returns the latter, in their order. */
  truncate(count: number, keep: (item: Item) => boolean): Item[] {
    const items = (this.#items.slice(this.#first) as Item[]).filter(keep);
    this.#items = items;
    this.#first = 0;
    return items.splice(count);
  }
}
