import assert from "node:assert/strict";
import { TestCluster, type TestClusterNode } from "../cluster/testing/test_cluster.ts";

const ALL = ["a1", "b1", "c1"];
const ownersOf = async (cluster: TestCluster) => [...new Set(await cluster.owners())].sort();
const exclusions = ({ nodes }: TestCluster) =>
  nodes.map(({ events }) => events.filter((one) => one === "node.excluded").length);
const reasonAt = (at: TestClusterNode, { boot }: TestClusterNode) =>
  at.system.participation.view.exclusionOf(boot)?.reason;

function slow(nodes: readonly TestClusterNode[], replyDelayMs: number): void {
  for (const node of nodes) node.storeFaults = () => ({ replyDelayMs });
}

async function three(last: Parameters<TestCluster["start"]>[1] = {}) {
  const cluster = new TestCluster();
  const nodes = [];
  for (const name of ALL) {
    nodes.push(cluster.start(name, name === "c1" ? last : {}));
    await cluster.clock.pass(2_230);
  }
  await cluster.clock.pass(6_000);
  const [a, b, c] = nodes as [TestClusterNode, TestClusterNode, TestClusterNode];
  return { cluster, a, b, c, pass: (ms: number) => cluster.clock.pass(ms) };
}

Deno.test("a node without the store is excluded, its peers know why, and it returns at once (roster.P3)", async () => {
  const { cluster, a, b, c, pass } = await three();
  c.storeFaults = () => ({ fault: "unavailable" });
  await pass(6_000);
  assert.deepEqual([await ownersOf(cluster), reasonAt(a, c), reasonAt(b, c)], [
    ["a1", "b1"],
    "store",
    "store",
  ]);
  assert.deepEqual(a.cluster.peers().map(({ name }) => name), ["b"]);
  await pass(60_000);
  slow([c], 0);
  await pass(5_000);
  assert.deepEqual([await ownersOf(cluster), exclusions(cluster)], [ALL, [0, 0, 1]]);
  assert.equal((await cluster.truth.sessions()).length, 3, "no standby session is left");
});

Deno.test("an outage for all excludes nobody, also if they come back one by one (roster.L1, roster.L3)", async () => {
  const { cluster, pass } = await three();
  const before = await cluster.truth.fences();
  for (const outageMs of [30_000, 4_000, 4_000]) {
    for (const node of cluster.nodes) node.storeFaults = () => ({ fault: "unavailable" });
    await pass(outageMs);
    for (const node of cluster.nodes) {
      slow([node], 0);
      await pass(1_000);
    }
  }
  await pass(20_000);
  assert.deepEqual([await cluster.truth.fences(), exclusions(cluster)], [before, [0, 0, 0]]);
});

Deno.test("a node that keeps losing the store stays out", async () => {
  const { cluster, a, c, pass } = await three();
  c.storeFaults = () => cluster.clock.monotonicMs() % 4_000 < 2_200 ? { fault: "unavailable" } : {};
  await pass(60_000);
  assert.deepEqual([await ownersOf(cluster), exclusions(cluster)], [["a1", "b1"], [0, 0, 1]]);
  assert.notEqual(reasonAt(a, c), undefined);
});

Deno.test("a slow node hands over, and stays out longer after each relapse (roster.S3)", async () => {
  const { cluster, a, c, pass } = await three();
  for (const probationMs of [10_000, 20_000, 40_000]) {
    slow([c], 120);
    await pass(9_000);
    assert.deepEqual([await ownersOf(cluster), reasonAt(a, c)], [["a1", "b1"], "slow"]);
    slow([c], 70);
    await pass(45_000);
    slow([c], 0);
    await pass(probationMs);
    assert.deepEqual(await ownersOf(cluster), ["a1", "b1"]);
    await pass(8_000);
    assert.deepEqual(await ownersOf(cluster), ALL);
  }
  assert.deepEqual(exclusions(cluster), [0, 0, 3]);
});

Deno.test("a slow node keeps its session, and has longer to renew it (roster.P4, cluster.OW3)", async () => {
  const { cluster, a, c, pass } = await three();
  slow([c], 400);
  await pass(10_000);
  assert.deepEqual([await ownersOf(cluster), c.system.mayWork], [["a1", "b1"], true]);
  assert.deepEqual(a.cluster.peers().map(({ name }) => name).sort(), ["b", "c"]);
  c.kill();
  await pass(5_000);
  assert.equal(a.cluster.isAlive(c.boot), true);
  await pass(4_000);
  assert.equal(a.cluster.isAlive(c.boot), false);
});

Deno.test("a very slow node doesn't take a peer's death for a broken link (roster.K1, roster.K3)", async () => {
  for (const afterMs of [0, 300, 600, 900, 1_200]) {
    const { cluster, a, c, pass } = await three();
    slow([c], 1_600);
    await pass(15_000 + afterMs);
    a.kill();
    await pass(12_000);
    assert.deepEqual([c.system.participation.isSlow, exclusions(cluster)[2]], [true, 1]);
  }
});

Deno.test("a cured node returns although another is far away", async () => {
  const { cluster, a, pass } = await three();
  cluster.hub.network = { fate: ({ from, to }) => [[from, to].includes("c1:1") ? 35 : 1] };
  slow([a], 400);
  await pass(10_000);
  slow([a], 60);
  await pass(20_000);
  assert.deepEqual([await ownersOf(cluster), exclusions(cluster)], [ALL, [1, 0, 0]]);
});

Deno.test("outages of the store don't count against a node when another joins afterwards", async () => {
  const cluster = new TestCluster();
  const nodes = await cluster.settled("a1");
  for (let left = 4; left > 0; left--) {
    nodes[0]!.storeFaults = () => ({ fault: "unavailable" });
    await cluster.clock.pass(2_500);
    slow(nodes, 0);
    await cluster.clock.pass(500);
  }
  await cluster.settled("b1");
  assert.deepEqual(exclusions(cluster), [0, 0]);
});

Deno.test("a slow node takes over when the others die (roster.R5)", async () => {
  const { cluster, a, b, c, pass } = await three();
  slow([c], 800);
  await pass(15_000);
  assert.deepEqual(await ownersOf(cluster), ["a1", "b1"]);
  a.kill();
  b.kill();
  await pass(15_000);
  assert.deepEqual(await ownersOf(cluster), ["c1"]);
});

Deno.test("nobody is excluded if most are slow, or one is for a moment or by a little (roster.S1, roster.S2)", async () => {
  const { cluster, a, b, c, pass } = await three();
  const cases = [[[a, b, c], 150], [[a, b, c], 600], [[a, b, c], 1_400], [[b, c], 400], [[c], 80], [
    [c],
    400,
    2_000,
  ]] as const;
  for (const [nodes, delayMs, forMs = 15_000] of cases) {
    slow(nodes, delayMs);
    await pass(forMs);
    slow(nodes, 0);
    await pass(16_100);
    assert.deepEqual(exclusions(cluster), [0, 0, 0], `${nodes.length} by ${delayMs} ms`);
  }
  for (const ms of [150, 1]) {
    cluster.hub.network = { fate: () => [ms] };
    await pass(15_000);
  }
  assert.deepEqual(exclusions(cluster), [0, 0, 0]);
});

Deno.test("a slow node stays if it is far busier than the others, or is told to", async () => {
  let usedMs = 0;
  for (const options of [{ processorMs: () => usedMs += 100 }, { staysWhenSlow: true }]) {
    const { cluster, c, pass } = await three(options);
    slow([c], 400);
    await pass(20_000);
    assert.deepEqual(exclusions(cluster), [0, 0, 0]);
  }
});

Deno.test("workers that are far from all nodes, or use only one, exclude none", async () => {
  for (
    const [count, isElsewhere, expected] of [[3, true, 0], [1, false, 0], [1, true, 1]] as const
  ) {
    const { cluster, pass } = await three();
    for (let poll = 0; poll < 30; poll++) {
      const { workerLinks } = cluster.nodes[poll % count]!.system.participation.view;
      workerLinks.answered();
      workerLinks.wasSlow({ linkMs: 300, isElsewhere }, cluster.clock.monotonicMs());
      await pass(400);
    }
    assert.deepEqual(exclusions(cluster), [expected, 0, 0]);
  }
});

Deno.test("when the store's clock goes back, a dead node keeps out nobody", async () => {
  for (const deadForMs of [0, 20_000]) {
    const { cluster, a, c, pass } = await three();
    c.kill();
    await pass(deadForMs);
    cluster.storeSkewMs = -60_000;
    await pass(8_000);
    assert.deepEqual([await ownersOf(cluster), a.cluster.isAlive(c.boot)], [["a1", "b1"], false]);
    cluster.start("d1");
    await pass(6_000);
    assert.deepEqual(await ownersOf(cluster), ["a1", "b1", "d1"]);
    assert.deepEqual(exclusions(cluster).slice(0, 2), [0, 0]);
  }
});
