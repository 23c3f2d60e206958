import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import type { OpenStoreOptions } from "../../runtime/store/open_request.ts";
import type { Store } from "../../runtime/store/port.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import {
  ALIVE_MS,
  ALL_SHARDS,
  insert,
  ME,
  move,
  own,
  read,
  SHARDS,
} from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { hasRedis } from "../../tools/redis.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { RedisWithSentinel, untilReplicated } from "../support/redis_with_sentinel.ts";

/** Without a Redis there is nothing to test; the test command explains how to install one. */
const ignore = !await hasRedis();

async function open(url: string, options: Partial<OpenStoreOptions> = {}): Promise<Store> {
  return await countedEpochs(
    await openStore(url, { shards: SHARDS }, { clock: systemClock, ...options }),
  );
}

function isFault(code: string, message: RegExp) {
  return (error: unknown) =>
    error instanceof Fault && error.code === code && message.test(error.message);
}

Deno.test(
  "redis: replicated writes are acknowledged when a replica has them, and have an unknown outcome without one",
  { ignore },
  async () => {
    await using primary = await RedisProcess.start();
    await using replica = await RedisProcess.start(["--replicaof", "127.0.0.1", `${primary.port}`]);
    await untilReplicated(replica);
    const store = await open(primary.url, { durability: "replicated" });
    try {
      assert.equal((await store.apply([insert("a")]))[0]?.kind, "applied");
      const copy = await open(replica.url).catch((error) => error);
      assert.ok(isFault("read-only", /READONLY/)(copy), `a replica can't be opened: ${copy}`);
      await replica.kill();
      await assert.rejects(store.apply([insert("b")]), isFault("timeout", /no replica/));
      assert.ok(await read(store, "b"), "in doubt, not undone");
      // More than the connection that waits for a replica could answer in time.
      const commits = Array.from({ length: 40 }, (_, at) => store.apply([insert(`c-${at}`)]));
      const doubtful = Promise.allSettled(commits);
      const renewal = await store.renew(ME, { ttlMs: ALIVE_MS, opening: true });
      assert.equal(renewal.kind, "live", "sessions don't wait for commits");
      await eventually(() => store.acquire(ME, ALL_SHARDS).catch(() => undefined), {
        what: "shards that are acquired without the replica",
      });
      assert.ok((await doubtful).every(({ status }) => status === "rejected"));
    } finally {
      await store.close();
    }
  },
);

Deno.test(
  "redis: a store behind Sentinels continues with the replica when the primary dies (store.S1, store.S4)",
  { ignore },
  async () => {
    await using redis = await RedisWithSentinel.start();
    const store = await open(redis.url, {
      durability: "replicated",
    });
    try {
      await own(store);
      await store.apply([insert("a")]);
      await redis.failPrimary("SIGKILL");
      await assert.rejects(store.apply([insert("b")]), Fault);
      await eventually(() => read(store, "a").then((found) => found, () => undefined), {
        what: () => "the promoted replica",
      });
      // The connection that waits for replicas finds the new primary by itself.
      const moved = await eventually(async () => {
        const outcome = await store.apply([move("a", 1)]).catch((error) => error);
        return isFault("unavailable", /./)(outcome) ? undefined : outcome;
      }, { what: "a write that is sent" });
      assert.ok(isFault("timeout", /no replica/)(moved), `alone it can't replicate: ${moved}`);
      assert.equal((await read(store, "a"))?.version, 2);
      assert.equal((await store.fences()).length, SHARDS);
    } finally {
      await store.close();
    }
  },
);

Deno.test("redis: openStore() of a cluster that is not there gives up as unavailable", async () => {
  await assert.rejects(open("redis-cluster://127.0.0.1:1"), isFault("unavailable", /store.open/));
});

for (
  const [url, options, message] of [
    ["sqlite::memory:", { groups: 3 }, /needs Redis/],
    ["sqlite::memory:", { durability: "replicated" }, /needs Redis/],
  ] as const
) {
  Deno.test(`openStore() of ${url} refuses ${JSON.stringify(options)}`, async () => {
    await assert.rejects(open(url, options), isFault("mismatch", message));
  });
}
