/** A list takes several requests, and the queue changes between them. */
import assert from "node:assert/strict";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { Workspace } from "../../support/workspace.ts";
import { HOUR_MS, Scene, until } from "./scene.ts";

const WANTED = "wanted";

/** Adds a parent whose child is in another queue, and returns the name of that queue. */
async function addParent(scene: Scene, name: string, opts = {}): Promise<string> {
  const flows = new layer.FlowProducer({ connection: scene.side.connection });
  const child = { name: "child", queueName: `${scene.name} children` };
  await flows.add({ name, queueName: scene.name, opts, children: [child] });
  await flows.close();
  return child.queueName;
}

/** Each adds the wanted job, and returns the function that makes the change. */
const CHANGES: Record<string, (scene: Scene) => Promise<() => Promise<unknown>>> = {
  async "a delayed parent's last child ends"(scene) {
    const children = await addParent(scene, WANTED, { delay: HOUR_MS });
    const [job] = await scene.queue.getWaitingChildren();
    return () => (scene.worker(() => 1, {}, children), until(() => job!.isDelayed()));
  },
  async "it is promoted"({ queue }) {
    const job = await queue.add(WANTED, {}, { delay: HOUR_MS });
    return () => job.promote();
  },
  async "it starts"(scene) {
    const job = await scene.queue.add(WANTED, {});
    const { passed } = scene.gate();
    return () => (scene.worker(() => passed), until(() => job.isActive()));
  },
  async "it completes"(scene) {
    const job = await scene.queue.add(WANTED, {});
    const { passed, open } = scene.gate();
    scene.worker(() => passed);
    await until(() => job.isActive());
    return () => (open(), until(() => job.isCompleted()));
  },
  async "a job with a priority is added"({ queue }) {
    await queue.add(WANTED, {});
    return () => queue.add("other", {}, { priority: 1 });
  },
  async "a parent is added"(scene) {
    await scene.queue.add(WANTED, {}, { delay: HOUR_MS });
    return () => addParent(scene, "other");
  },
};

Deno.test("a list has a job once, whatever changes during the call", async (test) => {
  await using workspace = await Workspace.create();
  const side = { library: layer, connection: { url: (await workspace.start()).url } };
  for (const [title, prepare] of Object.entries(CHANGES)) {
    await test.step(title, async () => {
      // The change comes after the first count of the call, then after the second, and so on.
      for (let changesAfter = 1, counts = 1; changesAfter <= counts; changesAfter++) {
        await using scene = new Scene(side);
        const change = await prepare(scene);
        const reader = scene.queueWith({});
        const { client } = reader.link;
        const count = client.counts;
        counts = 0;
        client.counts = async (filter) => {
          const answer = await count.call(client, filter);
          if (++counts === changesAfter) await change();
          return answer;
        };
        const jobs = await reader.getJobs().finally(() => client.counts = count);
        assert.ok(counts > 0);
        const found = jobs.filter(({ name }) => name === WANTED);
        assert.equal(found.length, 1, `the change came after count ${changesAfter}`);
      }
    });
  }
});
