/**
 * Redis has an index of the lanes with keys that 0.6.0 doesn't keep. Here both versions' drivers write to one store.
 * @module
 */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { actorId, type ShardId } from "../../runtime/ids.ts";
import type { Claimant, Store, Write } from "../../runtime/store/port.ts";
import { RedisStore } from "../../runtime/store/redis/driver.ts";
import { groupPrefixes } from "../../runtime/store/redis/group_mapping.ts";
import { insert, lanesOf, move, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { Random } from "../../sim/world/random.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { RedisProcess } from "../support/redis_process.ts";

const LANES = Array.from({ length: 60 }, (_, at) => `job/q${at % 2}/key-${at}`);
const ALL_SHARDS = Array.from({ length: SHARDS }, (_, at) => at as ShardId);

async function openReleased(options: object): Promise<Store> {
  const path = `${await folderOfRelease("0.6.0")}runtime/store/redis/driver.ts`;
  return await (await import(pathToFileURL(path).href)).RedisStore.open(options);
}

for (const groups of [1, 2]) {
  Deno.test(`keys are read rightly through upgrades and rollbacks, in ${groups} storage groups (redis.K1)`, async () => {
    await using redis = await RedisProcess.start();
    const options = { url: redis.url, shards: SHARDS, groups, warn: () => {} };
    const [old, now]: [Store, Store] = [
      await openReleased(options),
      await RedisStore.open(options),
    ];
    const claimantOf = (store: Store) =>
      ({ node: store === old ? "old" : "now", boot: "b" }) as Claimant;
    const random = new Random(groups);
    const owners = new Map<ShardId, { store: Store; epoch: number }>();
    const handOver = async (shard: ShardId, store: Store) => {
      const before = owners.get(shard)?.store;
      await before?.release(claimantOf(before), [shard]);
      const [outcome] = await store.acquire(claimantOf(store), [shard]);
      assert.ok(outcome?.kind === "acquired");
      owners.set(shard, { store, epoch: outcome.epoch });
    };
    const place = () => ({
      lane: random.pick([...LANES, "job/plain"]),
      rank: random.pick([0, 0, 9]),
      wakeAtMs: random.pick([null, 1, 2, 3, 99]),
    });
    let made = 0;
    const insertSome = (store: Store, length: number) =>
      store.apply(Array.from({ length }, () => insert(`j${made++}`, place())));
    try {
      for (const shard of ALL_SHARDS) await handOver(shard, old);
      for (let times = 0; times < 8; times++) await insertSome(old, 500);
      for (let step = 0; step < 40; step++) {
        await handOver(random.pick(ALL_SHARDS), random.pick([old, now, now]));
        await insertSome(random.pick([old, now]), random.pick([1, 20, 300]));
        const ids = new Set(
          Array.from({ length: 30 }, () => actorId(`j${random.int(0, made - 1)}`)),
        );
        for (const { id, shard, version } of (await now.load([...ids])).map((one) => one!)) {
          const { store, epoch } = owners.get(shard)!;
          assert.deepEqual(await store.apply([{ ...move(id, version, place()), epoch } as Write]), [
            { kind: "applied" },
          ]);
        }
        if (random.chance(0.3)) continue;
        const due = {
          untilMs: 9,
          shards: ALL_SHARDS.filter((shard) => owners.get(shard)!.store === now),
        };
        const lanes = LANES.map((lane) => ({ lane, limit: made }));
        const sorted = (all: readonly (readonly object[])[]) =>
          all.flat().map((one) => JSON.stringify(one)).sort();
        const expected = await Promise.all(lanes.map((one) => old.dueInLane({ ...one, ...due })));
        assert.deepEqual(
          sorted(await now.dueInLanes({ lanes, ...due })),
          sorted(expected),
          `step ${step}`,
        );
      }
      for (const shard of ALL_SHARDS) await handOver(shard, now);
      assert.deepEqual(await lanesOf(now), ["job/plain", ...LANES].sort());
      for (let times = 0; times < 50; times++) await now.sweep({ nowMs: 0, limit: 1 });
      const stored = await Promise.all(
        LANES.map((lane) => old.dueInLane({ lane, untilMs: 99, limit: made })),
      );
      let members = 0;
      for (const prefix of groupPrefixes(groups)) {
        members += Number((await redis.send(`ZCARD ${prefix}o`)).slice(1));
      }
      assert.equal(
        members,
        stored.flat().length,
        "nothing is left of what the old version has moved",
      );
    } finally {
      await Promise.all([old.close(), now.close()]);
    }
  });
}

Deno.test("the log tells once that a large backlog is being indexed", async () => {
  await using redis = await RedisProcess.start();
  const warnings: string[] = [];
  const options = { url: redis.url, shards: SHARDS, warn: (text: string) => warnings.push(text) };
  const [old, now] = [await openReleased(options), await RedisStore.open(options)];
  try {
    const place = { lane: LANES[0]!, wakeAtMs: 1 };
    for (let times = 0; times < 24; times++) {
      await old.apply(Array.from({ length: 500 }, (_, at) => insert(`j${times}-${at}`, place)));
    }
    await now.acquire({ node: "now", boot: "b" } as Claimant, ALL_SHARDS);
    const page = await now.keyedLanes({ group: "job/q0", after: null, limit: 9, untilMs: 9 });
    assert.deepEqual(page.lanes, [LANES[0]]);
    assert.equal(warnings.filter((text) => text.startsWith("Indexing")).length, 1);
  } finally {
    await Promise.all([old.close(), now.close()]);
  }
});
