import assert from "node:assert/strict";
import type { JobSpec } from "../../actors/job/spec.ts";
import { actorId } from "../../runtime/ids.ts";
import { addressOf } from "../../sim/node/cluster_node.ts";
import { SimWorker } from "../../sim/workers/sim_worker.ts";
import { WorkerCluster } from "../../sim/workers/worker_cluster.ts";

/** A cluster that has divided its shards. Nodes are named by their numbers. */
async function setup(nodes: number) {
  const cluster = new WorkerCluster(1, { nodes, loss: 0, limits: [], slots: 1, shards: 64 });
  const { time, machines } = cluster;
  const systemOf = (node: number) => machines[node]!.process!.system;
  const pass = (ms: number, isDone = () => false) => {
    const endMs = time.nowMs + ms;
    return time.runUntil(() => time.nowMs >= endMs || isDone());
  };
  /** For each attempt that has begun, the node to which its job was given. */
  const began: number[] = [];
  let ids = 0;
  const addWorker = (node: number, { runMs = 100, leaseMs = 15_000 } = {}) => {
    const handlers = {
      began: (id: string) => (began.push(parseInt(id)), runMs),
      ended() {},
      settled() {},
    };
    const worker = { id: `w${ids++}`, leaseMs, concurrency: 1, machine: machines[node] };
    new SimWorker(worker, { cluster, handlers });
  };
  const addJobs = (node: number, count: number, spec: Partial<JobSpec> = {}) => {
    const added: string[] = [];
    while (added.length < count) {
      const id = `${node}-${ids++}`;
      if (systemOf(node).ownsShardOf(actorId(id))) added.push(id);
      assert.ok(ids < 100_000, "the node has shards");
    }
    for (const id of added) void cluster.submit(id, spec);
    return added;
  };
  const cut = (...ends: [number, number]) => {
    const addresses = ends.map((node) => addressOf(machines[node]!.name));
    return cluster.drop(({ from, to }) => addresses.includes(from) && addresses.includes(to));
  };
  const excluded = () => [...machines.keys()].filter((node) => systemOf(node).participation.isOut);
  await pass(8_000);
  return { cluster, pass, began, addWorker, addJobs, cut, excluded };
}

Deno.test("a node without workers of its own doesn't fall behind", async () => {
  for (const places of [[0, 0, 0, 0], [0, 0, 1, 1], [0, 0, 0, 1]]) {
    const { cluster, pass, began, addWorker, addJobs } = await setup(3);
    for (const node of places) addWorker(node);
    await pass(1_000);
    for (const node of [0, 1, 2]) addJobs(node, 100);
    await pass(20_000, () => began.length >= 180);
    const counts = [0, 1, 2].map((node) => began.filter((one) => one === node).length);
    assert.ok(Math.min(...counts) >= 48, `workers at ${places}: the nodes started ${counts}`);
    assert.deepEqual(cluster.failures, []);
  }
});

Deno.test("a higher priority on another node goes before a node's own jobs", async () => {
  const { cluster, pass, began, addWorker, addJobs } = await setup(2);
  for (const node of [0, 1]) addWorker(node);
  await pass(1_000);
  addJobs(0, 100);
  await pass(1_000);
  addJobs(1, 30, { priority: 5 });
  await pass(5_000);
  const span = began.slice(began.indexOf(1), began.lastIndexOf(1) + 1);
  assert.equal(span.filter((node) => node === 1).length, 30);
  // Priorities are strict only within a node. If each worker kept to its own, there would be 60.
  assert.ok(span.length <= 35, began.join(""));
  assert.deepEqual(cluster.failures, []);
});

Deno.test("a poll stays for a higher priority on its own node", async () => {
  const { pass, began, addWorker, addJobs } = await setup(3);
  addWorker(0);
  for (const node of [1, 2]) addJobs(node, 40);
  await pass(2_000);
  addJobs(0, 10, { priority: 9 });
  await pass(4_000);
  assert.match(began.join(""), /0{10}/);
});

Deno.test("one node's priorities hold up neither another queue nor a higher priority", async () => {
  for (const spec of [{ queue: "other" }, { priority: 9 }]) {
    const { pass, began, addWorker, addJobs } = await setup(3);
    addWorker(0);
    addJobs(0, 60);
    addJobs(1, 60, { priority: 5 });
    await pass(2_000);
    addJobs(2, 1, spec);
    await pass(600);
    assert.ok(began.includes(2), began.join(""));
  }
});

Deno.test("a lost offer is made again soon, also in a large cluster (worker.OF2)", async () => {
  const { cluster, pass, began, addWorker, addJobs, cut } = await setup(16);
  addWorker(0);
  await pass(5_000);
  for (const node of [1, 2, 3]) {
    cluster.time.after(150, cut(0, node));
    addJobs(node, 1);
    await pass(2_500);
    assert.equal(began.at(-1), node);
  }
});

Deno.test("a broken link is noticed in a cluster whose nodes are pinged in turn (roster.V1)", async () => {
  const { pass, cut, excluded } = await setup(10);
  assert.deepEqual(excluded(), []);
  cut(8, 9);
  await pass(8_000);
  assert.match(excluded().join(), /^[89]$/);
});

Deno.test("a broken link in such a cluster costs no attempt its short lease (worker.L2)", async () => {
  for (const [polled, owner] of [[8, 9], [9, 8]] as const) {
    const { cluster, pass, began, addWorker, addJobs, cut } = await setup(10);
    addWorker(polled, { runMs: 10_000, leaseMs: 1_000 });
    await pass(1_000);
    const ids = addJobs(owner, 1, { delivery: "at-most-once" });
    await pass(1_000);
    cut(polled, owner);
    await pass(12_000);
    assert.deepEqual([began, (await cluster.stored(ids))[0]?.state], [[owner], "completed"]);
  }
});
