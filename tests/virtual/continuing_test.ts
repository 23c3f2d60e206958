/**
 * Jobs that continue as new, as an application's tests see them on the test node's virtual time.
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

type Run = (ctx: HandlerContext, payload: never) => unknown;

function start(runs: Record<string, Run>) {
  const handlers = Object.entries(runs).map(([name, run]): JobDefinition<never> => ({ name, run }));
  const node = createTestNode({ handlers });
  return { node, client: node.client };
}

/** Continues once an hour, `left` times. */
async function countdown(ctx: HandlerContext, left: number) {
  if (left === 0) return "done";
  await ctx.sleep("1h");
  return ctx.continueAsNew(left - 1);
}

Deno.test("a loop outlives the limits of one run: its steps, its attempts and its idempotency key", async () => {
  const keys = new Set<string>();
  let steps = 0;
  const { client } = start({
    async main(ctx, run: number) {
      keys.add(ctx.idempotencyKey);
      if (ctx.attempt < 3) throw new Error("not yet");
      await Promise.all(Array.from({ length: 400 }, (_, n) => ctx.step(`s${n}`, () => steps++)));
      return run < 3 ? ctx.continueAsNew(run + 1) : run;
    },
  });
  const job = await client.submit("main", 1);
  assert.equal(await job.result(), 3);
  assert.deepEqual([steps, keys.size], [1_200, 3]);
});

Deno.test("signals that a run hasn't read reach the next one in their order", async () => {
  const { node, client } = start({
    async main(ctx, seen: unknown[]) {
      if (seen.length === 6) return seen;
      if (seen.length > 0) return ctx.continueAsNew([...seen, await ctx.waitFor("item")]);
      // It takes a signal that the handler never gets.
      void ctx.waitFor("item");
      await ctx.sleep("1h");
      return ctx.continueAsNew([1]);
    },
  });
  const job = await client.submit("main", []);
  await node.pass("2m");
  for (const n of [2, 3, 4, 5]) await job.signal("item", n);
  assert.deepEqual((await job.timeline()).signals.map(({ body }) => body), [3, 4, 5]);
  await node.pass("2h");
  await job.signal("item", 6);
  assert.deepEqual(await job.result(), [1, 2, 3, 4, 5, 6]);
});

Deno.test("a job that continues is unfinished for its parent, flow, schedule and keys", async () => {
  const ran: unknown[] = [];
  const { node, client } = start({
    countdown,
    parent: (ctx) => ctx.call("countdown", 3),
    note: (_, what) => void ran.push(what),
  });
  await client.queues.put("q", { perKey: { ordered: true } });
  const key = { queue: "q", concurrencyKey: "a" };
  const parent = await client.submit("parent", null);
  await client.submit("countdown", 3, key);
  await client.submit("note", "ordered", key);
  await client.submit("countdown", 3, { unique: { key: "one" } });
  await client.flows.submit({
    jobs: [
      { key: "first", job: { name: "countdown", payload: 3 } },
      { key: "then", job: { name: "note", payload: "flow" }, dependsOn: ["first"] },
    ],
  });
  const job = { name: "countdown", payload: 3 };
  await client.schedules.put("often", { every: "10m", overlap: "skip", job });

  await node.pass("150m");
  assert.deepEqual(ran, []);
  assert.equal((await parent.get()).state, "scheduled");
  await assert.rejects(client.submit("note", 1, { unique: { key: "one" } }), /has this key/);
  assert.equal((await client.jobs({ scheduleId: "often" })).jobs.length, 1);
  await node.pass("1h");
  assert.deepEqual(ran.toSorted(), ["flow", "ordered"]);
  assert.equal(await parent.result(), "done");
});

Deno.test("the children of a run are cancelled unless they are detached, and the next run has its own", async () => {
  const { node, client } = start({
    async main(ctx, run: number) {
      const call = ctx.call("slow", run);
      if (run === 2) return await call;
      void ctx.call("slow", 0, { detached: true });
      await Promise.race([call, ctx.callEach("slow", [-1]), ctx.sleep("1m")]);
      return ctx.continueAsNew(2);
    },
    slow: (ctx, n: number) => ctx.sleep("1h").then(() => n),
  });
  const job = await client.submit("main", 1);
  assert.equal(await job.result(), 2);
  await node.pass("1m");
  const { jobs } = await client.jobs({ name: "slow" });
  const ends = await Promise.all(jobs.map(async ({ id }) => {
    const { payload, state } = await client.job(id).get();
    return `${payload} ${state}`;
  }));
  assert.deepEqual(ends.toSorted(), ["-1 cancelled", "0 completed", "1 cancelled", "2 completed"]);
});

Deno.test("each run submits its own jobs, and a retry from the start has the present payload", async () => {
  const ran: unknown[] = [];
  const { node, client } = start({
    async main(ctx, run: number) {
      await ctx.submit("note", run);
      return run < 3 ? ctx.continueAsNew(run + 1) : run;
    },
    note: (_, run) => void ran.push(run),
  });
  const job = await client.submit("main", 1);
  await node.pass("1m");
  await job.retry({ fromStart: true });
  await node.pass("1m");
  assert.deepEqual(ran, [1, 2, 3, 3]);
});
