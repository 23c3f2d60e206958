/** A change of a queue's settings is answered when all nodes obey it, and in a bounded time. */
import assert from "node:assert/strict";
import { heldCalls, lostCalls } from "../support/lost_calls.ts";
import { VirtualCluster } from "../support/virtual_cluster.ts";

const WORK = { queue: "one", key: "a", ms: 200 };

function slowSettings({ time }: VirtualCluster): Disposable {
  return heldCalls("queue/settings", () => new Promise<void>((send) => time.after(300, send)));
}

function slowLimiters({ store, time }: VirtualCluster, commitMs: number): { count: number } {
  const commits = { count: 0 };
  const apply = store.apply.bind(store);
  store.apply = async (writes, ...rest) => {
    if (JSON.stringify(writes).includes("limiter")) {
      commits.count++;
      await new Promise<void>((commit) => time.after(commitMs, commit));
    }
    return await apply(writes, ...rest);
  };
  return commits;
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
  slowLimiters(cluster, 50);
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

for (const size of [1, 3]) {
  for (const isClaiming of [false, true]) {
    Deno.test(`no start of a higher rate follows the answer to a lower one on ${size} nodes${isClaiming ? ", during a claim" : ""}`, async () => {
      const cluster = await VirtualCluster.start(size);
      await cluster.ask("PUT /queue/one", { rate: { limit: 50, per: "second" } });
      await cluster.submit(300, { ...WORK, ms: 1 });
      await cluster.pass(2_000);
      if (isClaiming) {
        const commits = slowLimiters(cluster, 50);
        await cluster.time.runUntil(() => commits.count > 0);
      }
      await cluster.ask("PUT /queue/one", { rate: { limit: 1, per: "minute" } });
      // Jobs that were admitted before the answer still have to store their starts.
      const sinceMs = cluster.time.nowMs + 10;
      await cluster.pass(3_000);
      assert.equal(cluster.startsOf("a", sinceMs).length, 0);
    });
  }
}

for (
  const [pause, resume] of [
    [["PUT /queue/one", { paused: true }], ["PUT /queue/one", { paused: false }]],
    [["POST /queues/pause", {}], ["POST /queues/resume", {}]],
  ] as const
) {
  Deno.test(`${pause[0]} pauses at once beside a dead node`, async () => {
    const cluster = await VirtualCluster.start(3);
    await cluster.submit(900, WORK);
    cluster.nodes[2]!.kill();
    const sinceMs = cluster.time.nowMs + 50;
    await cluster.ask(pause[0], pause[1]);
    await cluster.pass(2_000);
    assert.ok(cluster.startsOf("a").length < 900);
    assert.equal(cluster.startsOf("a", sinceMs).length, 0);
  });

  Deno.test(`${resume[0]} ends a timed pause without waiting for a dead node's answer`, async () => {
    const cluster = await VirtualCluster.start(3);
    await cluster.ask(pause[0], { ...pause[1], for: "1h" });
    await cluster.submit(30, WORK);
    cluster.nodes[2]!.kill();
    const sinceMs = cluster.time.nowMs;
    await cluster.ask(resume[0], resume[1]);
    // Its record may have to be taken over first.
    assert.ok(cluster.startsOf("a")[0]!.fromMs - sinceMs < 4_000);
  });
}

for (const body of [{ paused: true }, { paused: true, for: "1h" }]) {
  Deno.test(`the pause ${JSON.stringify(body)} succeeds, whichever node has just died`, async () => {
    for (const dead of [1, 2]) {
      const cluster = await VirtualCluster.start(3);
      await cluster.ask("PUT /queue/one", { concurrency: 4 });
      cluster.nodes[dead]!.kill();
      await cluster.ask("PUT /queue/one", body);
      await cluster.submit(12, WORK);
      await cluster.pass(2_000);
      assert.deepEqual(cluster.worked, []);
    }
  });
}
