/** `sla.cancelAfter` beside quotas, a full store, fan-outs that stop early, signals by key and other cancellations. */
import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { needsRoom } from "../../runtime/store/batch.ts";
import type { JobDefinition } from "../../mod.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { deadlineNode, endOf, sla, SPAN_MS } from "../support/deadline_node.ts";
import { type Json, only } from "../support/protocol_node.ts";

const ORDER: JobDefinition<never> = {
  name: "order",
  async run(ctx) {
    await ctx.step("charge", () => 7, { undo: { name: "quick", queue: ctx.queue } });
    await ctx.call("waits", null, { queue: ctx.queue });
  },
};

for (const full of ["quota", "store"]) {
  Deno.test(`at a full ${full}, cancelAfter stops a job and its child, and its undo runs`, async () => {
    const namespaces = { team: { storageMiB: 1 } };
    const node = await deadlineNode([ORDER], { namespaces });
    const { add, all, ask, cancelsAt, pass, send, until, world: { store } } = node;
    const atMs = endOf(await add("a", "order", { queue: "team" }));
    await pass(1_000);
    if (full === "store") {
      const apply = store.apply.bind(store);
      const fault = new Fault("store.apply", "full", { message: "OOM" });
      store.apply = (batch) => batch.some(needsRoom) ? Promise.reject(fault) : apply(batch);
    }
    const filler = { name: "noop", queue: "team", delay: "1d" };
    const fill = async (bytes: number) =>
      (await until(send("POST /job", { ...filler, payload: "x".repeat(bytes) }))).status;
    for (let bytes = 200_000; bytes >= 1; bytes /= 4) while (await fill(bytes) < 300);
    assert.equal(await fill(0), full === "store" ? 503 : 429);
    await cancelsAt("a", atMs);
    await pass(5_000);
    assert.equal(only(await all("name=waits")).state, "cancelled");
    assert.equal(only(await all("name=quick")).state, "completed");
    // The entry for its new time is stored too.
    await cancelsAt("a", endOf(await ask<Job>("POST /job/a/retry")));
  });
}

Deno.test("cancelAfter ends a fan-out with maxFailures, and a retry doesn't count the stopped items", async () => {
  let isMended = false;
  const runs: number[] = [];
  const { add, all, ask, cancelsAt, job, pass } = await deadlineNode([{
    name: "item",
    run(ctx, index: number) {
      if (index === 0) throw new Error("broken");
      if (!isMended) ctx.postpone("1d");
      runs.push(index);
    },
  }, {
    name: "own",
    async run(ctx) {
      const options = { concurrency: 2, maxFailures: 2, retry: { attempts: 1 } };
      const { completed, failed, skipped } = await ctx.callEach("item", [0, 1, 2, 3, 4], options);
      return { completed, failed, skipped };
    },
  }]);
  await cancelsAt("a", endOf(await add("a", "own")));
  await pass(SPAN_MS);
  const states = (await all("name=item")).map(({ state }) => state);
  assert.deepEqual(states.sort(), ["cancelled", "cancelled", "failed"]);
  isMended = true;
  await ask("POST /job/a/retry");
  await pass(5_000);
  assert.deepEqual((await job("a")).result, { completed: 4, failed: 1, skipped: 0 });
  assert.deepEqual(runs.sort(), [1, 2, 3, 4]);
});

Deno.test("signals for a key don't move its job's cancelAfter, and a successor counts anew", async () => {
  const { all, ask, cancelsAt, pass } = await deadlineNode([{
    name: "once",
    sla,
    run: async (ctx) => (await ctx.waitFor("add"), ctx.sleep("15s")),
  }, { name: "deaf", sla, run: (ctx) => ctx.waitFor("go") }]);
  const send = (name: string) =>
    ask<Job>("POST /job", { name, unique: { key: name }, signal: { name: "add" } });
  const first = await send("deaf");
  await pass(5_000);
  assert.equal((await send("deaf")).id, first.id);
  await cancelsAt(first.id, endOf(first));

  for (let n = 0; n < 3; n++) await send("once");
  await pass(3 * SPAN_MS);
  assert.deepEqual((await all("name=once")).map(({ state }) => state), Array(3).fill("completed"));
  assert.deepEqual((await all("name=deaf")).map(({ signals }) => signals?.unread).sort(), [0, 2]);
});

Deno.test("a job that its deadline is stopping stays the deadline's when its parent cancels it too", async () => {
  const { all, ask, nowMs, pass, workerOf } = await deadlineNode([
    { name: "own", run: (ctx) => ctx.call("greet", null, { sla }) },
  ]);
  const worker = workerOf("w");
  await ask("POST /job", { id: "a", name: "own" });
  const attempt = only(await worker.poll());
  const hold = async (ms: number) => {
    for (const untilMs = nowMs() + ms; nowMs() < untilMs; await pass(1_000)) {
      await worker.beat([attempt]);
    }
  };
  await hold(SPAN_MS + 2_000);
  await ask("DELETE /job/a");
  await hold(2_000);
  await worker.report(attempt, { kind: "cancelled" });
  const { state, error, cancelledBy } = only(await all("name=greet"));
  assert.deepEqual(
    [state, error?.name, cancelledBy],
    ["cancelled", "JobDeadlineExceeded", "(deadline)"],
  );
});

const ERROR = { name: "Error", message: "broken" };
const SLEEP = { kind: "sleep", name: "nap", turn: 1, delayMs: 1_000 };
/** The ends of an attempt that hasn't obeyed its stop, and what they make of the job. Null: its worker dies. */
const LATE_ENDS: readonly [end: Json | null, state: string][] = [
  [{ kind: "completed", result: "7" }, "completed"],
  [{ kind: "continued", payload: "null", unread: [] }, "cancelled"],
  [{ kind: "failed", error: ERROR }, "cancelled"],
  [{ kind: "failed", error: ERROR, retryable: false }, "cancelled"],
  [{ kind: "waiting", known: 0, begin: [SLEEP], awaited: ["sleep:1:nap"] }, "cancelled"],
  [null, "cancelled"],
];

Deno.test("each end of a stopped attempt means the same after cancelAfter as after a user's cancellation", async () => {
  for (const [end, state] of LATE_ENDS) {
    const { add, ask, job, pass, workerOf } = await deadlineNode();
    const worker = workerOf("w");
    await add("deadline", "greet", { sla: { cancelAfter: "1s" } });
    await add("user", "greet", { sla: {} });
    await pass(100);
    const attempts = await worker.poll(2);
    await ask("DELETE /job/user");
    await pass(2_500);
    assert.equal((await worker.beat([...attempts]))?.length, 2);
    for (const attempt of attempts) if (end) await worker.report(attempt, end);
    await pass(30_000);
    const [deadline, user] = [await job("deadline"), await job("user")];
    const told = (job: Job) => [job.state, job.result, job.attempts.map(({ outcome }) => outcome)];
    assert.deepEqual(told(deadline), told(user));
    const name = state === "cancelled" ? "JobDeadlineExceeded" : undefined;
    assert.deepEqual([deadline.state, deadline.error?.name], [state, name]);
  }
});

Deno.test("a node's handler that collects can't declare cancelAfter", async () => {
  const handler = { name: "own", sla, collect: { wait: "1m" }, run() {} };
  await assert.rejects(deadlineNode([handler]), /sla.cancelAfter: can't be used with collect/);
});
