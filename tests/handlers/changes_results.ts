/** Test: changes in place whatever its steps and waits give it. Its history is long enough for a worker to keep. */
import type { JobDefinition } from "../../mod.ts";

const changesResults: JobDefinition<number> = {
  name: "changes-results",
  isolation: "inline",
  async run(ctx, rounds) {
    const seen = [];
    for (let key = 0; key < rounds; key++) {
      const loaded = await ctx.step("load", () => ({ list: [key], text: "x".repeat(5_000) }), {
        key,
      });
      const declined = Object.assign(new Error("no", { cause: new Error("why") }), { status: 400 });
      const error = await ctx.step("charge", () => Promise.reject(declined), { key })
        .catch((error) => error);
      const echoed = await ctx.call<number[]>("echo", [key], { key });
      for (const list of [loaded.list, echoed]) list.push(-1);
      seen.push([loaded.list, echoed, ++error.status, error.cause.message += "?"]);
    }
    await ctx.sleep("10ms");
    return seen;
  },
};

export default changesResults;
