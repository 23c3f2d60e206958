/** The `Queue` of `orrery/bullmq` while the cluster has a node of 0.6.0. */
import assert from "node:assert/strict";
import { Queue } from "../../sdk/typescript/bullmq.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

Deno.test("both versions count, replace and drain the jobs that both have stored", {
  ignore: !await hasRelease("0.6.0") || !await hasRedis(),
}, async () => {
  const source = await folderOfRelease("0.6.0");
  await using rig = await ClusterRig.start(["new", "old"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const queues = rig.nodes.map(({ process: { url } }) => new Queue("q", { connection: { url } }));
  const jobs = [0, 0, 1, 2, 100].map((priority) => ({ name: "a", data: {}, opts: { priority } }));
  for (const queue of queues) {
    for (const producer of queues) await producer.addBulk(jobs);
    for (const data of [1, 2]) {
      await queue.add("a", data, { delay: 600_000, deduplication: { id: "d", replace: true } });
    }
    assert.deepEqual((await queue.getDelayed()).map(({ data }) => data), [2]);
    assert.deepEqual([await queue.getWaitingCount(), await queue.getPrioritizedCount()], [4, 6]);
    await queue.drain(true);
    assert.equal(await queue.getJobCountByTypes(), 0);
  }
});
