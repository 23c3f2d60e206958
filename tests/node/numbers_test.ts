/** Long integers, `NaN` and the infinities in a sandbox and in a remote worker, with no settings. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { Workspace } from "../support/workspace.ts";

const ID = 1970670598291982290n;
const HANDLER = `export default {
  name: "folder",
  async run(ctx, { id, bytes }) {
    const kept = await ctx.step("measure", () => [id, bytes / 2, NaN, Infinity]);
    return [kept, await ctx.call("remote", { id, bytes }, { queue: "far" })];
  },
};`;

Deno.test("a sandbox and a remote worker pass numbers on with their values", async () => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("folder", HANDLER);
  const { url } = await workspace.start();
  const options = { url, queues: ["far"], handlers: [] };
  assert.throws(() => createWorker({ ...options, bigint: false }), /only for `fallback`/);
  const worker = createWorker({ ...options, fallback: (_ctx, payload) => [payload, NaN] });
  await worker.start();
  try {
    const client = createClient({ url });
    const payload = { id: ID, bytes: 2 ** 60 };
    const job = client.job((await client.submit("folder", payload)).id);
    assert.deepEqual(await job.result(), [[ID, 2 ** 59, NaN, Infinity], [payload, NaN]]);
  } finally {
    await worker.stop();
  }
});
