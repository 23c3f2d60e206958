/** A queue's first limit counts the jobs that already run, on whichever node. */
import assert from "node:assert/strict";
import { VirtualCluster } from "../support/virtual_cluster.ts";

const ONE = { concurrency: 1 };

for (const limits of [ONE, { perKey: ONE }, { keys: { a: ONE } }]) {
  Deno.test(`a node without a further job reports its running one after ${JSON.stringify(limits)}`, async () => {
    const cluster = await VirtualCluster.start(3);
    await cluster.submit(1, { queue: "one", key: "a", ms: 5_000 });
    await cluster.pass(500);
    await cluster.ask("PUT /queue/one", limits);
    await cluster.pass(1_000);
    await cluster.submit(6, { queue: "one", key: "a", ms: 100 });
    await cluster.pass(8_000);
    assert.deepEqual([cluster.peakOf("a"), cluster.worked.length], [1, 7]);
  });
}
