/** A job that a `failed` listener removes isn't retried. BullMQ 5 races here, so it is no reference. */
import assert from "node:assert/strict";
import * as library from "../../../sdk/typescript/bullmq.ts";
import { Workspace } from "../../support/workspace.ts";
import { fail, Scene, until } from "./scene.ts";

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
