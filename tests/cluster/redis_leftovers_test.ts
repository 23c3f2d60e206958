/** What Redis keeps of deleted jobs. */
import assert from "node:assert/strict";
import { Redis } from "../../runtime/deps.ts";
import { RedisStore } from "../../runtime/store/redis/driver.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import { hasRedis } from "../../tools/redis.ts";
import { deletionNode, deletionTrial, repeatOn } from "../support/deletion_trial.ts";
import { RedisProcess } from "../support/redis_process.ts";

const SIZE_OF = { hash: "HLEN", set: "SCARD", zset: "ZCARD", list: "LLEN", string: "EXISTS" };

/** Each key with the number of its members. */
async function keysAfter(node: Parameters<typeof repeatOn>[1]): Promise<string[]> {
  await using redis = await RedisProcess.start();
  const store = await RedisStore.open({ url: redis.url, shards: 1, groups: 1, warn: () => {} });
  await repeatOn(await countedEpochs(store), node).finally(() => store.close());
  const client = new Redis(redis.url);
  try {
    // That one is a counter.
    const keys = (await client.keys("*")).filter((key) => !key.endsWith("}kseq")).sort();
    return await Promise.all(keys.map(async (key) => {
      const type = await client.type(key) as keyof typeof SIZE_OF;
      return `${key} ${await client.call(SIZE_OF[type], key)}`;
    }));
  } finally {
    client.disconnect();
  }
}

Deno.test("deleted jobs leave no key in Redis", { ignore: !await hasRedis() }, async () => {
  const used = await deletionTrial("their retention", { seed: 11, before: "1m" });
  assert.deepEqual(await keysAfter(used), await keysAfter(await deletionNode()));
});
