/** A list takes several requests, and jobs move on between them. */
import assert from "node:assert/strict";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { Workspace } from "../../support/workspace.ts";
import { HOUR_MS, Scene, until } from "./scene.ts";

/** Each adds a job, and returns the function that moves it on. */
const MOVES: Record<string, (scene: Scene) => Promise<() => Promise<unknown>>> = {
  async "from delayed to waiting"({ queue }) {
    const job = await queue.add("a", {}, { delay: HOUR_MS });
    return () => job.promote();
  },
  async "from waiting to active"(scene) {
    const job = await scene.queue.add("a", {});
    return () => {
      const { passed } = scene.gate();
      scene.worker(() => passed);
      return until(() => job.isActive());
    };
  },
  async "from active to completed"(scene) {
    const job = await scene.queue.add("a", {});
    const { passed, open } = scene.gate();
    scene.worker(() => passed);
    await until(() => job.isActive());
    return () => (open(), until(() => job.isCompleted()));
  },
};

Deno.test("a list of several types has a job that moves on during the call", async (test) => {
  await using workspace = await Workspace.create();
  const side = { library: layer, connection: { url: (await workspace.start()).url } };
  for (const [title, prepare] of Object.entries(MOVES)) {
    await test.step(title, async () => {
      // The job moves after the first count of the call, then after the second, and so on.
      for (let movesAfter = 1, counts = 1; movesAfter <= counts; movesAfter++) {
        await using scene = new Scene(side);
        const move = await prepare(scene);
        const reader = scene.queueWith({});
        const { client } = reader.link;
        const count = client.counts.bind(client);
        counts = 0;
        client.counts = async (filter) => {
          const answer = await count(filter);
          if (++counts === movesAfter) await move();
          return answer;
        };
        assert.equal((await reader.getJobs()).length, 1, `it moved after count ${movesAfter}`);
        assert.ok(counts > 0);
      }
    });
  }
});
