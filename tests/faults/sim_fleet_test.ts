import assert from "node:assert/strict";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { fleetPlanOf, SHAPE_NAMES } from "../../sim/fleet/plan.ts";
import { runFleet } from "../../sim/fleet/run.ts";
import { weightedPlanOf } from "../../sim/fleet/weighted_plan.ts";
import { textOfFailure } from "../../sim/verdict.ts";
import { WorkerCluster } from "../../sim/workers/worker_cluster.ts";

for (const [cluster, rounds] of [[false, 4], [true, 3]] as const) {
  Deno.test(`fleets get their jobs fairly, and are kept busy: ${cluster ? "three nodes" : "one node"}`, async () => {
    for (let seed = 1; seed <= rounds * SHAPE_NAMES.length; seed++) {
      const verdict = await runFleet(seed, { cluster, lines: 20 });
      assert.ok(verdict.failure === null, textOfFailure(verdict));
    }
  });

  Deno.test(`queues get starts by their weights: ${cluster ? "three nodes" : "one node"}`, async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const verdict = await runFleet(seed, { cluster, lines: 20, plan: weightedPlanOf(seed) });
      assert.ok(verdict.failure === null, textOfFailure(verdict));
    }
  });
}

Deno.test("a queue keeps its share while nodes compete for its keys' permits (wakeups.L11)", async () => {
  const perKey = { concurrency: 2, rate: null };
  const queues = [
    { queue: "free", weight: 1, jobs: 400, keys: 200 },
    { queue: "paid", weight: 4, jobs: 1_000, keys: 20 },
  ];
  for (const storeMs of [0, 20]) {
    const starts: string[] = [];
    const cluster = new WorkerCluster(1, {
      nodes: 3,
      loss: 0,
      slots: 4,
      limits: queues.map(({ queue, weight }) => ({ queue, weight, ...UNLIMITED, perKey })),
      observe: (event) => void (event.kind === "begun" && starts.push(event.key.jobId)),
    });
    const { time } = cluster;
    await time.runUntil(() => time.nowMs >= 8_000);
    cluster.storeFaults.addedDelayMs = storeMs;
    for (const { queue, jobs, keys } of queues) {
      for (let at = 0; at < jobs; at++) {
        const concurrencyKey = `t${at % keys}`;
        void cluster.submit(`${queue}${at}`, { queue, name: "quick", concurrencyKey });
      }
    }
    await time.runUntil(() => starts.length >= 600 || time.nowMs > 60_000);
    const paid = starts.slice(100, 600).filter((id) => id.startsWith("paid")).length;
    assert.ok(Math.abs(paid - 400) <= 8, `${paid} of 500 starts`);
    assert.deepEqual(cluster.failures, []);
  }
});

Deno.test("a queue whose jobs may go to other nodes loses no turns to full ones (dispatch.PC1)", async () => {
  const queues = [
    { queue: "free", weight: 4, jobs: 1_000, perKey: UNLIMITED },
    { queue: "limited", weight: 1, jobs: 400, perKey: { concurrency: 500, rate: null } },
  ];
  const starts: string[] = [];
  const cluster = new WorkerCluster(1, {
    nodes: 3,
    loss: 0,
    slots: 4,
    limits: queues.map(({ queue, weight, perKey }) => ({ queue, weight, ...UNLIMITED, perKey })),
    observe: (event) => void (event.kind === "begun" && starts.push(event.key.jobId)),
  });
  const { time } = cluster;
  await time.runUntil(() => time.nowMs >= 8_000);
  // The slower the store, the more slots are reserved for jobs that don't run yet.
  cluster.storeFaults.addedDelayMs = 100;
  for (const { queue, jobs } of queues) {
    for (let at = 0; at < jobs; at++) {
      void cluster.submit(`${queue}${at}`, { queue, name: "quick", concurrencyKey: "t" });
    }
  }
  await time.runUntil(() => starts.length >= 700 || time.nowMs > 60_000);
  const free = starts.slice(200, 700).filter((id) => id.startsWith("free")).length;
  assert.ok(Math.abs(free - 400) <= 4, `${free} of 500 starts`);
  assert.deepEqual(cluster.failures, []);
});

Deno.test("nodes don't pass a queue's and a key's last permits round without using them (limiter.PB6)", async () => {
  const isTight = (seed: number) => {
    const { limits: [limits], jobs } = fleetPlanOf(seed);
    return limits?.concurrency === 2 && limits.perKey.concurrency === 1 &&
      new Set(jobs.map(({ key }) => key)).size === 2;
  };
  for (let seed = 987, left = 8; left > 0; seed += SHAPE_NAMES.length) {
    if (!isTight(seed)) continue;
    left--;
    const verdict = await runFleet(seed, { cluster: true, lines: 20 });
    assert.ok(verdict.failure === null, textOfFailure(verdict));
  }
});
