/** A tenant's jobs never run beyond its limit, in whichever queues and on whichever nodes, and it holds up no other. */
import assert from "node:assert/strict";
import { draftOfQueue, pausedQueue, queueId } from "../../actors/queue/behaviour.ts";
import { draftOfTenant } from "../../actors/tenant/behaviour.ts";
import { tenantId } from "../../actors/tenant/ids_driver.ts";
import { shardOf } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { SHARDS } from "../../sim/streams/whole_node.ts";
import { lostCalls } from "../support/lost_calls.ts";
import { VirtualCluster } from "../support/virtual_cluster.ts";

const QUEUES = ["one", "two", "three"];
const HOUR_MS = 3_600_000;

/** Runs on a node that is alone, and on three nodes. */
function test(name: string, run: (cluster: VirtualCluster) => Promise<void>, config = {}): void {
  Deno.test(`${name}: alone`, async () => await run(await VirtualCluster.start(1, config)));
  Deno.test(`${name}: three nodes`, async () => await run(await VirtualCluster.start(3, config)));
}

async function backlog(cluster: VirtualCluster, key: string, { count = 20, ms = 200 } = {}) {
  for (const queue of QUEUES) await cluster.submit(count, { queue, key, ms });
}

function countIn(starts: readonly { queue: string }[], queue: string): number {
  return starts.filter((one) => one.queue === queue).length;
}

test("each tenant reaches its limit over all queues, and none exceeds it", async (cluster) => {
  await cluster.ask("PUT /tenants", { concurrency: 1 });
  await cluster.ask("PUT /tenant/large", { concurrency: 3 });
  await cluster.ask("PUT /tenant/free", { concurrency: "none" });
  for (const key of ["small", "large"]) await backlog(cluster, key, { count: 6 });
  await backlog(cluster, "free", { count: 2, ms: 1_000 });
  await cluster.pass(8_000);
  assert.deepEqual([cluster.peakOf("small"), cluster.peakOf("large")], [1, 3]);
  assert.ok(cluster.peakOf("free") > 3);
  assert.equal(cluster.worked.length, 42);
});

test(
  "the limit of the configuration counts jobs on nodes and on workers together",
  async (cluster) => {
    cluster.startWorker();
    await cluster.submit(10, { queue: "one", key: "a", ms: 200 });
    await cluster.submit(10, { queue: "two", key: "a", ms: 200, isRemote: true });
    await cluster.pass(8_000);
    assert.deepEqual([cluster.peakOf("a"), cluster.worked.length], [2, 20]);
    assert.ok(countIn(cluster.worked.slice(0, 12), "two") >= 2, "the worker's queue has its turns");
  },
  { tenants: { concurrency: 2 } },
);

test("a rate counts the starts in all queues, and a higher one applies at once", async (cluster) => {
  await cluster.ask("PUT /tenant/a", { rate: { limit: 4, per: "hour" } });
  await backlog(cluster, "a", { count: 4, ms: 10 });
  await cluster.pass(5_000);
  assert.ok(cluster.worked.length >= 1 && cluster.worked.length <= 4, `${cluster.worked.length}`);
  await cluster.ask("PUT /tenant/a", { rate: { limit: 100, per: "second" } });
  await cluster.pass(1_000);
  assert.equal(cluster.worked.length, 12);
});

test("a changed limit applies to the jobs that wait", async (cluster) => {
  await cluster.ask("PUT /tenant/a", { concurrency: 1 });
  await backlog(cluster, "a", { count: 60, ms: 300 });
  for (const [request, concurrency] of [["a", 5], ["a", 2], [undefined, 4]] as const) {
    if (request === undefined) {
      await cluster.ask("PUT /tenants", { concurrency });
      await cluster.ask("DELETE /tenant/a");
    } else await cluster.ask("PUT /tenant/a", { concurrency });
    const sinceMs = cluster.time.nowMs + 10;
    await cluster.pass(1_500);
    assert.equal(cluster.peakOf("a", sinceMs), concurrency);
  }
  await cluster.ask("DELETE /tenants");
  await cluster.pass(500);
  assert.ok(cluster.peakOf("a") > 5);
});

for (const path of ["/tenants", "/tenant/a"]) {
  test(`jobs that run when PUT ${path} sets a first limit count`, async (cluster) => {
    await cluster.submit(2, { queue: "one", key: "a", ms: 6_000 });
    await cluster.submit(200, { queue: "two", key: "a", ms: 200 });
    await cluster.pass(300);
    await cluster.ask(`PUT ${path}`, { concurrency: 3 });
    const sinceMs = cluster.time.nowMs + 10;
    await cluster.pass(3_000);
    assert.equal(cluster.peakOf("a", sinceMs), 3);
  });
}

Deno.test("a node that hears of no change keeps the lower limit once the request is answered (tenant.TS1)", async () => {
  const cluster = await VirtualCluster.start(3);
  await cluster.ask("PUT /tenant/a", { concurrency: 9 });
  await backlog(cluster, "a", { count: 100, ms: 400 });
  await cluster.pass(1_000);
  using lost = lostCalls("tenant/changed");
  await cluster.ask("PUT /tenant/a", { concurrency: 1 });
  const sinceMs = cluster.time.nowMs + 10;
  await cluster.pass(4_000);
  assert.deepEqual([lost.count > 0, cluster.peakOf("a", sinceMs)], [true, 1]);
});

for (const path of ["/tenant/a", "/tenants"]) {
  Deno.test(`PUT ${path} succeeds, whichever node has just died`, async () => {
    for (const dead of [1, 2]) {
      const cluster = await VirtualCluster.start(3);
      await cluster.ask(`PUT ${path}`, { concurrency: 9 });
      cluster.nodes[dead]!.kill();
      await cluster.ask(`PUT ${path}`, { concurrency: 1 });
      await backlog(cluster, "a", { count: 3 });
      await cluster.pass(10_000);
      assert.equal(cluster.peakOf("a"), 1);
    }
  });
}

test("attempts on workers still count when their node has been killed", async (cluster) => {
  cluster.startWorker();
  cluster.startWorker();
  await cluster.ask("PUT /tenant/a", { concurrency: 3 });
  await cluster.submit(3, { queue: "one", key: "a", ms: 20_000, isRemote: true });
  await cluster.pass(2_000);
  await backlog(cluster, "a", { count: 3 });
  for (const [at, node] of cluster.nodes.entries()) {
    node.kill();
    await cluster.pass(200);
    cluster.startNode(at);
    await cluster.pass(5_000);
  }
  await cluster.pass(20_000);
  assert.deepEqual([cluster.peakOf("a"), cluster.worked.length], [3, 12]);
});

test("a tenant's queues take turns, also if one of them serves others all the time (tenant.TT1)", async (cluster) => {
  await cluster.ask("PUT /tenant/a", { concurrency: 1 });
  await cluster.submit(900, { queue: "two", ms: 70 });
  for (const queue of ["one", "two"]) await cluster.submit(60, { queue, key: "a", ms: 100 });
  await cluster.pass(2_500);
  const starts = cluster.startsOf("a");
  const shares = ["one", "two"].map((queue) => countIn(starts, queue));
  assert.ok(Math.min(...shares) >= Math.max(3, starts.length / 3), `${shares}`);
});

Deno.test("a tenant's queues share its limit by their weights", async () => {
  const cluster = await VirtualCluster.start(1);
  await cluster.ask("PUT /tenant/a", { concurrency: 1 });
  await cluster.ask("PUT /queue/one", { weight: 3 });
  for (const queue of ["one", "two"]) await cluster.submit(60, { queue, key: "a", ms: 100 });
  await cluster.pass(6_000);
  assert.equal(countIn(cluster.worked.slice(8, 48), "one"), 30);
});

test("a tenant at its limit holds up no other", async (cluster) => {
  await cluster.ask("PUT /tenants", { concurrency: 2 });
  await backlog(cluster, "a", { count: 300, ms: HOUR_MS });
  await backlog(cluster, "b", { count: 2, ms: 100 });
  await cluster.submit(6, { queue: "one", ms: 100 });
  await cluster.pass(1_500);
  const counts = ["a", "b", undefined].map((key) => cluster.startsOf(key).length);
  assert.deepEqual(counts, [2, 6, 6]);
});

test("a parent that waits for its child in another queue holds no permit", async (cluster) => {
  await cluster.ask("PUT /tenants", { concurrency: 1 });
  await cluster.submit(4, { queue: "one", key: "a", ms: 100, child: "two" });
  await cluster.pass(6_000);
  assert.deepEqual([cluster.peakOf("a"), cluster.worked.length], [1, 12]);
});

for (
  const [what, block] of Object.entries<(cluster: VirtualCluster) => Promise<unknown>>({
    "is at its limit": (cluster) => cluster.ask("PUT /queue/team.one", { concurrency: 1 }),
    "has used up its rate": (cluster) =>
      cluster.ask("PUT /queue/team.one", { rate: { limit: 1, per: "hour" } }),
    "is paused": (cluster) => cluster.ask("PUT /queue/team.one", { paused: true }),
    "has a cooldown for it": (cluster) =>
      cluster.ask("PUT /queue/team.one/cooldown", { key: "a", for: "1h" }),
    "is in a full namespace": (cluster) => cluster.submit(1, { queue: "team.two", ms: HOUR_MS }),
  })
) {
  test(`a tenant's queue that ${what} keeps no permit from its others`, async (cluster) => {
    await cluster.ask("PUT /tenant/a", { concurrency: 1 });
    await block(cluster);
    await cluster.submit(1, { queue: "team.one", ms: HOUR_MS });
    await cluster.pass(1_000);
    for (const queue of ["team.one", "two"]) await cluster.submit(10, { queue, key: "a", ms: 100 });
    await cluster.pass(2_500);
    assert.deepEqual(cluster.startsOf("a").map(({ queue }) => queue), Array(10).fill("two"));
  }, { namespaces: { team: { slots: 2 } } });
}

test("a job that lacks its tenant's permit uses up no start of its queue", async (cluster) => {
  await cluster.ask("PUT /tenant/a", { concurrency: 1 });
  await cluster.ask("PUT /queue/two", { concurrency: 1, rate: { limit: 1, per: "hour" } });
  await cluster.submit(1, { queue: "one", key: "a", ms: HOUR_MS });
  await cluster.pass(500);
  await cluster.submit(10, { queue: "two", key: "a", ms: 100 });
  await cluster.pass(500);
  await cluster.submit(1, { queue: "two", key: "b", ms: 100 });
  await cluster.pass(1_500);
  assert.deepEqual(cluster.worked.map(({ key }) => key), ["a", "b"]);
});

test("jobs that need the only permit of four limits all get them", async (cluster) => {
  await cluster.ask("PUT /tenants", { concurrency: 1 });
  await cluster.ask("PUT /tenants?namespace=team", { concurrency: 1 });
  for (const queue of ["team.one", "team.two"]) {
    await cluster.ask(`PUT /queue/${queue}`, { concurrency: 1, perKey: { concurrency: 1 } });
    for (const key of ["a", "b"]) await cluster.submit(6, { queue, key, ms: 50 });
  }
  await cluster.pass(15_000);
  assert.deepEqual([cluster.peakOf("a"), cluster.peakOf("b"), cluster.worked.length], [1, 1, 24]);
}, { namespaces: { team: { slots: 1 } } });

test("a namespace's limit counts only its queues, and lifts none over all queues", async (cluster) => {
  await cluster.ask("PUT /tenant/a", { concurrency: 3 });
  await cluster.ask("PUT /tenant/a?namespace=team", { concurrency: 1 });
  await cluster.ask("PUT /tenant/a?namespace=other", { concurrency: 9 });
  for (const queue of ["team", "team.one", "other"]) {
    await cluster.submit(5, { queue, key: "a", ms: HOUR_MS });
    await cluster.pass(1_000);
  }
  assert.deepEqual(cluster.worked.map(({ queue }) => queue), ["team", "other", "other"]);
});

test("ordered keys keep their order, and jobs that wait for their turn hold no permit", async (cluster) => {
  await cluster.ask("PUT /tenants", { concurrency: 2 });
  await cluster.ask("PUT /queue/one", { perKey: { ordered: true } });
  const times = [305, 304, 303, 302, 301];
  for (const ms of times) await cluster.submit(1, { queue: "one", key: "a", ms });
  await cluster.submit(5, { queue: "two", key: "a", ms: 300 });
  await cluster.pass(5_000);
  const ordered = cluster.worked.filter(({ queue }) => queue === "one");
  assert.deepEqual([ordered.map(({ ms }) => ms), cluster.peakOf("a")], [times, 2]);
});

test("a tenant's pause goes before its limit, which applies again afterwards", async (cluster) => {
  await cluster.ask("PUT /tenant/a", { concurrency: 2 });
  await cluster.ask("POST /tenants/pause", { name: "a" });
  await backlog(cluster, "a", { count: 3 });
  await cluster.pass(1_000);
  assert.equal(cluster.worked.length, 0);
  await cluster.ask("POST /tenants/resume", { name: "a" });
  await cluster.pass(4_000);
  assert.deepEqual([cluster.peakOf("a"), cluster.worked.length], [2, 9]);
});

test("a waiting job names its tenant's limit, and the tenant shows its running jobs", async (cluster) => {
  type Tenant = { inUse: { running: number } };
  for (const queue of QUEUES) await cluster.submit(1, { queue, key: "a", ms: HOUR_MS });
  await cluster.pass(500);
  assert.equal((await cluster.ask<Tenant>("GET /tenant/a")).inUse.running, 3);
  await cluster.ask("PUT /tenant/a", { concurrency: 3 });
  const [id] = await cluster.submit(1, { queue: "one", key: "a", ms: 1 });
  await cluster.pass(2_500);
  assert.deepEqual((await cluster.ask<{ waiting: object }>(`GET /job/${id}`)).waiting, {
    reason: "concurrency-limit",
    detail: 'tenant "a" runs at most 3 jobs at once in all queues together',
  });
});

Deno.test("a node reads only the limits of tenants whose jobs it starts, and none while no tenant has any", async () => {
  const cluster = await VirtualCluster.start(1);
  const read = () => cluster.loaded.splice(0).filter((id) => id.includes("/tenant@"));
  await cluster.ask("PUT /tenants", { concurrency: 5 });
  await backlog(cluster, "a", { count: 2 });
  await cluster.pass(1_000);
  assert.deepEqual(read(), []);
  for (const key of ["a", "b", "c"]) await cluster.ask(`PUT /tenant/${key}`, { concurrency: 1 });
  cluster.nodes[0]!.kill();
  read();
  cluster.startNode(0);
  await cluster.pass(5_000);
  await backlog(cluster, "b", { count: 2 });
  await cluster.submit(2, { queue: "one", ms: 1 });
  await cluster.pass(2_000);
  assert.deepEqual([read(), cluster.peakOf("b")], [[tenantId({ pattern: "*", key: "b" })], 1]);
});

Deno.test("tenants whose limits must be read first get their turns beside jobs without a key (dispatch.Q7)", async () => {
  const cluster = await VirtualCluster.start(1);
  await cluster.ask("PUT /tenant/other", { concurrency: 1 });
  await cluster.submit(400, { queue: "one", ms: 1_000 });
  for (const key of "abcdefgh") await cluster.submit(1, { queue: "one", key, ms: 1_000 });
  await cluster.pass(2_500);
  assert.equal(cluster.worked.slice(0, 16).filter(({ key }) => key).length, 7);
});

Deno.test("a tenant whose limits can't be read starts no job until they are set again (tenant.TL3)", async () => {
  const cluster = await VirtualCluster.start(1);
  await cluster.ask("PUT /tenant/b", { concurrency: 1 });
  const tenant = { pattern: "*", key: "a", limits: { concurrency: 1, rate: null }, changedAtMs: 0 };
  const id = tenantId(tenant);
  const draft = { ...draftOfTenant(id, tenant), head: "{}", shard: shardOf(id, SHARDS) };
  await cluster.store.apply([{ kind: "insert", draft }]);
  const [job] = await cluster.submit(1, { queue: "one", key: "a", ms: 1 });
  await cluster.submit(1, { queue: "one", key: "b", ms: 1 });
  await cluster.pass(2_000);
  const { waiting } = await cluster.ask<{ waiting: { detail: string } }>(`GET /job/${job}`);
  assert.match(waiting.detail, /limits of tenant "a" in all queues can't be read/);
  await cluster.ask("PUT /tenant/a", { concurrency: 1 });
  cluster.errors.length = 0;
  await cluster.pass(100);
  assert.deepEqual(cluster.worked.map(({ key }) => key), ["b", "a"]);
});

for (const hasOwn of [true, false]) {
  Deno.test(`after a pattern's unreadable settings are deleted, tenants ${hasOwn ? "keep their own limits" : "without limits cost no read"}`, async () => {
    const cluster = await VirtualCluster.start(1);
    const id = queueId("*");
    const insert = (draft: Omit<Draft, "shard">) =>
      cluster.store.apply([{
        kind: "insert",
        draft: { ...draft, shard: shardOf(draft.id, SHARDS) },
      }]);
    const limits = { concurrency: 1, rate: null };
    const tenant = { pattern: "*", key: "a", limits, changedAtMs: 0 };
    if (hasOwn) await insert(draftOfTenant(tenantId(tenant), tenant));
    await insert({ ...draftOfQueue(pausedQueue(id), 0), head: "{}" });
    await cluster.ask(`DELETE /unreadable/${id}`);
    await cluster.ask("POST /queues/resume", {});
    cluster.errors.length = 0;
    await backlog(cluster, "a", { count: 1 });
    await cluster.pass(2_000);
    const isRead = cluster.loaded.includes(tenantId(tenant));
    assert.deepEqual([cluster.peakOf("a"), isRead], [hasOwn ? 1 : 3, hasOwn]);
  });
}

test("a queue that others keep at its limit runs a tenant's jobs when its other queues are empty", async (cluster) => {
  await cluster.ask("PUT /tenant/a", { concurrency: 1 });
  await cluster.ask("PUT /queue/one", { concurrency: 1 });
  await cluster.submit(200, { queue: "one", key: "b", ms: 130 });
  await cluster.submit(10, { queue: "two", key: "a", ms: 170 });
  await cluster.submit(3, { queue: "one", key: "a", ms: 100 });
  await cluster.pass(8_000);
  assert.deepEqual([cluster.startsOf("a").length, cluster.peakOf("a")], [13, 1]);
});

test("a limit for each key in a tenant's other queues leaves room for a queue that is at its limit", async (cluster) => {
  await cluster.ask("PUT /tenant/a", { concurrency: 2 });
  await cluster.ask("PUT /queue/one", { concurrency: 1 });
  await cluster.ask("PUT /queue/two", { perKey: { concurrency: 1 } });
  await cluster.submit(200, { queue: "one", key: "b", ms: 130 });
  await cluster.submit(200, { queue: "two", key: "a", ms: 170 });
  await cluster.pass(500);
  await cluster.submit(5, { queue: "one", key: "a", ms: 100 });
  await cluster.pass(10_000);
  assert.equal(countIn(cluster.startsOf("a"), "one"), 5);
});

Deno.test("the nodes take turns at a queue's low rate (limiter.HS6)", async () => {
  const cluster = await VirtualCluster.start(3);
  await cluster.ask("PUT /queue/team.one", { rate: { limit: 1, per: "1130ms" } });
  await cluster.submit(200, { queue: "team.one", key: "b", ms: 1 });
  await cluster.pass(5_000);
  await cluster.submit(9, { queue: "team.one", key: "c", ms: 1 });
  await cluster.pass(45_000);
  assert.equal(cluster.startsOf("c").length, 9);
});
