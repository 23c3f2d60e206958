/** The progress that an attempt reports just before its end. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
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

Deno.test("a job keeps the progress that it reports while it is cancelled or times out", async () => {
  const run = (ctx: HandlerContext) =>
    new Promise((_, reject) =>
      ctx.signal.addEventListener("abort", () => {
        ctx.progress(70);
        reject(ctx.signal.reason);
      })
    );
  const { client, pass } = createTestNode({ handlers: [{ name: "main", run }], patienceMs: 1 });
  const options = { timeout: "1m", retry: { attempts: 1 } };
  const [late, cancelled] = await Promise.all(
    [1, 2].map(() => client.submit("main", null, options)),
  );
  await pass("1s");
  await cancelled!.cancel();
  const ends = [await cancelled!.ended(), await late!.ended()];
  assert.deepEqual(ends.map(({ state, progress }) => `${state} ${progress}`), [
    "cancelled 70",
    "failed 70",
  ]);
});

Deno.test("a workflow keeps the progress from before its last wait", async () => {
  const { job } = await start({
    async main(ctx) {
      await ctx.step("export", () => ctx.progress(100));
      await ctx.sleep("1h");
    },
  });
  assert.equal((await job.ended()).progress, 100);
});
