/** Priorities beyond the node's ten. A queue behind a proxy is like one of another process. */
import assert from "node:assert/strict";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { withLevels } from "../../../sdk/typescript/bullmq/priority_levels.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5 } from "./deps.ts";
import { behind, proxyOf } from "./proxy.ts";
import { compareOn, Scene, withVariable } from "./scene.ts";
import type { Scenarios } from "./worker_scenarios.ts";

const VARIABLE = "ORRERY_BULLMQ_PRIORITIES";
const REFUSAL = { name: "NotSupportedError", code: "priority", message: new RegExp(VARIABLE) };
const add = (queue: layer.Queue, priority: number) => queue.add("a", priority, { priority });
const addAll = (queue: layer.Queue, all: number[]) =>
  queue.addBulk(all.map((priority) => ({ name: "a", data: priority, opts: { priority } })));

/** The data of the jobs, in the order in which they run. */
async function orderOf(scene: Scene, count: number): Promise<unknown[]> {
  const order: unknown[] = [];
  await scene.run(count, ({ data }) => void order.push(data));
  return order;
}

const oneByOne = (...all: number[]) => async (scene: Scene) => {
  for (const priority of all) await add(scene.queue, priority);
  return await orderOf(scene, all.length);
};

const SCENARIOS: Scenarios = {
  "large ones": oneByOne(2_097_151, 100, 10, 0, 100),
  "close ones": oneByOne(1_002, 1_000, 1_001),
  "small and large ones": oneByOne(10, 9, 1_000, 1, 5),
  "10, and then 1 to 5": oneByOne(10, 5, 1, 2, 3, 4),
  "1 to 9": oneByOne(9, 1, 5, 8, 2, 7, 3, 6, 4),
  async "any nine in one call"(scene) {
    await addAll(scene.queue, [90, 80, 70, 60, 50, 40, 30, 20, 10, 0]);
    return await orderOf(scene, 10);
  },
  async "calls that aren't awaited keep their order"(scene) {
    const { queue } = scene;
    await Promise.all([addAll(queue, [50, 0]), queue.add("a", "late"), add(queue, 20)]);
    return await orderOf(scene, 4);
  },
  async "changePriority, schedulers and flows"(scene) {
    const { queue, name: queueName, side: { library, connection } } = scene;
    await (await queue.add("a", "changed")).changePriority({ priority: 300 });
    const template = { data: "scheduled", opts: { priority: 200 } };
    await queue.upsertJobScheduler("s", { every: 3_600_000 }, template);
    const flows = new library.FlowProducer({ connection });
    const child = { name: "a", queueName, data: "child", opts: { priority: 100 } };
    await flows.add({ name: "a", queueName: "parents", children: [child] });
    await flows.close();
    return await orderOf(scene, 3);
  },
};

Deno.test("levels keep the order, and any three priorities above 9 get them (bullmq.P1)", () => {
  const values = [1, 2, 5, 9, 10, 11, 100, 2 ** 21 - 9, 2 ** 21 - 2, 2 ** 21 - 1, 2 ** 21];
  const visit = (table: Record<number, number>) => {
    const [priorities, levels] = [Object.keys(table).map(Number), Object.values(table)];
    assert.ok(levels.every((one, at) => one > (levels[at - 1] ?? 0) && one <= 9), `${priorities}`);
    if (priorities.length >= 4) return;
    const left = values.filter((one) => !(one in table));
    for (const added of [...left.map((one) => [one]), left.slice(0, 4), left.slice(-4)]) {
      const [next, all] = [withLevels(table, added), [...priorities, ...added]];
      const fits = all.every((one) => one <= 9) || all.length <= 3 && all.every((one) => one > 9);
      assert.ok(next || !fits, `${priorities} and ${added}`);
      if (next) visit(next);
    }
  };
  visit({});
});

Deno.test("1 to 5 and any priority above 9 get levels, in every order", () => {
  const visit = (table: Record<number, number>, left: number[]) => {
    for (const [at, one] of left.entries()) {
      const next = withLevels(table, [one]);
      assert.ok(next, `${Object.keys(table)} and ${one}`);
      visit(next, left.toSpliced(at, 1));
    }
  };
  for (const large of [10, 100, 2 ** 21]) visit({}, [1, 2, 3, 4, 5, large]);
});

Deno.test({
  name: "orrery/bullmq keeps the order of priorities",
  ignore: !isInstalled("redis-server"),
  async fn(test) {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const { url } = await workspace.start();
    const ours = { library: layer, connection: { url } };
    const real = { library: bullmq5 as never, connection: { host: "127.0.0.1", port: redis.port } };
    await compareOn(test, [ours, real], SCENARIOS);

    await test.step("processes that begin at once agree, and then ask no more", async () => {
      await using scene = new Scene(ours);
      const arrived = Promise.withResolvers<void>();
      const paths: string[] = [];
      let writers = 0;
      // None stores its levels before all have read that there are none.
      const proxy = () =>
        proxyOf(url, (path) => {
          paths.push(path);
          if (path.includes("bullmq-priorities")) return;
          if (++writers === 3) arrived.resolve();
          return arrived.promise;
        });
      await using a = proxy(), b = proxy(), c = proxy();
      const queues = [a, b, c].map((one) => scene.queueWith(behind(one)));
      const priorities = [2_097_151, 100, 10];
      await Promise.all(queues.map((queue, at) => add(queue, priorities[at]!)));
      paths.length = 0;
      for (const [at, queue] of queues.entries()) await add(queue, priorities[at]!);
      assert.equal(paths.length, 3);
      assert.deepEqual(await orderOf(scene, 6), [10, 10, 100, 100, 2_097_151, 2_097_151]);
    });
    await test.step("a priority without a level is refused, and nothing is added", async () => {
      await using scene = new Scene(ours);
      const nine = [1, 2, 3, 4, 5, 6, 7, 8, 9];
      await assert.rejects(addAll(scene.queue, [...nine, 10]), REFUSAL);
      await addAll(scene.queue, nine);
      await assert.rejects(add(scene.queue, 10), REFUSAL);
      await add(scene.queue, 9);
      assert.equal(await scene.queue.count(), 10);
    });
    await test.step("the variable lists the levels, and merges what is between them", async () => {
      using _ = withVariable(VARIABLE, "10, 20,30");
      await using scene = new Scene(ours);
      assert.deepEqual(await oneByOne(99, 30, 20, 11, 10, 1)(scene), [10, 1, 20, 11, 99, 30]);
      using _wrong = withVariable(VARIABLE, "20,10");
      assert.throws(() => scene.queueWith({}), /is "20,10"/);
    });
  },
});
