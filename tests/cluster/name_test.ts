/** A cluster's name, with real nodes. */
import assert from "node:assert/strict";
import { keygen } from "../../cli/offline/keygen.ts";
import { examine } from "../../node/doctor/examine.ts";
import { main as prepareStore } from "../../node/prepare_store.ts";
import { hasRedis } from "../../tools/redis.ts";
import { notReady } from "../scenarios/same_configuration.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

async function folderWithKey(): Promise<Workspace> {
  const config = { security: { curve: { secretKeyFile: "cluster.key" } } };
  const workspace = await Workspace.create({ inline: ["ledger"], config });
  await keygen([workspace.path("cluster.key")]);
  return workspace;
}

function logged(node: NodeProcess, what: string) {
  return node.line(({ event }) => event === what, { what });
}

async function refusalOf(node: NodeProcess): Promise<string> {
  assert.equal((await node.exit()).code, 1);
  assert.ok(node.lines.every(({ event }) => event !== "node.ready"));
  return String((await logged(node, "node.failed")).message);
}

Deno.test("a cluster's name", { ignore: !await hasRedis() }, async (test) => {
  await using redis = await RedisProcess.start();
  await using production = await folderWithKey();
  await using staging = await folderWithKey();
  const store = redis.url;
  const named = (name: string) => ({ store, env: { ORRERY_CLUSTER_NAME: name } });
  const unnamed = await production.serve({ store, args: ["--id", "first"] });

  await test.step("comes from a node that joins, not from a stranger that was there first", async () => {
    const stranger = staging.launch(named("staging"));
    await notReady(stranger, /another cluster key/);
    await logged(production.launch(named("shop")), "cluster.named");
    assert.match(await refusalOf(stranger), /cluster "shop", but this node to "staging"/);
  });
  await test.step("keeps a node without it from displacing a running one, as the doctor says", async () => {
    const refusal = await refusalOf(production.launch({ store, args: ["--id", "first"] }));
    assert.match(refusal, /cluster "shop", but this node has no cluster name/);
    const args = ["--store", store, "--http", "127.0.0.1:0"];
    const findings = await Array.fromAsync(examine({ args, env: {}, readFile: () => undefined }));
    const found = findings.find(({ subject }) => subject === "cluster.name");
    assert.deepEqual([found?.level, `store.open: ${found?.message}`], ["error", refusal]);
    const jobs = Array.from({ length: 10 }, (_, n) => ({ id: `job-${n}`, name: "ledger" }));
    await unnamed.client.submitAll(jobs);
    await unnamed.client.complete(jobs);
    assert.equal((await unnamed.client.get("/readyz")).status, 200);
  });
  await test.step("can be changed while nodes run", async () => {
    const flags = ["--store", store, "--config", production.path("cluster.json")];
    assert.equal(await prepareStore(["--forget-name", ...flags]), 2);
    assert.equal(await prepareStore(["--forget-name", "staging", ...flags]), 1);
    assert.equal(await prepareStore([...flags, "--forget-name=shop"]), 0);
    await logged(
      production.launch({ store, args: ["--cluster-name", "shop-eu"] }),
      "cluster.named",
    );
  });
});
