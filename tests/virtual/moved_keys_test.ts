/** A child or an undo that is retried by hand doesn't run beside the next job of its caller's key. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";
import { fatal } from "../support/workflow_node.ts";

const ORDERED = { concurrencyKey: "seat-7" };
const UNIQUE = { unique: { key: "seat-7" } };
const BESIDE = /could run beside the next job/;

/** `first` has ended and left a failed job of `flaky`, and the key's next job waits for a signal. */
async function setup(first: string, key: object, options: object = {}) {
  const ran: string[] = [];
  let isDown = true;
  const node = commandNode({
    async undoes(ctx) {
      await ctx.step("book", () => null, { undo: { name: "flaky", ...options } });
      throw fatal("declined");
    },
    calls: (ctx) => ctx.call("flaky", null, options),
    fansOut: (ctx) => ctx.callEach("flaky", [1], { name: "items", ...options }).then(() => {}),
    async flaky(ctx) {
      await ctx.step("first", () => null);
      if (isDown) throw fatal("down");
      ran.push("flaky");
    },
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
  return { ...node, ran, parent, next, flaky: client.job(jobs[0]!.id), finish };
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

const UNPLACED = { "a unique key": [UNIQUE, {}], "another queue": [ORDERED, { queue: "other" }] };

for (const [what, [key, options]] of Object.entries(UNPLACED)) {
  Deno.test(`an undo that can't wait, because of ${what}, is refused with a way`, async () => {
    const { client, pass, ran, parent, flaky, finish } = await setup("undoes", key!, options);
    await assert.rejects(flaky.retry(), BESIDE);
    await finish();
    await client.submit("flaky", null, key);
    await pass("5s");
    await flaky.complete(null);
    await pass("5s");
    assert.deepEqual(ran, ["next", "flaky"]);
    await parent.retry();
  });
}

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
