/** BullMQ's own keys, through `queue.client`: the real BullMQ's answer, or an error. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { loadRedis } from "../../../sdk/typescript/bullmq/deps.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5 } from "./deps.ts";
import { compareOn, HOUR_MS, Scene, withVariable } from "./scene.ts";
import type { Scenarios } from "./worker_scenarios.ts";

const Redis = await loadRedis<layer.RedisClient>();
const REFUSAL = { name: "NotSupportedError", code: "keys", message: /getJobCounts/ };

/** The queue has the job `x`. */
async function withJob(queue: layer.Queue) {
  await queue.add("a", {}, { jobId: "x", delay: HOUR_MS });
  return { client: await queue.client, key: (name: string) => queue.toKey(name) };
}

const SCENARIOS: Scenarios = {
  async "EXISTS knows a job until it is removed"({ queue }) {
    const { client, key } = await withJob(queue);
    const [x, y] = [key("x"), key("y")];
    const { id } = await queue.add("a", {});
    const run = await queue.upsertJobScheduler("s", { pattern: "0 2 29 2 *" });
    await client.set("own", "1");
    const copy = client.duplicate({ enableAutoPipelining: true });
    using _ = { [Symbol.dispose]: () => copy.disconnect() };
    return [
      [await client.exists(x), await client.exists(y), await client.exists([x, y, "own", x])],
      [await client.exists(key(id!)), await client.exists(key(run.id!))],
      [await client.call("EXISTS", Buffer.from(x)), await copy.exists(x)],
      await new Promise((resolve) => client.exists(x, (...all: unknown[]) => resolve(all))),
      await client.pipeline([["exists", x], ["get", "own"]]).exists(y).exec(),
      await client.multi([["exists", y]]).get("own").exists(x, "own").exec(),
      [await queue.remove("x"), await client.exists(x)],
    ];
  },
  async "so does the client of another queue, or one that was given"(scene) {
    const { key } = await withJob(scene.queueWith({ prefix: "a:b" }));
    const connection = new Redis({ ...scene.side.connection, protocol: 2 });
    using _ = { [Symbol.dispose]: () => connection.disconnect() };
    return await (await scene.queueWith({ connection }, "other").client).exists(key("x"));
  },
  async "an application's keys under `toKey` are its own, and commands keep their order"(scene) {
    const { client, key } = await withJob(scene.queue);
    const [lock, hash] = [key("mine:lock"), key("mine")];
    client.defineCommand("free", { numberOfKeys: 1, lua: "return redis.call('DEL', KEYS[1])" });
    return [
      await Promise.all([
        client.set(lock, "1", "NX"),
        client.hset(hash, "a", 1),
        client.sadd("names", key("wait"), key("x")),
        client.exists(lock, hash),
        client.pipeline().type(hash).copy(hash, "copy", "REPLACE").exec(),
        client.hget("copy", "a"),
      ]),
      (await client.keys(key("mine*"))).length,
      [await client.free(lock), await client.get(lock), await client.del("names", "copy")],
    ];
  },
  "a queue has `keys`": ({ queue }) =>
    Promise.resolve(JSON.stringify(queue.keys).replaceAll(queue.name, "NAME")),
  async "a scheduler has no empty `id`"({ queue }) {
    await queue.upsertJobScheduler("s", { pattern: "0 3 * * *" });
    const all = [await queue.getJobScheduler("s"), ...await queue.getJobSchedulers()];
    return all.map((one) => Object.hasOwn(one!, "id"));
  },
};

async function checkRefusals(scene: Scene): Promise<void> {
  const { client, key } = await withJob(scene.queue);
  const copy = client.duplicate();
  using _ = { [Symbol.dispose]: () => copy.disconnect() };
  const count = `return redis.call("ZCARD", "${key("delayed")}")`;
  client.defineCommand("first", { numberOfKeys: 1, lua: "return redis.call('TYPE', KEYS[1])" });
  client.defineCommand("count", { numberOfKeys: 0, lua: count });
  const reads = [
    () => client.zcard(key("delayed")),
    () => client.exists(key("meta")),
    () => client.get(key("id")),
    () => client.get(key("de:a")),
    () => client.llen("bull:unopened:wait"),
    () => client.lrangeBuffer(key("wait"), 0, -1),
    () => client.zrange(key("repeat"), 0, -1, { WITHSCORES: true }),
    () => client.xread([{ key: key("events"), id: "0" }]),
    () => client.hgetall(key("x")),
    () => client.type(key("x")),
    () => client.get(key("x:lock")),
    () => client.lrange(key("x:logs"), 0, -1),
    () => client.del(key("x")),
    () => client.call("ZCARD", key("delayed")),
    () => copy.zcard(key("delayed")),
    () => client.pipeline().set("harm", "1").zcard(key("delayed")).exec(),
    () => client.multi([["set", "harm", "1"], ["hget", key("x"), "data"]]).exec(),
    () => client.eval("return redis.call('SET', 'harm', 1)", 1, key("x")),
    () => client.eval("return redis.call('LLEN', ARGV[1] .. 'wait')", 0, key("")),
    () => client.eval(count, 0),
    () => client.count(),
    () => client.runCommand("first", [key("failed")]),
    () => client.pipeline().first(key("x")).exec(),
    () => client.keys("bull:*"),
    () => client.keys("*:[lm]et?"),
    () => client.keys(key("x*")),
    () => client.scan(0),
    () => client.scan(0, { MATCH: "bull:*:id" }),
    () => client.scanStream({ match: key("*") }).toArray(),
    () => client.zscanStream(key("delayed")).toArray(),
    async () => {
      await copy.multi({ pipeline: false });
      await copy.exists(key("x"));
    },
  ];
  for (const read of reads) await assert.rejects(read, REFUSAL, String(read));
  assert.deepEqual([await client.exists("harm"), await client.keys("cache:*")], [0, []]);
}

Deno.test({
  name: "orrery/bullmq answers a read of BullMQ's keys as BullMQ does, or throws",
  ignore: !isInstalled("redis-server"),
  async fn(test) {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const { url } = await workspace.start();
    using _ = withVariable("ORRERY_URL", url);
    const connection = { host: "127.0.0.1", port: redis.port };
    const ours = { library: layer, connection };
    await compareOn(test, [ours, { library: bullmq5 as never, connection }], SCENARIOS);
    await test.step("other reads throw, before anything is sent", async () => {
      await using scene = new Scene(ours);
      await checkRefusals(scene);
    });
    await test.step("without a Redis, EXISTS of jobs is answered too", async () => {
      await using scene = new Scene({ library: layer, connection: { url } });
      const { client, key } = await withJob(scene.queue);
      assert.equal(await client.exists(key("x"), key("y")), 1);
      await assert.rejects(client.exists("own"), { code: "redis" });
      await assert.rejects(client.type(key("repeat")), { code: "redis" });
      client.defineCommand("one", { numberOfKeys: 0, lua: "return 1" });
      await assert.rejects(client.one(), { code: "redis" });
    });
  },
});
