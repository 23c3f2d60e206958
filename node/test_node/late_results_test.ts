import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

for (const [dropLateResults, expected] of [[true, "whole"], [false, "half"]] as const) {
  Deno.test(`a test node with dropLateResults: ${dropLateResults} gives the ${expected} answer`, async () => {
    const answer = defineJob({
      name: "answer",
      timeout: "1s",
      run: (ctx) =>
        ctx.step("write", async () => {
          await ctx.emit("a word");
          if (ctx.attempt > 1) return "whole";
          await new Promise((resolve) => ctx.signal.addEventListener("abort", resolve));
          return "half";
        }),
    });
    const { client } = createTestNode({ handlers: [answer], dropLateResults });
    assert.equal(await (await client.submit(answer)).result(), expected);
  });
}
