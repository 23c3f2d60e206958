import assert from "node:assert/strict";
import { startRedis } from "../../bench/harness/redis.ts";
import { Redis } from "../../runtime/deps.ts";
import { Fault } from "../../runtime/fault.ts";
import { FIND_ANY_MAX } from "../../runtime/limits.ts";
import { storeContract } from "../../runtime/store/contract.ts";
import { examineStore, openStore } from "../../runtime/store/open_driver.ts";
import type { Store } from "../../runtime/store/port.ts";
import { RedisStore } from "../../runtime/store/redis/driver.ts";
import { comparisonWithTwin } from "../../runtime/store/testing/comparison.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import {
  ALIVE_MS,
  ALL_SHARDS,
  insert,
  lanesOf,
  ME,
  move,
  own,
  read,
  SHARDS,
} from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { hasRedis } from "../../tools/redis.ts";
import { eventually, pause } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";

/** Without a Redis there is nothing to test; the test command explains how to install one. */
const ignore = !await hasRedis();
const shared = await startRedis();
if (shared !== undefined) {
  addEventListener("unload", () => void shared.stop());
  const open = async (groups: number, shards = SHARDS) => {
    await shared.flush();
    const url = `redis://127.0.0.1:${shared.port}`;
    return await countedEpochs(await RedisStore.open({ url, shards, groups, warn: () => {} }));
  };
  for (const [name, groups] of [["RedisStore", 1], ["RedisStore of 3 groups", 3]] as const) {
    storeContract(name, ({ shards }) => open(groups, shards));
    comparisonWithTwin(name, () => open(groups), { sequences: 30 });
  }
}

function isFault(code: string, message = /./) {
  return (error: unknown) =>
    error instanceof Fault && error.code === code && message.test(error.message);
}

/** A store on a Redis of its own. */
async function onOwnRedis(
  body: (store: Store, redis: RedisProcess, warnings: string[]) => Promise<void>,
): Promise<void> {
  await using redis = await RedisProcess.start();
  const warnings: string[] = [];
  const warn = (message: string) => void warnings.push(message);
  const options = { clock: systemClock, warn };
  const store = await countedEpochs(await openStore(redis.url, { shards: SHARDS }, options));
  try {
    await body(store, redis, warnings);
  } finally {
    await store.close();
  }
}

Deno.test(
  "redis: acknowledged writes survive SIGKILL of the server (store.S4)",
  { ignore },
  () =>
    onOwnRedis(async (store, redis) => {
      await own(store);
      for (let at = 0; at < 20; at++) await store.apply([insert(`job-${at}`)]);
      await store.apply([move("job-7", 1, { tally: "default/moved" })]);
      await redis.kill();
      await assert.rejects(store.apply([insert("late")]), isFault("unavailable"));
      await redis.restart();
      await eventually(() => lanesOf(store).then(() => true, () => undefined), {
        what: "the store",
      });
      assert.equal((await read(store, "job-7"))?.version, 2);
      for (let at = 0; at < 20; at++) assert.ok(await read(store, `job-${at}`));
      assert.equal((await store.fences()).length, SHARDS);
    }),
);

Deno.test(
  "redis: writes to a paused server time out, and work again afterwards",
  { ignore },
  () =>
    onOwnRedis(async (store, redis) => {
      await own(store);
      redis.signal("SIGSTOP");
      await assert.rejects(store.apply([insert("unknown")]), isFault("timeout"));
      await assert.rejects(lanesOf(store), isFault("unavailable"));
      redis.signal("SIGCONT");
      await eventually(() => lanesOf(store).then(() => true, () => undefined), {
        what: "the store",
      });
      const [outcome] = await store.apply([insert("after")]);
      assert.equal(outcome?.kind, "applied");
    }),
);

Deno.test(
  "redis: a write under way when the server dies may have been applied",
  { ignore },
  () =>
    onOwnRedis(async (store, redis) => {
      await own(store);
      redis.signal("SIGSTOP");
      const onItsWay = assert.rejects(store.apply([insert("unknown")]), isFault("timeout"));
      await pause(100);
      await redis.kill();
      await onItsWay;
    }),
);

Deno.test(
  "redis: scripts that the server has lost are sent again",
  { ignore },
  () =>
    onOwnRedis(async (store, redis) => {
      await store.apply([insert("a")]);
      await redis.send("SCRIPT FLUSH");
      await store.apply([insert("b")]);
      assert.ok(await read(store, "a") && await read(store, "b"));
    }),
);

Deno.test("redis: a full server refuses writes as full, and accepts them when there is memory", {
  ignore,
}, () =>
  onOwnRedis(async (store, redis) => {
    await store.apply([insert("a")]);
    await redis.send("CONFIG SET maxmemory 1");
    await assert.rejects(store.apply([insert("b")]), isFault("full", /OOM/));
    assert.ok(await read(store, "a"));
    await redis.send("CONFIG SET maxmemory 0");
    assert.equal((await store.apply([insert("b")]))[0]?.kind, "applied");
  }));

Deno.test(
  "redis: writes to a replica fail as read-only",
  { ignore },
  () =>
    onOwnRedis(async (store, redis) => {
      await redis.send("REPLICAOF 127.0.0.1 1");
      await assert.rejects(store.apply([insert("a")]), isFault("read-only"));
    }),
);

Deno.test(
  "redis: openStore() refuses unsuitable servers, and names the remedy",
  { ignore },
  () =>
    onOwnRedis(async (_store, redis, warnings) => {
      const open = (url = redis.url, shards = SHARDS) =>
        openStore(url, { shards }, {
          clock: systemClock,
          warn: (text) => void warnings.push(text),
        });
      await assert.rejects(
        open(redis.url, SHARDS + 1),
        isFault("mismatch", /created with 8 shards/),
      );
      const groups = openStore(redis.url, { shards: SHARDS }, { clock: systemClock, groups: 3 });
      await assert.rejects(
        groups,
        isFault("mismatch", /created with 1 groups.*set store.groups to 1/),
      );
      for (const parameters of [`layout=9,shards=${SHARDS}`, SHARDS]) {
        await redis.send(`SET {o0}birth ${parameters}`);
        await assert.rejects(open(), isFault("mismatch", /layout is [19], not 3/));
      }
      await redis.send(`SET {o0}birth layout=3,shards=${SHARDS},groups=1`);
      await redis.send("CONFIG SET maxmemory-policy allkeys-lru");
      await assert.rejects(open(), isFault("mismatch", /noeviction/));
      await redis.send("CONFIG SET maxmemory-policy volatile-lru");
      await (await open()).close();
      assert.deepEqual(warnings, []);
      await assert.rejects(open(`${redis.url}/staging`), isFault("mismatch", /write \/0/));
      await (await open(`${redis.url}?db=1&keyPrefix=a:`, SHARDS + 1)).close();
      await (await open(`${redis.url}/1`)).close();
      await assert.rejects(
        open(`${redis.url}/1?keyPrefix=a:`),
        isFault("mismatch", /with 9 shards/),
      );
      await redis.send("CONFIG SET requirepass sesame");
      const wrong = redis.url.replace("//", "//:opensaysme@");
      await assert.rejects(open(wrong), (error) => {
        assert.ok(isFault("mismatch", /WRONGPASS/)(error), String(error));
        return !String(error).includes("opensaysme");
      });
      await assert.rejects(open(), isFault("mismatch", /NOAUTH/));
      await (await open(redis.url.replace("//", "//:sesame@"))).close();
    }),
);

Deno.test(
  "redis: openStore() without a server fails as unavailable",
  { ignore },
  async () => {
    const opening = openStore("redis://127.0.0.1:1", { shards: SHARDS }, { clock: systemClock });
    await assert.rejects(opening, isFault("unavailable"));
  },
);

Deno.test(
  "redis: no script takes long with many actors stored (store.S7)",
  { ignore },
  () =>
    onOwnRedis(async (store, redis) => {
      await store.renew(ME, { ttlMs: ALIVE_MS, opening: true });
      await store.acquire(ME, ALL_SHARDS);
      const actors = 30_000;
      for (let from = 0; from < actors; from += 500) {
        await store.apply(Array.from({ length: 500 }, (_, at) =>
          insert(`job-${from + at}`, {
            wakeAtMs: 1_000 + from + at,
            lane: `job/${at % 3}`,
            labels: [
              ...["state=scheduled", `queue=${at % 3}`],
              ...(at % 20 === 0 ? [`team=${(from + at) / 20 % FIND_ANY_MAX}`] : []),
              ...(at % 100 === 0 ? ["tag=rare"] : []),
            ],
          })));
      }
      for (const [name, search] of Object.entries(searchesOf(store))) {
        const ms = await longestScriptMs(redis, search);
        assert.ok(ms <= 25, `${name} has a script of ${ms} ms`);
      }
    }),
);

/** The time of the longest script during `search`, without the time for which a busy machine has kept Redis waiting. */
async function longestScriptMs(redis: RedisProcess, search: () => Promise<unknown>) {
  const times = async () => {
    const used = (await redis.info("cpu")).matchAll(/used_cpu_(?:sys|user):([\d.]+)/g);
    const scheduled = await Deno.readTextFile(`/proc/${redis.pid}/schedstat`).catch(() => "0 0");
    return {
      usedMs: [...used].reduce((sum, [, seconds]) => sum + Number(seconds) * 1_000, 0),
      waitedMs: Number(scheduled.split(" ")[1]) / 1e6,
    };
  };
  await redis.send("SLOWLOG RESET");
  const before = await times();
  await search();
  const after = await times();
  const client = new Redis({ host: "127.0.0.1", port: redis.port });
  const slow = await client.slowlog("GET", 128).finally(() => client.disconnect()) as number[][];
  const longestMs = Math.max(0, ...slow.map(([, , microseconds]) => microseconds! / 1_000));
  return Math.min(after.usedMs - before.usedMs, longestMs - (after.waitedMs - before.waitedMs));
}

/** All reads of more than single actors. */
function searchesOf(store: Store): Readonly<Record<string, () => Promise<unknown>>> {
  const found = async (query: Parameters<Store["find"]>[0]) =>
    assert.ok((await store.find(query)).snapshots.length > 0);
  const anyOf = Array.from({ length: FIND_ANY_MAX }, (_, at) => `team=${at}`);
  const newest = { kind: "job", order: "newest", limit: 50 } as const;
  return {
    "find() by two labels": () => found({ ...newest, labels: ["tag=rare", "queue=0"], limit: 500 }),
    "find() by many labels": () => found({ ...newest, labels: [], anyOf }),
    "find() by a common label and many": () => found({ ...newest, labels: ["queue=0"], anyOf }),
    "find() by a rare label and many": () => found({ ...newest, labels: ["tag=rare"], anyOf }),
    "dueBetween()": () => store.dueBetween({ fromMs: 0, untilMs: 1e12, limit: 4_096 }),
    "dueInLane()": () => store.dueInLane({ lane: "job/1", untilMs: 1e12, limit: 4_096 }),
    "sweep()": () => store.sweep({ nowMs: 1e12, limit: 500 }),
  };
}

Deno.test(
  "redis: doctor names the product and version of the server",
  { ignore },
  () =>
    onOwnRedis(async (_store, { url }) => {
      const { stdout } = await new Deno.Command("redis-server", { args: ["--version"] }).output();
      const [, product, version] = /^(\w+) server v=(\S+)/.exec(new TextDecoder().decode(stdout))!;
      const store = { url, durability: "auto", groups: 1 } as const;
      const all = await Array.fromAsync(examineStore({ store, shards: SHARDS, wallMs: Date.now }));
      assert.equal(all.at(-1)?.message, `${product} ${version} with no replica`);
    }),
);
