import assert from "node:assert/strict";
import { defineJob, type HandlerContext } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

const ORDERED = { perKey: { ordered: true } };
const A = { queue: "q", concurrencyKey: "a" };
const B = { queue: "q", concurrencyKey: "b" };
const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);

/** A node whose jobs note their payloads. Those in `failing` throw. */
async function setup(settings: Record<string, unknown> = ORDERED) {
  const ran: unknown[] = [];
  const failing = new Set<unknown>();
  const note = defineJob({
    name: "note",
    run: (_, payload) => {
      ran.push(payload);
      if (failing.has(payload)) throw new Error("not now");
    },
  });
  const fan = defineJob({
    name: "fan",
    run: async (ctx) => {
      for (const n of upTo(10)) await ctx.submit("note", n, { ...A, priority: n });
    },
  });
  const nap = defineJob({
    name: "nap",
    run: async (ctx) => {
      await ctx.sleep("3d");
      await ctx.call("note", "child", B);
      ran.push(await ctx.waitFor("go"));
    },
  });
  const node = createTestNode({ handlers: [note, fan, nap] });
  await node.client.queues.put("q", settings);
  return { node, client: node.client, ran, failing };
}

Deno.test("an ordered key waits for a retry and names the job, while other keys run", async () => {
  const { node, client, ran, failing } = await setup();
  failing.add("first");
  const retry = { attempts: 2, backoff: "fixed", base: "1m", jitter: 0 } as const;
  const first = await client.submit("note", "first", { ...A, retry });
  const second = await client.submit("note", "second", { ...A, priority: 9 });
  await client.submit("note", "other", B);
  await client.submit("note", "keyless", { queue: "q" });
  await node.pass("30s");
  assert.deepEqual(ran.toSorted(), ["first", "keyless", "other"]);
  const waiting = {
    reason: "key-order",
    detail: `key "a" is blocked by job ${first.id}`,
    blockedBy: first.id,
  };
  assert.deepEqual((await second.get()).waiting, waiting);
  const listed = await client.jobs({ state: "pending" });
  assert.deepEqual(listed.jobs.map((job) => job.waiting), [waiting]);
  await node.pass("31s");
  assert.deepEqual(ran.slice(3), ["first", "second"], "a final failure frees the key");
  assert.equal((await first.get()).state, "failed");
});

Deno.test("a delayed job holds back its ordered key until it runs or is cancelled", async () => {
  const { node, client, ran } = await setup();
  await client.submit("note", 1, { ...A, delay: "1h" });
  const never = await client.submit("note", 2, { ...A, delay: "30d" });
  const skipped = await client.submit("note", 3, A);
  await client.submit("note", 4, { ...A, expires: "1m" });
  await client.submit("note", 5, A);
  await skipped.cancel();
  await node.pass("59m");
  assert.deepEqual(ran, []);
  await node.pass("1h");
  assert.deepEqual(ran, [1]);
  await never.cancel();
  await node.pass("1s");
  assert.deepEqual(ran, [1, 5]);
});

Deno.test("a job that is retried by hand, moved or submitted anew goes to the end of its key", async () => {
  const { node, client, ran } = await setup();
  await client.submit("note", "blocker", { ...A, delay: "1m" });
  const retried = await client.submit("note", "retried", A);
  const purged = await client.submit("note", "purged", { ...A, id: "again" });
  const moved = await client.submit("note", "moved", { ...B, delay: "30s" });
  await client.submit("note", "behind moved", B);
  const changed = await client.submit("note", "stays", A);
  await client.submit("note", "last", A);
  await retried.cancel();
  await retried.retry();
  await node.pass("1s");
  await moved.update({ concurrencyKey: "a" });
  await changed.update({ payload: "changed" });
  await purged.cancel();
  await purged.purge();
  await node.pass("1s");
  await client.submit("note", "anew", { ...A, id: "again" });
  await node.pass("1m");
  assert.deepEqual(ran, ["behind moved", "blocker", "changed", "last", "retried", "moved", "anew"]);
});

Deno.test("a batch keeps its order over many pages, also when it is repeated", async () => {
  const { node, client, ran } = await setup({ ...ORDERED, paused: true });
  const jobs = upTo(450).map((n) => ({
    name: "note",
    payload: n,
    ...A,
    priority: n % 10,
    // Ids with a slash take a read more.
    id: n % 3 === 0 ? `topic/${n}` : `m${n}`,
  }));
  await client.submitMany(jobs.slice(0, 300));
  await client.submitMany(jobs.slice(100));
  await client.queues.put("q", { paused: false });
  await node.pass("1s");
  assert.deepEqual(ran, upTo(450));
});

Deno.test("a debounced job gives up the turn of its ordered key when it is replaced", async () => {
  const { node, client, ran } = await setup();
  const debounce = { key: "d", wait: "10s" };
  await Promise.all([
    client.submit("note", 1, A),
    client.submit("note", 2, { ...A, unique: { key: "u" } }),
  ]);
  await client.submit("note", "replaced", { ...A, debounce });
  await client.submit("note", 3, A);
  await node.pass("3s");
  await client.submit("note", 4, { ...A, debounce });
  await node.pass("1s");
  assert.deepEqual(ran, [1, 2, 3]);
  await node.pass("10s");
  assert.deepEqual(ran, [1, 2, 3, 4]);
});

Deno.test("jobs of handlers, flows and schedules join an ordered key when they are created", async () => {
  const { node, client, ran } = await setup();
  await client.submit("note", "blocker", { ...A, delay: "90s" });
  await client.submit("fan", null);
  await node.pass("1s");
  await client.flows.submit({
    jobs: [{ key: "one", job: { name: "note", payload: "flow", ...A } }],
  });
  await node.pass("1s");
  const job = { name: "note", payload: "schedule", ...A };
  await client.schedules.put("once", { every: "1m", count: 1, job });
  await node.pass("80s");
  await client.submit("note", "last", { ...A, priority: 9 });
  assert.deepEqual(ran, []);
  await node.pass("10s");
  assert.deepEqual(ran, ["blocker", ...upTo(10), "flow", "schedule", "last"]);
});

Deno.test("a job keeps its ordered key while it waits, and its children keep the order of theirs", async () => {
  const { node, client, ran } = await setup();
  const napping = await client.submit("nap", null, A);
  const next = await client.submit("note", "next", A);
  await client.submit("note", "before the child", { ...B, delay: "4d" });
  await node.pass("5d");
  assert.deepEqual(ran, ["before the child", "child"]);
  assert.equal((await next.get()).waiting?.blockedBy, napping.id);
  await napping.signal("go", "woken");
  await node.pass("1s");
  assert.deepEqual(ran.slice(2), ["woken", "next"]);
});

Deno.test("a child with its parent's own ordered key is refused, and the key moves on", async () => {
  const calls: Record<string, (ctx: HandlerContext) => Promise<unknown>> = {
    call: (ctx) => ctx.call("child", null, A),
    each: (ctx) => ctx.callEach("child", [1, 2], A),
    besideStep: (ctx) =>
      Promise.all([ctx.call("child", null, A), ctx.step("slow", () => node.pass(100))]),
    otherQueue: (ctx) => ctx.call("child", null, { ...A, queue: "r" }),
  };
  const parent = defineJob({ name: "parent", run: (ctx, how: string) => calls[how]!(ctx) });
  const node = createTestNode({
    handlers: [parent, defineJob({ name: "child", run: () => "done" })],
    config: { queues: { q: ORDERED, r: ORDERED } },
  });
  for (const how of ["call", "each", "besideStep"]) {
    const job = await node.client.submit("parent", how, A);
    await node.pass("1s");
    const { state, error, attempt } = await job.get();
    assert.deepEqual([state, error?.name, attempt], ["failed", "WaitRefusedError", 1], how);
    assert.match(error!.message, /its parent's ordered key "a" in the queue q/);
  }
  assert.equal((await node.client.counts()).total, 3, "no child was created");
  assert.equal(await (await node.client.submit("parent", "otherQueue", A)).result(), "done");
  await node.client.queues.put("q", { perKey: { ordered: false } });
  assert.equal(await (await node.client.submit("parent", "call", A)).result(), "done");
});

Deno.test("order can't be switched on beside jobs with keys, and they keep their places when it is switched off", async () => {
  const { node, client, ran, failing } = await setup({ paused: true });
  failing.add(0);
  const retry = { attempts: 2, backoff: "fixed", base: "1m", jitter: 0 } as const;
  const older = await client.submit("note", "older", A);
  await assert.rejects(client.queues.put("q", ORDERED), { status: 409 });
  await older.cancel();
  const on = await client.queues.put("q", { ...ORDERED, paused: false });
  assert.equal(on.perKey.ordered, true);
  for (const n of upTo(5)) await client.submit("note", n, { ...A, retry });
  await node.pass("10s");
  assert.deepEqual(ran, [0]);
  const limited = await client.queues.put("q", { perKey: { concurrency: 5 } });
  assert.equal(limited.perKey.ordered, true, "a setting that is left out stays");
  const off = await client.queues.put("q", { perKey: { ordered: false } });
  assert.deepEqual(off.perKey, { concurrency: 5, rate: null, inherit: true });
  await client.submit("note", "new", A);
  await node.pass("1m");
  assert.deepEqual(ran, [0, "new", 0, 1, 2, 3, 4]);
});
