/** An undo that is retried by hand has all the ordered keys that its first run had. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";
import { fatal } from "../support/workflow_node.ts";

/** A transfer has the first of its keys, and each further one but the last goes to a child. Its undo names the last. */
function setup() {
  const ran: string[] = [];
  let isDown = true;
  const node = commandNode({
    async transfer(ctx, [next, ...rest]: string[]) {
      if (rest.length > 0) return await ctx.call("transfer", rest, { concurrencyKey: next! });
      await ctx.step("book", () => null, { undo: { name: "refund", concurrencyKey: next! } });
      await ctx.sleep("1s");
      throw fatal("declined");
    },
    async refund(ctx) {
      if (isDown) throw fatal("down");
      await ctx.step("begin", () => void ran.push("refund begins"));
      await ctx.sleep("1h");
      ran.push("refund ends");
    },
    async work(ctx, { name, takes, calls }: { name: string; takes?: "1m"; calls?: string }) {
      if (takes) await ctx.sleep(takes);
      if (calls) await ctx.call("work", { name: "child" }, { concurrencyKey: calls });
      ran.push(name);
    },
  }, { queues: { default: { perKey: { ordered: true } } } });
  const { client, pass } = node;
  return {
    ...node,
    ran,
    work: (key: string, terms: object = {}) =>
      client.submit("work", { name: key, ...terms }, { concurrencyKey: key }),
    async failedUndos(...transfers: string[][]) {
      for (const [key, ...rest] of transfers) {
        await client.submit("transfer", rest, { concurrencyKey: key! });
      }
      await pass("1m");
      isDown = false;
      const { jobs } = await client.jobs({ name: "refund", state: "failed" });
      assert.equal(jobs.length, transfers.length);
      return jobs.map(({ id }) => client.job(id));
    },
  };
}

const REFUND = ["refund begins", "refund ends"];

for (const keys of [["a", "b"], ["a", "b", "c"]]) {
  for (const key of keys) {
    Deno.test(`a retried undo under ${keys} runs between the jobs of ${key}`, async () => {
      const { pass, ran, work, failedUndos } = setup();
      const [undo] = await failedUndos(keys);
      await work(key, { name: "earlier", takes: "1m" });
      await undo!.retry();
      await pass("30m");
      const later = await work(key);
      await pass("15m");
      assert.equal((await later.get()).waiting?.blockedBy, undo!.id);
      await pass("17m");
      assert.deepEqual(ran, ["earlier", ...REFUND, key]);
    });
  }
}

Deno.test("the next job of its job's key doesn't overtake a retried undo that waits for its own", async () => {
  const { pass, ran, work, failedUndos } = setup();
  const [undo] = await failedUndos(["a", "b"]);
  await work("b", { takes: "1m" });
  await undo!.retry();
  await pass("5s");
  await work("a");
  await pass("62m");
  assert.deepEqual(ran, ["b", ...REFUND, "a"]);
});

Deno.test("a retried undo frees its job's key when it is cancelled, and takes it again", async () => {
  const { pass, ran, work, failedUndos } = setup();
  const [undo] = await failedUndos(["a", "b"]);
  await work("b", { takes: "1m" });
  await undo!.retry();
  await pass("5s");
  await work("a");
  await undo!.cancel();
  await pass("5s");
  assert.deepEqual(ran, ["a"]);
  await undo!.retry();
  await pass("5s");
  await work("a");
  await pass("62m");
  assert.deepEqual(ran, ["a", "b", ...REFUND, "a"]);
});

for (const [from, to] of [["b", "a"], ["b", "c"], ["b", null], ["a", "c"]] as const) {
  Deno.test(`a retried undo that is moved from ${from} to ${to} keeps its job's key`, async () => {
    const { pass, ran, work, failedUndos } = setup();
    const [undo] = await failedUndos(["a", from]);
    await work(from, { name: "earlier", takes: "1m" });
    await undo!.retry();
    await pass("5s");
    await work("a");
    await undo!.update({ concurrencyKey: to });
    await pass("62m");
    assert.deepEqual(ran.filter((one) => one !== "earlier"), [...REFUND, "a"]);
  });
}

Deno.test("the retried undos of two opposite transfers run one after the other", async () => {
  const { pass, ran, work, failedUndos } = setup();
  const undos = await failedUndos(["a", "b"], ["b", "a"]);
  await Promise.all(undos.map((undo) => undo.retry()));
  await pass("5s");
  await Promise.all([work("a", { name: "later" }), work("b", { name: "later" })]);
  await pass("121m");
  assert.deepEqual(ran, [...REFUND, ...REFUND, "later", "later"]);
});

Deno.test("an undo that once went ahead of its own key takes that key when it is retried", async () => {
  for (const at of [0, 1]) {
    const { pass, ran, work, failedUndos } = setup();
    const undos = await failedUndos(["a", "b"], ["b", "a"]);
    await undos[at]!.retry();
    await pass("5s");
    await Promise.all([work("a", { name: "later" }), work("b", { name: "later" })]);
    await pass("61m");
    assert.deepEqual(ran, [...REFUND, "later", "later"]);
  }
});

Deno.test("a retried undo goes ahead of a job that comes to wait for its job's key", async () => {
  const { pass, ran, work, failedUndos } = setup();
  const [undo] = await failedUndos(["a", "b"]);
  await work("b", { takes: "1m", calls: "a" });
  await undo!.retry();
  await pass("75m");
  assert.deepEqual(ran, [...REFUND, "child", "b"]);
});

Deno.test("a bulk cancellation of a retried undo and the next job of its job's key starts neither", async () => {
  const { client, pass, ran, work, failedUndos } = setup();
  const [undo] = await failedUndos(["a", "b"]);
  await undo!.retry();
  await pass("5s");
  const later = await work("a");
  const selection = client.matching({ queue: "default", limit: 1 });
  for await (const _ of selection.progress("cancel")) await pass("5s");
  assert.deepEqual([ran, (await later.get()).state], [["refund begins"], "cancelled"]);
});
