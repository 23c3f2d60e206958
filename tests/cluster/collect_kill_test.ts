/** Collected jobs on three real nodes, of which one is killed while items are sent and lists run. */
import { hasRedis } from "../../tools/redis.ts";
import { collectThroughKill, siteOf } from "../scenarios/collected_items.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { LONG } from "../support/test_length.ts";

Deno.test("each item is in one list when one of three nodes on Redis is killed", {
  ignore: !await hasRedis(),
}, async () => {
  await using rig = await ClusterRig.start(["a", "b", "c"], { inline: ["list"] });
  await collectThroughKill(await siteOf(rig), LONG ? 100_000 : 3_000);
});
