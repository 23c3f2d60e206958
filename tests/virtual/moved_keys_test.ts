/** A child or an undo that is retried by hand doesn't run beside the next job of its caller's key. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";
import { fatal } from "../support/workflow_node.ts";

const ORDERED = { concurrencyKey: "seat-7" };
const UNIQUE = { unique: { key: "seat-7" } };
const BESIDE = /could run beside the next job/;

/** `first` has ended and left a failed job of `flaky`, and the key's next job waits for a signal. */
async function setup(first: string, key: object, options: object = {}, takes?: "1h") {
  const ran: string[] = [];
  const keys = new Set<string>();
  let isDown = true;
  const node = commandNode({
    async undoes(ctx) {
      await ctx.step("book", () => null, { undo: { name: "flaky", ...options } });
      throw fatal("declined");
    },
    nests: (ctx) => ctx.call("undoes", null),
    calls: (ctx) => ctx.call("flaky", null, options),
    fansOut: (ctx) => ctx.callEach("flaky", [1], { name: "items", ...options }).then(() => {}),
    async flaky(ctx) {
      await ctx.step("first", () => null);
      keys.add(ctx.idempotencyKey);
      if (isDown) throw fatal("down");
      if (takes) await ctx.sleep(takes);
      ran.push("flaky");
    },
    later: () => void ran.push("later"),
    async next(ctx) {
      await ctx.waitFor("go");
      ran.push("next");
    },
  }, { queues: { default: { perKey: { ordered: true, inherit: true } } } });
  const { client, pass } = node;
  const parent = await client.submit(first, null, key);
  await pass("5s");
  const next = await client.submit("next", null, key);
  await pass("5s");
  isDown = false;
  const { jobs } = await client.jobs({ name: "flaky" });
  const finish = async () => {
    await pass("5s");
    await next.signal("go");
    await pass("5s");
  };
  return { ...node, ran, keys, parent, next, flaky: client.job(jobs[0]!.id), finish };
}

for (const options of [{}, { fromStart: true }, { fromStep: "first" }]) {
  Deno.test(`an undo that is retried with ${JSON.stringify(options)} waits for its ordered key`, async () => {
    const { ran, parent, flaky, finish } = await setup("undoes", ORDERED);
    await flaky.retry(options);
    await finish();
    assert.deepEqual(ran, ["next", "flaky"]);
    await parent.retry();
  });
}

const OTHER_QUEUE = { queue: "other" };
const HELD_BY = (id: string) => new RegExp(`held by job ${id}: .*retry`);

for (const first of ["undoes", "nests"]) {
  for (const options of [OTHER_QUEUE, { ...OTHER_QUEUE, inheritKey: false }]) {
    Deno.test(`the undo of "${first}" with ${JSON.stringify(options)} takes a place in its caller's key`, async () => {
      const { client, pass, ran, keys, next, flaky, finish } = await setup(
        first,
        ORDERED,
        options,
        "1h",
      );
      await flaky.retry();
      const later = await client.submit("later", null, ORDERED);
      await pass("2h");
      const { detail } = (await flaky.get()).waiting!;
      assert.equal(detail, `key "seat-7" is blocked by job ${next.id}`);
      await finish();
      assert.equal((await later.get()).waiting?.blockedBy, flaky.id);
      await pass("1h");
      assert.deepEqual([ran, keys.size], [["next", "flaky", "later"], 1]);
    });
  }

  for (const key of [UNIQUE, { ...UNIQUE, ...ORDERED }]) {
    Deno.test(`the undo of "${first}" under ${JSON.stringify(key)} is retried once the key is idle, and holds it`, async () => {
      const { client, pass, ran, keys, parent, next, flaky, finish } = await setup(
        first,
        key,
        {},
        "1h",
      );
      await assert.rejects(flaky.retry(), HELD_BY(next.id));
      await finish();
      await flaky.retry();
      // Longer than a key is remembered without a job.
      await pass("40m");
      await assert.rejects(next.retry({ fromStart: true }), { message: /held by job .*-u1/ });
      await (await client.submit("later", null, UNIQUE)).cancel();
      const later = await client.submit("later", null, UNIQUE);
      await pass("1m");
      assert.equal((await later.get()).waiting?.blockedBy, flaky.id);
      await pass("20m");
      assert.deepEqual([ran, keys.size], [["next", "flaky", "later"], 1]);
      await parent.retry();
    });
  }
}

Deno.test("an undo holds a unique key that was forgotten, also against a job for signals", async () => {
  const { client, pass, ran, flaky, finish } = await setup("undoes", UNIQUE, {}, "1h");
  await finish();
  await pass("1h");
  await flaky.retry({ fromStep: "first" });
  await pass("40m");
  await client.submit("next", null, { ...UNIQUE, signal: { name: "go" } });
  await pass("30m");
  assert.deepEqual(ran, ["next", "flaky", "next"]);
});

Deno.test("a retried undo neither waits for a completed job's window nor ends it", async () => {
  const key = { unique: { key: "seat-7", window: "1d", onConflict: "keep" } } as const;
  const { client, pass, ran, next, flaky, finish } = await setup("undoes", key);
  await finish();
  await flaky.retry();
  await pass("5s");
  assert.equal((await client.submit("next", null, key)).id, next.id);
  assert.deepEqual(ran, ["next", "flaky"]);
});

Deno.test("a submission at the moment of an undo's retry never runs beside it", async () => {
  const { client, pass, ran, flaky, finish } = await setup("undoes", UNIQUE, {}, "1h");
  await finish();
  const [retry] = await Promise.allSettled([flaky.retry(), client.submit("later", null, UNIQUE)]);
  await pass("2h");
  assert.deepEqual(
    ran,
    retry.status === "fulfilled" ? ["next", "flaky", "later"] : ["next", "later"],
  );
});

Deno.test("a bulk cancellation of a retried undo and the job behind it starts neither", async () => {
  const { client, pass, ran, flaky, finish } = await setup("undoes", UNIQUE, {}, "1h");
  await finish();
  await flaky.retry();
  const later = await client.submit("later", null, UNIQUE);
  await pass("1m");
  await client.matching({ ids: [flaky.id, later.id] }).apply("cancel");
  await pass("1m");
  assert.deepEqual(ran, ["next"]);
  assert.equal((await flaky.get()).state, "cancelled");
});

Deno.test("an undo is retried while its job keeps signals, which then go to the key's next job", async () => {
  const ran: unknown[] = [];
  let isDown = true;
  const { client, pass } = commandNode({
    async cart(ctx) {
      if (!isDown) return void ran.push(await ctx.waitFor("add"));
      await ctx.step("book", () => null, { undo: { name: "flaky" } });
      throw fatal("declined");
    },
    async flaky(ctx) {
      if (isDown) throw fatal("down");
      await ctx.sleep("1h");
      ran.push("flaky");
    },
  });
  const add = (body: number) =>
    client.submit("cart", null, { ...UNIQUE, signal: { name: "add", body } });
  await add(1);
  await pass("5s");
  isDown = false;
  const { jobs } = await client.jobs({ name: "flaky" });
  await client.job(jobs[0]!.id).retry();
  await add(2);
  await pass("2h");
  assert.deepEqual(ran, ["flaky", 1, 2]);
});

Deno.test("an undo is refused only while its job's unique key is busy, also in bulk", async () => {
  const { send, pass, ran, keys, parent, next, flaky, finish } = await setup("undoes", UNIQUE);
  const retryAll = async (dryRun: boolean) => {
    const answer = await send("http://localhost/jobs/retry", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ name: "flaky", state: "failed", dryRun }),
    });
    return await answer.text();
  };
  await assert.rejects(flaky.retry(), HELD_BY(next.id));
  for (const dryRun of [true, false]) assert.match(await retryAll(dryRun), HELD_BY(next.id));
  await finish();
  for (const dryRun of [true, false]) assert.doesNotMatch(await retryAll(dryRun), /held by/);
  await pass("5s");
  assert.deepEqual([ran, keys.size], [["next", "flaky"], 1]);
  await parent.retry();
});

for (const [what, key] of Object.entries({ ordered: ORDERED, unique: UNIQUE })) {
  Deno.test(`a child doesn't run again by itself after its ${what} key has moved on`, async () => {
    const { pass, ran, parent, flaky, finish } = await setup("calls", key);
    if (what === "unique") await finish();
    await assert.rejects(flaky.retry({ fromStart: true }), BESIDE);
    await assert.rejects(flaky.retry({ fromStep: "first" }), BESIDE);
    await flaky.retry();
    await (what === "ordered" ? finish() : pass("5s"));
    assert.deepEqual([ran, (await parent.get()).state], [["next", "flaky"], "completed"]);
  });

  Deno.test(`nor does an item of a job that has completed and freed its ${what} key`, async () => {
    const { pass, ran, parent, flaky, finish } = await setup("fansOut", key);
    await assert.rejects(flaky.retry(), BESIDE);
    await finish();
    await parent.retry({ fromStep: "items", onlyFailed: true });
    await pass("5s");
    assert.deepEqual(ran, ["next", "flaky"]);
  });
}

Deno.test("a child of a job without a key runs again by itself", async () => {
  const { ran, flaky, finish } = await setup("calls", {});
  await flaky.retry({ fromStart: true });
  await finish();
  assert.deepEqual(ran, ["flaky", "next"]);
});
