/** Long integers, `NaN` and the infinities arrive with their values, or are refused at the call. */
import assert from "node:assert/strict";
import { defineJob, type HandlerContext } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createTestNode, fakeContext } from "../../testing.ts";

const ID = 1970670598291982290n;
/** A number prints these digits, but its value is 1970670598291982336. */
const ROUND_ID = 1970670598291982300n;
const NUMBERS = { id: ID, debt: -ID, huge: 10n ** 21n, written: [1e18, 2 ** 60, 1e21, 2 ** 53] };
const NOT_FINITE = { mean: NaN, limits: [Infinity, -Infinity], alike: [{ NaN: 0 }, "NaN", null] };

const same = defineJob({ name: "same", run: (_ctx, payload: unknown) => payload });

Deno.test("with no settings, a long integer keeps its digits, and a number stays a number", async () => {
  const seen: Record<string, unknown> = {};
  const main = defineJob({
    name: "main",
    async run(ctx, payload: unknown) {
      seen["payload"] = payload;
      seen["step"] = await ctx.step("make", async () => {
        await ctx.currentStep().saveCursor(NUMBERS);
        seen["cursor"] = ctx.currentStep().cursor;
        await ctx.emit(NUMBERS);
        return NUMBERS;
      });
      seen["signal"] = await ctx.waitFor("go");
      seen["child"] = await ctx.call("same", NUMBERS);
      const items = await ctx.callEach("same", [NUMBERS]);
      for await (const item of items) seen["item"] = item.state === "completed" && item.result;
      await ctx.checkpoint(NUMBERS);
      seen["checkpoint"] = ctx.lastCheckpoint;
      await ctx.status(NUMBERS);
      return NUMBERS;
    },
  });
  const last = defineJob({
    name: "last",
    run: (ctx) => void (seen["parent"] = ctx.parents["same"]?.result),
  });
  const { client, pass } = createTestNode({ handlers: [main, same, last] });
  // Unlike the submitter's handle, this one doesn't know that the payload had a BigInt.
  const job = client.job((await client.submit("main", NUMBERS)).id);
  await client.flows.submit({
    jobs: [
      { job: { name: "same", payload: NUMBERS } },
      { job: { name: "last" }, dependsOn: ["same"] },
    ],
  });
  await pass("1m");
  await job.signal("go", NUMBERS);
  seen["result"] = await job.result();
  seen["chunk"] = (await job.emitted())[0];
  seen["event"] = (await Array.fromAsync(job.events())).at(-1)?.status;
  seen["list"] = (await client.jobs({ name: "main" })).jobs[0]?.payload;
  seen["timeline"] = (await job.timeline()).entries.find(({ name }) => name === "make")?.result;
  assert.equal(Object.keys(seen).length, 13);
  for (const [way, value] of Object.entries(seen)) assert.deepEqual([way, value], [way, NUMBERS]);
});

Deno.test("a program that computes with large numbers, or has chosen `bigint`, works as before", async () => {
  const typeOf = (_ctx: unknown, id: unknown) => `${typeof id} ${id}`;
  const handlers = [
    defineJob({ name: "half", run: (_ctx, { bytes }: { bytes: number }) => bytes / 2 }),
    defineJob({ name: "always", bigint: true, run: typeOf }),
    defineJob({ name: "never", bigint: false, run: typeOf }),
    defineJob({ name: "id", run: () => [ID, ROUND_ID] }),
  ];
  const world = makeWorld({ handlers, config: {}, startMs: Date.parse("2027-01-01T00:00Z") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const run = async (name: string, payload: unknown, options = {}) => {
    const client = createClient({
      url: "http://localhost",
      fetch: (input, init) => time.fetch(new Request(input, init)),
      ...options,
    });
    return await (await client.submit(name, payload)).result();
  };
  for (const bytes of [1e18, 2 ** 60, 1e21]) assert.equal(await run("half", { bytes }), bytes / 2);
  assert.equal(await run("always", ROUND_ID), `bigint ${ROUND_ID}`);
  assert.equal(await run("never", ID), `number ${ROUND_ID}`);
  assert.deepEqual(await run("id", null), [ID, Number(ROUND_ID)]);
  assert.deepEqual(await run("id", null, { bigint: true }), [ID, ROUND_ID]);
  assert.deepEqual(await run("id", null, { bigint: false }), [Number(ID), Number(ID)]);
  assert.deepEqual(await run("id", 1n), [ID, ROUND_ID]);
});

Deno.test("a program that takes a long integer for a number fails, and its log says what to do", async () => {
  const handlers = [
    defineJob({ name: "divide", run: (_ctx, ns: number) => ns / 1e6 }),
    defineJob({ name: "stringify", run: (_ctx, payload) => JSON.stringify(payload) }),
  ];
  const { client } = createTestNode({ handlers });
  for (const { name } of handlers) {
    const job = await client.submit(name!, ID, { retry: { attempts: 1 } });
    await assert.rejects(job.result(), /BigInt/);
    assert.match((await job.logs()).lines[0]!.text, /arrives as a BigInt.*`bigint: false`/);
  }
});

Deno.test("any long id can be a key, and comes back from a step or a checkpoint as it was", async () => {
  const seen: unknown[] = [];
  const handlers = [
    defineJob({ name: "undo", bigint: true, run: (_ctx, id) => void seen.push(id) }),
    defineJob({
      name: "main",
      async run(ctx, ids: (number | bigint)[]) {
        for (const key of ids) await ctx.waitFor("go", { key });
        seen.push(await ctx.step("find", () => ROUND_ID, { undo: "undo" }));
        await ctx.checkpoint(ROUND_ID);
        seen.push(ctx.lastCheckpoint);
        throw Object.assign(new Error("stop"), { retryable: false });
      },
    }),
  ];
  const { client, pass } = createTestNode({ handlers });
  const job = await client.submit("main", [ID, ROUND_ID]);
  for (const key of [ID, ROUND_ID]) await job.signal("go", null, { key });
  await pass("1m");
  assert.deepEqual(seen, [ROUND_ID, ROUND_ID, ROUND_ID]);
});

Deno.test("NaN and the infinities come back from steps, replays, children, parents and results", async () => {
  const seen: unknown[] = [];
  const handlers = [
    defineJob({ name: "measure", run: () => NOT_FINITE }),
    defineJob({ name: "see", run: (_ctx, payload) => void seen.push(payload) }),
    defineJob({ name: "last", run: (ctx) => void seen.push(ctx.parents["measure"]?.result) }),
    defineJob({
      name: "main",
      async run(ctx) {
        seen.push(await ctx.step("plain", () => NOT_FINITE, { undo: "see" }));
        await ctx.step("bare", () => NaN, {
          undo: { name: "see", payload: (mean) => ({ ...NOT_FINITE, mean }) },
        });
        seen.push(await ctx.call("measure"));
        throw Object.assign(new Error("stop"), { retryable: false });
      },
    }),
  ];
  const { client, pass } = createTestNode({ handlers });
  await client.submit("main", null);
  await client.flows.submit({
    jobs: [{ job: { name: "measure" } }, { job: { name: "last" }, dependsOn: ["measure"] }],
  });
  const job = await client.submit("measure", null);
  seen.push(await job.result());
  await pass("1m");
  seen.push(await fakeContext().step("fake", () => NOT_FINITE));
  // The step and its replay, the child, two undos, the parent, the result and the fake.
  assert.deepEqual(seen, Array(8).fill(NOT_FINITE));
  assert.deepEqual((await job.logs()).lines, []);
});

Deno.test("NaN and the infinities are refused where they are passed", async () => {
  const refusal = /contains (NaN|-?Infinity) at `\[0\]`/;
  const checked: number[] = [];
  const main = defineJob({
    name: "main",
    async run(ctx) {
      for (const number of [NaN, Infinity, -Infinity]) {
        await assert.rejects(ctx.checkpoint([number]), refusal);
        await ctx.step("save", async () => {
          await assert.rejects(ctx.currentStep().saveCursor([number]), refusal);
        }, { key: `${number}` });
        checked.push(number);
      }
    },
  });
  const { client } = createTestNode({ handlers: [main] });
  const job = await client.submit("main", null);
  await assert.rejects(job.signal("go", [Infinity]), /is Infinity/);
  await job.result();
  assert.equal(checked.length, 3);
});

Deno.test("the fields of an error keep such numbers in replays and in a parent", async () => {
  const seen: unknown[] = [];
  const fields = { orderId: ID, limit: Infinity, mean: NaN, text: `${ID}` };
  const see = ({ orderId, limit, mean, text }: typeof fields) =>
    void seen.push({ orderId, limit, mean, text });
  const handlers = [
    defineJob({
      name: "child",
      run: () => Promise.reject({ message: "no", retryable: false, ...fields }),
    }),
    defineJob({
      name: "main",
      async run(ctx) {
        await ctx.step("fail", () => Promise.reject(Object.assign(new Error("no"), fields)))
          .catch(see);
        await ctx.call("child").catch(see);
      },
    }),
  ];
  const { client } = createTestNode({ handlers });
  await (await client.submit("main", null)).result();
  assert.deepEqual(seen, [fields, fields, fields]);
  const [child] = (await client.jobs({ name: "child" })).jobs;
  assert.equal(child?.error?.details?.["orderId"], `${ID}`);
});

Deno.test("a job that began with a rounded id replays as it ran, or is held", async () => {
  const charged: string[] = [];
  let isUpgraded = false;
  // The previous release rounded the payload.
  const define = (name: string, run: (ctx: HandlerContext, id: unknown) => unknown) =>
    defineJob({ name, run: (ctx, id) => run(ctx, isUpgraded ? id : Number(id)) });
  const handlers = [
    same,
    define("plain", async (ctx, id) => {
      const stored = await ctx.step("charge", () => (charged.push("plain"), [id, 2 ** 60, null]));
      await ctx.sleep("1h");
      return stored;
    }),
    define("keyed", async (ctx, id) => {
      await ctx.step("charge", () => void charged.push("keyed"), { key: `${id}` });
      await ctx.sleep("1h");
    }),
    define("calling", async (ctx, id) => {
      await ctx.call("same", id);
      await ctx.sleep("1h");
    }),
  ];
  const { client, pass } = createTestNode({ handlers });
  const plain = client.job((await client.submit("plain", ID)).id);
  const others = [await client.submit("keyed", ID), await client.submit("calling", ID)];
  await pass("1m");
  isUpgraded = true;
  await pass("2h");
  assert.deepEqual(await plain.result(), [Number(ID), 2 ** 60, null]);
  for (const job of others) assert.equal((await job.get()).error?.name, "ReplayMismatchError");
  assert.deepEqual(charged, ["plain", "keyed"]);
});
