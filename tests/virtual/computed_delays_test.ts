import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

const parent = defineJob({
  name: "parent",
  async run(ctx, delay: number) {
    await ctx.step("book", () => 1, { undo: { name: "noop", delay } });
    await ctx.sleep(delay);
    await ctx.call("noop", null, { delay });
    await ctx.callEach("echo", [1], { delay });
    await ctx.submit("noop", null, { delay });
  },
});

Deno.test("a computed delay is rounded, and a past one means now, wherever it is given", async () => {
  const { client } = createTestNode({ handlers: [parent] });
  for (const [delay, ms] of [[-500, 0], [10.5, 11]] as const) {
    const submitted = await client.submit("parent", delay, { delay });
    const { runAt, createdAt } = await submitted.get();
    assert.equal(Date.parse(runAt) - Date.parse(createdAt), ms);
    await submitted.result();

    const job = { name: "noop", delay };
    await client.submitMany([{ ...job, id: `many${ms}` }]);
    await client.job(`many${ms}`).result();
    await (await client.submit("noop", null, { delay: "1d" })).update({ delay });
    const flow = { jobs: [{ job }], callback: job };
    await client.flows.submit(flow);
    await client.schedules.put("daily", { every: "1d", flow });

    const query = (_text: string, values: (string | null)[]) => {
      assert.equal(values[3], `{"delay":${ms}}`);
      return Promise.resolve("id");
    };
    await client.submitIn({ query }, "noop", null, { delay });
  }
  for (const delay of [NaN, -Infinity, Date.now()]) {
    await assert.rejects(client.submit("noop", null, { delay }), /delay/);
  }
});
