/** A refused job that gets through on one node is progress for the refused jobs of all nodes (job.PP2). */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";

const LIMIT = 3;

Deno.test("a job outlasts maxPostponements while the jobs of another node get through", {
  ignore: !await hasRedis(),
}, async () => {
  await using rig = await ClusterRig.start(["a", "b"]);
  await rig.untilBalanced();
  const [last] = await rig.idsOf(rig.nodes[0]!, { prefix: "last", count: 1 });
  const others = await rig.idsOf(rig.nodes[1]!, { prefix: "other", count: 2 * LIMIT });
  const { client, process: { url } } = rig.nodes[0]!;
  const job = { name: "mail", queue: "mail", concurrencyKey: "acme" };
  const refused = new Set<string>();
  const mail = defineJob({
    name: "mail",
    queue: "mail",
    async run(ctx) {
      if (ctx.jobId === last) {
        // Before each of its refusals, another job is refused once and then gets through.
        const id = others.shift();
        if (id === undefined) return;
        await client.complete([await client.submit({ ...job, id })]);
      } else if (refused.has(ctx.jobId)) return;
      refused.add(ctx.jobId);
      ctx.postpone("1s", { pause: "key" });
    },
  });
  const worker = createWorker({ url, handlers: [mail] });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => worker.stop());
  await worker.start();
  await client.submit({ ...job, id: last, maxPostponements: LIMIT });
  assert.equal((await client.finish(last!)).error, null);
  assert.equal(refused.size, 2 * LIMIT + 1);
});
