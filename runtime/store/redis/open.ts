/**
 * Opens a store in Redis.
 * @module
 */
import type { OpenRequest } from "../open_request.ts";
import type { Store } from "../port.ts";
import { RedisStore } from "./driver.ts";

/** Connects, and creates the store if there is none; rejects with a `Fault` (`store.open`). */
export function open(request: OpenRequest): Promise<Store> {
  return RedisStore.open(request);
}
