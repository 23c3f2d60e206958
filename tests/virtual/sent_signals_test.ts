/** Signals that handlers and the TypeScript client send to the job of a unique key, on virtual time. */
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
  const other = (ctx: HandlerContext) => ctx.sleep("1h");
  return { got, ...await start({ main, cart, other }) };
}

Deno.test("a handler's signals are sent when it completes, once and in order", async () => {
  const numbers = Array.from({ length: 40 }, (_, number) => number);
  const { got, node } = await startWithCart(async (ctx) => {
    for (const number of numbers) {
      await ctx.submit("cart", null, {
        ...to(number),
        ...(number % 2 === 0 && { key: `${number}` }),
      });
      if (number % 10 === 0) await ctx.sleep("1m");
    }
  });
  assert.deepEqual(got, []);
  await node.pass("1h");
  assert.deepEqual(got, numbers);
});

Deno.test("the signals of a job that continues as new keep their order, and one that fails sends none", async () => {
  const { got, node } = await startWithCart(async (ctx, round: number | null) => {
    round ??= 0;
    for (const letter of "ab") await ctx.submit("cart", null, to(`${round}${letter}`));
    if (round === 3) throw Object.assign(new Error("no"), { retryable: false });
    return ctx.continueAsNew(round + 1);
  });
  await node.pass("1m");
  assert.deepEqual(got, ["0a", "0b", "1a", "1b", "2a", "2b"]);
});

Deno.test("a rerun sends only the signals that its job hasn't sent before", async () => {
  let products = ["tea", "jam"];
  const { got, node, job } = await startWithCart(async (ctx) => {
    for (const product of await ctx.step("list", () => products)) {
      await ctx.submit("cart", null, to(product));
    }
  });
  products = ["oil", "jam", "tea"];
  await job.retry({ fromStep: "list" });
  await node.pass("1m");
  assert.deepEqual(got, ["tea", "jam", "oil"]);
});

Deno.test("a handler's signal that the key's job can't take is a failed job, which can be retried", async () => {
  const { got, node, log } = await startWithCart(async (ctx) => {
    await ctx.sleep("1m");
    await ctx.submit("cart", null, to(1));
  });
  await node.client.submit("other", null, { unique: { key: "k" } });
  await node.pass("2h");
  const [, id] = /the signal add for cart was not sent: .* retry the job (\S+)/.exec(await log())!;
  assert.deepEqual([(await node.client.job(id!).get()).state, got], ["failed", []]);
  await node.client.job(id!).retry();
  await node.pass("1m");
  assert.deepEqual(got, [1]);
});

Deno.test("a handler's signal is refused where it has no plain meaning", async () => {
  const { signal } = to(1);
  const submit = (options: object): Run => (ctx) => ctx.submit("cart", null, options);
  const undo = { name: "cart", ...to(1) };
  const cases: [Run, RegExp][] = [
    [(ctx) => ctx.call("cart", null, to(1) as object), /always a new job/],
    [(ctx) => ctx.callEach("cart", [1], { signal } as object), /always a new job/],
    [(ctx) => ctx.step("book", () => 1, { undo }), /always a new job/],
    [async (ctx) => {
      for (const key of "ab") {
        await ctx.step("send", () => ctx.submit("cart", null, to(1)), { key });
      }
    }, /from several steps/],
    [submit({ signal }), /signal: needs unique.key/],
    [submit({ ...to(1), id: "a" }), /id: can't be used with signal/],
    [submit({ signal, unique: { key: "k", window: "1h" } }), /window can't be used with signal/],
    [submit({ ...to(1), collect: { wait: "1s" } }), /collect/],
    [submit({ ...to(1), signal: "add" }), /signal: /],
    [submit({ ...to(1), signal: new AbortController().signal }), /signal/],
    [submit(to(JSON.parse("[".repeat(200) + "]".repeat(200)))), /nested|deep/],
    [submit(to("x".repeat(70_000))), /65536|65,536/],
    [(ctx) => ctx.submit("cart", "x".repeat(70_000), to(1)), /payload: with a signal/],
  ];
  for (const [main, reason] of cases) {
    const { got, job } = await startWithCart(main);
    const { state, error } = await job.get();
    assert.deepEqual([state, got], ["failed", []], `${reason}`);
    assert.match(error!.message, reason);
  }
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

Deno.test("a handler's signal can't have a delay", async () => {
  const { job } = await startWithCart((ctx) => ctx.submit("cart", null, { ...to(1), delay: "1h" }));
  assert.match((await job.get()).error!.message, /delay: can't be used with signal/);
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

Deno.test("a rerun says that it holds back a signal whose body has changed", async () => {
  let product = "tea";
  const { got, node, job, log } = await startWithCart(async (ctx) => {
    await ctx.submit("cart", null, to(await ctx.step("choose", () => product)));
  });
  product = "jam";
  await job.retry({ fromStep: "choose" });
  await node.pass("1m");
  assert.deepEqual(got, ["tea"]);
  assert.match(`${await log()}`, /the signal "add" for "cart" is not sent.*another body/);
});

Deno.test("a job's log says once that a full mailbox holds back its signals", async () => {
  const { node, log } = await startWithCart(async (ctx) => {
    await ctx.sleep("1m");
    await ctx.submit("other", null, to("x".repeat(60_000)));
  });
  for (let n = 0; n < 4; n++) await node.client.submit("other", null, to("x".repeat(60_000)));
  await node.pass("10m");
  assert.equal(`${await log()}`.match(/add for other waits.*?mailbox is full/g)?.length, 1);
});
