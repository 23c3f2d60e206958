/**
 * Find: all pages of a search for actors.
 * @module
 */
import { FIND_LIMIT_MAX } from "../limits.ts";
import type { Snapshot } from "../snapshot.ts";
import type { FindQuery, Store } from "../store/port.ts";

/** What `search` finds, page by page; by default the oldest first. Rejects as `source` does. */
export async function* findPages(
  source: Pick<Store, "find">,
  search: Pick<FindQuery, "kind" | "labels"> & Partial<FindQuery>,
): AsyncGenerator<readonly Snapshot[]> {
  let query: FindQuery = { order: "oldest", limit: FIND_LIMIT_MAX, ...search };
  for (;;) {
    const { snapshots, cursor } = await source.find(query);
    yield snapshots;
    if (cursor === null) return;
    query = { ...query, cursor };
  }
}
