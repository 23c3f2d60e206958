/** Queues of one name in several Redis databases. */
import assert from "node:assert/strict";
import { once } from "node:events";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5 } from "./deps.ts";
import { compareOn, Scene, withVariable } from "./scene.ts";
import type { Scenarios } from "./worker_scenarios.ts";

const VARIABLE = "ORRERY_BULLMQ_MAIN_DB";
const REFUSAL = new RegExp(`${VARIABLE}=2`);
const on = ({ side }: Scene, db: number) => ({ connection: { ...side.connection, db } });

const SCENARIOS: Scenarios = {
  async "they share no jobs and no schedulers"(scene) {
    const { port } = scene.side.connection as layer.RedisOptions;
    const [one, two] = [scene.queueWith(on(scene, 1)), scene.queueWith(on(scene, 2))];
    const byUrl = scene.queueWith({ connection: { url: `redis://127.0.0.1:${port}/2` } });
    await one.add("a", 1, { jobId: "x" });
    await one.upsertJobScheduler("s", { pattern: "0 2 29 2 *" });
    await two.add("a", 2, { jobId: "x" });
    const seen: unknown[] = [];
    for (const queue of [scene.queue, one, two, byUrl]) {
      const exists = await (await queue.client).exists(queue.toKey("x"));
      seen.push([(await queue.getJob("x"))?.data, await queue.getJobSchedulersCount(), exists]);
    }
    return [
      seen,
      await scene.run(1, ({ data }) => data, on(scene, 2)),
      await one.getWaitingCount(),
    ];
  },
  async "a child finds its parent in its database"(scene) {
    const queue = scene.queueWith({ ...on(scene, 1), prefix: "shop" });
    const parent = await queue.add("parent", {}, { jobId: "p", delay: 1e6 });
    await queue.add("child", {}, { parent: { id: "p", queue: queue.qualifiedName } });
    return await parent.getDependenciesCount({ unprocessed: true });
  },
};

Deno.test({
  name: "orrery/bullmq keeps Redis databases apart",
  ignore: !isInstalled("redis-server"),
  async fn(test) {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const { url } = await workspace.start();
    using _ = withVariable("ORRERY_URL", url);
    const connection = { host: "127.0.0.1", port: redis.port };
    const ours = { library: layer, connection };
    await compareOn(test, [ours, { library: bullmq5 as never, connection }], SCENARIOS);

    // 0.10.0 stored the jobs of every database where those of database 0 are.
    const leftovers: Record<string, (queue: layer.Queue) => Promise<unknown>> = {
      "a job": (queue) => queue.add("a", {}),
      "a scheduler": (queue) => queue.upsertJobScheduler("s", { pattern: "0 2 29 2 *" }),
      "a pause": (queue) => queue.pause(),
    };
    for (const [name, leave] of Object.entries(leftovers)) {
      await test.step(`${name} that may be of this database is not left behind`, async () => {
        await using scene = new Scene(ours);
        await leave(scene.queue);
        const queue = scene.queueWith(on(scene, 2));
        const idle = { ...on(scene, 2), autorun: false };
        await using flows = {
          producer: new layer.FlowProducer(on(scene, 2)),
          [Symbol.asyncDispose]: (): Promise<void> => flows.producer.close(),
        };
        const job = { name: "a", queueName: scene.name };
        const calls = [
          () => queue.add("a", {}),
          () => queue.addBulk([{ name: "a", data: {} }]),
          () => queue.upsertJobScheduler("s", { pattern: "0 2 29 2 *" }),
          () => flows.producer.add({ ...job, children: [job] }),
          () => queue.getJob("x"),
          () => queue.getJobCounts(),
          () => queue.getJobScheduler("s"),
          () => queue.isPaused(),
          () => queue.drain(),
          () => scene.worker(() => 1, idle).run(),
          () => scene.worker(() => 1, idle).getNextJob("token"),
        ];
        for (const call of calls) await assert.rejects(call, REFUSAL, String(call));
      });
    }
    await test.step("a worker tells of jobs that are added there later", async () => {
      await using scene = new Scene(ours);
      const { setInterval } = globalThis;
      using _ = { [Symbol.dispose]: () => void Object.assign(globalThis, { setInterval }) };
      Object.assign(globalThis, {
        setInterval: (call: () => void, ms: number) => setInterval(call, ms === 60_000 ? 100 : ms),
      });
      const worker = scene.worker(() => 1, on(scene, 2));
      await worker.waitUntilReady();
      const told = once(worker, "error");
      await scene.queue.add("a", {});
      assert.match((await told)[0].message, REFUSAL);
      await worker.close();
      scene.takeErrors();
    });
    await test.step("the variable says whose jobs they are", async () => {
      await using scene = new Scene(ours);
      await scene.queue.add("a", {});
      const countsWith = async (main: string) => {
        using _ = withVariable(VARIABLE, main);
        return await Promise.all([0, 2].map((db) => scene.queueWith(on(scene, db)).count()));
      };
      assert.deepEqual([await countsWith("0"), await countsWith("2")], [[1, 0], [0, 1]]);
      await assert.rejects(countsWith("two"), /is "two"/);
    });
  },
});
