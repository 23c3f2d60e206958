import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import {
  checkSameConfiguration,
  clusterSeenBy,
  notReady,
} from "../scenarios/same_configuration.ts";
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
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
    await addKey(first.client);
    await first.node.line(({ message }) => /any program on this machine/.test(String(message)), {
      what: "the warning",
    });
    await notReady(workspace.launch({ store }), /asks for keys.*set security\.curve/);
  });
});

Deno.test(
  "the only node closes its port when the API gets a key, and works on",
  { ignore },
  async () => {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create({
      config: { queues: { default: { concurrency: 1 } } },
    });
    const { node, client } = await workspace.serve({ store: redis.url });
    const port = Number((await clusterSeenBy(client, 1, 256))[0]!.peer.split(":")[1]);
    const withKey = new Client(() => node.url, await addKey(client));
    await eventually(() => Deno.connect({ port }).then((open) => void open.close(), () => true), {
      what: "a closed port",
    });
    await withKey.complete([await withKey.submit({ name: "noop" })]);
    assert.equal((await node.end()).code, 0);
  },
);

for (const where of ["cluster.json", "the store"]) {
  Deno.test(
    `a lone node with an API key in ${where} is replaced on its machine`,
    { ignore },
    async () => {
      await using redis = await RedisProcess.start();
      let key = "k".repeat(40);
      const keys = [{ name: "root", sha256: hashOfKey(key), scopes: ["read", "write"] }];
      const isStored = where === "the store";
      await using workspace = await Workspace.create({
        config: isStored ? {} : { security: { keys } },
      });
      const blue = await workspace.serve({ store: redis.url });
      if (isStored) key = await addKey(blue.client);
      const { id } = await new Client(() => blue.node.url, key).submit({
        name: "noop",
        delay: "1h",
      });
      const green = await workspace.start({ store: redis.url });
      const client = new Client(() => green.url, key);
      await client.send(`/job/${id}/run`);
      assert.deepEqual((await client.reach(id, "completed")).attempts.map(({ node }) => node), [
        "a",
      ]);
    },
  );
}

async function addKey(client: Client): Promise<string> {
  const body = JSON.stringify({ name: "root", scopes: ["admin", "read", "write"] });
  const init = { method: "POST", headers: { "content-type": "application/json" }, body };
  const made = await client.request<{ key: string }>("/key", init);
  assert.equal(made.status, 201, Deno.inspect(made.body));
  return made.body.key;
}
