/** Tenants' limits in a cluster that has a node of 0.10.0, which doesn't know them. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { refuseLimitsBesideOlder } from "../../node/joining/configured_limits.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { instanceId, type NodeName } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

Deno.test("a tenant's limit is refused beside 0.10.0, which starts no job while one is stored", {
  ignore: !await hasRedis() || !await hasRelease("0.10.0"),
}, async () => {
  const previous = await folderOfRelease("0.10.0");
  await using rig = await ClusterRig.start(["old", "new"], {
    sourceOf: (name) => name === "old" ? previous : undefined,
  });
  const old = rig.nodes.find(({ name }) => name === "old")!;
  const upgraded = rig.nodes.find(({ name }) => name === "new")!;
  await rig.untilBalanced();
  const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
  const isInTheWay = async () => {
    const findings = examine({ args, env: {}, readFile: () => "{}" }, { rollback: true });
    return (await Array.fromAsync(findings)).some(({ message }) => /tenants' limits/.test(message));
  };
  const put = async (path: string) =>
    (await upgraded.client.send(path, { method: "PUT", json: { concurrency: 1 } })).status;
  assert.deepEqual([await put("/tenants"), await put("/tenant/a")], [503, 503]);
  assert.equal(await isInTheWay(), false);
  assert.equal(await put("/queue/one"), 200);

  await old.process.end();
  await eventually(async () => await put("/tenant/a") === 200 || undefined, { what: "a limit" });
  assert.equal(await isInTheWay(), true);
  await upgraded.process.end();
  await rig.restart(old);
  await ask(old.client, "POST /job", { id: "held", name: "noop", concurrencyKey: "a" });
  const { waiting } = await ask(old.client, "GET /job/held");
  assert.deepEqual(waiting, { reason: "queue-paused", detail: "all queues are paused" });

  await old.process.end();
  await rig.restart(upgraded);
  await ask(upgraded.client, "DELETE /tenant/a");
  assert.equal(await isInTheWay(), false);
  await upgraded.process.end();
  await rig.restart(old);
  await ask(old.client, "POST /job", { id: "free", name: "noop", concurrencyKey: "a" });
  await old.client.reach("free", "completed");
});

Deno.test("a node with tenants' limits in its configuration doesn't start beside 0.10.0", async () => {
  const store = new MemoryStore(systemClock, { shards: 1 });
  const clock = {
    ...systemClock,
    after: (_: number, fire: () => void) => systemClock.after(0, fire),
  };
  const start = (concurrency: number | null) =>
    refuseLimitsBesideOlder({ concurrency, rate: null }, { store, clock });
  await start(1);
  const old = { node: "old" as NodeName, boot: instanceId("old", "0.10.0") };
  await store.renew(old, { ttlMs: 3_600_000, opening: true });
  await start(null);
  await assert.rejects(start(1), /"tenants" in cluster.json can't be used until every node/);
});
