/** A processor sees numbers as in BullMQ, which uses plain `JSON.parse` and `JSON.stringify`. */
import assert from "node:assert/strict";
import * as library from "../../../sdk/typescript/bullmq.ts";
import { createClient } from "../../../sdk/typescript/client.ts";
import { Workspace } from "../../support/workspace.ts";
import { Scene } from "./scene.ts";

Deno.test("a processor gets a long integer rounded, and its NaN becomes null", async () => {
  await using workspace = await Workspace.create();
  const connection = { url: (await workspace.start()).url };
  await using scene = new Scene({ library, connection });
  const id = (await scene.queue.add("sync", {})).id!;
  const client = createClient(connection);
  const job = client.job((await client.jobs({ name: "sync" })).jobs[0]!.id);
  await job.update({ payload: { id: 1970670598291982290n } });
  scene.worker((job) => [JSON.stringify(job.data), NaN]);
  assert.deepEqual(await job.result(), ['{"id":1970670598291982300}', null]);
  assert.deepEqual((await scene.queue.getJob(id))?.data, { id: 1970670598291982300 });
});
