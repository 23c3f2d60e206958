/**
 * FillStore: writes many actors into a store, before a node is started on it.
 * @module
 */
import { shardOf } from "../../runtime/ids.ts";
import { BATCH_WRITES_MAX, BATCHES_IN_FLIGHT_MAX } from "../../runtime/limits.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";

/** As many as a node has by default. */
export const SHARDS = 256;

/** Inserts `drafts` into the store at `url`, and closes it. */
export async function fillStore(
  url: string,
  drafts: Iterable<Omit<Draft, "shard">>,
): Promise<void> {
  const store = await openStore(url, { shards: SHARDS }, { clock: systemClock });
  const size = store.commitWritesMax ?? BATCH_WRITES_MAX;
  const underWay = new Set<Promise<unknown>>();
  let batch: Draft[] = [];
  const send = async () => {
    const writes = batch.map((draft) => ({ kind: "insert", draft }) as const);
    batch = [];
    const one: Promise<unknown> = store.apply(writes).finally(() => underWay.delete(one));
    underWay.add(one);
    if (underWay.size >= BATCHES_IN_FLIGHT_MAX) await Promise.race(underWay);
  };
  for (const draft of drafts) {
    if (batch.push({ ...draft, shard: shardOf(draft.id, SHARDS) }) === size) await send();
  }
  await send();
  await Promise.all(underWay);
  await store.close();
}
