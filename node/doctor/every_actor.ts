/**
 * Reads all actors of a kind from a store, page by page.
 * @module
 */
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";

export async function* everyActor(
  store: Pick<Store, "find">,
  kind: string,
): AsyncGenerator<Snapshot> {
  const query = { kind, labels: [], order: "newest", limit: FIND_LIMIT_MAX } as const;
  for (let page = await store.find(query);;) {
    yield* page.snapshots;
    if (page.cursor === null) return;
    page = await store.find({ ...query, cursor: page.cursor });
  }
}
