/** BullMQ's own keys, through `queue.client` and a given client: the real BullMQ's answer, or an error. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { loadRedis } from "../../../sdk/typescript/bullmq/deps.ts";
import { createWorker, defineJob } from "../../../sdk/typescript/worker.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5 } from "./deps.ts";
import { behind, proxyOf } from "./proxy.ts";
import { compareOn, HOUR_MS, Scene, until, withVariable } from "./scene.ts";
import type { Scenarios } from "./worker_scenarios.ts";

const Redis = await loadRedis<layer.RedisClient>();
const REFUSAL = { name: "NotSupportedError", code: "keys", message: /getJobCounts/ };

/** The queue has the job `x`. */
async function withJob(queue: layer.Queue) {
  await queue.add("a", {}, { jobId: "x", delay: HOUR_MS });
  return { client: await queue.client, key: (name: string) => queue.toKey(name) };
}

/** A client that the application makes, and gives as `connection`. */
function clientOf({ side }: Scene): layer.RedisClient & Disposable {
  const redis = new Redis({ ...side.connection, protocol: 2, maxRetriesPerRequest: null });
  return Object.assign(redis, { [Symbol.dispose]: () => redis.disconnect() });
}

const SCENARIOS: Scenarios = {
  async "a given client and `client` list schedulers and delayed jobs"(scene) {
    using connection = clientOf(scene);
    const queue = scene.queueWith({ connection });
    const { repeat, delayed } = queue.keys;
    const before = await connection.zrange(repeat, 0, -1);
    await queue.add("a", {}, { jobId: "late", delay: 2 * HOUR_MS });
    const { client, key } = await withJob(queue);
    await queue.add("a", {}, { jobId: "waiting" });
    await queue.upsertJobScheduler("a", { pattern: "0 3 29 2 *" });
    await queue.upsertJobScheduler("b", { pattern: "0 2 29 2 *" });
    await connection.set("own", "1");
    const answers = [before];
    for (const redis of [connection, client]) {
      answers.push([
        await redis.zrange(repeat, 0, "-1"),
        await redis.zrangeBuffer(delayed, 0, -1),
        await redis.exists(key("x"), key("y"), "own"),
        await redis.pipeline().get("own").zrange(repeat, 0, -1).exec(),
        await redis.multi().get("own").zrange(repeat, 0, -1).exists(key("x")).exec(),
      ]);
    }
    await connection.multi({ pipeline: false });
    await connection.get("own");
    await connection.zrange(repeat, 0, -1);
    return [answers, await connection.exec()];
  },
  async "a job's lock has the processor's token, while it runs"(scene) {
    using connection = clientOf(scene);
    const queue = scene.queueWith({ connection });
    const [client, lock] = [await queue.client, queue.toKey("x:lock")];
    await queue.add("a", {}, { jobId: "x" });
    const before = await connection.get(lock);
    const ends = await scene.run(1, async (_, token) => {
      return [await connection.get(lock) === token, await client.get(lock) === token];
    });
    await queue.add("a", {}, { jobId: "y" });
    const job = await scene.worker(null as never).getNextJob("mine");
    const fetched = await connection.get(queue.toKey("y:lock"));
    await job!.moveToCompleted(1, "mine", false);
    return [before, ends, fetched, await connection.get(lock)];
  },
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
    using connection = clientOf(scene);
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
    () => client.pttl(key("x:lock")),
    () => client.zrange(key("delayed"), 0, 0),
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
    await test.step("a given client throws in place of an empty answer", async () => {
      await using scene = new Scene(ours);
      using given = clientOf(scene);
      const { key } = await withJob(scene.queueWith({ connection: given }));
      await assert.rejects(given.hgetall(key("meta")), REFUSAL);
      await assert.rejects(given.hmget(key("x"), "data", "name"), REFUSAL);
      await assert.rejects(given.type(key("delayed")), REFUSAL);
      const [[piped], [, [queued]]] = [
        await given.pipeline().llen(key("wait")).exec(),
        await given.multi().ping().llen(key("wait")).exec(),
      ];
      assert.deepEqual([piped[0]?.code, queued?.code], ["keys", "keys"]);
      const rest = given.pipeline().hgetall(key("mine")).llen("bull:unopened:wait")
        .del(key("wait"), key("x")).keys(key("*"));
      assert.deepEqual(await rest.exec(), [[null, {}], [null, 0], [null, 0], [null, []]]);
    });
    await test.step("a list of schedulers outlasts an outage, as a call of Redis does", async () => {
      let refusals = 6;
      await using proxy = proxyOf(url, () => {
        if (refusals-- > 0) return new Response(null, { status: 503 });
      });
      Deno.env.set("ORRERY_URL", behind(proxy).connection.url);
      using _ = { [Symbol.dispose]: () => Deno.env.set("ORRERY_URL", url) };
      await using scene = new Scene(ours);
      using given = clientOf(scene);
      const { keys } = scene.queueWith({ connection: given });
      assert.deepEqual([await given.zrange(keys.repeat, 0, -1), refusals < 0], [[], true]);
    });
    await test.step("the lock of a job that runs elsewhere is refused", async () => {
      await using scene = new Scene(ours);
      const { id } = await scene.queue.add("a", {});
      const gate = scene.gate();
      const worker = createWorker({
        url,
        queues: [scene.queue.link.queue],
        handlers: [defineJob({ name: "a", run: () => gate.passed })],
      });
      await worker.start();
      await using _ = {
        [Symbol.asyncDispose]: async () => void (gate.open(), await worker.stop()),
      };
      await until(() => scene.queue.getActiveCount());
      const lock = (await scene.queue.client).get(scene.queue.toKey(`${id}:lock`));
      await assert.rejects(lock, { code: "keys", message: /another process/ });
    });
    await test.step("a given client still reads a queue that BullMQ has in Redis", async () => {
      await using scene = new Scene(ours);
      using given = clientOf(scene);
      const { key } = await withJob(scene.queueWith({ connection: given }));
      const old = new bullmq5.Queue(scene.name, { connection: given });
      await using _ = { [Symbol.asyncDispose]: () => old.close() };
      await old.add("a", {}, { jobId: "old" });
      await scene.queue.upsertJobScheduler("s", { pattern: "0 2 29 2 *" });
      assert.deepEqual([await old.getJob("x"), await old.getJobSchedulers()], [undefined, []]);
      assert.deepEqual([await given.llen(key("wait")), await given.llen(key("active"))], [1, 0]);
      await scene.queue.add("a", {}, { jobId: "y" });
      const job = await scene.worker(null as never).getNextJob("mine");
      assert.equal(await given.get(key(`${job!.id}:lock`)), "mine");
    });
    await test.step("without a Redis, EXISTS of jobs is answered too", async () => {
      await using scene = new Scene({ library: layer, connection: { url } });
      const { client, key } = await withJob(scene.queue);
      assert.equal(await client.exists(key("x"), key("y")), 1);
      assert.match(await client.info(), /^used_memory_human:0B/m);
      await assert.rejects(client.exists("own"), { code: "redis" });
      await assert.rejects(client.type(key("repeat")), { code: "redis" });
      client.defineCommand("one", { numberOfKeys: 0, lua: "return 1" });
      await assert.rejects(client.one(), { code: "redis" });
    });
  },
});
