import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import {
  checkSameConfiguration,
  clusterSeenBy,
  notReady,
} from "../scenarios/same_configuration.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { hasTestNetwork, TestNetwork } from "../support/test_network.ts";
import { Workspace } from "../support/workspace.ts";

const ignore = !await hasRedis();

Deno.test("machines with the same cluster.json, on Redis", {
  ignore: ignore || !await hasTestNetwork(),
}, async (test) => {
  await using network = await TestNetwork.create();
  await using redis = await RedisProcess.start([
    "--bind",
    "127.0.0.1",
    network.gateway,
    "--protected-mode",
    "no",
  ]);
  await checkSameConfiguration(test, network, `redis://${network.gateway}:${redis.port}`);
});

Deno.test("nodes on one machine need only the store", { ignore }, async (test) => {
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const store = redis.url;
  const [first, second] = await Promise.all([
    workspace.serve({ store }),
    workspace.serve({ store }),
  ]);
  const assertJoined = async () => {
    const seen = await clusterSeenBy(first.client, 2, 256);
    assert.deepEqual(seen.map(({ id }) => id).sort(), ["a", "a2"]);
    for (const { peer } of seen) assert.match(peer, /^127\.0\.0\.1:/);
  };
  await test.step("they choose ids, and ports on loopback", assertJoined);
  await test.step("one that was killed gets its id back", async () => {
    await second.node.end("SIGKILL");
    await workspace.start({ store });
    await assertJoined();
  });
  await test.step("with an API key in the store, a node opens no port without a cluster key", async () => {
    const body = JSON.stringify({ name: "root", scopes: ["admin"] });
    const headers = { "content-type": "application/json" };
    const made = await first.client.request("/key", { method: "POST", headers, body });
    assert.equal(made.status, 201, Deno.inspect(made.body));
    await notReady(workspace.launch({ store }), /asks for keys.*set security\.curve/);
  });
});
