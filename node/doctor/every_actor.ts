/**
 * Reads all actors of a kind from a store, page by page.
 * @module
 */
import { findPages } from "../../runtime/actor/find_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";

export async function* everyActor(
  store: Pick<Store, "find" | "tallies">,
  kind: string,
): AsyncGenerator<Snapshot> {
  // A search without labels goes through the actors of all kinds.
  if ((await store.tallies(kind)).size === 0) return;
  for await (const page of findPages(store, { kind, labels: [], order: "newest" })) yield* page;
}
