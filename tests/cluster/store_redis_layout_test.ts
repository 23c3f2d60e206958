import assert from "node:assert/strict";
import { Redis } from "../../runtime/deps.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import {
  append,
  findAll,
  idsOf,
  insert,
  move,
  own,
  SHARDS,
} from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Store, Write } from "../../runtime/store/port.ts";
import { hasRedis } from "../../tools/redis.ts";
import { RedisProcess } from "../support/redis_process.ts";

const ignore = !await hasRedis();
/** Keys that outlive every actor: parameters, the two counters of serials and shapes, fences, sessions, two marks. */
const KEYS_OF_EMPTY = 7;
async function open(url: string): Promise<Store> {
  return await countedEpochs(await openStore(url, { shards: SHARDS }, { clock: systemClock }));
}

const COMMON = { wakeAtMs: 5, labels: ["state=new", "queue=q"], lane: "job/q", tally: "q/new" };

Deno.test(
  "redis: nothing is left of expired actors, shared shapes included (store.S6)",
  { ignore },
  async () => {
    await using redis = await RedisProcess.start();
    const store = await open(redis.url);
    try {
      await own(store);
      const ids = Array.from({ length: 40 }, (_, at) => `job-${at}`);
      await store.apply(ids.map((id) => insert(id, COMMON)));
      // Rare shapes: one in sixteen gets a number, so some of these do.
      const rare = Array.from({ length: 40 }, (_, at) => `rare-${at}`);
      for (const id of rare) await store.apply([insert(id, { ...COMMON, labels: [`tag=${id}`] })]);
      await store.apply([append("job-0", ["line"]), move("job-1", 1, COMMON), move("job-2", 1)]);
      const tagged = { kind: "job", labels: ["tag=rare-7"], order: "newest", limit: 5 } as const;
      assert.deepEqual(idsOf(await findAll(store, tagged)), ["rare-7"]);
      assert.equal(await redis.send("HEXISTS {o0}k 1"), ":1", "the common shape has a number");

      const versions = new Map([["job-1", 2], ["job-2", 2]]);
      const ending = [...ids, ...rare].map((id) => {
        return move(id, versions.get(id) ?? 1, { ...COMMON, wakeAtMs: null, expireAtMs: 1 });
      });
      assert.ok((await store.apply(ending)).every(({ kind }) => kind === "applied"));
      assert.equal(await store.sweep({ nowMs: 1, limit: 500 }), 80);
      assert.equal(await redis.send("DBSIZE"), `:${KEYS_OF_EMPTY}`);
    } finally {
      await store.close();
    }
  },
);

Deno.test(
  "redis: a shape that is created and dropped within one batch leaves nothing",
  { ignore },
  async () => {
    await using redis = await RedisProcess.start();
    const store = await open(redis.url);
    try {
      await own(store);
      const ids = Array.from({ length: 20 }, (_, at) => `job-${at}`);
      const moves = ids.map((id) => move(id, 1, { labels: ["state=old"] }));
      await store.apply([...ids.map((id) => insert(id, COMMON)), ...moves]);
      assert.equal(await redis.send("HLEN {o0}k"), ":1", "the one that is in use");
      assert.equal(await redis.send("HLEN {o0}ki"), ":1");
      assert.equal(await redis.send("HLEN {o0}kn"), ":1");
    } finally {
      await store.close();
    }
  },
);

/** Gives numbers below a bound, the same at every run. */
function numbers(): (below: number) => number {
  let state = 7;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return (state >>> 8) % below;
  };
}

/** Batches of inserts and transitions of `jobs` actors, all in one place of the due index, with scattered times. */
function scattered(jobs: number, steps: number): Write[][] {
  const next = numbers();
  const versions = new Map<string, number>();
  return Array.from({ length: steps }, () => {
    const batch: Write[] = [];
    for (let at = 0; at < 40; at++) {
      // All in one shard, which depends on the part before the slash.
      const id = `flow/${next(jobs)}`;
      const version = versions.get(id);
      const wakeAtMs = next(5) === 0 ? null : next(3) === 0 ? 500 : next(1_000);
      const expireAtMs = next(2) === 0 ? null : next(1_000) + 2_000;
      const index = { lane: "job/q", wakeAtMs, expireAtMs };
      versions.set(id, (version ?? 0) + 1);
      batch.push(version === undefined ? insert(id, index) : move(id, version, index));
    }
    return batch;
  });
}

/** The due actors, read in pages of all relevant sizes. */
async function dueOf(store: Store): Promise<unknown> {
  const found: unknown[] = [];
  for (const limit of [1, 63, 64, 65, 1_000]) {
    found.push(await store.dueInLane({ lane: "job/q", untilMs: 700, limit }));
  }
  for (let fromMs = 0; fromMs < 1_000;) {
    const range = await store.dueBetween({ fromMs, untilMs: 1_000, limit: 200 });
    found.push(range.entries.filter(({ wakeAtMs }) => wakeAtMs < range.completeToMs));
    if (range.completeToMs <= fromMs) break; // More than one page with the same time.
    fromMs = range.completeToMs;
  }
  return found;
}

Deno.test(
  "redis: times are added and removed in any order, and their chunks stay small and in order (redis.T1, redis.T2)",
  { ignore },
  async () => {
    await using redis = await RedisProcess.start();
    const store = await open(redis.url);
    const twin = new MemoryStore(systemClock, { shards: SHARDS });
    const client = new Redis({ port: redis.port });
    try {
      await own(store);
      await own(twin);
      for (const batch of scattered(600, 60)) {
        assert.deepEqual(await store.apply(batch), await twin.apply(batch));
      }
      assert.deepEqual(await dueOf(store), await dueOf(twin));
      const chunks = await client.keys("{o0}c:*");
      const sizes = await Promise.all(chunks.map((key) => client.zcard(key)));
      assert.ok(chunks.length > 8 && Math.max(...sizes) <= 64, `${sizes}`);
      for (const nowMs of [2_300, 2_301, 2_700]) {
        const swept = { nowMs, limit: 500 };
        assert.equal(await store.sweep(swept), await twin.sweep(swept));
      }
      assert.deepEqual(await dueOf(store), await dueOf(twin));
    } finally {
      client.disconnect();
      await store.close();
    }
  },
);

/** Batches as over a node's day: past actors are deleted, and most new ones are for later. */
function* passing(jobs: number, steps: number): Generator<{ nowMs: number; batch: Write[] }> {
  const next = numbers();
  const known = new Map<string, { version: number; wakeAtMs: number | null }>();
  for (let nowMs = 100; nowMs < 100 + steps * 10; nowMs += 10) {
    const batch: Write[] = [];
    const put = (id: string, wakeAtMs: number | null) => {
      const version = known.get(id)?.version;
      known.set(id, { version: (version ?? 0) + 1, wakeAtMs });
      const index = { lane: "job/q", wakeAtMs };
      batch.push(version === undefined ? insert(id, index) : move(id, version, index));
    };
    for (const [id, { wakeAtMs }] of known) {
      if (wakeAtMs !== null && wakeAtMs <= nowMs - 20 && batch.length < 200) put(id, null);
    }
    const comes = next(4) === 0 ? 60 : next(4);
    for (let at = 0; at < comes; at++) {
      // Few are near: a near one is the first of its chunk by far.
      const inMs = next(4) === 0 ? next(60) - 30 : 100 + next(9_000);
      put(`flow/${next(jobs)}`, nowMs + inMs);
    }
    yield { nowMs, batch };
  }
}

Deno.test(
  "redis: due actors are found at any time, although places without any are skipped (store.S6)",
  { ignore },
  async () => {
    await using redis = await RedisProcess.start();
    const store = await open(redis.url);
    const twin = new MemoryStore(systemClock, { shards: SHARDS });
    try {
      await own(store);
      await own(twin);
      for (const { nowMs, batch } of passing(400, 250)) {
        assert.deepEqual(await store.apply(batch), await twin.apply(batch));
        const lane = { lane: "job/q", untilMs: nowMs, limit: 500 };
        assert.deepEqual(await store.dueInLane(lane), await twin.dueInLane(lane), `at ${nowMs}`);
        const ahead = { fromMs: nowMs, untilMs: nowMs + 30, limit: 200 };
        assert.deepEqual(
          await store.dueBetween(ahead),
          await twin.dueBetween(ahead),
          `at ${nowMs}`,
        );
      }
    } finally {
      await store.close();
    }
  },
);

Deno.test(
  "redis: a batch may carry more inserts than one call takes, and change them again (store.S5, store.S8)",
  { ignore },
  async () => {
    await using redis = await RedisProcess.start();
    const store = await open(redis.url);
    const twin = new MemoryStore(systemClock, { shards: SHARDS });
    const next = numbers();
    const timed = () => ({ ...COMMON, wakeAtMs: next(1_000) });
    const batch = Array.from({ length: 45 }, (_, flow): Write[] => {
      const inserts = Array.from(
        { length: 100 },
        (_, at) => insert(`f${flow}/${at % 99}`, timed()).draft,
      );
      return [insert(`f${flow}`), { ...move(`f${flow}`, 1), carries: { inserts } }];
    });
    try {
      for (const one of [store, twin]) await own(one);
      const again = [move("f0/0", 1, timed()), move("f0/0", 1), insert("f1/1")];
      for (const writes of [batch.map(([first]) => first!), [...batch.flat(), ...again]]) {
        assert.deepEqual(await store.apply(writes), await twin.apply(writes));
      }
      assert.deepEqual(await store.tallies("job"), await twin.tallies("job"));
      assert.deepEqual(await dueOf(store), await dueOf(twin));
    } finally {
      await store.close();
    }
  },
);

Deno.test(
  "redis: a search by time passes over other times, and misses no actor that came out of order",
  { ignore },
  async () => {
    await using redis = await RedisProcess.start();
    const store = await open(redis.url);
    const add = (from: number, length: number) =>
      store.apply(
        Array.from({ length }, (_, at) =>
          insert(`job-${from + at}`, { createdAtMs: from + at, expireAtMs: 1 })),
      );
    const query = { kind: "job", labels: [], order: "newest", limit: 1 } as const;
    try {
      for (let from = 100; from < 4_100; from += 400) await add(from, 400);
      assert.deepEqual(idsOf((await store.find({ ...query, toMs: 1_100 })).snapshots), [
        "job-1099",
      ]);
      await add(1, 1);
      await add(5_000, 400);
      // As a node of 0.1.0 inserts: without a note.
      await redis.send("COPY {o0}w kept");
      await add(2, 1);
      await redis.send("RENAME kept {o0}w");
      await add(6_000, 400);
      assert.deepEqual(idsOf(await findAll(store, { ...query, toMs: 3 })), ["job-2", "job-1"]);
      for (const fromMs of [1_121, 1_122, 1_123, 1_124]) {
        const found = await findAll(store, { ...query, order: "oldest", fromMs, toMs: fromMs + 1 });
        assert.deepEqual(idsOf(found), [`job-${fromMs}`]);
      }
      while (await store.sweep({ nowMs: 1, limit: 500 }) > 0);
      assert.equal(await redis.send("HLEN {o0}w"), ":1", "only that of the open chunk");
    } finally {
      await store.close();
    }
  },
);
