/** What a rerun does with a signal that came after its wait had lost a race or timed out. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";

type Work = (ctx: HandlerContext, after: (ms: number) => Promise<void>) => Promise<unknown>;

const WORKS: Record<string, Work> = {
  "a step": (ctx, after) => ctx.step("tax", () => after(100).then(() => "taxed")),
  "a child": (ctx) => ctx.call("tax"),
  "a step and a sleep": (ctx) =>
    ctx.step("tax", () => "taxed").then((tax) => ctx.sleep("5s").then(() => tax)),
  "a step and a time-out": (ctx) =>
    ctx.step("tax", () => "taxed").then((tax) =>
      ctx.waitFor("ok", { timeout: "5s" }).then(() => tax)
    ),
};

/** A completed job that got the signal `stop` after a minute. */
async function stoppedLate(run: Work) {
  const { start, pass } = rerunNode({}, ({ after }) => ({
    main: (ctx) => run(ctx, after),
    tax: (ctx) => ctx.sleep("5s").then(() => "taxed"),
  }));
  const job = await start();
  await pass("1m");
  await job.signal("stop", "stopped");
  await job.result();
  return async () => {
    const { warnings = [] } = await job.retry({ fromStep: "tax" });
    await pass("2h");
    return { result: (await job.get()).result, warnings: warnings.join("\n") };
  };
}

for (const [title, work] of Object.entries(WORKS)) {
  Deno.test(`a signal that came too late for its race with ${title} loses it again`, async () => {
    for (const timeout of [undefined, "30m"]) {
      const rerun = await stoppedLate(async (ctx, after) => {
        const stop = timeout ? ctx.waitFor("stop", { timeout }) : ctx.waitFor("stop");
        const winner = await Promise.race([work(ctx, after), stop]);
        await ctx.sleep("1h");
        return winner;
      });
      for (const _ of [1, 2]) assert.deepEqual(await rerun(), { result: "taxed", warnings: "" });
    }
  });

  Deno.test(`a wait that has lost against ${title} doesn't take a later wait's signal`, async () => {
    const rerun = await stoppedLate(async (ctx, after) => [
      await Promise.race([work(ctx, after), ctx.waitFor("stop")]),
      await ctx.waitFor("stop", { name: "later" }),
    ]);
    assert.deepEqual(await rerun(), { result: ["taxed", "stopped"], warnings: "" });
  });
}

Deno.test("a wait that had lost its race gets the late signal if the mended run needs it", async () => {
  let tax = 0;
  const rerun = await stoppedLate(async (ctx) => {
    const stop = ctx.waitFor("stop");
    if (await Promise.race([ctx.step("tax", () => tax++), stop]) === 1) return await stop;
    await ctx.sleep("1h");
  });
  assert.equal((await rerun()).result, "stopped");
});

Deno.test("a rerun warns of an unread signal that is in time for a wait which begins again", async () => {
  const rerun = await stoppedLate(async (ctx) => {
    await ctx.step("tax", () => 19);
    const winner = await Promise.race([ctx.sleep("5s"), ctx.waitFor("stop")]);
    await ctx.sleep("1h", { name: "rest" });
    return winner;
  });
  const { result, warnings } = await rerun();
  assert.equal(result, "stopped");
  assert.match(warnings, /came too late.*now in time: "stop"/);
});
