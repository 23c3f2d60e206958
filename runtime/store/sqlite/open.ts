/**
 * Opens a store in SQLite.
 * @module
 */
import type { OpenRequest } from "../open_request.ts";
import type { Store } from "../port.ts";
import { SqliteStore } from "./driver.ts";
import { pathOf } from "./kind.ts";

/** Opens or creates the file; rejects with a `Fault` (`store.open`). */
export function open(request: OpenRequest): Promise<Store> {
  const { url, shards, synchronous = "full", pagesMax, warn } = request;
  const limit = pagesMax === undefined ? {} : { pagesMax };
  return SqliteStore.open({ path: pathOf(url), shards, synchronous, ...limit, warn });
}
