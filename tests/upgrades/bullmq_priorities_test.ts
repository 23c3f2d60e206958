/** Jobs and schedulers that `orrery/bullmq` of 0.10.0 has stored, whose level is their priority, or the last. */
import assert from "node:assert/strict";
import * as layer from "../../sdk/typescript/bullmq.ts";
import { behind, proxyOf } from "../sdk/bullmq/proxy.ts";
import { HOUR_MS, Scene } from "../sdk/bullmq/scene.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

async function add(queue: layer.Queue, who: string, ...priorities: number[]): Promise<void> {
  for (const priority of priorities) await queue.add("a", `${who} ${priority}`, { priority });
}

async function assertOrder(scene: Scene, expected: string): Promise<void> {
  const order: unknown[] = [];
  await scene.run(expected.split(", ").length, ({ data }) => void order.push(data));
  assert.equal(order.join(", "), expected);
}

const CASES: Record<string, (old: layer.Queue, scene: Scene) => Promise<void>> = {
  async "a large priority overtakes none of its small ones"(old, scene) {
    await add(old, "old", 9, 7, 8, 0);
    await add(scene.queue, "new", 100, 7);
    await assertOrder(scene, "old 0, old 7, new 7, old 8, old 9, new 100");
  },

  async "its large priorities get their order"(old, scene) {
    await add(old, "old", 30, 10, 20, 10);
    await add(scene.queue, "new", 20, 10);
    await assertOrder(scene, "old 10, old 10, new 10, old 20, new 20, old 30");
  },

  async "it may have added them after the queue got its first level"(old, scene) {
    await add(scene.queue, "new", 1);
    await add(old, "old", 8);
    await add(scene.queue, "new", 100);
    await assertOrder(scene, "new 1, old 8, new 100");
  },

  async "delayed jobs and schedulers keep their times"(old, scene) {
    const delayed = await old.add("a", "delayed 8", { priority: 8, delay: HOUR_MS });
    const repeat = { every: HOUR_MS, startDate: Date.now() + HOUR_MS, limit: 5 };
    await old.upsertJobScheduler("s", repeat, { data: "scheduled 7", opts: { priority: 7 } });
    const before = await old.getJobSchedulers();
    await add(scene.queue, "new", 100);
    assert.deepEqual(await scene.queue.getJobSchedulers(), before);
    assert.equal(await delayed.getState(), "delayed");
    // A promotion would give the run its level anew, and a trigger doesn't.
    const { client } = scene.queue.link;
    await client.schedules.trigger((await scene.queue.link.schedules())[0]!.id);
    await delayed.promote();
    await assertOrder(scene, "scheduled 7, delayed 8, new 100");
  },

  async "another process goes on if the first breaks off"(old, scene) {
    await old.add("a", "old 7", { priority: 7, jobId: "seven" });
    const { url } = scene.side.connection as { url: string };
    const refusal = () => new Response(null, { status: 400 });
    await using proxy = proxyOf(url, (path) => path.endsWith("seven") ? refusal() : undefined);
    await assert.rejects(add(scene.queueWith(behind(proxy)), "refused", 100), { status: 400 });
    await add(scene.queue, "new", 100);
    await assertOrder(scene, "old 7, new 100");
  },

  async "a priority that doesn't fit beside them is refused"(old, scene) {
    await add(old, "old", 1, 2, 3, 4, 5, 6, 7, 8, 9);
    await assert.rejects(add(scene.queue, "new", 100), { code: "priority" });
    assert.equal(await scene.queue.count(), 9);
  },
};

Deno.test("orrery/bullmq keeps the order of priorities beside jobs from its release 0.10.0", {
  ignore: !await hasRelease("0.10.0"),
}, async (test) => {
  const previous = await folderOfRelease("0.10.0");
  const { Queue }: typeof layer = await import(`${previous}sdk/typescript/bullmq.ts`);
  for (const source of [previous, undefined]) {
    await using workspace = await Workspace.create();
    const connection = { url: (await workspace.start({ source })).url };
    for (const [name, run] of Object.entries(CASES)) {
      await test.step(`${name}, on ${source ? "its" : "today's"} node`, async () => {
        await using scene = new Scene({ library: layer, connection });
        const old = new Queue(scene.name, { connection });
        await run(old, scene).finally(() => old.close());
      });
    }
  }
});
