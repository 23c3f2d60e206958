/** Attempts stop at their job's `sla.cancelAfter` by timers of their own, and the job checks the time. */
import assert from "node:assert/strict";
import { deadlineNode, endOf, sla, SPAN_MS } from "../support/deadline_node.ts";
import { only } from "../support/protocol_node.ts";

async function workerWithAttempt(more = {}) {
  const node = await deadlineNode();
  const worker = node.workerOf("w", { leaseMs: 60_000 });
  const atMs = endOf(await node.add("a", "greet", more));
  await node.pass(5_000);
  const attempt = only(await worker.poll());
  const log = async () => JSON.stringify(await node.ask("GET /job/a/logs"));
  return { ...node, worker, attempt, atMs, log };
}

Deno.test("an attempt comes with the time that is left, also of a deadline that is declared later", async () => {
  const { attempt, atMs, nowMs, submit, workerOf } = await workerWithAttempt();
  assert.ok(attempt.cancelInMs! > atMs - nowMs() && attempt.cancelInMs! <= SPAN_MS - 4_000);
  await submit({ name: "later" });
  const worker = workerOf("v", { handlers: [{ name: "later", sla }] });
  assert.equal(only(await worker.poll(1, 10_000)).cancelInMs, SPAN_MS + 1);
});

Deno.test("a worker whose timer is early doesn't have its job cancelled early", async () => {
  const { attempt, atMs, cancelsAt, job, worker } = await workerWithAttempt();
  assert.equal(only(await worker.report(attempt, { kind: "cancelled" })).verdict, "ok");
  assert.equal((await job("a")).state, "scheduled");
  assert.deepEqual(await worker.poll(), []);
  await cancelsAt("a", atMs);
});

Deno.test("a job completes also if the report of that comes after its deadline", async () => {
  const { attempt, job, pass, worker } = await workerWithAttempt();
  await pass(attempt.cancelInMs! + 1_000);
  await worker.report(attempt, { kind: "completed", result: "1" });
  await pass(SPAN_MS);
  assert.equal((await job("a")).state, "completed");
});

Deno.test("a node's own attempt begins no step after the deadline", async () => {
  const began: string[] = [];
  const { add, cancelsAt, nowMs, pass } = await deadlineNode([{
    name: "order",
    async run(ctx) {
      ctx.signal.addEventListener("abort", () => abortedAtMs = nowMs());
      await ctx.step("check", () => checked.promise);
      await ctx.step("charge", () => void began.push("charge"));
    },
  }]);
  const checked = Promise.withResolvers<void>();
  let abortedAtMs = 0;
  const atMs = endOf(await add("a", "order"));
  await pass(atMs + 2 - nowMs());
  checked.resolve();
  await cancelsAt("a", atMs);
  assert.deepEqual([began, abortedAtMs], [[], atMs + 1]);
});

Deno.test("ifFailed keeps the key of a job that its deadline has cancelled, but not a user", async () => {
  const { add, ask, cancelsAt, pass, submit } = await deadlineNode();
  for (const key of ["deadline", "user"]) {
    const unique = { key, window: "1h", onConflict: "keep", ifFailed: "keep" };
    const atMs = endOf(await add(key, "waits", { unique }));
    await (key === "user" ? ask(`DELETE /job/${key}`) : cancelsAt(key, atMs));
    await pass(1_000);
    assert.equal((await submit({ name: "waits", unique })).id === key, key === "deadline");
  }
});

Deno.test("a completed parent's rerun leaves a child that its deadline has ended, like a failed one", async () => {
  let runs = 0;
  const { ask, job, pass, submit } = await deadlineNode([
    { name: "deaf", run: () => (runs++, new Promise<never>(() => {})) },
    {
      name: "parent",
      async run(ctx) {
        await Promise.race([ctx.call("deaf", null, { sla }), ctx.sleep(SPAN_MS + 2_000)]);
        await ctx.step("after", () => {});
        await ctx.sleep("1s", { name: "last" });
      },
    },
  ]);
  await submit({ id: "p", name: "parent" });
  await pass(2 * SPAN_MS);
  await ask("POST /job/p/retry", { fromStep: "after" });
  await pass(SPAN_MS);
  assert.deepEqual([(await job("p")).state, runs], ["completed", 1]);
});
