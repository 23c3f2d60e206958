/** Redis moves to another server while nodes are working: they follow, and accepted jobs end. */
import { slotOf } from "../../runtime/store/redis/group_mapping.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { assertRecovers, RunningJobs } from "../support/running_jobs.ts";
import { RedisCluster } from "../support/redis_cluster.ts";
import { RedisWithSentinel } from "../support/redis_with_sentinel.ts";

const ignore = !await hasRedis();
const NAMES = ["a", "b"];

Deno.test("jobs go on when the slot of a Redis Cluster that holds them has moved", {
  ignore,
}, async () => {
  const redis = await RedisCluster.start(2);
  await using rig = await ClusterRig.on(redis, NAMES, { inline: ["ledger"] });
  await rig.untilAgreed();
  const jobs = await RunningJobs.start(rig, "slot");
  const move = await redis.beginMove(slotOf("o0"));
  await move.keys("{o0}a:*");
  await jobs.returnDuringFault();
  await move.end();
  await jobs.end();
  await assertRecovers(rig);
});

Deno.test(
  "jobs go on when Sentinels replace a primary that went silent, though no replica is left",
  {
    ignore,
  },
  async () => {
    const redis = await RedisWithSentinel.start();
    const config = { store: { durability: "replicated" } };
    await using rig = await ClusterRig.on(redis, NAMES, { inline: ["ledger"], config });
    await rig.untilAgreed();
    const jobs = await RunningJobs.start(rig, "sentinel");
    await redis.failPrimary("SIGSTOP");
    await jobs.end();
  },
);
