import assert from "node:assert/strict";
import type { ShardId } from "../runtime/ids.ts";
import { MemoryStore } from "../runtime/store/memory.ts";
import { ReindexMarks } from "../runtime/system/reindex_marks.ts";
import { VirtualClock } from "../runtime/testing/virtual_clock.ts";
import { REINDEX_MARKS, watchStoreFingerprint } from "./store_fingerprint.ts";

Deno.test("the nodes of a store have one fingerprint once it has its marks, and other stores another", async () => {
  const clock = new VirtualClock();
  const fingerprints = [];
  for (const store of [1, 2].map(() => new MemoryStore(clock, { shards: 1 }))) {
    const early = watchStoreFingerprint({ store, clock });
    await clock.pass(1_000);
    assert.equal(early(), undefined);
    const marks = new ReindexMarks({ ...REINDEX_MARKS, clock, store, shards: 1, epochOf: () => 1 });
    await marks.renew(await marks.read([0 as ShardId]));
    const late = watchStoreFingerprint({ store, clock });
    await clock.pass(2_000);
    assert.match(early()!, /^[0-9a-f]{16}$/);
    assert.equal(late(), early());
    fingerprints.push(early());
  }
  assert.notEqual(fingerprints[0], fingerprints[1]);
});
