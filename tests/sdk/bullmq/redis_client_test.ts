/** The clients for the application's own Redis, beside those of the real BullMQ. */
import assert from "node:assert/strict";
import { once } from "node:events";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { loadRedis } from "../../../sdk/typescript/bullmq/deps.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5 } from "./deps.ts";
import { compareOn, Scene, until } from "./scene.ts";
import type { Scenarios } from "./worker_scenarios.ts";

const Redis = await loadRedis<layer.RedisClient>();

async function commandsOn(client: layer.RedisClient) {
  const lastsDays = async (key: string) => Math.round(await client.ttl(key) / 86_400);
  await client.flushall();
  client.defineCommand("second", { numberOfKeys: 0, lua: "return ARGV[2]" });
  return [
    [await client.set("a", "1", { EX: 86_400 }), await lastsDays("a")],
    [await client.set("b", "1", { PX: 86_400_000 }), await lastsDays("b")],
    [await client.set("a", "2", "EX", 9, "NX"), await client.set("c", "1")],
    [await client.zadd("z", 1, "x", 2, "y"), await client.zrange("z", 0, -1)],
    await client.zrange("z", 0, -1, { WITHSCORES: true }),
    await client.zrevrange("z", 0, -1, { WITHSCORES: false }),
    await client.scan(0, { MATCH: "z", COUNT: 100 }),
    [await client.xadd("s", "1-1", "n", 1), await client.xadd("s", "1-2", { n: 2 })],
    await client.xadd("s", "1-3", { n: 3 }, { MAXLEN: 2, approximate: false }),
    await client.xread([{ key: "s", id: "0" }], { COUNT: 1 }),
    await client.xtrim("s", "MAXLEN", 1, { approximate: false }),
    await client.runCommand("second", ["x", "y"]),
    await client.multi().hset("h", { n: 1 }).hscan("h", 0, { COUNT: 9 }).exec(),
    await client.pipeline().set("d", "1").runCommand("second", ["x", "y"]).exec(),
    [await client.clientSetName("own"), /name=own/.test(await client.clientList())],
  ];
}

const SCENARIOS: Scenarios = {
  "commands take options as objects": async ({ queue }) => commandsOn(await queue.client),
  async "so do those of a client that was given, which stays as it is"(scene) {
    const connection = new Redis({ ...scene.side.connection, protocol: 2 });
    using _ = { [Symbol.dispose]: () => connection.disconnect() };
    const client = await scene.queueWith({ connection }).client;
    const shape = [client instanceof Redis, client === connection, "runCommand" in connection];
    return [await commandsOn(client), shape];
  },
  async "waitUntilReady resolves with a client"(scene) {
    const { library, connection } = scene.side;
    const idle = { connection, autorun: false };
    const answers: string[] = [];
    const makers = [
      () => scene.queue,
      () => scene.queueWith({ connection: { ...connection, enableOfflineQueue: false } }),
      () => scene.worker(() => 1, idle),
      () => new library.QueueEvents(scene.name, idle),
      () => new library.FlowProducer({ connection }),
    ];
    for (const make of makers) {
      const one = make();
      answers.push(await (await one.waitUntilReady()).ping());
      await one.close();
    }
    return answers;
  },
  async "a RedisConnection answers, and closes its client unless that is shared"({ side }) {
    const { library: { RedisConnection, isRedisInstance, isRedisCluster }, connection } = side;
    const own = new RedisConnection(connection);
    await once(own, "ready");
    const client = await own.client;
    const sharing = new RedisConnection(client, { shared: true, blocking: false });
    await sharing.client;
    await sharing.close();
    const seen = [own.status, sharing.status, await client.ping()];
    const taking = new RedisConnection(client.duplicate(), { blocking: false });
    const taken = await taking.client;
    await Promise.all([own.close(), taking.close()]);
    await until(() => client.status === "end" && taken.status === "end");
    return [seen, [client, connection, null].map(isRedisInstance), isRedisCluster(client)];
  },
};

Deno.test({
  name: "the Redis clients of orrery/bullmq do what BullMQ's do",
  ignore: !isInstalled("redis-server"),
  async fn(test) {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const { url } = await workspace.start();
    Deno.env.set("ORRERY_URL", url);
    using _ = { [Symbol.dispose]: () => Deno.env.delete("ORRERY_URL") };
    const connection = { host: "127.0.0.1", port: redis.port };

    const real = { library: bullmq5 as never, connection };
    await compareOn(test, [{ library: layer, connection }, real], SCENARIOS);
    await test.step("waitUntilReady needs no Redis, and only a command fails without it", async () => {
      await redis.kill();
      const errors: Error[] = [];
      const impatient = { ...connection, enableOfflineQueue: false, maxRetriesPerRequest: null };
      await using scene = new Scene({ library: layer, connection: impatient });
      const client = await scene.queue.on("error", (error) => errors.push(error)).waitUntilReady();
      assert.deepEqual([client.status, errors], ["wait", []]);
      await assert.rejects(client.ping(), /Connection is closed/);
    });
    await test.step("without a Redis, a RedisConnection pings the node", async () => {
      const client = await new layer.RedisConnection({ url }).client;
      const answer = new Promise((resolve) => client.ping((...all: unknown[]) => resolve(all)));
      assert.deepEqual(await answer, [null, "PONG"]);
    });
  },
});

Deno.test("a given client may have private fields, and pipelines with their own commands", async () => {
  class Recording extends Redis {
    #calls: unknown[] = [];
    constructor() {
      super({ lazyConnect: true });
    }
    calls() {
      return this.#calls;
    }
    pipeline() {
      return { set: (...args: unknown[]) => this.#calls.push(args) };
    }
  }
  const connection = new layer.RedisConnection(new Recording() as layer.RedisClient);
  const client = await connection.client;
  client.pipeline().set("a", "1");
  assert.deepEqual(client.calls(), [["a", "1"]]);
  assert.equal(client.constructor, Recording);
  assert.equal(client.on("error", () => {}), client);
  await connection.close();
});
