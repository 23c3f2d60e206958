/** Which status a job has after a retry. */
import assert from "node:assert/strict";
import { rerunNode } from "../support/rerun_node.ts";
import type { Run } from "../support/workflow_node.ts";

async function statusAfter(main: Run): Promise<unknown> {
  const job = await rerunNode({}, () => ({ main })).start();
  await job.result();
  return (await job.get()).status;
}

Deno.test("a step that resumes from its cursor keeps its status", async () => {
  const status = await statusAfter(async (ctx) => {
    await ctx.status("starting");
    await ctx.step("prepare", () => {});
    await ctx.step("import", async () => {
      if (ctx.currentStep().cursor) return;
      await ctx.status("imported");
      await ctx.currentStep().saveCursor(1);
      throw new Error("once");
    });
  });
  assert.equal(status, "imported");
});
