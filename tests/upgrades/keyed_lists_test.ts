/** Lists with unique and ordered keys while the cluster has a node of 0.6.0. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

const KEYS = 20;

Deno.test("keys hold their jobs and their order, whichever version is asked and owns them", {
  ignore: !await startsRelease("0.6.0") || !await hasRedis(),
}, async () => {
  const source = await folderOfRelease("0.6.0");
  await using rig = await ClusterRig.start(["old", "new"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  for (const [node, { process: { url } }] of rig.nodes.entries()) {
    let serialBatches = 0;
    const client = createClient({
      url,
      fetch: (url, init) => {
        if (String(init?.body).includes('"serial"')) serialBatches++;
        return fetch(url, init);
      },
    });
    const submit = async (options: (key: string) => object) => {
      const jobs = Array.from(
        { length: 3 * KEYS },
        (_, at) => ({ name: "echo", payload: at, ...options(`${node}-${at % KEYS}`) }),
      );
      return (await client.submitMany(jobs)).map((one) =>
        one.kind === "accepted" ? one.job : assert.fail(one.problem.detail)
      );
    };

    const unique = await submit((key) => ({ delay: "1d", unique: { key, onConflict: "replace" } }));
    for (const [at, job] of unique.entries()) {
      assert.deepEqual(
        [job.id, job.deduplicated, (await job.get()).payload],
        [unique[at % KEYS]!.id, at < KEYS ? null : "replaced", 2 * KEYS + at % KEYS],
      );
    }

    if (node === 0) {
      await submit((key) => ({ unique: { key, onConflict: "keep" } }));
      assert.equal(serialBatches, 1, "the older node's refusal is remembered");
    } else assert.equal(serialBatches, 3 * KEYS - 1, "each is answered after its first job");

    await client.queues.put("ordered", { perKey: { ordered: true } });
    const ordered = await submit((concurrencyKey) => ({ queue: "ordered", concurrencyKey }));
    const ended = await Promise.all(ordered.map((job) => job.ended()));
    ended.slice(KEYS).forEach(({ startedAt }, before) =>
      assert.ok(startedAt! >= ended[before]!.finishedAt!)
    );
  }
});
