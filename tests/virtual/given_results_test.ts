/** A wrong result that was given by hand undoes nothing, and can be corrected. */
import assert from "node:assert/strict";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { fatal } from "../support/workflow_node.ts";

type Rest = (ctx: HandlerContext, receipt: { id?: string }) => unknown;

/** `order` books, calls `charge`, which is held, and does `rest` with its result, or that of a faster `rival`. */
async function shop(rest: Rest, rival?: (ctx: HandlerContext) => Promise<unknown>) {
  const done: unknown[] = [];
  const node = createTestNode({
    handlers: [
      {
        name: "charge",
        retry: { attempts: 1, exhausted: "hold" },
        run: () => Promise.reject(new Error(`no answer ${done.push("charge")}`)),
      },
      { name: "cash", run: (ctx: HandlerContext) => ctx.sleep("150m").then(() => ({ id: "c-1" })) },
      { name: "void", run: () => void done.push("void") },
      { name: "refund", run: (_: HandlerContext, receipt: unknown) => void done.push(receipt) },
      {
        name: "order",
        retry: { attempts: 2, notOn: ["RangeError"] },
        async run(ctx: HandlerContext) {
          await ctx.step("book", () => 1, { undo: "void" });
          const call = ctx.call("charge", null, { undo: "refund" });
          return await rest(ctx, await (rival ? Promise.race([call, rival(ctx)]) : call) as never);
        },
      },
    ] as JobDefinition<never>[],
  });
  const { client } = node;
  const order = await client.submit("order", null);
  const pass = () => node.pass("1h");
  await pass();
  const payment = client.job((await client.jobs({ name: "charge" })).jobs[0]!.id);
  return {
    done,
    order,
    payment,
    pass,
    async give(result: unknown) {
      await payment.complete(result as never);
      await pass();
      const { state, heldSince } = await order.get();
      return heldSince ? "held" : state;
    },
  };
}

const READERS: Record<string, Rest> = {
  "in its code": (_, { id }) => id!.toUpperCase(),
  "for good": (_, { id }) => id?.toUpperCase() ?? Promise.reject(fatal("no id")),
  "in a step": (ctx, { id }) => ctx.step("mail", () => id!.toUpperCase()),
  "in a step with retries": (ctx, { id }) =>
    ctx.step("mail", () => id!.toUpperCase(), { retry: { attempts: 2 } }),
};

for (const [where, read] of Object.entries(READERS)) {
  Deno.test(`a job that fails at a given result ${where} is held until that is corrected`, async () => {
    const { done, order, payment, give, pass } = await shop(read);
    assert.equal(await give("r-81"), "held");
    await order.retry();
    await pass();
    assert.equal(await give({ ib: "r-81" }), "held");
    assert.equal(await give({ id: "r-81" }), "completed");
    assert.deepEqual(
      [done, (await order.get()).result, (await payment.get()).result],
      [["charge"], "R-81", { id: "r-81" }],
    );
    await assert.rejects(payment.complete({ id: "r-82" }), /already completed/);
  });
}

Deno.test("the undo of a call runs once, with the corrected result", async () => {
  const { done, give } = await shop(async (ctx, { id }) => {
    await ctx.step("mail", () => id!.toUpperCase());
    throw fatal("sold out");
  });
  await give("r-81");
  assert.equal(await give({ id: "r-81" }), "failed");
  assert.deepEqual(done, ["charge", { id: "r-81" }, "void"]);
});

Deno.test("a job that has gone on with a given result keeps it, and fails as usual", async () => {
  const { payment, give, pass, order } = await shop(async (ctx) => {
    await ctx.sleep("90m");
    throw fatal("sold out");
  });
  await give({ id: "r-81" });
  await assert.rejects(payment.complete({ id: "r-82" }), /already completed/);
  await pass();
  assert.equal((await order.get()).state, "failed");
});

Deno.test("an error that notOn lists fails a job also at a given result", async () => {
  const { give } = await shop(() => Promise.reject(new RangeError("declined")));
  assert.equal(await give({ declined: true }), "failed");
});

Deno.test("a call that has won a race still wins it with the corrected result", async () => {
  const { order, give, pass } = await shop(READERS["in a step"]!, (ctx) => ctx.call("cash", null));
  assert.equal(await give("r-81"), "held");
  await pass();
  assert.equal(await give({ id: "r-81" }), "completed");
  assert.equal((await order.get()).result, "R-81");
});
