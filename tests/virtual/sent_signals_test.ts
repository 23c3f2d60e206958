/** Signals that the TypeScript client sends to the job of a unique key, also from handlers, on virtual time. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { type Run, start } from "../support/workflow_node.ts";

const to = (body: unknown, key = "k") => ({ unique: { key }, signal: { name: "add", body } });

/** A node whose handler `cart` notes each body that it gets, and ends after one. */
async function startWithCart(main: Run) {
  const got: unknown[] = [];
  const cart = async (ctx: HandlerContext) => {
    const body = await ctx.waitFor("add");
    await ctx.step("note", () => void got.push(body));
  };
  return { got, ...await start({ main, cart }) };
}

Deno.test("a handler is told to send its signal with a client in a step", async () => {
  const { signal } = to(1);
  const submit = (options: object): Run => (ctx) => ctx.submit("cart", null, options);
  const cases: Run[] = [
    submit(to(1)),
    submit({ signal }),
    (ctx) => void ctx.submit("cart", null, to(1) as object),
    (ctx) => ctx.step("send", () => ctx.submit("cart", null, to(1) as object)),
    (ctx) => ctx.call("cart", null, to(1) as object),
    (ctx) => ctx.callEach("cart", [1], { signal } as object),
    (ctx) => ctx.step("book", () => 1, { undo: { name: "cart", ...to(1) } }),
  ];
  for (const main of cases) {
    const { got, job } = await startWithCart(main);
    const { state, error } = await job.get();
    assert.deepEqual([state, got], ["failed", []], `${main}`);
    assert.match(error!.message, /signal: .*a client inside a step.*step's idempotency key/);
  }
});

Deno.test("a step's signal is sent once through its retries, and before those that follow its job", async () => {
  let tries = 0;
  const { got, node, job } = await startWithCart(async (ctx) => {
    await ctx.sleep("1m");
    await ctx.step("send", async () => {
      const { idempotencyKey } = ctx.currentStep();
      await node.client.submit("cart", null, { ...to("add"), idempotencyKey });
      if (++tries < 2) throw new Error("no");
    });
  });
  await job.result();
  await node.client.submit("cart", null, to("checkout"));
  await node.pass("1m");
  assert.deepEqual([tries, got], [2, ["add", "checkout"]]);
});

Deno.test("a client's signals keep the order of calls that aren't awaited, also beside a list", async () => {
  const { got, node } = await startWithCart(() => {});
  const { client } = node;
  const one = (number: number) => client.submit("cart", null, to(number));
  const list = [3, 4, 5].map((number) => ({ name: "cart", ...to(number) }));
  const [first, second] = await Promise.all([one(1), one(2), client.submitMany(list)]);
  assert.deepEqual([first.deduplicated, second.deduplicated], [null, "kept"]);
  await node.pass("1m");
  assert.deepEqual(got, [1, 2, 3, 4, 5]);
});

Deno.test("the handle of a signal refuses to wait, and that of its job doesn't", async () => {
  const { node } = await startWithCart(() => null);
  const { client } = node;
  const outcomes = await client.submitMany([1, 2].map((body) => ({ name: "cart", ...to(body) })));
  const listed = outcomes.map((one) => one.kind === "accepted" ? one.job : assert.fail());
  for (const handle of [...listed, await client.submit("cart", null, to(3))]) {
    await assert.rejects(handle.result(), /a signal has no result.*client\.job\(id\)/);
    await assert.rejects(handle.ended(), /a signal has no result/);
    await node.pass("1s");
    assert.equal((await client.job(handle.id).ended()).state, "completed");
  }
});

for (const how of ["outside", "in a list", "in a step", "with a key", "after the last wait"]) {
  Deno.test(`the log tells whether a replay repeats a client's signal: ${how}`, async () => {
    const { got, node, log } = await startWithCart(async (ctx) => {
      await ctx.sleep("1m");
      const send = (more = {}) => node.client.submit("cart", null, { ...to(1), ...more });
      if (how === "outside") await send();
      if (how === "in a list") await node.client.submitMany([{ name: "cart", ...to(1) }]);
      if (how === "in a step") await ctx.step("send", async () => void await send());
      if (how === "with a key") await send({ idempotencyKey: "a" });
      await ctx.sleep("1m");
      if (how === "after the last wait") await send();
    });
    await node.pass("10m");
    const isRepeated = how === "outside" || how === "in a list";
    assert.equal(got.length, isRepeated ? 2 : 1);
    assert.equal(/a client's signal is sent again/.test(`${await log()}`), isRepeated);
  });
}
