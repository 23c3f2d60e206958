/** Emits its payload's items in one step. */
import type { HandlerContext } from "../../mod.ts";

export default {
  name: "teller",
  isolation: "inline",
  async run(ctx: HandlerContext, values: readonly string[]) {
    await ctx.step("tell", async () => {
      for (const value of values) await ctx.emit(value);
    });
  },
};
