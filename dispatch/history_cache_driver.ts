/**
 * HistoryCache: the decoded lines of the histories that this node has read lately.
 *
 * Intuition: a journal only grows, so what was read of it stays its beginning. Nothing here has to be told of a change:
 * another journal has another id (`history` in actors/job/waits/state.ts), and the reader asks the store for the rest.
 *
 * Invariants: dispatch.HC1. An entry has the lines from the first on, without a gap. dispatch.HC2. The entries fit into
 * the room that the memory budget can spare; the least recently used one goes first, and each after {@link IDLE_MS}.
 * @module
 */
import type { Clock, Timer } from "../runtime/clock.ts";
import { JOURNAL_LINES_MAX } from "../runtime/limits.ts";
import type { MemoryBudget } from "../runtime/memory/budget.ts";
import type { DecodedLine } from "./history.ts";

/** An entry that nobody has used for so long goes, at the latest after twice that time, ms. */
export const IDLE_MS = 60_000;
/** What a decoded line takes beside its text. */
const LINE_BYTES = 400;

/** The first lines of a journal. */
export interface CachedHistory {
  readonly lines: readonly DecodedLine[];
  /** The size of their texts. */
  readonly chars: number;
  /** The token of the attempt for which the store has shown that there are no more. */
  readonly wholeFor?: string | undefined;
}

/** One per node. */
export class HistoryCache {
  /** By the ids of the histories, the least recently used one first. */
  readonly #entries = new Map<string, { readonly history: CachedHistory; usedMs: number }>();
  #bytes = 0;
  #sweep: Timer | undefined;

  constructor(private readonly clock: Clock, private readonly budget: MemoryBudget) {
    budget.lendTo({ bytes: () => this.#bytes, shrink: () => this.#shrink() });
  }

  get(id: string): CachedHistory | undefined {
    return this.#entries.get(id)?.history;
  }

  /** Replaces the entry, if there is room. */
  set(id: string, history: CachedHistory): void {
    this.delete(id);
    const { lines } = history;
    // A longer journal has lost its first lines (dispatch.HC1).
    if (lines.at(-1)?.n !== lines.length || lines.length > JOURNAL_LINES_MAX) return;
    if (bytesOf(history) > this.budget.spareBytes) return;
    this.#entries.set(id, { history, usedMs: this.clock.monotonicMs() });
    this.#bytes += bytesOf(history);
    this.#shrink();
    this.#sweepLater();
  }

  delete(id: string): void {
    const history = this.get(id);
    if (history === undefined) return;
    this.#entries.delete(id);
    this.#bytes -= bytesOf(history);
  }

  /** (dispatch.HC2) */
  #shrink(): void {
    for (const id of this.#entries.keys()) {
      if (this.#bytes <= this.budget.spareBytes) return;
      this.delete(id);
    }
  }

  #sweepLater(): void {
    if (this.#entries.size === 0) return;
    this.#sweep ??= this.clock.after(IDLE_MS, () => {
      this.#sweep = undefined;
      for (const [id, { usedMs }] of this.#entries) {
        if (this.clock.monotonicMs() - usedMs < IDLE_MS) break;
        this.delete(id);
      }
      this.#sweepLater();
    });
  }
}

function bytesOf({ lines, chars }: CachedHistory): number {
  return chars + lines.length * LINE_BYTES;
}
