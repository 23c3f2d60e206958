/** Flows, fetched jobs and `queue.client` of `orrery/bullmq`, beside the real BullMQ. */
import assert from "node:assert/strict";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { metricsOf } from "../../../sdk/typescript/bullmq/monitoring.ts";
import { isInstalled } from "../../../tools/programs.ts";
import type { NodeProcess } from "../../support/node_process.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5, bullmq6 } from "./deps.ts";
import { FLOW_SCENARIOS } from "./flow_scenarios.ts";
import { Scene, type Side, until } from "./scene.ts";

/** Each side has another name for its queue. */
async function outcomeOn(side: Side, play: typeof FLOW_SCENARIOS[string]): Promise<unknown> {
  await using scene = new Scene(side);
  const flows = new side.library.FlowProducer({ connection: side.connection });
  const outcome = await play(scene, flows).finally(() => flows.close());
  return JSON.parse(JSON.stringify(outcome).replaceAll(scene.name, "QUEUE"));
}

Deno.test({
  name: "orrery/bullmq has BullMQ's flows",
  ignore: !isInstalled("redis-server"),
  async fn(test) {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const { url } = await workspace.start();
    const connection = { host: "127.0.0.1", port: redis.port };
    const real = [bullmq5, bullmq6].map((library) => ({ library: library as never, connection }));
    const sides = [{ library: layer, connection: { url } }, ...real];

    for (const [name, scenario] of Object.entries(FLOW_SCENARIOS)) {
      await test.step(name, async () => {
        const [outcome, ...others] = await Promise.all(
          sides.map((side) => outcomeOn(side, scenario)),
        );
        for (const expected of others) assert.deepEqual(outcome, expected);
      });
    }
    await test.step("client is the Redis of the connection, and closes unless it was given", async () => {
      Deno.env.set("ORRERY_URL", url);
      using _ = { [Symbol.dispose]: () => Deno.env.delete("ORRERY_URL") };
      const queue = new layer.Queue("own", { connection });
      const client = await queue.client;
      assert.equal(client.status, "ready");
      await client.set("mine", "1");
      const sharing = new layer.FlowProducer({ connection: client });
      assert.equal(await sharing.client, client);
      await sharing.close();
      assert.equal(await client.get("mine"), "1");
      await queue.close();
      await until(() => client.status === "end");
    });
    await test.step("client resolves although the Redis has been shut down", async () => {
      Deno.env.set("ORRERY_URL", url);
      using _ = { [Symbol.dispose]: () => Deno.env.delete("ORRERY_URL") };
      await redis.kill();
      const errors: Error[] = [];
      const queue = new layer.Queue("own", { connection }).on(
        "error",
        (error) => errors.push(error),
      );
      assert.deepEqual([(await queue.client).status, errors.length], ["wait", 1]);
      await queue.close();
    });
    await test.step("without a Redis, client answers health checks", async () => {
      const client = await new layer.Queue("own", { connection: { url } }).client;
      assert.equal(await client.ping(), "PONG");
      await assert.rejects(client.get("mine"), /client.get.* without a Redis/);
    });
  },
});

Deno.test("flows are added whole, and go on, although their node is killed", async () => {
  await using workspace = await Workspace.create();
  const node = await workspace.start();
  const opts = { removeOnComplete: true };
  const children = Array.from(
    { length: 500 },
    (_, data) => ({ name: "child", queueName: "killed", data, opts }),
  );
  const connection = { url: node.url };
  const { client } = new layer.Queue("killed", { connection }).link;
  const adding = new layer.FlowProducer({ connection }).add({
    name: "top",
    queueName: "killed",
    children,
  });
  const restart = async (node: NodeProcess) => {
    await node.end("SIGKILL");
    return await workspace.start({ http: false, args: ["--http", new URL(connection.url).host] });
  };
  await until(async () => (await client.flows.list()).flows.length);
  const second = await restart(node);
  const { job } = await adding;
  const ran: unknown[] = [];
  const worker = new layer.Worker("killed", async (job) => {
    ran.push(job.name);
    return job.name === "top" ? Object.values(await job.getChildrenValues()) : job.data;
  }, { connection, concurrency: 10, lockDuration: 5_000, maxStalledCount: 100 }).on(
    "error",
    () => {},
  );
  await until(() => ran.length >= 50);
  await restart(second);
  const values = await job.waitUntilFinished().finally(() => worker.close());
  assert.deepEqual(values, children.map(({ data }) => data));
});

Deno.test("metrics spread a long step over the minutes that no finer one covers", async () => {
  const history = (step: number, counts: Record<number, number>) => ({
    step: step * 60_000,
    points: Object.entries(counts).map(([minute, completed]) => ({
      at: new Date(+minute * 60_000).toISOString(),
      completed,
    })),
  });
  const ranges = {
    hour: history(1, { 7: 5, 8: 1, 9: 2 }),
    day: history(3, { 3: 4, 6: 9, 9: 2 }),
    week: history(6, { 0: 4, 6: 11 }),
  };
  const client = { history: ({ range }: { range: "hour" }) => ranges[range] };
  assert.deepEqual(await metricsOf({ client } as never, "completed"), {
    meta: { count: 15, prevCount: 13, prevTS: 9 * 60_000 },
    data: [1, 5, 3, 2, 1, 1],
    count: 6,
  });
});
