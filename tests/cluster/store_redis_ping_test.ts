/** The connection on which a node measures its packet loss to Redis (redis.RS7): real servers, no nodes. */
import assert from "node:assert/strict";
import { Redis } from "../../runtime/deps.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import type { Store } from "../../runtime/store/port.ts";
import { SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { hasRedis } from "../../tools/redis.ts";
import { eventually } from "../support/eventually.ts";
import { RedisCluster } from "../support/redis_cluster.ts";
import { RedisProcess } from "../support/redis_process.ts";

const ignore = !await hasRedis();

async function open(url: string) {
  const store = await openStore(url, { shards: SHARDS }, { clock: systemClock });
  return { store, [Symbol.asyncDispose]: () => store.close() };
}

function operatorOf({ port }: RedisProcess) {
  const client = new Redis({ port });
  return Object.assign(client, { [Symbol.dispose]: () => client.disconnect() });
}

/** The connections whose latest command was a ping. */
async function pinging(client: Redis): Promise<number> {
  return String(await client.client("LIST")).match(/ cmd=ping /g)?.length ?? 0;
}

/** Pings until they no longer go where the reads of the sessions do. */
function untilApart(store: Store, count: () => Promise<number>): Promise<true> {
  return eventually(async () => {
    await store.ping!();
    await store.sessions();
    return await count() > 0 || undefined;
  }, { what: "a connection for pings" });
}

Deno.test("redis: pings get a connection of their own, which ends with the store", {
  ignore,
}, async () => {
  await using redis = await RedisProcess.start();
  using client = operatorOf(redis);
  await using opened = await open(redis.url);
  await untilApart(opened.store, () => pinging(client));
  assert.equal(await pinging(client), 1);
  await opened.store.close();
  await eventually(async () => await pinging(client) === 0 || undefined, { what: "its end" });
});

Deno.test("redis: pings work without a further connection, and without the right to them", {
  ignore,
}, async () => {
  await using redis = await RedisProcess.start();
  using client = operatorOf(redis);
  await using opened = await open(redis.url);
  await client.config("SET", "maxclients", "2");
  await eventually(async () => {
    await opened.store.ping!();
    return /rejected_connections:[1-9]/.test(await client.info("stats")) || undefined;
  }, { what: "a refused connection" });
  await opened.store.ping!();
  await client.call("ACL", "SETUSER", "default", "-ping");
  await opened.store.ping!();
});

Deno.test("redis cluster: pings go to the primary that has the sessions", { ignore }, async () => {
  await using cluster = await RedisCluster.start(3);
  await using opened = await open(cluster.url);
  await untilApart(opened.store, async () => Math.max(...await cluster.each(pinging)));
  const hasStore = await cluster.each(async (one) => await one.dbsize() > 0);
  assert.deepEqual(await cluster.each(pinging), hasStore.map(Number));
});
