/** Which status a job has after a retry. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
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

/** Fails in the attempts up to `last`, and says so in the status. */
async function ship(ctx: HandlerContext, last = 1): Promise<void> {
  try {
    await ctx.step("ship", () => {
      if (ctx.attempt <= last) throw new Error("down");
    });
  } catch (error) {
    await ctx.status("error");
    throw error;
  }
}

const decline = (ctx: HandlerContext) =>
  ctx.step("pay", () => Promise.reject(new Error("declined"))).catch(() => {});

const postponed = new Set<string>();

const ENDS: Record<string, readonly [status: unknown, main: Run]> = {
  "had none before its catch": [null, (ctx) => ship(ctx)],
  "fails twice after a step": [null, async (ctx) => {
    await ctx.step("charge", () => {});
    await ship(ctx, 2);
  }],
  "sets it only in its first attempt": ["kept", async (ctx) => {
    if (ctx.attempt === 1) await ctx.status("kept");
    await ctx.step("ship", () => assert.ok(ctx.attempt > 1));
  }],
  "sets it only in its first attempt, before a catch": ["kept", async (ctx) => {
    if (ctx.attempt === 1) await ctx.status("kept");
    await ship(ctx, 2);
  }],
  "has no steps": ["kept", async (ctx) => {
    if (ctx.attempt > 1) return;
    await ctx.status("kept");
    throw new Error("once");
  }],
  "has handled an earlier error": ["kept", async (ctx) => {
    await decline(ctx);
    await ctx.status("kept");
    await ctx.step("invoice", () => {});
    await ship(ctx);
  }],
  "has continued as new": ["kept", async (ctx, payload) => {
    if (payload !== null) return await ship(ctx, 2);
    await decline(ctx);
    await ctx.status("kept");
    return ctx.continueAsNew(1);
  }],
  "was only postponed": ["kept", async (ctx) => {
    await decline(ctx);
    if (postponed.has(ctx.jobId)) return;
    postponed.add(ctx.jobId);
    await ctx.status("kept");
    ctx.postpone("1s");
  }],
};

for (const [title, [status, main]] of Object.entries(ENDS)) {
  Deno.test(`a job ends with the status of a run without failures if it ${title}`, async () => {
    assert.equal(await statusAfter(main), status);
  });
}
