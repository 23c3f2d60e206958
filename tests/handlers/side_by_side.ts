/** Test: a step fails beside one that runs until a signal comes, and before one in a branch that nobody awaits. */
import type { JobDefinition } from "../../mod.ts";

const sideBySide: JobDefinition = {
  name: "side-by-side",
  retry: { attempts: 2, base: 1 },
  async run(ctx) {
    await ctx.status({ tenant: ctx.concurrencyKey });
    const go = ctx.waitFor("go");
    const slow = ctx.step("slow", async () => (await go, ctx.attempt));
    void (async () => {
      await slow;
      await ctx.step("after", () => {});
    })();
    await ctx.step("flaky", () => {
      if (ctx.attempt === 1) throw new Error("503");
    });
    return await slow;
  },
};

export default sideBySide;
