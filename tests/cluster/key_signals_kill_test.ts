/** Signals for the jobs of keys on three real nodes, of which one is killed while they are sent and received. */
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { signalThroughKill } from "../scenarios/key_signals.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { LONG } from "../support/test_length.ts";

Deno.test(
  "each signal for a key is received once and in order when one of three nodes on Redis is killed",
  {
    ignore: !await hasRedis(),
  },
  async () => {
    await using rig = await ClusterRig.start(["a", "b", "c"]);
    await rig.untilBalanced();
    await signalThroughKill({
      createClient,
      createWorker,
      urls: rig.nodes.map(({ process }) => process.url),
      kill: () => rig.nodes.at(-1)!.process.end("SIGKILL"),
    }, LONG ? 50_000 : 3_000);
  },
);
