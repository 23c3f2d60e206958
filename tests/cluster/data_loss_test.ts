/** Nodes and commands refuse a Redis that would lose jobs, at their start and later, but outlast a replica. */
import assert from "node:assert/strict";
import { main as copyStore } from "../../node/copy/main.ts";
import { main as prepareStore } from "../../node/prepare_store.ts";
import type { StoreSettings } from "../../runtime/store/kind.ts";
import { examineStore, openStore } from "../../runtime/store/open_driver.ts";
import type { OpenStoreOptions } from "../../runtime/store/open_request.ts";
import { SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { isInstalled } from "../../tools/programs.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { RedisCluster } from "../support/redis_cluster.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { untilReplicated } from "../support/redis_with_sentinel.ts";
import { Workspace } from "../support/workspace.ts";

const ignore = !isInstalled("redis-server");
const NO_FILE = ["--appendonly", "no", "--repl-diskless-sync-delay", "0"];
const FORGETS = /neither an append-only file nor a replica.*appendonly yes.*store\.acceptDataLoss/;
const EVICTS = /may evict jobs.*maxmemory-policy noeviction.*store\.acceptDataLoss/;
const REPLICA_MISSING = /no append-only file, and its replica is missing/;

/** Opens and closes the store, and returns its warnings. */
async function open(url: string, more: Partial<OpenStoreOptions> = {}): Promise<string> {
  const warnings: string[] = [];
  const options = { clock: systemClock, warn: (text: string) => warnings.push(text), ...more };
  await (await openStore(url, { shards: SHARDS }, options)).close();
  return warnings.join("\n");
}

async function findings(url: string, more: Partial<StoreSettings> = {}): Promise<string> {
  const store = { url, groups: 1, ...more } as StoreSettings;
  const all = await Array.fromAsync(examineStore({ store, shards: SHARDS, wallMs: Date.now }));
  return all.map(({ level, message }) => `${level}: ${message}`).join("\n");
}

async function replicaOf({ port }: RedisProcess): Promise<RedisProcess> {
  const replica = await RedisProcess.start([...NO_FILE, "--replicaof", `127.0.0.1 ${port}`]);
  await untilReplicated(replica);
  return replica;
}

function untilAlone(redis: RedisProcess): Promise<true> {
  return eventually(
    async () => (await redis.info("replication")).includes("connected_slaves:0") || undefined,
    { what: "a Redis without replicas" },
  );
}

/** Submits jobs until one gets `status`, and returns the answer's detail. */
function untilAnswered(client: Client, status: number): Promise<string> {
  return eventually(async () => {
    const answer = await client.post({ name: "noop" });
    return answer.status === status ? String(answer.body.detail) : undefined;
  }, { what: `a submission that gets ${status}` });
}

Deno.test("a stock Redis is refused before it is written to, unless the loss is accepted", {
  ignore,
}, async () => {
  await using redis = await RedisProcess.start(NO_FILE);
  await assert.rejects(open(redis.url), { code: "mismatch", message: FORGETS });
  assert.match(await findings(redis.url), /^error: Redis has neither/m);
  assert.equal(await redis.send("DBSIZE"), ":0");

  // A backup looks like a replica while it is made, and leaves the same traces.
  using stream = await Deno.connect({ hostname: "127.0.0.1", port: redis.port });
  await stream.write(new TextEncoder().encode("SYNC\r\n"));
  await stream.read(new Uint8Array(1));
  assert.match(await redis.info("replication"), /slaves:1/);
  await assert.rejects(open(redis.url), { message: FORGETS });

  await redis.send("CONFIG SET maxmemory-policy allkeys-lru");
  assert.match(await open(redis.url, { acceptDataLoss: true }), /may evict[^]*neither/);
  assert.doesNotMatch(await findings(redis.url, { acceptDataLoss: true }), /^(error|warning)/m);
  assert.equal(await open(redis.url, { onlyReads: true }), "", "its jobs can be copied elsewhere");
});

Deno.test(
  "a Redis with a replica instead of a file is opened while it is down, and after a failover",
  {
    ignore,
  },
  async () => {
    await using primary = await RedisProcess.start(NO_FILE);
    await using replica = await replicaOf(primary);
    assert.match(await open(primary.url), /if it restarts before a failover/);
    await replica.send("REPLICAOF NO ONE");
    await untilAlone(primary);
    for (const redis of [primary, replica]) {
      assert.match(await open(redis.url), REPLICA_MISSING);
      // Redis forgets its replication after an hour, as it does here.
      await redis.send("CONFIG SET repl-backlog-ttl 1");
    }
    for (const redis of [primary, replica]) {
      await eventually(
        async () =>
          (await redis.info("replication")).includes("repl_backlog_active:0") || undefined,
        { what: "the end of the backlog" },
      );
      assert.match(await open(redis.url), REPLICA_MISSING);
      assert.match(await findings(redis.url), /^warning: .*its replica is missing/m);
    }
  },
);

Deno.test("a Redis that starts from the snapshot of a replicated one has no replica", {
  ignore,
}, async () => {
  await using primary = await RedisProcess.start(NO_FILE);
  {
    await using _replica = await replicaOf(primary);
    await open(primary.url);
    // The process that has sent the replica its data may not have ended yet.
    await eventually(async () => await primary.send("SAVE") === "+OK" || undefined, {
      what: "a snapshot",
    });
  }
  await primary.kill();
  await primary.restart();
  await assert.rejects(open(primary.url), { message: FORGETS });
});

Deno.test(
  "prepare-store and copy-store don't write to a stock Redis, but its data can be copied away",
  {
    ignore,
  },
  async () => {
    await using redis = await RedisProcess.start(NO_FILE);
    await using workspace = await Workspace.create();
    const config = ["--config", workspace.path("cluster.json")];
    const [source, target] = ["a.db", "b.db"].map((name) => `sqlite:${workspace.path(name)}`);
    assert.equal(await prepareStore([...config, "--store", source!]), 0);
    assert.equal(await copyStore([...config, "--store", source!, "--to", redis.url]), 1);
    assert.equal(await prepareStore([...config, "--store", redis.url]), 1);
    assert.equal(await redis.send("DBSIZE"), ":0");
    assert.equal(await prepareStore([...config, "--store", redis.url, "--accept-data-loss"]), 0);
    assert.equal(await copyStore([...config, "--store", redis.url, "--to", target!]), 0);
  },
);

Deno.test("every primary of a Redis Cluster counts, and is named", { ignore }, async () => {
  await using cluster = await RedisCluster.start(2);
  for (const primary of cluster.primaries) {
    await primary.send("CONFIG SET appendonly no");
    const message = new RegExp(`${FORGETS.source}.*127.0.0.1:${primary.port}`);
    await assert.rejects(open(cluster.url), { code: "mismatch", message });
    await primary.send("CONFIG SET appendonly yes");
  }
  assert.equal(await open(cluster.url), "");
});

Deno.test("a node on a Redis that changes", { ignore }, async (test) => {
  await using redis = await RedisProcess.start(["--repl-diskless-sync-delay", "0"]);
  await using workspace = await Workspace.create();
  await workspace.writeHandler(
    "waiting",
    `export default { name: "waiting", isolation: "inline", run: (ctx) => ctx.waitFor("go") };`,
  );
  const { node, client } = await workspace.serve({ store: redis.url });
  const accepted = await client.submit({ name: "waiting" });
  const list = { name: "noop", payload: 1, collect: { key: "list", wait: "1h" } };
  await client.post(list);

  await test.step("with eviction, new work gets 503 and the cure, and accepted work ends", async () => {
    await redis.send("CONFIG SET maxmemory-policy allkeys-lru");
    assert.match(await untilAnswered(client, 503), EVICTS);
    const item = await client.post(list);
    assert.equal(item.status, 503);
    assert.match(item.body.detail, EVICTS);
    await client.send(`/job/${accepted.id}/signal/go`, { json: {} });
    await client.complete([accepted]);
    assert.doesNotMatch(JSON.stringify(node.lines), /no space left/);
    await redis.send("CONFIG SET maxmemory-policy noeviction");
    await untilAnswered(client, 202);
  });

  await test.step("without its file, new work gets 503 until there is a replica", async () => {
    await redis.send("CONFIG SET appendonly no");
    assert.match(await untilAnswered(client, 503), FORGETS);
    await using _replica = await replicaOf(redis);
    await untilAnswered(client, 202);
  });

  await test.step("with its only replica down, work goes on", async () => {
    await eventually(() => node.lines.find((line) => REPLICA_MISSING.test(JSON.stringify(line))), {
      what: "a warning",
    });
    await client.complete([await client.submit({ name: "noop" })]);
  });
});
