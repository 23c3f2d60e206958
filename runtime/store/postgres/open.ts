/**
 * Opens a store in PostgreSQL.
 * @module
 */
import type { OpenRequest } from "../open_request.ts";
import type { Store } from "../port.ts";
import { PostgresStore } from "./driver.ts";

/** Connects, and creates or migrates the store; rejects with a `Fault` (`store.open`). */
export function open(request: OpenRequest): Promise<Store> {
  return PostgresStore.open(request);
}
