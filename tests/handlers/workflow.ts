/** Test: uses every kind of wait, also beside a running step. */
import type { JobDefinition } from "../../mod.ts";

const workflow: JobDefinition<{ readonly items: number }> = {
  name: "workflow",
  async run(ctx, { items }) {
    ctx.log("begun");
    const declined = await ctx.step("charge", () => Promise.reject(new Error(`try ${ctx.fence}`)))
      .catch(({ message }) => message);
    const napped = ctx.sleep("20ms");
    // It ends only if the sleep does while it runs.
    await ctx.step("beside", () => napped);
    await Promise.race([ctx.waitFor("approval"), ctx.call("echo")]);
    await ctx.checkpoint(declined);
    const approval = await ctx.waitFor("approval", { timeout: "1h" });
    ctx.log("approved");
    const numbers = Array.from({ length: items }, (_, item) => item);
    let sum = 0;
    for await (const child of await ctx.callEach<number>("echo", numbers, { concurrency: 30 })) {
      if (child.state === "completed") sum += child.result;
    }
    const failure = await ctx.call("fail", null, { retry: { attempts: 1 } }).catch(() => "thrown");
    return { declined, approval, sum, failure };
  },
};

export default workflow;
