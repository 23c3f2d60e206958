/** Faults of Redis and their effects on a store: real servers, no nodes. */
import assert from "node:assert/strict";
import { Redis } from "../../runtime/deps.ts";
import { Fault } from "../../runtime/fault.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import type { OpenStoreOptions } from "../../runtime/store/open_request.ts";
import { linkCheckOf } from "../../runtime/store/link_check.ts";
import type { Store } from "../../runtime/store/port.ts";
import { slotOf } from "../../runtime/store/redis/group_mapping.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import {
  ALIVE_MS,
  append,
  insert,
  ME,
  move,
  OTHER,
  own,
  read,
  shardIn,
  SHARDS,
} from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { hasRedis } from "../../tools/redis.ts";
import { eventually } from "../support/eventually.ts";
import { RedisCluster } from "../support/redis_cluster.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";

const ignore = !await hasRedis();

function open(url: string, options: Partial<OpenStoreOptions> = {}): Promise<Store> {
  return openStore(url, { shards: SHARDS }, { clock: systemClock, ...options });
}

function isFault(code: string, message = /./) {
  return (error: unknown) =>
    error instanceof Fault && error.code === code && message.test(error.message);
}

/** A store on a Redis of its own, and a client for operators' actions. */
async function onOwnRedis(
  body: (parts: { store: Store; redis: RedisProcess; client: Redis }) => Promise<void>,
): Promise<void> {
  await using redis = await RedisProcess.start();
  const client = new Redis({ port: redis.port });
  const store = await open(redis.url);
  try {
    await body({ store, redis, client });
  } finally {
    client.disconnect();
    await store.close();
  }
}

Deno.test(
  "redis: after Redis lost data, the earlier owner can't write next to the new one (store.S1)",
  { ignore },
  () =>
    onOwnRedis(async ({ store, client }) => {
      const shard = shardIn("a");
      const taken = async (who = ME): Promise<number> => {
        await store.renew(who, { ttlMs: ALIVE_MS, opening: true });
        const [outcome] = await store.acquire(who, [shard]);
        assert.equal(outcome?.kind, "acquired");
        return outcome.epoch;
      };
      await taken(OTHER);
      await store.leave(OTHER);
      const fences = await client.dumpBuffer("{o0}f") as Uint8Array;
      const before = await taken();
      // A replica that was behind takes over: it does not have our session.
      await client.restore("{o0}f", 0, fences as never, "REPLACE");
      const after = await taken(OTHER);
      await store.apply([insert("a")]);
      const writes = [before, after].map((epoch) => move("a", 1, { epoch }));
      assert.deepEqual((await store.apply(writes)).map(({ kind }) => kind), ["fenced", "applied"]);
      await client.flushall();
      assert.ok(await taken() > after, "nothing is left, and epochs grow all the same");
    }),
);

Deno.test(
  "redis: a renewal reports that the server may have lost data, and an emptied store is this cluster's",
  { ignore },
  () =>
    onOwnRedis(async ({ store, redis, client }) => {
      const renew = (opening = false) => store.renew(ME, { ttlMs: ALIVE_MS, opening });
      const { forgetful, kind } = await renew(true);
      assert.deepEqual([kind, forgetful, (await renew()).forgetful], [
        "live",
        undefined,
        undefined,
      ]);
      await redis.kill();
      await redis.restart();
      const back = await eventually(() => renew().catch(() => undefined), { what: () => "Redis" });
      assert.deepEqual([back.kind, back.forgetful], ["live", true]);
      assert.equal((await renew()).forgetful, undefined, "told once");
      await client.flushall();
      assert.equal((await renew()).kind, "lapsed");
      assert.equal((await renew(true)).kind, "live");
      assert.equal(await client.get("{o0}birth"), `layout=3,shards=${SHARDS},groups=1`);
    }),
);

Deno.test(
  "redis: a full server refuses new actors, and accepts everything that lets accepted jobs end and free memory (store.S9)",
  { ignore },
  () =>
    onOwnRedis(async ({ store: uncounted, client, redis }) => {
      const store = await countedEpochs(uncounted);
      await own(store);
      await store.apply(["a", "b"].map((id) => insert(id)));
      await client.config("SET", "maxmemory", "1");
      await assert.rejects(store.apply([insert("c"), move("a", 1)]), isFault("full", /OOM/));
      assert.equal((await store.renew(ME, { ttlMs: ALIVE_MS, opening: false })).kind, "live");
      const other = await open(redis.url);
      assert.equal((await other.renew(OTHER, { ttlMs: ALIVE_MS, opening: true })).kind, "live");
      await other.close();
      assert.equal((await store.acquire(ME, [shardIn("a")]))[0]?.kind, "acquired");
      const end = { epoch: 2, expireAtMs: 1 };
      const kinds = (await store.apply([move("a", 1, end), append("a", ["end"], { epoch: 2 })]))
        .map(({ kind }) => kind);
      assert.deepEqual(kinds, ["applied", "applied"]);
      assert.equal(await store.sweep({ nowMs: 1, limit: 10 }), 1);
      await store.leave(ME);
    }),
);

/** Actions of operators and other users on a Redis, the answer to a write meanwhile, and what ends the fault. */
const REFUSALS: Readonly<
  Record<string, {
    readonly begin: (client: Redis) => Promise<unknown>;
    readonly end: (client: Redis, redis: RedisProcess) => Promise<unknown>;
    readonly refused: readonly [code: string, message: RegExp];
  }>
> = {
  "it is made a replica": {
    begin: (client) => client.replicaof("127.0.0.1", 1),
    end: (client) => client.replicaof("NO", "ONE"),
    refused: ["read-only", /READONLY/],
  },
  "it is a replica that serves nothing old": {
    begin: async (client) => {
      await client.config("SET", "replica-serve-stale-data", "no");
      await client.replicaof("127.0.0.1", 1);
    },
    end: (client) => client.replicaof("NO", "ONE"),
    refused: ["unavailable", /MASTERDOWN/],
  },
  "its replicas are away": {
    begin: (client) => client.config("SET", "min-replicas-to-write", 1),
    end: (client) => client.config("SET", "min-replicas-to-write", 0),
    refused: ["unavailable", /NOREPLICAS/],
  },
  "it can't save": {
    begin: async (client) => {
      await Deno.mkdir(await dumpOf(client));
      await client.config("SET", "save", "3600 1");
      await client.bgsave();
      await untilSaved(client, "err");
    },
    end: async (client) => {
      await Deno.remove(await dumpOf(client));
      await client.bgsave();
      await untilSaved(client, "ok");
    },
    refused: ["read-only", /MISCONF/],
  },
  "its user may run no scripts": {
    begin: (client) => client.acl("SETUSER", "default", "-evalsha", "-eval"),
    end: (client) => client.acl("SETUSER", "default", "+@all"),
    refused: ["mismatch", /NOPERM/],
  },
  "its user may not write": {
    begin: (client) => client.acl("SETUSER", "default", "-@write"),
    end: (client) => client.acl("SETUSER", "default", "+@all"),
    refused: ["mismatch", /can't run this command/],
  },
  "it wants a password": {
    begin: async (client) => {
      await client.acl("SETUSER", "default", "resetpass", ">sesame");
      await cutOthers(client);
    },
    end: (client) => client.acl("SETUSER", "default", "nopass"),
    refused: ["unavailable", /unreachable: .*NOAUTH/],
  },
  "it has too many clients": {
    begin: async (client) => {
      await client.config("SET", "maxclients", 1);
      await cutOthers(client);
    },
    end: (client) => client.config("SET", "maxclients", 1_000),
    // The connection is usually closed before the reason is read.
    refused: ["unavailable", /unreachable: .*(max number of clients|ECONNRESET|EPIPE|closed)/],
  },
  "it loads its data": {
    begin: async (client) => {
      await client.eval("for n = 1, 300000 do redis.call('SET', 'key', n) end", 0);
      // It sleeps after each command, for a minute in all unless `end` comes, and answers after each thousand.
      await client.config("SET", "key-load-delay", 200);
      client.call("DEBUG", "LOADAOF").catch(() => {});
    },
    end: (_, redis) => redis.send("CONFIG SET key-load-delay 0"),
    refused: ["unavailable", /LOADING/],
  },
  "a script holds it that can be killed": {
    begin: (client) => hold(client, ""),
    end: (_, redis) => redis.send("SCRIPT KILL"),
    refused: ["unavailable", /BUSY/],
  },
  "a script holds it that has written": {
    begin: (client) => hold(client, "redis.call('SET', 'x', 1)"),
    end: async (_, redis) => {
      assert.match(await redis.send("SCRIPT KILL"), /UNKILLABLE/);
      await redis.kill();
      await redis.restart();
    },
    refused: ["unavailable", /BUSY/],
  },
};

/** The path of its snapshot; a folder with that name prevents saving. */
async function dumpOf(client: Redis): Promise<string> {
  const [, dir] = await client.config("GET", "dir") as string[];
  return `${dir}/dump.rdb`;
}

Deno.test(
  "redis: a missing right stops a commit, a sweep and a link check before their first write",
  { ignore },
  () =>
    onOwnRedis(async ({ store, client }) => {
      await own(store);
      const commands = ["DEL", "GET", "HINCRBY", "HSET", "MSET", "SADD", "SREM", "ZADD", "ZREM"];
      const changes = async () => /changes_since_last_save:\d+/.exec(await client.info())![0];
      const before = await changes();
      for (const command of commands) {
        await client.acl("SETUSER", "default", `-${command}`);
        const isRefusal = isFault("mismatch", new RegExp(`commits need: ${command}$`));
        await assert.rejects(store.apply([insert("a")]), isRefusal);
        await assert.rejects(store.apply(linkCheckOf(SHARDS)), isRefusal);
        await assert.rejects(store.sweep({ nowMs: 1, limit: 1 }), isRefusal);
        await client.acl("SETUSER", "default", "+@all");
      }
      assert.equal(await changes(), before);
      // A user who has only the commands that plain jobs need ran on 0.9.0.
      await client.acl("SETUSER", "default", "-LTRIM", "-RPUSH", "-ZREMRANGEBYRANK");
      assert.deepEqual(await store.apply([insert("a")]), [{ kind: "applied" }]);
    }),
);

function untilSaved(client: Redis, how: string): Promise<true> {
  const state = new RegExp(`rdb_bgsave_in_progress:0[^]*rdb_last_bgsave_status:${how}`);
  return eventually(async () => state.test(await client.info("persistence")) || undefined, {
    what: () => `a save that is ${how}`,
  });
}

async function cutOthers(client: Redis): Promise<void> {
  await client.call("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
}

/** Runs a script that doesn't end. */
async function hold(client: Redis, first: string): Promise<void> {
  await client.config("SET", "busy-reply-threshold", 50);
  client.eval(`${first} while true do end`, 0).catch(() => {});
}

Deno.test(
  "redis: every reason of a refusal is distinguished, and ends with its cause",
  { ignore },
  async (test) => {
    await using redis = await RedisProcess.start(["--enable-debug-command", "yes"]);
    const client = new Redis({ port: redis.port, autoResendUnfulfilledCommands: false });
    client.on("error", () => {}); // It is killed once.
    const store = await open(redis.url);
    let count = 0;
    const write = () => store.apply([insert(`job-${count++}`)]);
    try {
      for (const [cause, { begin, end, refused: [code, message] }] of Object.entries(REFUSALS)) {
        await test.step(cause, async () => {
          await begin(client);
          let last: unknown;
          await eventually(async () => {
            last = await write().catch((error) => error);
            return isFault(code, message)(last) || undefined;
          }, { what: () => `a refusal; there was ${last}` });
          await end(client, redis);
          await eventually(() => write().catch((error) => void (last = error)), {
            what: () => `a write that is taken; there was ${last}`,
          });
        });
      }
      await client.script("FLUSH");
      assert.equal((await write())[0]?.kind, "applied", "it forgot our scripts");
    } finally {
      client.disconnect();
      await store.close();
    }
  },
);

Deno.test(
  "redis: a connection that has gone silent is replaced by one that answers (redis.RS6)",
  { ignore },
  async () => {
    await using redis = await RedisProcess.start();
    await using way = new TcpProxy(() => redis.port);
    const store = await open(`redis://127.0.0.1:${way.port}`);
    try {
      await store.apply([insert("a")]);
      way.silence();
      await assert.rejects(store.apply([insert("b")]), isFault("timeout"));
      await eventually(() => read(store, "a").catch(() => undefined), {
        what: () => "an answer on a new connection",
      });
    } finally {
      await store.close();
    }
  },
);

Deno.test(
  "redis: a Sentinel that hangs is skipped, and the next one gets its own password",
  { ignore },
  async () => {
    using hung = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    await using primary = await RedisProcess.start();
    await using sentinel = await RedisProcess.sentinel(primary.port);
    assert.equal(await sentinel.send("ACL SETUSER default resetpass >sesame"), "+OK");
    const ports = [hung.addr.port, sentinel.port].map((port) => `127.0.0.1:${port}`);
    const url = `redis-sentinel://${ports}/jobs?sentinelPassword=sesame`;
    const store = await open(url);
    try {
      assert.equal((await store.apply([insert("a")]))[0]?.kind, "applied");
    } finally {
      await store.close();
    }
    await assert.rejects(open(url.replace("sesame", "opensaysme")), (error) => {
      return isFault("mismatch", /WRONGPASS/)(error) && !String(error).includes("opensaysme");
    });
  },
);

Deno.test(
  "redis cluster: while a slot has no primary a store refuses, and goes on when it has",
  { ignore },
  async () => {
    await using cluster = await RedisCluster.start(2);
    const store = await open(cluster.url);
    try {
      await store.apply([insert("a")]);
      const slot = slotOf("o0");
      const owner = cluster.primaryOf(slot);
      await Promise.all(cluster.primaries.map((one) => one.send(`CLUSTER DELSLOTS ${slot}`)));
      await assert.rejects(store.apply([insert("b")]), isFault("unavailable", /CLUSTERDOWN/));
      await owner.send(`CLUSTER ADDSLOTS ${slot}`);
      const outcomes = await eventually(
        () => store.apply([insert("a"), insert("b")]).catch(() => undefined),
        { what: () => "a store that is whole" },
      );
      assert.deepEqual(outcomes.map(({ kind }) => kind), ["exists", "applied"]);
    } finally {
      await store.close();
    }
  },
);

Deno.test(
  "redis cluster: while its slot moves a store refuses, and never starts with an empty group elsewhere (redis.RS5)",
  { ignore },
  async () => {
    await using cluster = await RedisCluster.start(2);
    const store = await open(cluster.url);
    try {
      await store.apply([insert("a"), insert("b")]);
      const move = await cluster.beginMove(slotOf("o0"));
      const refused = (work: Promise<unknown>) => assert.rejects(work, isFault("unavailable"));
      await refused(store.apply([insert("a")]));
      await move.keys("{o0}a:*");
      await refused(store.apply([insert("a"), insert("c")]));
      await refused(store.renew(ME, { ttlMs: ALIVE_MS, opening: true }));
      await move.end();
      const outcomes = await eventually(
        () => store.apply([insert("a"), insert("c")]).catch(() => undefined),
        { what: () => "a store in its new place" },
      );
      assert.deepEqual(outcomes.map(({ kind }) => kind), ["exists", "applied"]);
      assert.ok(await read(store, "b"));
    } finally {
      await store.close();
    }
  },
);
