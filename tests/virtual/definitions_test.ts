/** Definitions, declared signals and error classes in place of their names. */
import assert from "node:assert/strict";
import { defineJob, defineSignal } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { byClass } from "../handlers/by_class.ts";
import { assertRetriesByClass } from "../scenarios/retry_classes.ts";

const double = defineJob({ name: "double", queue: "sums", run: (_ctx, n: number) => 2 * n });

Deno.test("a workflow submits, calls and waits by definitions", async () => {
  const approval = defineSignal<{ at: Date }>("approval");
  const parent = defineJob({
    name: "parent",
    async run(ctx) {
      const results = [await ctx.call(double, 1)];
      for await (const child of await ctx.callEach(double, [2, 3])) {
        if (child.state === "completed") results.push(child.result);
      }
      await ctx.submit(double, 4, { id: "later" });
      return { results, ...await ctx.waitFor(approval) };
    },
  });
  const { client } = createTestNode({ handlers: [parent, double] });
  const job = await client.submit(parent);
  await job.signal(approval, { at: new Date(0) });
  assert.deepEqual(await job.result(), { results: [2, 4, 6], at: "1970-01-01T00:00:00.000Z" });
  const outcomes = await client.submitMany([
    { name: double, payload: 5 },
    { name: double, payload: 6, unique: { key: "k" } },
    { name: "double", payload: 7 },
  ]);
  const results = outcomes.map((one) => one.kind === "accepted" && one.job.result());
  assert.deepEqual(await Promise.all(results), [10, 12, 14]);
  const { result, queue } = await client.job("later").ended();
  assert.deepEqual([result, queue], [8, "sums"]);
});

Deno.test("each form of undo takes a definition", async () => {
  const undone: number[] = [];
  const undo = defineJob({ name: "undo", run: (_ctx, n: number) => undone.push(n) });
  const trip = defineJob({
    name: "trip",
    retry: { attempts: 1 },
    async run(ctx) {
      await ctx.step("a", () => 1, { undo });
      await ctx.step("b", () => "ab", { undo: { name: undo, payload: (text) => text.length } });
      await ctx.call(double, 2, { undo });
      await ctx.call(double, 3, { undo: { name: undo, priority: 9 } });
      throw new Error("no");
    },
  });
  const { client, pass } = createTestNode({ handlers: [trip, double, undo] });
  await client.submit(trip);
  await pass("1m");
  assert.deepEqual(undone, [6, 4, 2, 1]);
});

Deno.test("an object that is no definition, and a class in a job's own rules, are refused", async () => {
  const retry = { notOn: [RangeError as never] };
  const parent = defineJob({ name: "parent", run: (ctx) => ctx.call(double, 1, { retry }) });
  const { client } = createTestNode({ handlers: [double, parent] });
  await assert.rejects(client.submit({ name: "double", payload: 1 } as never, null), /name/);
  await assert.rejects(client.submit(double, 1, { retry }), /retry.notOn\[0\] is a function/);
  await assert.rejects((await client.submit(parent)).result(), /retry.notOn\[0\]/);
});

Deno.test("a replayed error matches a class that was listed after it was stored, or that is no Error", async () => {
  class Declined extends Error {}
  class Refusal {}
  for (const [Class, before] of [[Declined, "Declined"], [Refusal, Refusal]] as const) {
    const retry = { attempts: 2, notOn: [Class] as (string | typeof Class)[] };
    const pay = defineJob({
      name: "pay",
      retry,
      async run(ctx) {
        try {
          await ctx.step("pay", () => Promise.reject(new Class()));
        } finally {
          await ctx.sleep("1h");
        }
      },
    });
    const { client, pass } = createTestNode({ handlers: [pay] });
    retry.notOn = [before];
    const job = await client.submit(pay);
    await pass("1m");
    retry.notOn = [Class];
    assert.equal((await job.ended()).attempt, 1, Class.name);
  }
});

Deno.test("a test node retries by class", async () => {
  await assertRetriesByClass(createTestNode({ handlers: [byClass] }).client, byClass.name);
});
