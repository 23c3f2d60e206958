/** A job that a `failed` listener removes isn't retried. BullMQ 5 races here, so it is no reference. */
import assert from "node:assert/strict";
import * as library from "../../../sdk/typescript/bullmq.ts";
import { Workspace } from "../../support/workspace.ts";
import { fail, HOUR_MS, Scene, until } from "./scene.ts";

Deno.test("a failed listener removes a job whose retry is due at once", async () => {
  await using workspace = await Workspace.create();
  const connection = { url: (await workspace.start()).url };
  for (const concurrency of [1, 5]) {
    await using scene = new Scene({ library, connection });
    const { queue } = scene;
    const ran: number[] = [];
    const removals: Promise<unknown>[] = [];
    scene.worker((job) => (ran.push(job.data), fail("revoked")), { concurrency }).on(
      "failed",
      (job) => removals.push(job!.data % 2 ? queue.remove(job!.id!) : job!.remove()),
    );
    const all = [...Array(10).keys()];
    for (const data of all) {
      const { id } = await queue.add("sync", data, { attempts: 3 });
      await until(async () => await queue.getJob(id!) === undefined);
    }
    await Promise.all(removals);
    assert.deepEqual(ran, all);
  }
});

Deno.test("a failed listener removes a parent with its children, or nothing while one runs", async (test) => {
  await using workspace = await Workspace.create();
  const connection = { url: (await workspace.start()).url };
  for (const isRunning of [false, true]) {
    await test.step(isRunning ? "a child runs" : "no child runs", async () => {
      await using scene = new Scene({ library, connection });
      const below = scene.queueWith({}, `${scene.name} below`);
      const child = (name: string) => ({
        name,
        queueName: below.name,
        opts: { continueParentOnFailure: true },
      });
      const { job } = await new library.FlowProducer({ connection }).add({
        name: "parent",
        queueName: scene.name,
        opts: { attempts: 2, backoff: HOUR_MS, removeOnFail: true },
        children: [child("fails"), ...(isRunning ? [child("runs")] : [])],
      });
      const { passed } = scene.gate();
      scene.worker(
        ({ name }) => name === "runs" ? passed : fail("no"),
        { concurrency: 2 },
        below.name,
      );
      await until(async () =>
        await below.getFailedCount() === 1 && await below.getActiveCount() === Number(isRunning)
      );
      const removed = await new Promise((resolve) =>
        scene.worker(() => fail("no")).on("failed", () => resolve(scene.queue.remove(job.id!)))
      );
      assert.deepEqual(
        [removed, await job.getState(), (await below.getJobs()).length],
        isRunning ? [0, "delayed", 2] : [1, "unknown", 0],
      );
    });
  }
});
