/**
 * Find: all pages of a search for actors.
 * @module
 */
import { FIND_LIMIT_MAX } from "../limits.ts";
import type { Snapshot } from "../snapshot.ts";
import type { FindQuery } from "../store/port.ts";
import type { ReadablePage } from "../unreadable.ts";

/** What `search` finds, page by page; by default the oldest first. Rejects as `source` does. */
export async function* findPages(
  source: { find(query: FindQuery): Promise<ReadablePage> },
  search: Pick<FindQuery, "kind" | "labels"> & Partial<FindQuery>,
  onUnreadable?: (snapshot: Snapshot) => void,
): AsyncGenerator<readonly Snapshot[]> {
  let query: FindQuery = { order: "oldest", limit: FIND_LIMIT_MAX, ...search };
  for (;;) {
    const { snapshots, cursor, unreadable = [] } = await source.find(query);
    for (const snapshot of unreadable) onUnreadable?.(snapshot);
    yield snapshots;
    if (cursor === null) return;
    query = { ...query, cursor };
  }
}
