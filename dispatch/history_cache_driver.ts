/**
 * HistoryCache: the decoded lines of the histories that this node has read lately.
 *
 * Intuition: a journal only grows, so what was read of it stays its beginning. Nothing here has to be told of a change:
 * another journal has another id (`history` in actors/job/waits/state.ts), and the reader asks the store for the rest.
 *
 * Invariant: dispatch.HC1. An entry has the lines from the first on, without a gap.
 * @module
 */
import { JOURNAL_LINES_MAX } from "../runtime/limits.ts";
import type { CacheSection, SpareCache } from "../runtime/memory/spare_cache_driver.ts";
import type { DecodedLine } from "./history.ts";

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

export type HistoryCache = CacheSection<CachedHistory>;

/** Once per node. */
export function historyCacheIn(cache: SpareCache): HistoryCache {
  const section = cache.section(({ lines, chars }: CachedHistory) =>
    chars + lines.length * LINE_BYTES
  );
  return {
    ...section,
    set(id, history) {
      const { lines } = history;
      // A longer journal has lost its first lines (dispatch.HC1).
      if (lines.at(-1)?.n !== lines.length || lines.length > JOURNAL_LINES_MAX) section.delete(id);
      else section.set(id, history);
    },
  };
}
