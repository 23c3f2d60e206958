import assert from "node:assert/strict";
import { SESSION_TTL_MS } from "../limits.ts";
import { settle } from "../testing/virtual_clock.ts";
import { SHARDS, TestCluster, type TestClusterNode } from "./testing/test_cluster.ts";

const CAP_OF_3 = Math.ceil(1.1 * SHARDS / 3);

/** How many shards each instance owns. */
async function shares(cluster: TestCluster): Promise<Record<string, number>> {
  const found: Record<string, number> = {};
  for (const owner of await cluster.owners()) {
    found[String(owner)] = (found[String(owner)] ?? 0) + 1;
  }
  return found;
}

/** Waits in virtual time for `answer`. */
async function passing<Answer>(cluster: TestCluster, answer: Promise<Answer>): Promise<Answer> {
  let done = false;
  void answer.then(() => done = true, () => done = true);
  for (let ms = 0; !done && ms < 10_000; ms += 5) await cluster.clock.pass(5);
  return await answer;
}

Deno.test("nodes that start together share the shards within their caps, each shard once", async () => {
  const cluster = new TestCluster();
  const nodes = await cluster.settled("a1", "b1", "c1");
  const found = await shares(cluster);
  assert.deepEqual(Object.keys(found).sort(), ["a1", "b1", "c1"]);
  for (const [boot, count] of Object.entries(found)) {
    assert.ok(count <= CAP_OF_3, `${boot} ${count}`);
  }
  const owned = nodes.flatMap(({ system }) => system.owned());
  assert.equal(new Set(owned).size, SHARDS);
  assert.equal(owned.length, SHARDS);
  for (const { system } of nodes) {
    assert.deepEqual(system.readiness(), { ready: true, reasons: [] });
  }
});

Deno.test("an actor answers through every node, whichever node owns it", async () => {
  const cluster = new TestCluster();
  const nodes = await cluster.settled("a1", "b1", "c1");
  for (const [at, node] of nodes.entries()) {
    await passing(cluster, cluster.create(node, `x-${at}`));
    for (const other of nodes) await passing(cluster, cluster.add(other, `x-${at}`));
    assert.equal(await cluster.count(`x-${at}`), 3);
  }
  assert.equal(await passing(cluster, cluster.add(nodes[0]!, "nobody")), "missing");
});

Deno.test("a due actor is woken once, by its owner, whichever node inserted it", async () => {
  const cluster = new TestCluster();
  const nodes = await cluster.settled("a1", "b1", "c1");
  const [a, b] = nodes as [TestClusterNode, TestClusterNode];
  const now = await cluster.idOwnedBy("b1", "now");
  const soon = await cluster.idOwnedBy("c1", "soon");
  await passing(cluster, cluster.create(a, now, { wakeAtMs: cluster.clock.wallMs() }));
  await passing(cluster, cluster.create(a, soon, { wakeAtMs: cluster.clock.wallMs() + 3_000 }));
  await cluster.clock.pass(50);
  assert.deepEqual(b.effects, [`${now} woken`], "told, not found by a rescan");
  await cluster.clock.pass(5_000);
  assert.deepEqual(nodes.flatMap(({ effects }) => effects).sort(), [
    `${now} woken`,
    `${soon} woken`,
  ]);
  assert.deepEqual(nodes[2]?.effects, [`${soon} woken`]);
});

Deno.test("a killed node's shards have new owners within 5 s, and only its own moved (promise.P7)", async () => {
  const cluster = new TestCluster();
  const [a, b, c] = await cluster.settled("a1", "b1", "c1") as [
    TestClusterNode,
    TestClusterNode,
    TestClusterNode,
  ];
  const id = await cluster.idOwnedBy("c1");
  const late = await cluster.idOwnedBy("c1", "late");
  await passing(cluster, cluster.create(a, id));
  await passing(cluster, cluster.create(a, late, { wakeAtMs: cluster.clock.wallMs() + 1_000 }));
  const before = await cluster.owners();
  c.kill();
  await cluster.clock.pass(5_000);
  const after = await cluster.owners();
  assert.ok(!after.includes("c1") && !after.includes(null), JSON.stringify(await shares(cluster)));
  for (const [shard, owner] of before.entries()) {
    if (owner !== "c1") assert.equal(after[shard], owner, `shard ${shard}`);
  }
  assert.equal(await passing(cluster, cluster.add(b, id)), 1);
  await cluster.clock.pass(1_500);
  assert.deepEqual([...a.effects, ...b.effects], [`${late} woken`]);
});

Deno.test("a node that joins takes its share, and what is acknowledged meanwhile is never lost (promise.P1, promise.P5)", async () => {
  const cluster = new TestCluster();
  const [a] = await cluster.settled("a1") as [TestClusterNode];
  const ids = Array.from({ length: 20 }, (_, at) => `m-${at}`);
  for (const id of ids) await passing(cluster, cluster.create(a, id));
  const acknowledged = new Map<string, number>();
  const uncertain = new Map<string, number>();
  let busy = true;
  const load = async (node: TestClusterNode, id: string): Promise<void> => {
    while (busy) {
      const answer = await cluster.add(node, id);
      if (typeof answer === "number") acknowledged.set(id, (acknowledged.get(id) ?? 0) + 1);
      else if (answer === "deadline") uncertain.set(id, (uncertain.get(id) ?? 0) + 1);
      await new Promise<void>((resume) => cluster.clock.after(23, resume));
    }
  };
  const loads = ids.map((id) => load(a, id));
  const b = cluster.start("b1");
  await cluster.clock.pass(6_000);
  loads.push(...ids.map((id) => load(b, id)));
  const c = cluster.start("c1");
  await cluster.clock.pass(6_000);
  busy = false;
  await passing(cluster, Promise.all(loads));
  const found = await shares(cluster);
  assert.ok(Object.values(found).every((count) => count <= CAP_OF_3), JSON.stringify(found));
  assert.equal(c.system.owned().length, found["c1"]);
  for (const id of ids) {
    const count = await cluster.count(id) ?? 0;
    const sure = acknowledged.get(id) ?? 0;
    assert.ok(sure > 100, `${id}: ${sure}`);
    assert.ok(
      count >= sure && count <= sure + (uncertain.get(id) ?? 0),
      `${id}: ${count} of ${sure}`,
    );
  }
});

Deno.test("a node that no longer reaches the store starts nothing, and its shards move (promise.P5)", async () => {
  const cluster = new TestCluster();
  const [a, b, c] = await cluster.settled("a1", "b1", "c1") as [
    TestClusterNode,
    TestClusterNode,
    TestClusterNode,
  ];
  const id = await cluster.idOwnedBy("c1");
  await passing(
    cluster,
    cluster.create(a, id, { wakeAtMs: cluster.clock.wallMs() + SESSION_TTL_MS }),
  );
  c.storeFaults = () => ({ fault: "unavailable" });
  await cluster.clock.pass(12_000);
  assert.deepEqual(c.effects, []);
  assert.ok(!(await cluster.owners()).includes("c1"), JSON.stringify(await shares(cluster)));
  assert.deepEqual([...a.effects, ...b.effects], [`${id} woken`]);
  c.storeFaults = () => ({});
  await cluster.clock.pass(10_000);
  assert.ok(c.system.readiness().ready);
  assert.deepEqual((await cluster.owners()).filter((owner) => owner === null), []);
});

Deno.test("after an outage of the store every shard is where it was", async () => {
  const cluster = new TestCluster();
  const nodes = await cluster.settled("a1", "b1", "c1");
  const before = await cluster.owners();
  for (const node of nodes) node.storeFaults = () => ({ fault: "unavailable" });
  await cluster.clock.pass(8_000);
  for (const node of nodes) node.storeFaults = () => ({});
  await cluster.clock.pass(5_000);
  assert.deepEqual(await cluster.owners(), before);
  for (const { system } of nodes) assert.ok(system.readiness().ready);
});

Deno.test("a node that drains hands over its shards before it ends", async () => {
  const cluster = new TestCluster();
  const [a, b, c] = await cluster.settled("a1", "b1", "c1") as [
    TestClusterNode,
    TestClusterNode,
    TestClusterNode,
  ];
  const id = await cluster.idOwnedBy("c1");
  await passing(cluster, cluster.create(a, id));
  c.cluster.drain();
  await cluster.clock.pass(2_000);
  assert.deepEqual(c.system.owned(), []);
  assert.equal(await passing(cluster, cluster.add(b, id)), 1);
  await passing(cluster, c.stop());
  await settle();
  assert.deepEqual(Object.keys(await shares(cluster)).sort(), ["a1", "b1"]);
});

Deno.test("when all nodes drain, every actor can be reached until the last has ended (cluster.PR4)", async () => {
  const cluster = new TestCluster();
  const [a, b] = await cluster.settled("a1", "b1") as [TestClusterNode, TestClusterNode];
  const id = await cluster.idOwnedBy("b1");
  await passing(cluster, cluster.create(a, id));
  for (const node of [a, b]) node.cluster.drain();
  await cluster.clock.pass(3_000);
  assert.deepEqual(Object.keys(await shares(cluster)).sort(), ["a1", "b1"]);
  await passing(cluster, b.stop());
  await cluster.clock.pass(2_000);
  assert.equal(await passing(cluster, cluster.add(a, id)), 1);
  await cluster.settled("c1");
  assert.deepEqual(await shares(cluster), { c1: SHARDS });
});
