import assert from "node:assert/strict";
import { examine } from "../../runtime/store/redis/doctor.ts";
import { RedisStore } from "../../runtime/store/redis/driver.ts";
import type { StoreSettings } from "../../runtime/store/kind.ts";
import { insert, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { isInstalled } from "../../tools/programs.ts";
import { checkLostWrites } from "../scenarios/lost_writes.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { RedisWithSentinel, untilReplicated } from "../support/redis_with_sentinel.ts";

const ignore = !isInstalled("redis-server");

function replicaOf({ port }: RedisProcess): Promise<RedisProcess> {
  return RedisProcess.start(["--replicaof", `127.0.0.1 ${port}`]);
}

Deno.test("redis: lost writes are reported, and fences still grow", { ignore }, async () => {
  await using primary = await RedisProcess.start(["--repl-diskless-sync-delay", "0"]);
  const events = await checkLostWrites(primary, async () => {
    const replica = await replicaOf(primary);
    await untilReplicated(replica);
    await replica.send("REPLICAOF NO ONE");
    return replica;
  });
  assert.doesNotMatch(events, /event: ?reset/, "skipped versions are no missing events");
});

Deno.test("redis: the doctor counts the replicas that have the data", { ignore }, async () => {
  await using primary = await RedisProcess.start(
    ["--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", "3600"],
  );
  const { url } = primary;
  await (await RedisStore.open({ url, shards: 4, warn: () => {} })).close();
  const findings = async (durability: string) => {
    const store = { url, durability, groups: 1 } as StoreSettings;
    return JSON.stringify(await Array.fromAsync(examine({ store, shards: 4, wallMs: Date.now })));
  };
  const shows = (text: string) =>
    eventually(async () => (await primary.info("replication")).includes(text) || undefined, {
      what: text,
    });
  assert.match(await findings("local"), /Redis [\d.]+ with no replica/);
  await using _replica = await replicaOf(primary);
  await shows("state=wait_bgsave");
  assert.match(await findings("replicated"), /submissions get 504/);
  await primary.send("CONFIG SET repl-diskless-sync-delay 0");
  await shows("state=online");
  for (const durability of ["auto", "local"]) {
    assert.match(await findings(durability), /with 1 replica; a failover can lose/);
  }
  assert.doesNotMatch(await findings("replicated"), /get 504|can lose/);
});

/** Resolves when a new job is acknowledged. */
function untilAcknowledged(store: RedisStore): Promise<unknown> {
  return eventually(() => store.apply([insert(crypto.randomUUID())]).catch(() => undefined), {
    what: "an acknowledged write",
  });
}

async function open(stack: AsyncDisposableStack, url: string, more = {}): Promise<RedisStore> {
  const store = await RedisStore.open({ url, shards: SHARDS, warn() {}, ...more });
  return stack.adopt(store, () => store.close());
}

Deno.test("redis: a replica with priority 0 stands for no other", { ignore }, async () => {
  await using stack = new AsyncDisposableStack();
  const redis = stack.use(await RedisWithSentinel.start({ replicas: 2, priorities: [100, 0] }));
  const store = await open(stack, redis.url);
  const local = await open(stack, redis.url, { durability: "local" });
  await untilAcknowledged(store);
  redis.replicas[0]!.signal("SIGSTOP");
  await assert.rejects(store.apply([insert("a")]), /confirmed the write/);
  assert.equal((await local.apply([insert("b")]))[0]?.kind, "applied");
  redis.replicas[0]!.signal("SIGCONT");
  await untilAcknowledged(store);
  const request = { url: redis.url, durability: "auto", groups: 1 } as const;
  const findings = examine({ store: request, shards: SHARDS, wallMs: Date.now });
  assert.match(JSON.stringify(await Array.fromAsync(findings)), /with 2 replicas"/);
});

Deno.test(
  "redis: commits wait although the Sentinels don't tell their replicas",
  { ignore },
  async () => {
    await using stack = new AsyncDisposableStack();
    const redis = stack.use(await RedisWithSentinel.start());
    // The rights that the manual of 0.10.0 gives.
    const rights = "+@connection +sentinel|get-master-addr-by-name +sentinel|sentinels";
    assert.equal(await redis.sentinels[0]!.send(`ACL SETUSER watcher on >pw ${rights}`), "+OK");
    const store = await open(stack, `${redis.url}?sentinelUsername=watcher&sentinelPassword=pw`);
    await untilAcknowledged(store);
    await redis.replicas[0]!.kill();
    await assert.rejects(store.apply([insert("a")]), /no replica/);
    await untilAcknowledged(store);
  },
);
