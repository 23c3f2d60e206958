/** Collected jobs on PostgreSQL and MongoDB, while one of two nodes is killed. */
import { collectThroughKill, siteOf } from "../scenarios/collected_items.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { LONG } from "../support/test_length.ts";

const STORES = [
  ["PostgreSQL", HAS_POSTGRES, () => PostgresProcess.start()],
  ["MongoDB", HAS_MONGODB, () => MongoProcess.start()],
] as const;

for (const [name, isInstalled, start] of STORES) {
  Deno.test(`each item is in one list when a node on ${name} is killed`, {
    ignore: !isInstalled,
  }, async () => {
    await using rig = await ClusterRig.on(await start(), ["a", "b"], { inline: ["list"] });
    await collectThroughKill(await siteOf(rig), LONG ? 10_000 : 1_000);
  });
}
