import assert from "node:assert/strict";
import { TestCluster, type TestClusterNode } from "../cluster/testing/test_cluster.ts";
import { REFUSAL_KEPT_MS } from "../limits.ts";

const HOUR_MS = 3_600_000;

const ownersOf = async (cluster: TestCluster) => [...new Set(await cluster.owners())].sort();
const why = (node: TestClusterNode) => node.system.readiness().reasons.join();
const exclusions = (cluster: TestCluster) =>
  cluster.nodes.flatMap(({ events }) => events.filter((one) => one === "node.excluded")).length;

/** Starts a node without seeds, and lets it settle. */
async function add(cluster: TestCluster, ...[name, more]: Parameters<TestCluster["start"]>) {
  const node = cluster.start(name, { seeds: [], ...more });
  await cluster.clock.pass(10_000);
  return node;
}

async function stop(cluster: TestCluster, node: TestClusterNode): Promise<void> {
  await Promise.all([node.stop(), cluster.clock.pass(3_000)]);
}

Deno.test("nodes without seeds find each other in the store, also one that has long been idle", async () => {
  const cluster = new TestCluster();
  const first = cluster.start("a1", { seeds: [] });
  await cluster.clock.pass(100);
  assert.ok(first.system.readiness().ready, "the only node waits for nobody");
  await cluster.clock.pass(10_000);
  let calls = 0;
  first.storeFaults = () => (calls++, {});
  await cluster.clock.pass(60_000);
  assert.ok(calls < 90, `${calls} calls of the store in an idle minute`);
  for (const name of ["b1", "c1"]) cluster.start(name, { seeds: [] });
  await cluster.clock.pass(6_000);
  assert.deepEqual(await ownersOf(cluster), ["a1", "b1", "c1"]);
  assert.equal((await cluster.truth.sessions()).length, 3, "no standby session is left");
});

Deno.test("a node that is cut off steps out, says why, and returns (roster.P2)", async () => {
  const cluster = new TestCluster();
  const nodes = await cluster.settled("a1", "b1", "c1");
  cluster.cut.add("a1:1");
  await cluster.clock.pass(7_000);
  assert.deepEqual(await ownersOf(cluster), ["b1", "c1"]);
  assert.deepEqual(nodes.map(why), [
    "cluster: this node takes no part, because it can't reach b, c",
    "",
    "",
  ]);
  await cluster.clock.pass(900_000);
  cluster.cut.clear();
  await cluster.clock.pass(16_000);
  assert.deepEqual(await ownersOf(cluster), ["a1", "b1", "c1"]);
  assert.deepEqual([nodes.map(why), exclusions(cluster)], [["", "", ""], 1]);
});

Deno.test("a former member takes over at once when the members die", async () => {
  const cluster = new TestCluster();
  const [, ...others] = await cluster.settled("a1", "b1", "c1");
  cluster.cut.add("a1:1");
  await cluster.clock.pass(20_000);
  for (const node of others) node.kill();
  await cluster.clock.pass(6_000);
  assert.deepEqual(await ownersOf(cluster), ["a1"]);
});

Deno.test("short breaks of a link move nothing, and longer ones make no node flap (roster.K2)", async () => {
  for (
    const [downMs, upMs, expected] of [[2_000, 2_000, 0], [6_000, 4_000, 1], [6_000, 30_000, 3]]
  ) {
    const cluster = new TestCluster();
    await cluster.settled("a1", "b1", "c1");
    for (let round = 0; round < 12; round++) {
      cluster.cut.add("c1:1");
      await cluster.clock.pass(downMs!);
      cluster.cut.clear();
      await cluster.clock.pass(upMs!);
    }
    assert.equal(exclusions(cluster), expected, `${downMs} ms down, ${upMs} ms up`);
  }
});

Deno.test("a node that is away from the store and the others excludes only itself (roster.K1, roster.L2)", async () => {
  const cluster = new TestCluster();
  const [a] = await cluster.settled("a1", "b1");
  a!.kill();
  await cluster.clock.pass(20_000);
  assert.match(why(a!), /takes no part, because it can't reach the store/);
  a!.storeFaults = () => ({});
  cluster.cut.clear();
  await cluster.clock.pass(8_000);
  assert.deepEqual([await ownersOf(cluster), exclusions(cluster)], [["a1", "b1"], 1]);
});

Deno.test("on a slow store, a killed node still ends (cluster.OW2)", async () => {
  const cluster = new TestCluster();
  const [a, b] = await cluster.settled("a1", "b1");
  a!.storeFaults = b!.storeFaults = () => ({ replyDelayMs: 800 });
  await cluster.clock.pass(10_000);
  b!.kill();
  await cluster.clock.pass(15_000);
  assert.equal(a!.cluster.isAlive(b!.boot), false);
});

Deno.test("strangers wait out a restart, stand in after that, and give way again (roster.R3)", async () => {
  const cluster = new TestCluster();
  const first = await add(cluster, "a1", { key: "ours" });
  const strangers = [];
  for (const name of ["x1", "y1", "a2"]) strangers.push(await add(cluster, name, { key: "odd" }));
  assert.deepEqual(await ownersOf(cluster), ["a1"]);
  for (const one of strangers) assert.match(why(one), /its cluster key is not the members'/);
  await stop(cluster, first);
  await cluster.clock.pass(REFUSAL_KEPT_MS - 10_000);
  assert.deepEqual(await ownersOf(cluster), [null]);
  await cluster.clock.pass(15_000);
  assert.deepEqual(await ownersOf(cluster), ["a2", "x1", "y1"]);
  await add(cluster, "z1", { key: "odd" });
  const second = await add(cluster, "a3", { key: "ours" });
  assert.deepEqual(await ownersOf(cluster), ["a3"]);
  await stop(cluster, second);
  await cluster.clock.pass(30_000);
  assert.deepEqual(await ownersOf(cluster), [null]);
});

Deno.test("a key can still be changed by restarting one node after another", async () => {
  const cluster = new TestCluster();
  const old = [await add(cluster, "a1", { key: "old" }), await add(cluster, "b1", { key: "old" })];
  for (const node of old) {
    await stop(cluster, node);
    await add(cluster, node.boot.replace("1", "2"), { key: "new" });
  }
  assert.deepEqual(await ownersOf(cluster), ["a2", "b2"]);
});

Deno.test("a lone node without a key is replaced, both say so, and it resumes afterwards", async () => {
  for (const how of ["leaves", "dies"]) {
    const cluster = new TestCluster();
    cluster.cut.add("a2:1");
    const [blue, green] = [await add(cluster, "a1"), await add(cluster, "a2")];
    assert.deepEqual(await ownersOf(cluster), ["a2"]);
    assert.match(why(blue), /^another process was started as node a/);
    assert.deepEqual(green.events, ["node.replacing", "member.excluded"]);
    if (how === "leaves") await stop(cluster, green);
    else green.kill();
    await cluster.clock.pass(9_000);
    assert.deepEqual([await ownersOf(cluster), why(blue)], [["a1"], ""]);
  }
});

Deno.test("a lone node without a key gives way to a cluster, and its successor doesn't wait", async () => {
  const cluster = new TestCluster();
  cluster.cut.add("a1:1");
  const first = await add(cluster, "a1");
  await add(cluster, "b1");
  assert.deepEqual(await ownersOf(cluster), ["a1"]);
  await stop(cluster, first);
  assert.deepEqual(await ownersOf(cluster), ["b1"]);
  await add(cluster, "c1", { key: "ours" });
  await cluster.clock.pass(30_000);
  assert.deepEqual(await ownersOf(cluster), ["c1"]);
});

Deno.test("a member whose clock jumps wakes nothing early, accepts nothing, and returns (roster.C1)", async () => {
  const cluster = new TestCluster();
  let skewMs = 0;
  const a = await add(cluster, "a1", { skewMs: () => skewMs });
  await add(cluster, "b1");
  const later = { wakeAtMs: cluster.clock.wallMs() + 40_000 };
  await cluster.create(a, await cluster.idOwnedBy("a1"), later);
  skewMs = HOUR_MS;
  await assert.rejects(cluster.create(a, "new"), /clock is 3600 s ahead of the store's/);
  await cluster.clock.pass(7_000);
  assert.deepEqual([await ownersOf(cluster), a.effects], [["b1"], []]);
  skewMs = 0;
  await cluster.clock.pass(7_000);
  assert.deepEqual(await ownersOf(cluster), ["a1", "b1"]);
});

Deno.test("if the store's clock is the wrong one, all go on and warn (roster.R4)", async () => {
  for (const skewMs of [HOUR_MS, -HOUR_MS]) {
    const cluster = new TestCluster();
    const nodes = [await add(cluster, "a1"), await add(cluster, "b1")];
    await cluster.create(nodes[0]!, "later", { wakeAtMs: cluster.clock.wallMs() + 50_000 });
    cluster.storeSkewMs = skewMs;
    await cluster.clock.pass(10_000);
    nodes.push(await add(cluster, "c1"));
    assert.deepEqual([await ownersOf(cluster), exclusions(cluster)], [["a1", "b1", "c1"], 0]);
    for (const node of nodes) {
      assert.deepEqual([node.events, node.effects], [["clock.skew"], []]);
      assert.equal(node.system.participation.skewMs, -skewMs);
      await cluster.create(node, node.boot);
    }
  }
});

Deno.test("a node with a wrong clock waits out a restart of the members, and then goes on (roster.R4)", async () => {
  const cluster = new TestCluster();
  const right = await add(cluster, "a1");
  await add(cluster, "b1", { skewMs: () => HOUR_MS });
  await stop(cluster, right);
  await cluster.clock.pass(15_000);
  assert.deepEqual(await ownersOf(cluster), [null]);
  await cluster.clock.pass(6_000);
  assert.deepEqual(await ownersOf(cluster), ["b1"]);
  await add(cluster, "a2");
  assert.deepEqual(await ownersOf(cluster), ["a2"]);
});

Deno.test("a successor with the key that can't reach the old node waits briefly, and is a member for good later", async () => {
  const cluster = new TestCluster();
  for (const address of ["a1:1", "c1:1"]) cluster.cut.add(address);
  const blue = await add(cluster, "a1", { key: "ours" });
  await add(cluster, "b1", { key: "ours" });
  await stop(cluster, blue);
  assert.deepEqual(await ownersOf(cluster), [null]);
  await cluster.clock.pass(20_000);
  assert.deepEqual(await ownersOf(cluster), ["b1"]);
  await cluster.clock.pass(600_000);
  const late = await add(cluster, "c1", { key: "ours" });
  assert.match(why(late), /can't reach b/);
});

Deno.test("a lone node without a key gets its store back after a restart", async () => {
  const cluster = new TestCluster();
  cluster.cut.add("x1:1");
  const first = await add(cluster, "a1");
  await add(cluster, "x1");
  await stop(cluster, first);
  await add(cluster, "a2");
  assert.deepEqual(await ownersOf(cluster), ["a2"]);
});

Deno.test("members keep out a node from before the previous release, and say what to do (roster.V2)", async () => {
  for (const names of [["a1v0.11.0"], ["a1v0.11.0", "b1v0.10.0"]]) {
    const cluster = new TestCluster();
    const members = await Array.fromAsync(names, (name) => add(cluster, name));
    const old = await add(cluster, "o1v0.9.0");
    assert.deepEqual(await ownersOf(cluster), names);
    assert.equal(old.system.participation.isMember, false);
    assert.deepEqual(members.map(why), names.map(() => ""));
    assert.match(
      members[0]!.messages.join(),
      /node o .* version, 0\.9\.0, .* stop it.*upgrades\.md/,
    );
    await add(cluster, "c1v0.11.0");
    assert.deepEqual(await ownersOf(cluster), [...names, "c1v0.11.0"]);
  }
});

Deno.test("a node waits while the members are from before the previous release (roster.V2)", async () => {
  const cluster = new TestCluster();
  const old = await add(cluster, "o1v0.9.0");
  const node = await add(cluster, "a1v0.11.0");
  assert.deepEqual(await ownersOf(cluster), ["o1v0.9.0"]);
  assert.match(why(node), /o is older than 0\.10\.0/);
  assert.match(node.messages.join(), /o \(0\.9\.0\).*upgrade all nodes to 0\.10\.0 first/);
  await stop(cluster, old);
  await cluster.clock.pass(REFUSAL_KEPT_MS);
  assert.deepEqual(await ownersOf(cluster), ["a1v0.11.0"]);
});
