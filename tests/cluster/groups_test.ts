import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { assertDelivered, ledgerJob } from "../support/delivery.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";
import { PersistentLoad } from "../support/persistent_load.ts";
import { RedisCluster } from "../support/redis_cluster.ts";

/** At least so many: the load lasts until the faults are over. */
const JOBS = LONG ? 10_000 : 160;
const PACE_MS = LONG ? 40 : 1_000;
/** Without a Redis there is no cluster to test; the test command explains how to install one. */
const ignore = !await hasRedis();

Deno.test(
  "a Redis Cluster of three primaries: a node killed and a primary restarted under load lose nothing",
  { ignore },
  async () => {
    const options = { inline: ["ledger"], config: { store: { groups: 3 } } };
    await using rig = await ClusterRig.on(await RedisCluster.start(3), NODE_NAMES, options);
    await rig.untilAgreed();
    const load = new PersistentLoad({
      client: rig.anyone,
      job: ledgerJob,
      paceMs: PACE_MS,
      bulkJobs: LONG ? 40 : 10,
    });
    const submitting = load.run();
    const accepted = (count: number) =>
      eventually(() => load.accepted.size >= count || undefined, {
        what: `${count} accepted jobs`,
      });
    await accepted(JOBS / 10);
    const [, b] = rig.nodes as [RigNode, RigNode, RigNode];
    await b.process.end("SIGKILL");
    await rig.restart(b);
    const primary = rig.redis.primaries[1];
    await primary?.kill();
    const { repeated } = load;
    await eventually(() => load.repeated > repeated || undefined, { what: "a refused request" });
    await primary?.restart();
    await rig.redis.untilHealthy();
    await accepted(JOBS);
    load.stop();
    await submitting;
    await rig.untilAgreed();
    await assertDelivered(rig, load);
    const jobs = await rig.redis.each(async (client) => (await client.keys("*}a:*")).length);
    assert.ok(
      jobs.every((count) => count > load.accepted.size / 6),
      `each primary has its part: ${jobs}`,
    );
  },
);
