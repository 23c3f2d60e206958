import assert from "node:assert/strict";
import type { Session } from "../store/port.ts";
import { listedNodeOf, prevailingKey } from "./contacts.ts";
import { TestCluster } from "./testing/test_cluster.ts";

const ownersOf = async (cluster: TestCluster) => [...new Set(await cluster.owners())].sort();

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
});

Deno.test("the key of most nodes prevails, and of equals that of the owners (cluster.KY1)", async () => {
  const cluster = new TestCluster();
  cluster.cut.add("x1:1");
  const start = async (name: string, key: string) => {
    const node = cluster.start(name, { seeds: [], key });
    await cluster.clock.pass(40_000);
    return node;
  };
  const odd = await start("x1", "odd");
  const first = await start("a1", "common");
  assert.deepEqual(await ownersOf(cluster), ["x1"]);
  assert.equal(first.system.readiness().ready, false);
  await start("b1", "common");
  assert.deepEqual(await ownersOf(cluster), ["a1", "b1"]);
  first.kill();
  await cluster.clock.pass(10_000);
  assert.deepEqual(await ownersOf(cluster), ["b1"]);
  assert.equal(odd.system.readiness().ready, false);
});

Deno.test("many processes on one machine outvote no cluster (cluster.KY1)", () => {
  const keyOf = (...contacts: string[]) =>
    prevailingKey(contacts.map((contact) => listedNodeOf({ contact } as Session)), []);
  assert.equal(keyOf("m:1 odd", "m:2 odd", "m:3 odd", "n:1 usual", "o:1 usual"), "usual");
  assert.equal(keyOf("127.0.0.1:1 ", "127.0.0.1:2 ", "n:1 usual"), "usual");
  assert.equal(keyOf("127.0.0.1:1 ", "127.0.0.1:2 ", "127.0.0.1:3 odd"), "");
});
