/** Signals for the jobs of keys on PostgreSQL and MongoDB, while one of two nodes is killed. */
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { signalThroughKill } from "../scenarios/key_signals.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { LONG } from "../support/test_length.ts";

const STORES = [
  ["PostgreSQL", HAS_POSTGRES, () => PostgresProcess.start()],
  ["MongoDB", HAS_MONGODB, () => MongoProcess.start()],
] as const;

for (const [name, isInstalled, start] of STORES) {
  Deno.test(
    `each signal for a key is received once and in order when a node on ${name} is killed`,
    {
      ignore: !isInstalled,
    },
    async () => {
      await using rig = await ClusterRig.on(await start(), ["a", "b"]);
      await rig.untilBalanced();
      await signalThroughKill({
        createClient,
        createWorker,
        urls: rig.nodes.map(({ process }) => process.url),
        kill: () => rig.nodes.at(-1)!.process.end("SIGKILL"),
      }, LONG ? 10_000 : 2_400);
    },
  );
}
