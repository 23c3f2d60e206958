import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

Deno.test("a job is retried as on a node, without waiting; its steps are kept", async () => {
  const seen: string[] = [];
  const flaky = defineJob({
    name: "flaky",
    retry: { attempts: 6, backoff: "fixed", base: "1h", jitter: 0 },
    async run(ctx, { cents }: { cents: number }) {
      const paid = await ctx.step("charge", () => seen.push("charged") && cents);
      ctx.log("attempt", ctx.attempt);
      if (ctx.attempt < 6) throw new Error("not yet");
      return { paid };
    },
  });
  const node = createTestNode<{ flaky: typeof flaky }>({
    handlers: [flaky],
    now: "2027-03-01T08:00:00Z",
  });
  const job = await node.client.submit("flaky", { cents: 5 });
  assert.deepEqual(await job.result(), { paid: 5 });
  assert.deepEqual(seen, ["charged"]);
  assert.equal(node.now.toISOString().slice(0, 16), "2027-03-01T13:00");
  assert.equal((await job.logs()).lines.length, 6);
});

Deno.test("a schedule fires through a year, clock changes included", async () => {
  const fires: string[] = [];
  const report = defineJob({
    name: "report",
    run: (ctx) => void fires.push(ctx.scheduledFor.toISOString()),
  });
  const node = createTestNode({ handlers: [report], now: "2027-01-01T00:00:00Z" });
  const job = { name: "report" };
  await node.client.schedules.put("weekly", { cron: "0 6 * * 1", timezone: "Europe/Berlin", job });
  await node.pass("365d");
  assert.equal(fires.length, 52);
  assert.deepEqual([fires[0], fires[20]], ["2027-01-04T05:00:00.000Z", "2027-05-24T04:00:00.000Z"]);
});

Deno.test("a handler that hangs is ended by its time-out; one without a time-out is an error, not a hang", async () => {
  const run = () => new Promise<void>(() => {});
  const slow = defineJob({ name: "slow", timeout: "10m", retry: { attempts: 2 }, run });
  const endless = defineJob({ name: "endless", run });
  const node = createTestNode({ handlers: [slow, endless], patienceMs: 5 });
  const { error, attempts } = await (await node.client.submit("slow", null)).ended();
  assert.deepEqual([error?.name, attempts?.length], ["TimeoutError", 2]);
  const job = await node.client.submit("endless", null);
  await assert.rejects(job.result(), /never finishes and has no timeout/);
  await node.pass("1h");
  assert.equal((await job.get()).state, "running");
});

Deno.test("a pause of the whole process doesn't make a handler count as hanging", async () => {
  const turn = () => new Promise((resume) => setImmediate(resume));
  const paused = defineJob({
    name: "paused",
    async run(): Promise<number> {
      const before = node.now.getTime();
      await turn();
      await turn();
      // Longer than the patience.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 110);
      for (let turns = 0; turns < 5; turns++) await turn();
      return node.now.getTime() - before;
    },
  });
  const node = createTestNode({ handlers: [paused] });
  assert.equal(await (await node.client.submit("paused", null)).result(), 0);
});

Deno.test("flows, submissions of handlers and postponements work as on a node", async () => {
  const sum = defineJob({
    name: "sum",
    run: (ctx) => Object.values(ctx.parents).map(({ result }) => result),
  });
  const later = defineJob({
    name: "later",
    async run(ctx) {
      if (ctx.lastCheckpoint === null) {
        await ctx.checkpoint("seen");
        ctx.postpone("3d");
      }
      const submit = () => ctx.submit("echo", "after", { id: "after", delay: "1d" });
      return await ctx.step("submit", submit, { key: 1 });
    },
  });
  const node = createTestNode({ handlers: [sum, later], now: "2027-01-01T00:00:00Z" });
  await node.client.flows.submit({
    id: "f",
    jobs: [
      { key: "a", job: { name: "echo", payload: 1 } },
      { key: "b", job: { name: "sum" }, dependsOn: ["a"] },
    ],
  });
  await node.pass(0);
  const [both] = (await node.client.jobs({ name: "sum" })).jobs;
  assert.deepEqual(both?.result, [1]);
  assert.equal(await (await node.client.submit("later", null)).result(), "after");
  await node.pass(0);
  assert.equal(await node.client.job("after").result(), "after");
  assert.equal(node.now.toISOString().slice(0, 10), "2027-01-05");
});

Deno.test("invalid options are reported at once", async () => {
  const run = () => {};
  assert.throws(() => createTestNode({ handlers: [{ name: "a b", run }] }), /`name` must be/);
  assert.throws(() => createTestNode({ config: { queue: {} } }), /queue: unknown field/);
  assert.throws(() => createTestNode({ now: "soon" }), /not a valid time: soon/);
  assert.throws(() => createTestNode({ now: "2027-01-01T09:00" }), /no time zone/);
  const node = createTestNode();
  await assert.rejects(node.pass("a while"), /cannot advance time by a while/);
  await assert.rejects(node.pass(new Date(0)), /cannot advance time by/);
  const job = await node.client.submit("unheard-of", null);
  await assert.rejects(job.result(), /nothing is running and nothing is due/);
});

Deno.test("pass() runs all jobs that are due at its end, also more than start in one turn", async () => {
  const seen: unknown[] = [];
  const note = defineJob({ name: "note", run: (ctx) => void seen.push({ ...ctx }.signal.aborted) });
  const node = createTestNode({ handlers: [note], now: "2027-01-01T00:00:00Z" });
  const runAt = "2027-01-02T00:00:00Z";
  await Promise.all(Array.from({ length: 230 }, () => node.client.submit("note", null, { runAt })));
  await node.pass(new Date(runAt));
  assert.deepEqual(seen, Array(230).fill(false));
});

Deno.test("schedules are searched through the API", async () => {
  const { client } = createTestNode();
  for (const id of ["nightly", "weekly"]) {
    await client.schedules.put(id, { every: "1d", job: { name: "noop" } });
  }
  const { schedules } = await client.schedules.list({ search: "NIGHT" });
  assert.deepEqual(schedules.map(({ id }) => id), ["nightly"]);
});

Deno.test("a job that reuses the id of a purged one expires at its own time", async () => {
  const node = createTestNode({ handlers: [] });
  const first = await node.client.submit("noop", null, { id: "again", expires: "1h" });
  await first.result();
  await first.purge();
  await node.pass("1m");
  await node.client.queues.put("held", { paused: true });
  const options = { id: "again", queue: "held", expires: "1s" };
  const second = await node.client.submit("noop", null, options);
  await node.pass("2s");
  assert.equal((await second.get()).error?.name, "JobExpired");
});

Deno.test("a retry begins within 10 ms of its time", async () => {
  for (const base of [300, 10_000, 600_000]) {
    const node = createTestNode();
    const job = await node.client.submit("fail", null, { retry: { attempts: 2, base, jitter: 0 } });
    const [first, second] = (await job.ended()).attempts!;
    const lateMs = Date.parse(second!.startedAt) - Date.parse(first!.finishedAt!) - base;
    assert.ok(lateMs >= 0 && lateMs <= 10, `${lateMs}`);
  }
});
