/** A refused job that gets through on one node is progress for the refused jobs of all nodes (job.PP2). */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { NODE_NAMES } from "../support/test_length.ts";

const JOBS = 20;

Deno.test("a backlog on three nodes outlasts maxPostponements, at one mail a second", {
  ignore: !await hasRedis(),
}, async () => {
  await using rig = await ClusterRig.start(NODE_NAMES, { config: { defaults: "0.9" } });
  await rig.untilBalanced();
  const sentBySecond = new Map<number, string>();
  const mail = defineJob({
    name: "mail",
    queue: "mail",
    run(ctx) {
      const second = Math.floor(Date.now() / 1_000);
      if (sentBySecond.has(second)) ctx.postpone("1s", { pause: "key" });
      sentBySecond.set(second, ctx.jobId);
    },
  });
  const { client, process: { url } } = rig.nodes[0]!;
  const worker = createWorker({ url, handlers: [mail], concurrency: JOBS, defaults: "0.9" });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => worker.stop());
  await worker.start();
  const ids = Array.from({ length: JOBS }, (_, at) => `mail-${at}`);
  const job = { name: "mail", queue: "mail", concurrencyKey: "acme", maxPostponements: 5 };
  await client.submitAll(ids.map((id) => ({ ...job, id })));
  for (const id of ids) assert.equal((await client.finish(id)).error, null);
  assert.deepEqual([...sentBySecond.values()].sort(), ids.sort());
});
