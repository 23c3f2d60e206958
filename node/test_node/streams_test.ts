import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

const DAY_MS = 86_400_000;

/** The jobs whose first try has just failed. */
const tried = new Set<string>();

const draft = defineJob({
  name: "draft",
  async run(ctx, { timeout }: { timeout?: string }) {
    await ctx.step("draft", async () => {
      const attempt = tried.delete(ctx.jobId) ? 2 : 1;
      if (attempt === 1) tried.add(ctx.jobId);
      for (const value of [`try ${attempt}`, { done: true }]) await ctx.emit(value);
      if (attempt === 1) throw new Error("once more");
    }, { retry: { attempts: 2 } });
    const answer = timeout === undefined
      ? await ctx.waitFor("approval")
      : await ctx.waitFor("approval", { timeout });
    await ctx.step("verdict", () => ctx.emit(answer ?? "expired"));
  },
});
const DRAFT = ["try 2", { done: true }];

Deno.test("emitted() gives what counts now, and lets no time pass", async () => {
  const node = createTestNode({ handlers: [draft] });
  const job = await node.client.submit(draft, { timeout: "1d" }, { delay: "1h" });
  assert.deepEqual(await job.emitted(), []);
  await node.pass("2h");
  assert.deepEqual(await job.emitted(), DRAFT);
  assert.equal((await job.get()).state, "scheduled");
  await job.ended();
  assert.deepEqual(await job.emitted(), [...DRAFT, "expired"]);
  await job.retry({ fromStart: true });
  await node.pass("1h");
  assert.deepEqual(await job.emitted(), DRAFT);
  await assert.rejects(node.client.job("none").emitted(), /there is no job none/);
});

Deno.test("a reader of stream() gets each chunk before the clock skips, and can answer it", async () => {
  const node = createTestNode({ handlers: [draft] });
  const job = await node.client.submit(draft, { timeout: "1d" }, { delay: "30d" });
  const values: unknown[] = [];
  for await (const event of job.stream()) {
    if (event.type !== "chunk") continue;
    values.push(event.value);
    if (event.value === "try 2") await job.signal("approval", "approved");
  }
  assert.equal(values.at(-1), "approved");
});

Deno.test("time passes while stream() waits, and a stream without an end is an error", async () => {
  const node = createTestNode({ handlers: [draft] });
  const startMs = node.now.getTime();
  const job = await node.client.submit(draft, { timeout: "30d" });
  assert.equal((await Array.fromAsync(job.stream())).at(-1)?.type, "end");
  assert.equal(Math.round((node.now.getTime() - startMs) / DAY_MS), 30);
  const endless = await node.client.submit(draft, {});
  await assert.rejects(Array.fromAsync(endless.stream()), /this wait would never end/);
});

for (const [emits, undone] of [[true, ["whole"]], [false, ["whole", "half"]]] as const) {
  Deno.test(`a step that timed out is undone as ${undone}, with chunks: ${emits}`, async () => {
    const refunds: unknown[] = [];
    const refund = defineJob({ name: "refund", run: (_ctx, text) => void refunds.push(text) });
    let [tries, fails] = [0, true];
    const answer = defineJob({
      name: "answer",
      async run(ctx) {
        await ctx.step("reply", async () => {
          const { signal } = ctx.currentStep();
          if (emits) await ctx.emit("text");
          if (++tries > 1) return "whole";
          await new Promise((stop) => signal.addEventListener("abort", stop));
          return "half";
        }, { undo: "refund", timeout: "1m", retry: { attempts: 2 } });
        await ctx.step("publish", () => {
          if (fails) throw Object.assign(new Error("refused"), { retryable: false });
        });
      },
    });
    const node = createTestNode({ handlers: [answer, refund] });
    await node.client.submit(answer);
    await node.pass("1h");
    assert.deepEqual(refunds.splice(0), undone);

    // A job that has completed has its undos only in its journal.
    [tries, fails] = [0, false];
    const job = await node.client.submit(answer);
    await node.pass("1h");
    fails = true;
    await job.retry({ fromStep: "publish" });
    await node.pass("1h");
    assert.deepEqual(refunds.toSorted(), undone.toSorted());
  });
}
