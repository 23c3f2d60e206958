/** A deploy changes the keys of a loop while jobs wait in it. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { effects } from "../support/workflow_node.ts";

/** A job on a node that holds it at a mismatch, as a real one does. */
async function started(run: (ctx: HandlerContext) => unknown) {
  const startMs = Date.parse("2027-01-10T12:00:00Z");
  const handlers = [{ name: "main", run }];
  const world = makeWorld({ handlers, config: {}, startMs, holdsJobs: true });
  const time = new TimeKeeper(world, { patienceMs: 5 });
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => time.fetch(new Request(input, init)),
    wait: (ms) => time.pause(Math.ceil(ms)),
  });
  return { time, job: await client.submit("main", null) };
}

const OPENINGS: Record<string, (ctx: HandlerContext) => unknown> = {
  "at its start": () => {},
  "after a step": (ctx) => ctx.step("invoice", () => {}),
  "after another loop": (ctx) => ctx.step("mail", () => {}, { key: "ann" }),
};

for (const [where, open] of Object.entries(OPENINGS)) {
  Deno.test(`a loop ${where} whose keys have changed is held before it charges again`, async () => {
    const { done, effect } = effects();
    let days = [1, 3, 7];
    const { time, job } = await started(async (ctx) => {
      await open(ctx);
      for (const key of days) {
        await ctx.sleep(`${key}m`, { key });
        await ctx.step("charge", effect(`day ${key}`), { key });
      }
    });
    await time.pass("5m");
    days = [2, 5, 10];
    await time.pass("30m");
    assert.deepEqual(done, ["day 1", "day 3"]);
    assert.match(JSON.stringify(await job.get()), /ReplayMismatchError.*with a new key/);

    days = [1, 3, 7];
    await job.retry();
    await time.pass("1s");
    assert.deepEqual(done, ["day 1", "day 3", "day 7"]);
    assert.equal((await job.get()).state, "completed");
  });
}

Deno.test("a loop without waits may begin with a new item", async () => {
  const { done, effect } = effects();
  const orders = [["ann", "bob"], ["cy", "bob", "ann"]];
  const { time, job } = await started(async (ctx) => {
    for (const key of orders[ctx.attempt - 1]!) {
      await ctx.step("send", effect(key, key === "bob" ? 1 : 0), { key });
    }
  });
  await time.pass("10m");
  assert.deepEqual(done, ["ann", "bob failed", "cy", "bob"]);
  assert.equal((await job.get()).state, "completed");
});

Deno.test("a loop with waits may begin with the item that has failed", async () => {
  const { done, effect } = effects();
  const { time, job } = await started(async (ctx) => {
    const items = ["ann", "bob"].map(async (key) => {
      await ctx.step("send", effect(key, key === "ann" ? 1 : 0), { key });
      await ctx.sleep("1m", { key });
    });
    await Promise.all(items);
  });
  await time.pass("10m");
  assert.deepEqual(done, ["ann failed", "bob", "ann"]);
  assert.equal((await job.get()).state, "completed");
});

Deno.test("a loop with waits may get further keys at its end", async () => {
  const { done, effect } = effects();
  let days = [1, 3];
  const { time, job } = await started(async (ctx) => {
    for (const key of days) {
      await ctx.sleep(`${key}m`, { key });
      await ctx.step("charge", effect(`day ${key}`), { key });
    }
  });
  await time.pass("2m");
  days = [1, 3, 7];
  await time.pass("30m");
  assert.deepEqual(done, ["day 1", "day 3", "day 7"]);
  assert.equal((await job.get()).state, "completed");
});
