/**
 * AsyncStorage: data that follows an attempt's asynchronous calls, with methods that no handler can replace.
 *
 * Separate from the other primordials, because hosts don't need `node:async_hooks`.
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { own } from "./primordials.ts";

/** Node's `AsyncLocalStorage` as it was before any handler was loaded. */
export const AsyncStorage: typeof AsyncLocalStorage = own(
  AsyncLocalStorage,
  class<Store> extends AsyncLocalStorage<Store> {},
);
