import assert from "node:assert/strict";
import { examine } from "../../runtime/store/redis/doctor.ts";
import { RedisStore } from "../../runtime/store/redis/driver.ts";
import type { StoreSettings } from "../../runtime/store/kind.ts";
import { isInstalled } from "../../tools/programs.ts";
import { checkLostWrites } from "../scenarios/lost_writes.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { untilReplicated } from "../support/redis_with_sentinel.ts";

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
  assert.match(await findings("local"), /with 1 replica; a failover can lose/);
  assert.doesNotMatch(await findings("replicated"), /get 504|can lose/);
});
