/** `sla.cancelAfter` cancels a job in every state, and only then. cancel_after_pairs_test.ts has the other options. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { deadlineNode, endOf, sla, SPAN_MS } from "../support/deadline_node.ts";
import { type Json, only } from "../support/protocol_node.ts";

type Run = JobDefinition["run"];
type Request = [line: string, body: Json];

const KEY = { concurrencyKey: "ann" };
const BLOCKER: Request = ["POST /job", { name: "hangs", ...KEY }];

/** What a job does when its time runs out: its handler or its options, and the requests before it. */
const STATES: Record<string, { run?: Run; job?: Json; before?: Request[]; state: string }> = {
  "runs": { job: { name: "hangs", timeout: "1h" }, state: "running" },
  "runs at most once": { job: { name: "hangs", delivery: "at-most-once" }, state: "running" },
  "sleeps": { run: (ctx) => ctx.sleep("1h"), state: "scheduled" },
  "waits for a signal": { job: { name: "waits" }, state: "scheduled" },
  "waits for a retry": { job: { name: "broken", retry: { base: "1h" } }, state: "retrying" },
  "waits for the retry of a step": {
    run: (ctx) =>
      ctx.step("a", () => Promise.reject(new Error("broken")), { retry: { base: "1h" } }),
    state: "scheduled",
  },
  "keeps postponing itself": {
    run: (ctx) => ctx.postpone("7s"),
    job: { maxPostponements: 9 },
    state: "scheduled",
  },
  "keeps continuing as new": {
    run: async (ctx) => (await ctx.sleep("7s"), ctx.continueAsNew(null)),
    state: "scheduled",
  },
  "has no handler": { job: { name: "unknown" }, state: "pending" },
  "is in a paused queue": { before: [["PUT /queue/default", { paused: true }]], state: "pending" },
  "has a paused handler": { before: [["POST /handlers/pause", { name: "own" }]], state: "pending" },
  "has a paused tenant": { before: [["POST /tenants/pause", { name: "ann" }]], state: "pending" },
  "waits for a slot": { before: [BLOCKER, BLOCKER], job: { priority: 9 }, state: "pending" },
  "waits for its tenant's limit": {
    before: [["PUT /queue/default", { perKey: { concurrency: 1 } }], BLOCKER],
    state: "pending",
  },
  "waits for a rate limit": {
    before: [["PUT /queue/default", { rate: { limit: 1, per: "hour" } }], BLOCKER],
    state: "pending",
  },
  "waits for its turn": {
    before: [["PUT /queue/default", { perKey: { ordered: true } }], BLOCKER],
    state: "pending",
  },
};

for (
  const [what, { run = () => null, job: options, before = [], state }] of Object.entries(STATES)
) {
  Deno.test(`cancelAfter cancels a job that ${what}`, async () => {
    const node = await deadlineNode([{ name: "own", run }], { node: { slots: 2 } });
    for (const request of before) await node.ask(...request), await node.pass(100);
    const atMs = endOf(await node.add("a", "own", { ...KEY, ...options }));
    await node.pass(SPAN_MS - 1_000);
    assert.equal((await node.job("a")).state, state);
    const { error } = await node.cancelsAt("a", atMs);
    const time = new Date(atMs).toISOString();
    const last = what.includes("retry")
      ? "; its last error was Error: broken"
      : state === "pending"
      ? "; it never started: that time also runs while a job waits for a slot, a worker, the end of a pause or its turn in an ordered key"
      : "";
    assert.equal(
      error!.message,
      `the job a was cancelled, because its sla.cancelAfter of 20s ran out at ${time}${last}`,
    );
  });
}

Deno.test("cancelAfter never touches a job that has ended in time, nor a later one of its id", async () => {
  const { add, ask, job, pass } = await deadlineNode();
  await add("completed", "quick");
  await add("failed", "broken", { retry: { attempts: 1 } });
  for (const id of ["cancelled", "reused"]) await add(id, "waits");
  await pass(SPAN_MS / 2);
  for (const id of ["cancelled", "reused"]) await ask(`DELETE /job/${id}`);
  await ask("POST /job/reused/purge");
  await pass(5_000);
  await add("reused", "waits", { sla: { cancelAfter: "1h" } });
  await pass(1_000);
  const read = () => Array.fromAsync(["completed", "failed", "cancelled", "reused"], job);
  const before = await read();
  await pass(2 * SPAN_MS);
  assert.deepEqual(await read(), before);
});

Deno.test("cancelAfter stops a worker's attempt, and ends the job of a dead worker", async () => {
  for (const end of ["stops", "dies", "completes"]) {
    const { add, job, nowMs, pass, workerOf } = await deadlineNode();
    const worker = workerOf("w");
    const atMs = endOf(await add("a", "greet"));
    const attempt = only(await worker.poll());
    while (nowMs() < atMs - 1_000) {
      assert.deepEqual(await worker.beat([attempt]) ?? [], []);
      await pass(1_000);
    }
    await pass(2_000);
    assert.equal((await job("a")).state, "running");
    if (end === "stops") assert.match(JSON.stringify(await worker.beat([attempt])), /cancelled/);
    if (end === "stops") await worker.report(attempt, { kind: "cancelled" });
    if (end === "completes") await worker.report(attempt, { kind: "completed", result: "null" });
    await pass(30_000);
    const { state, error, attempts } = await job("a");
    assert.deepEqual(
      [state, error?.name, attempts.length],
      // As after any cancellation, work that is done counts.
      end === "completes" ? ["completed", undefined, 1] : ["cancelled", "JobDeadlineExceeded", 1],
    );
  }
});

Deno.test("cancelAfter stops children and runs undos, also when those hold the tenant's slot", async () => {
  const undone: unknown[] = [];
  const { add, all, ask, cancelsAt, pass } = await deadlineNode([{
    name: "refund",
    // It outlasts the deadline of its parent by far.
    run: async (ctx, payload) => (await ctx.sleep("1m"), undone.push(payload)),
  }, {
    name: "order",
    async run(ctx) {
      await ctx.step("charge", () => 7, { undo: "refund" });
      await Promise.all([
        ctx.call("waits", null, { detached: true, tags: ["detached"] }),
        ctx.call("hangs", null, { ...KEY, tags: ["child"] }),
        ctx.callEach("waits", [1, 2, 3], { concurrency: 2, tags: ["child"] }),
      ]);
    },
  }]);
  await ask("PUT /queue/default", { perKey: { concurrency: 1 } });
  await cancelsAt("a", endOf(await add("a", "order", KEY)));
  await pass(90_000);
  const states = async (tag: string) => (await all(`tag=${tag}`)).map(({ state }) => state);
  assert.deepEqual(await states("child"), ["cancelled", "cancelled", "cancelled"]);
  assert.deepEqual([await states("detached"), undone], [["scheduled"], [7]]);
});

Deno.test("a job that is undoing its steps at its deadline stays failed, and its undos go on", async () => {
  const { add, all, job, pass } = await deadlineNode([
    { name: "refund", run: (ctx) => ctx.sleep("1m") },
    {
      name: "order",
      async run(ctx) {
        await ctx.step("charge", () => 7, { undo: "refund" });
        throw new Error("broken");
      },
    },
  ]);
  await add("a", "order", { retry: { attempts: 1 } });
  await pass(90_000);
  const { state, error } = await job("a");
  const undo = only(await all("name=refund"));
  assert.deepEqual([state, error?.message, undo.state], ["failed", "broken", "completed"]);
});

Deno.test("a parent hears of its child's deadline, and each item of a fan-out has its own", async () => {
  const { ask, all, job, pass } = await deadlineNode([{
    name: "parent",
    async run(ctx) {
      const error = await ctx.call("hangs", null, { sla }).catch((error) => error.name);
      const batch = await ctx.callEach("waits", [1, 2], { sla, concurrency: 1 });
      return [error, batch.failed];
    },
  }]);
  await ask("POST /job", { id: "a", name: "parent" });
  await pass(4 * SPAN_MS);
  assert.deepEqual((await job("a")).result, ["JobDeadlineExceeded", 2]);
  for (const { createdAt, finishedAt } of await all("name=waits")) {
    assert.ok(Date.parse(finishedAt!) - Date.parse(createdAt) > SPAN_MS);
  }
});

for (const wish of [{}, { fromStart: true }, { fromStep: "first" }]) {
  Deno.test(`cancelAfter counts anew at a retry with ${JSON.stringify(wish)}`, async () => {
    const { add, ask, cancelsAt, job, pass } = await deadlineNode([{
      name: "own",
      run: async (ctx) => (await ctx.step("first", () => 1), ctx.waitFor("go")),
    }]);
    const retry = async () => endOf(await ask<Job>("POST /job/a/retry", wish));
    await add("a", "own");
    await pass(SPAN_MS / 2);
    await ask("DELETE /job/a");
    // Its first deadline has yet to pass.
    await cancelsAt("a", await retry());
    await cancelsAt("a", await retry());
    await retry();
    await pass(1_000);
    await ask("DELETE /job/a");
    const { cancelledBy, error } = await job("a");
    assert.deepEqual([cancelledBy, error], [null, null]);
  });
}

Deno.test("the retry of a parent, and the repair of a fan-out, give children their time again", async () => {
  const { ask, all, cancelsAt, job, nowMs, pass } = await deadlineNode([
    { name: "calls", run: (ctx) => ctx.call("waits", null, { sla }) },
    { name: "fans", run: (ctx) => ctx.callEach("waits", [1], { sla, name: "items" }) },
  ]);
  for (
    const [name, wish] of [["calls", {}], ["fans", {
      fromStep: "items",
      onlyFailed: true,
    }]] as const
  ) {
    await ask("POST /job", { id: name, name });
    await pass(2 * SPAN_MS);
    const { id } = (await all("name=waits"))[0]!;
    const sinceMs = nowMs();
    await ask(`POST /job/${name}/retry`, wish);
    await pass(2_000);
    const atMs = Date.parse((await job(id)).sla.cancelAt!);
    assert.ok(atMs >= sinceMs + SPAN_MS && atMs <= nowMs() + SPAN_MS, name);
    await cancelsAt(id, atMs);
  }
});

for (const on of [["sla.cancel"], ["job.failed"], ["sla.cancel", "job.failed"]]) {
  Deno.test(`cancelAfter raises one alert for a rule on ${on}, which a retry closes (alert.AE3)`, async () => {
    const { add, ask, incidents, pass } = await alertingNode({ on });
    await add("a", "broken", { retry: { base: "1h" } });
    await add("b", "waits");
    await ask("DELETE /job/b");
    await pass(SPAN_MS + 5_000);
    const incident = only(await incidents());
    assert.deepEqual([incident["kind"], incident["status"]], [on[0], "firing"]);
    assert.match(JSON.stringify(incident), /broken did not end in time: .* 20s .*Error: broken/);
    await ask("POST /job/a/retry");
    await pass(5_000);
    assert.equal(only(await incidents())["status"], "resolved");
  });
}

Deno.test("the alert of a late job doesn't say that it has finished when cancelAfter ends it", async () => {
  const { add, incidents, pass } = await alertingNode({ on: ["sla.finish"] });
  await add("a", "waits", { sla: { ...sla, finishWithin: "1s" } });
  await pass(SPAN_MS + 5_000);
  assert.match(JSON.stringify(only(await incidents())), /waits was cancelled at its deadline/);
});

async function alertingNode(rule: Json) {
  const channels = { ops: { type: "slack", urlEnv: "ORRERY_NOT_SET" } };
  const silence = [{ from: "2026-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }];
  const rules = [{ ...rule, channels: ["ops"], silence }];
  const node = await deadlineNode([], { alerts: { channels, rules } });
  const incidents = async () => (await node.ask<{ alerts: Json[] }>("GET /alerts")).alerts;
  return { ...node, incidents };
}
