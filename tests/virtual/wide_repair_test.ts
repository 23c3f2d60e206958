/** A fan-out's repair treats its last failed item like its first, however many have failed. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";
import { fatal } from "../support/workflow_node.ts";

const ITEMS = 10_001;

Deno.test("a repair finds a compensation, or a deleted child, behind 10,000 other failed items", async () => {
  let isDown = true;
  let last = "";
  const fail = () => isDown ? Promise.reject(fatal("it is down")) : Promise.resolve();
  const node = rerunNode({}, ({ step }) => ({
    async main(ctx: HandlerContext) {
      const items = Array.from({ length: ITEMS }, (_, at) => at + 1);
      const { failed } = await ctx.callEach("order", items, { concurrency: 1_000 });
      if (failed > 0) throw fatal("some orders have failed");
    },
    async order(ctx: HandlerContext, item: number) {
      if (item < ITEMS) return await fail();
      last = ctx.jobId;
      await step(ctx, "book");
      await step(ctx, "pay", { work: fail }).catch(async (error) => {
        await step(ctx, "cancel");
        throw error;
      });
    },
  }));
  const job = await node.start(null, { id: "main" });
  await node.pass("1m");
  assert.equal((await job.get()).state, "failed");
  isDown = false;
  for (const line of ["retry main", "retry main --from-step order --only-failed"]) {
    const { out, err } = await node.orrery(line);
    assert.match(out + err, /"cancel", which may be a compensation/);
    assert.ok((out + err).includes(last));
  }

  await node.client.job(last).purge();
  const { out, err } = await node.orrery("retry main --from-step order --only-failed --dry-run");
  assert.match(out + err, /because their child jobs are deleted/);
});
