/** `sla.cancelAfter` counts from the moment at which a job can first run, and reaches the jobs that were accepted without it. */
import assert from "node:assert/strict";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { deadlineNode, endOf, sla, SPAN_MS } from "../support/deadline_node.ts";
import { type Json, only } from "../support/protocol_node.ts";

const PAST = "2026-12-31T00:00:00Z";

/** Each lets the job `a`, which is due in an hour, run now. */
const EARLY_RUNS: readonly [line: string, body?: Json][] = [
  ["POST /job/a/run"],
  ["POST /jobs/run", { ids: ["a"] }],
  ["PATCH /job/a", { runAt: PAST }],
  ["POST /job", { name: "waits", sla, runAt: PAST, unique: { key: "k", onConflict: "replace" } }],
];

for (const request of EARLY_RUNS) {
  Deno.test(`cancelAfter counts from ${request[0]}, which lets a job run now`, async () => {
    const { add, ask, cancelsAt, job, nowMs, pass } = await deadlineNode();
    await add("a", "waits", { delay: "1h", unique: { key: "k" } });
    await pass(2 * SPAN_MS);
    const sinceMs = nowMs();
    await ask(...request);
    const atMs = Date.parse((await job("a")).sla.cancelAt!);
    assert.ok(atMs >= sinceMs + SPAN_MS && atMs <= nowMs() + SPAN_MS);
    await cancelsAt("a", atMs);
  });
}

Deno.test("running a retry now doesn't move cancelAfter", async () => {
  const { add, ask, cancelsAt, pass } = await deadlineNode();
  const atMs = endOf(await add("a", "broken", { retry: { base: "1h" } }));
  await pass(5_000);
  await ask("POST /job/a/run");
  await cancelsAt("a", atMs);
});

Deno.test("a job with a runAt in the past has its whole time", async () => {
  const { add, cancelsAt } = await deadlineNode();
  const { createdAt } = await add("a", "waits", { runAt: PAST });
  await cancelsAt("a", Date.parse(createdAt) + SPAN_MS);
});

for (const overlap of ["queue-one", "queue-all"]) {
  Deno.test(`with overlap ${overlap}, a run that has waited has its whole time`, async () => {
    const { all, ask, pass } = await deadlineNode([{
      name: "slow",
      run: (ctx) => ctx.sleep("17s"),
    }]);
    await ask("PUT /schedule/s", { every: "5s", overlap, job: { name: "slow", sla } });
    await pass(100_000);
    assert.deepEqual(await all("state=cancelled"), []);
    assert.ok((await all("state=completed")).length >= 4);
  });
}

Deno.test("a job that follows another of its unique key counts from that one's end", async () => {
  const { add, ask, cancelsAt, job, pass } = await deadlineNode();
  const unique = { key: "k", onConflict: "queue-one" };
  const first = await add("a", "hangs", { unique, sla: { cancelAfter: "1m" }, timeout: "1h" });
  await pass(1_000);
  const { id, sla: { cancelAt } } = await ask<Job>("POST /job", { name: "waits", unique, sla });
  assert.equal(cancelAt, null);
  await cancelsAt("a", Date.parse(first.sla.cancelAt!));
  const atMs = Date.parse((await job(id)).sla.cancelAt!);
  assert.ok(atMs >= Date.parse((await job("a")).finishedAt!) + SPAN_MS);
  await cancelsAt(id, atMs);
});

Deno.test("each item of a fan-out with a runAt has its whole time", async () => {
  const { ask, job, nowMs, pass } = await deadlineNode([
    { name: "slow", run: (ctx) => ctx.sleep("15s") },
    {
      name: "own",
      run: async (ctx, runAt: string) =>
        (await ctx.callEach("slow", [1, 2, 3], { sla, runAt, concurrency: 1 })).completed,
    },
  ]);
  await ask("POST /job", {
    id: "a",
    name: "own",
    payload: new Date(nowMs() + 5_000).toISOString(),
  });
  await pass(60_000);
  assert.equal((await job("a")).result, 3);
});

Deno.test("a declared cancelAfter reaches earlier jobs and schedules at their start (job.CA4)", async () => {
  const { ask, job, nowMs, pass, workerOf } = await deadlineNode();
  await ask("POST /job", { id: "a", name: "greet" });
  await ask("PUT /schedule/s", { cron: "0 2 * * *", job: { name: "greet" } });
  await pass(2 * SPAN_MS);
  const worker = workerOf("w", { handlers: [{ name: "greet", sla }] });
  for (const isScheduled of [false, true]) {
    if (isScheduled) await ask("POST /schedule/s/trigger");
    const sinceMs = nowMs();
    const attempt = only(await worker.poll());
    const id = String(attempt.jobId);
    const atMs = Date.parse((await job(id)).sla.cancelAt!);
    assert.ok(atMs >= sinceMs + SPAN_MS && atMs <= nowMs() + SPAN_MS);
    while (nowMs() < atMs + 1_500) await worker.beat([attempt]), await pass(1_000);
    await worker.report(attempt, { kind: "cancelled" });
    assert.equal((await job(id)).error?.name, "JobDeadlineExceeded");
    const log = JSON.stringify(await ask(`GET /job/${encodeURIComponent(id)}/logs`));
    // A schedule's job has its handler's options from its fire on.
    const told = /sla.cancelAfter that greet declares, so its 20s count from now/;
    assert.equal(told.test(log), !isScheduled);
  }
});

Deno.test("a job's log warns of a child's cancelAfter that seems to be in seconds", async () => {
  const { ask, pass } = await deadlineNode([{
    name: "own",
    async run(ctx) {
      await ctx.call("quick", null, { sla: { cancelAfter: 30 } }).catch(() => {});
      await ctx.callEach("quick", [1], { sla: { cancelAfter: 600 } });
      await ctx.submit("quick", null, { sla: { cancelAfter: 5 } });
    },
  }]);
  await ask("POST /job", { id: "a", name: "own" });
  await pass(5_000);
  const log = JSON.stringify(await ask("GET /job/a/logs"));
  assert.deepEqual(log.match(/ctx.\w+: sla.cancelAfter: \d+(?= is \d+ milliseconds)/g), [
    "ctx.call: sla.cancelAfter: 30",
    "ctx.callEach: sla.cancelAfter: 600",
    "ctx.submit: sla.cancelAfter: 5",
  ]);
});

Deno.test("a deadline's error says if the handler declares a longer one, also after a retry", async () => {
  const { add, ask, job, pass } = await deadlineNode([
    { name: "own", sla: { cancelAfter: "1h" }, run: (ctx) => ctx.waitFor("go") },
  ]);
  await Promise.all([add("a", "own"), add("b", "waits")]);
  for (let round = 0; round < 2; round++) {
    await pass(30_000);
    assert.match((await job("a")).error!.message, /of 20s ran out at [^ ]*\. own declares 1h, but/);
    await ask("POST /job/a/retry");
  }
  assert.doesNotMatch((await job("b")).error!.message, /declares/);
});

for (const change of ["lowered", "removed", "kept"] as const) {
  for (const isOwn of [false, true]) {
    const whose = isOwn ? "its own" : "its handler's present";
    Deno.test(`a schedule's run has ${whose} cancelAfter, and no warning: ${change}`, async () => {
      const { ask, job, pass, workerOf } = await deadlineNode();
      await workerOf("w", { handlers: [{ name: "greet", sla }] }).poll();
      await pass(2_000);
      const own = isOwn && { sla };
      await ask("PUT /schedule/s", { cron: "0 2 * * *", job: { name: "greet", ...own } });
      const next = { lowered: { sla: { cancelAfter: "1s" } }, removed: {}, kept: { sla } }[change];
      await pass(120_000);
      const worker = workerOf("new", { handlers: [{ name: "greet", ...next }], leaseMs: 60_000 });
      await worker.poll();
      await pass(2_000);
      await ask("POST /schedule/s/trigger");
      const attempt = only(await worker.poll());
      await pass(SPAN_MS + 2_000);
      await worker.report(attempt, { kind: "cancelled" });
      const id = String(attempt.jobId);
      const message = (await job(id)).error?.message ?? "";
      const log = JSON.stringify(await ask(`GET /job/${encodeURIComponent(id)}/logs`));
      const span = isOwn ? "20s" : { lowered: "1s", removed: undefined, kept: "20s" }[change];
      assert.equal(/of (\w+) ran out/.exec(message)?.[1], span);
      assert.doesNotMatch(message + log, /declares/);
    });
  }
}
