/**
 * NextStarts: when the rates of queues and keys allow their next starts. It is all that a node keeps of a throttled key.
 * @module
 */
import { IndexedHeap } from "../../../runtime/memory/indexed_heap.ts";

interface NextStart {
  readonly name: string;
  atMs: number;
  place: number;
}

export class NextStarts {
  readonly #byName = new Map<string, NextStart>();
  readonly #byTime = new IndexedHeap<NextStart>((one, other) => one.atMs < other.atMs);

  get size(): number {
    return this.#byName.size;
  }

  /** The earliest of them, ms; Infinity: there is none. */
  get firstMs(): number {
    return this.#byTime.first?.atMs ?? Infinity;
  }

  /** Undefined: nothing is known of this queue or lane. */
  of(name: string): number | undefined {
    return this.#byName.get(name)?.atMs;
  }

  names(): string[] {
    return [...this.#byName.keys()];
  }

  set(name: string, atMs: number): void {
    const next = this.#byName.get(name) ?? { name, atMs, place: 0 };
    next.atMs = atMs;
    this.#byName.set(name, next);
    this.#byTime.put(next);
  }

  /** False: there was none. */
  delete(name: string): boolean {
    const next = this.#byName.get(name);
    if (next !== undefined) this.#byTime.delete(next);
    return this.#byName.delete(name);
  }

  /** Removes and returns those whose time has come. */
  takeDue(nowMs: number): string[] {
    const names: string[] = [];
    while (this.firstMs <= nowMs) {
      names.push(this.#byTime.first!.name);
      this.delete(names.at(-1)!);
    }
    return names;
  }
}
