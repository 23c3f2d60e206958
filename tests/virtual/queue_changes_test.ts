/** A change of a queue's settings is answered when all nodes obey it, and in a bounded time. */
import assert from "node:assert/strict";
import { heldCalls, lostCalls } from "../support/lost_calls.ts";
import { VirtualCluster } from "../support/virtual_cluster.ts";

const WORK = { queue: "one", key: "a", ms: 200 };

function slowSettings({ time }: VirtualCluster): Disposable {
  return heldCalls("queue/settings", () => new Promise<void>((send) => time.after(300, send)));
}

/** How long the request takes, ms. */
async function timeOf(cluster: VirtualCluster, body: object): Promise<number> {
  const sinceMs = cluster.time.nowMs;
  await cluster.ask("PUT /queue/one", body);
  return cluster.time.nowMs - sinceMs;
}

for (
  const [request, body, peak] of [
    ["PUT /queue/one", { concurrency: 1 }, 1],
    ["PUT /queue/one", { perKey: { concurrency: 1 } }, 1],
    ["PUT /queue/one", { paused: true }, 0],
    ["POST /queues/pause", {}, 0],
    ["POST /tenants/pause", { name: "a" }, 0],
  ] as const
) {
  for (const fate of ["slow", "lost"]) {
    Deno.test(`jobs that follow ${request} ${JSON.stringify(body)} obey it, if messages are ${fate}`, async () => {
      const cluster = await VirtualCluster.start(3);
      using _ = fate === "slow" ? slowSettings(cluster) : lostCalls("queue/settings");
      await cluster.ask(request, body);
      await cluster.submit(12, WORK);
      await cluster.pass(2_000);
      assert.equal(cluster.peakOf("a"), peak);
    });
  }
}

Deno.test("permits that nodes hold unused are given up before a lower limit is answered", async () => {
  const cluster = await VirtualCluster.start(3);
  await cluster.ask("PUT /queue/one", { concurrency: 30 });
  await cluster.submit(12, WORK);
  await cluster.pass(400);
  const apply = cluster.store.apply.bind(cluster.store);
  cluster.store.apply = async (writes, ...rest) => {
    if (JSON.stringify(writes).includes("limiter")) {
      await new Promise<void>((commit) => cluster.time.after(50, commit));
    }
    return await apply(writes, ...rest);
  };
  await cluster.ask("PUT /queue/one", { concurrency: 1 });
  const sinceMs = cluster.time.nowMs;
  await cluster.submit(12, WORK);
  await cluster.pass(2_000);
  assert.equal(cluster.peakOf("a", sinceMs), 1);
});

Deno.test("a change takes moments, and seconds only while a dead node may still be at work", async () => {
  const cluster = await VirtualCluster.start(3);
  await cluster.submit(200, WORK);
  assert.ok(await timeOf(cluster, { concurrency: 3 }) < 250);
  cluster.nodes[2]!.kill();
  assert.ok(await timeOf(cluster, { concurrency: 2 }) < 8_000);
  await cluster.pass(5_000);
  assert.ok(await timeOf(cluster, { concurrency: 1 }) < 250);
});

Deno.test("a node of the previous release is asked nothing new, and is given a moment", async () => {
  const cluster = await VirtualCluster.start(3);
  cluster.nodes[2]!.kill();
  cluster.startNode(2, "0.10.0");
  await cluster.pass(10_000);
  using _ = heldCalls("queue/changed", (to) => {
    return to.endsWith("0.10.0") ? Promise.reject(new Error("no such channel")) : Promise.resolve();
  });
  assert.ok(await timeOf(cluster, { concurrency: 1 }) < 1_000);
  await cluster.submit(12, WORK);
  await cluster.pass(2_000);
  assert.equal(cluster.peakOf("a"), 1);
});
