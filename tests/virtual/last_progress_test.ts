/** The progress that an attempt reports just before its end. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { fatal, start } from "../support/workflow_node.ts";

const ENDS: Record<string, (ctx: HandlerContext) => unknown> = {
  completed() {},
  failed: () => Promise.reject(fatal("declined")),
  retrying: (ctx) => Promise.reject(Object.assign(new Error(ctx.jobId), { retryAfter: "1h" })),
  scheduled: (ctx) => ctx.sleep("1h"),
};

Deno.test("a job keeps the last progress of its attempt, however that ends", async () => {
  for (const [state, end] of Object.entries(ENDS)) {
    const { job } = await start({
      async main(ctx) {
        for (const percent of [80, 96]) await ctx.progress(percent);
        return await end(ctx);
      },
    });
    const found = await job.get();
    assert.deepEqual([found.state, found.progress], [state, 96]);
  }
});

Deno.test("the event of a job's end has its last progress", async () => {
  const { job } = await start({
    async main(ctx) {
      await ctx.sleep("1h");
      await ctx.progress(100);
    },
  });
  const last = (await Array.fromAsync(job.events())).at(-1);
  assert.deepEqual([last?.state, last?.progress], ["completed", 100]);
});
