/** Test: after each signal `go`, it takes as many signals `add` as that says. It ends at 0. */
import type { JobDefinition } from "../../mod.ts";

const mailbox: JobDefinition = {
  name: "mailbox",
  isolation: "inline",
  async run(ctx) {
    const got = [];
    for (let count; (count = await ctx.waitFor("go") as number) > 0;) {
      while (count-- > 0) got.push(parseInt(await ctx.waitFor("add") as string));
    }
    return got;
  },
};

export default mailbox;
