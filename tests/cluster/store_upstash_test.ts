/**
 * The Redis store behind a proxy that keeps to Upstash's documented limits. The real service is not used.
 */
import assert from "node:assert/strict";
import { startRedis } from "../../bench/harness/redis.ts";
import type { Config } from "../../config/schema.ts";
import { faultProblem } from "../../gateway/http/problem.ts";
import { examine } from "../../runtime/store/redis/doctor.ts";
import { Fault } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import { storeContract } from "../../runtime/store/contract.ts";
import type { Store } from "../../runtime/store/port.ts";
import { RedisStore } from "../../runtime/store/redis/driver.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import { insert, move, outcomes, own, read, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { UpstashProxy } from "../support/upstash_proxy.ts";
import { groupCommitOn } from "../../runtime/testing/wiring.ts";

const redis = await startRedis();
if (redis !== undefined) {
  addEventListener("unload", () => void redis.stop());

  /** A store with a proxy of its own, which is closed with it. */
  const open = async (shards = SHARDS): Promise<Store & { readonly proxy: UpstashProxy }> => {
    await redis.flush();
    const proxy = await UpstashProxy.start(redis.port);
    const store = await countedEpochs(await openAt(proxy.url, shards));
    let closing: Promise<void> | undefined;
    const close = () => closing ??= store.close().then(() => proxy[Symbol.asyncDispose]());
    return { ...store, proxy, close };
  };

  storeContract("RedisStore on Upstash's limits", ({ shards }) => open(shards));

  Deno.test("on Upstash's limits, 120 jobs of 80,000 Chinese characters are stored and read at once", async () => {
    const store = await open();
    try {
      const body = "漢".repeat(80_000);
      const writes = Array.from({ length: 120 }, (_, at) => insert(`job-${at}`, { body }));
      const faults: Fault[] = [];
      const commit = groupCommitOn(store, { faulted: (fault) => faults.push(fault) });
      const before = store.proxy.requests;
      for (const write of writes) commit.submit(write, () => {});
      await commit.idle();
      // A batch that is refused would be split, and stored in the end, too.
      assert.deepEqual([faults, store.proxy.requests - before], [[], commit.counters.batches]);
      const loaded = await store.load(writes.map(({ draft }) => actorId(draft.id)));
      assert.ok(loaded.every((one) => one?.body === body));
      await assert.rejects(store.apply(writes.slice(0, 50)), /max request size exceeded/);
    } finally {
      await store.close();
    }
  });

  Deno.test("Upstash's quotas are answered with 503, and the store goes on when they are raised", async () => {
    const store = await open();
    try {
      await own(store);
      await store.apply([insert("old")]);
      for (const quota of ["size", "requests"] as const) {
        store.proxy.exceeded = quota;
        for (const write of [insert("new"), move("old", 1)]) {
          const fault = await store.apply([write]).catch((error) => error);
          assert.ok(fault instanceof Fault);
          assert.equal(faultProblem(fault).status, 503);
          assert.match(fault.message, /in the Upstash console/);
        }
      }
      store.proxy.exceeded = null;
      assert.equal(await read(store, "new"), undefined);
      assert.deepEqual(await outcomes(store, [insert("new"), move("old", 1)]), [
        "applied",
        "applied",
      ]);
    } finally {
      await store.close();
    }
  });

  Deno.test("nodes and the doctor refuse Upstash's eviction, and a database that it lacks", async () => {
    await redis.flush();
    await using proxy = await UpstashProxy.start(redis.port);
    const complaints = async () => {
      const config = { shards: SHARDS, store: { url: proxy.url, groups: 1 } } as Config;
      return JSON.stringify(await Array.fromAsync(examine({ ...config, wallMs: Date.now })));
    };
    assert.doesNotMatch(await complaints(), /error|evict|append-only|size limit/);
    await assert.rejects(openAt(`${proxy.url}/1`), { code: "mismatch", message: /database 1/ });
    proxy.evicts = true;
    const evicts = /may evict jobs .*optimistic-volatile.*turn off Eviction/;
    await assert.rejects(openAt(proxy.url), { code: "mismatch", message: evicts });
    proxy.exceeded = "size";
    assert.match(await complaints(), evicts);
    assert.match(await complaints(), /raise the database's size limit/);
  });
}

function openAt(url: string, shards = SHARDS): Promise<RedisStore> {
  return RedisStore.open({ url, shards, warn: (message) => assert.fail(message) });
}
