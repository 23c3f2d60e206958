/**
 * SpareCache: what a node has read lately and can read again, in the room that its memory budget can spare.
 *
 * Invariant: runtime.SP1. The entries of all sections together fit into that room. The least recently set one goes
 * first, and each after {@link IDLE_MS}.
 * Not here: whether an entry still holds. Its reader checks that.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import type { MemoryBudget } from "./budget.ts";

/** An entry that nobody has set for so long goes, at the latest after twice that time, ms. */
export const IDLE_MS = 60_000;

/** The entries of one kind, by their ids. */
export interface CacheSection<Value> {
  get(id: string): Value | undefined;
  /** Replaces the entry, if there is room. */
  set(id: string, value: Value): void;
  delete(id: string): void;
}

interface Entry {
  readonly value: unknown;
  readonly bytes: number;
  readonly setMs: number;
}

/** One per node. */
export class SpareCache {
  /** By section and id, the least recently set one first. */
  readonly #entries = new Map<string, Entry>();
  #sections = 0;
  #bytes = 0;
  #sweep: Timer | undefined;

  constructor(private readonly clock: Clock, private readonly budget: MemoryBudget) {
    budget.lendTo({ bytes: () => this.#bytes, shrink: () => this.#shrink() });
  }

  /** A new section. */
  section<Value>(bytesOf: (value: Value) => number): CacheSection<Value> {
    const prefix = `${this.#sections++} `;
    return {
      get: (id) => this.#entries.get(prefix + id)?.value as Value | undefined,
      set: (id, value) => this.#set(prefix + id, value, bytesOf(value)),
      delete: (id) => this.#delete(prefix + id),
    };
  }

  #set(key: string, value: unknown, bytes: number): void {
    this.#delete(key);
    if (bytes > this.budget.spareBytes) return;
    this.#entries.set(key, { value, bytes, setMs: this.clock.monotonicMs() });
    this.#bytes += bytes;
    this.#shrink();
    this.#sweepLater();
  }

  #delete(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0;
    this.#entries.delete(key);
  }

  /** (runtime.SP1) */
  #shrink(): void {
    for (const key of this.#entries.keys()) {
      if (this.#bytes <= this.budget.spareBytes) return;
      this.#delete(key);
    }
  }

  #sweepLater(): void {
    if (this.#entries.size === 0) return;
    this.#sweep ??= this.clock.after(IDLE_MS, () => {
      this.#sweep = undefined;
      for (const [key, { setMs }] of this.#entries) {
        if (this.clock.monotonicMs() - setMs < IDLE_MS) break;
        this.#delete(key);
      }
      this.#sweepLater();
    });
  }
}
