import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { readExposition, valueOf } from "../../runtime/telemetry/testing/exposition_reader.ts";
import { ClusterRig, type RigNode, takenForDead } from "../support/cluster_rig.ts";
import { pause } from "../support/eventually.ts";
import { assertDelivered, ledgerJob } from "../support/delivery.ts";
import { LONG } from "../support/test_length.ts";
import { PersistentLoad } from "../support/persistent_load.ts";

const NODES = LONG ? 9 : 6;
const WATCHED_MS = LONG ? 120_000 : 2_000;

Deno.test(
  `${NODES} nodes on one machine find each other, share the shards, and no live one is taken for dead`,
  { ignore: !await hasRedis() },
  async () => {
    const names = Array.from({ length: NODES }, (_, at) => `n${at + 1}`);
    await using rig = await ClusterRig.start(names, { inline: ["ledger"] });
    await rig.untilBalanced();
    const load = new PersistentLoad({
      client: rig.anyone,
      job: ledgerJob,
      paceMs: 1_200,
      bulkJobs: LONG ? 40 : 10,
    });
    const submitting = load.run();
    await pause(WATCHED_MS);
    load.stop();
    await submitting;
    await assertDelivered(rig, load);
    const wronged: string[] = [];
    for (const name of takenForDead(rig.nodes)) {
      const node = rig.nodes.find((one) => one.name === name) ?? assert.fail(name);
      if (await stalls(node) === 0) wronged.push(name);
    }
    assert.deepEqual(wronged, []);
  },
);

/** How often this node was suspended, by its own metrics. */
async function stalls({ client }: RigNode): Promise<number> {
  const { body } = await client.request<string>("/metrics");
  return valueOf(readExposition(body), "orrery_stalls_total");
}
