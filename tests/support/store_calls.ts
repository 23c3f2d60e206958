/**
 * StoreCalls: counts what a node asks of its store.
 * @module
 */
import { writesOf } from "../../runtime/store/batch.ts";
import type { Store } from "../../runtime/store/port.ts";

/** Calls that load, and the records that they name; commits, and their writes. */
export type StoreCalls = Record<"loads" | "reads" | "commits" | "writes", number>;

/** What `store` was asked for during `work`. */
export async function storeCallsOf(
  store: Store,
  work: () => Promise<unknown>,
): Promise<StoreCalls> {
  const calls = { loads: 0, reads: 0, commits: 0, writes: 0 };
  const { load, apply } = store;
  store.load = (ids, options) => {
    calls.loads++;
    calls.reads += ids.length;
    return load.call(store, ids, options);
  };
  store.apply = (batch) => {
    calls.commits++;
    for (const write of batch) calls.writes += writesOf(write);
    return apply.call(store, batch);
  };
  await work().finally(() => Object.assign(store, { load, apply }));
  return calls;
}
