/** What `sla.cancelAfter` means beside the other options of jobs, handlers, schedules and flows. */
import assert from "node:assert/strict";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { deadlineNode, endOf, sla, SPAN_MS } from "../support/deadline_node.ts";
import { type Json, only } from "../support/protocol_node.ts";

Deno.test("cancelAfter counts from the time that was asked for", async () => {
  const { add, cancelsAt } = await deadlineNode();
  for (const [id, keepPlace] of [["plain", false], ["kept", true]] as const) {
    await cancelsAt(id, endOf(await add(id, "waits", { delay: "30s", keepPlace })));
  }
});

Deno.test("a new time moves cancelAfter until the first start, and can't lie beyond it later", async () => {
  const { add, ask, cancelsAt, pass, refusal } = await deadlineNode();
  for (const [id, delay] of [["later", "1m"], ["sooner", "1s"]] as const) {
    await add(id, "waits", { delay: "30s" });
    await cancelsAt(id, endOf(await ask<Job>(`PATCH /job/${id}`, { delay })));
  }
  const atMs = endOf(await add("a", "broken", { retry: { base: "1h" } }));
  await pass(1_000);
  assert.match(await refusal("PATCH /job/a", { delay: "1m" }), /cancelAfter cancels the job at/);
  assert.match(await refusal("PATCH /job/a", { sla }), /sla/);
  await ask("PATCH /job/a", { delay: "5s", priority: 3, queue: "other" });
  await cancelsAt("a", atMs);
});

Deno.test("a retry that keeps its time counts cancelAfter from that time", async () => {
  const { add, ask, cancelsAt } = await deadlineNode();
  const atMs = endOf(await add("a", "waits", { delay: "1m" }));
  await ask("DELETE /job/a");
  await ask("POST /job/a/retry");
  await cancelsAt("a", atMs);
});

Deno.test("of expires and cancelAfter the earlier one counts, and the other deadlines still report", async () => {
  const { add, ask, cancelsAt, job } = await deadlineNode();
  await ask("PUT /queue/default", { paused: true });
  await add("expires", "quick", { expires: "10s" });
  const others = { startWithin: "1s", finishWithin: "1h", succeedWithin: "5s" };
  const late = await add("a", "quick", { expires: "1h", sla: { ...sla, ...others } });
  assert.deepEqual((await cancelsAt("a", endOf(late))).sla.breached, ["start", "success"]);
  assert.equal((await job("expires")).error?.name, "JobExpired");
});

Deno.test("a job that cancelAfter has ended is kept like a failed one, and frees its keys", async () => {
  const { add, ask, cancelsAt, job, pass, refusal } = await deadlineNode();
  await ask("PUT /queue/default", { perKey: { ordered: true } });
  const unique = { key: "k", window: "1h", onConflict: "keep" };
  const retention = { failed: "30s" };
  const atMs = endOf(await add("a", "waits", { unique, concurrencyKey: "ann", retention }));
  await ask("POST /job", { id: "next", name: "quick", concurrencyKey: "ann" });
  await pass(5_000);
  // A repetition keeps the job as it is.
  assert.equal(
    (await ask<Job>("POST /job", { name: "waits", unique, sla: { cancelAfter: "1h" } })).id,
    "a",
  );
  await cancelsAt("a", atMs);
  assert.equal((await job("next")).state, "completed");
  assert.equal((await add("b", "quick", { unique })).id, "b");
  await pass(120_000);
  assert.match(await refusal("GET /job/a", undefined), /404/);
});

Deno.test("a job that replaces or is spaced from another counts from its own time", async () => {
  const rules: Json[] = [
    { unique: { key: "k", onConflict: "replace" }, delay: "10s" },
    { debounce: { key: "k", wait: "10s" } },
    { throttle: { key: "k", every: "1m" } },
  ];
  for (const rule of rules) {
    const { ask, cancelsAt, pass } = await deadlineNode();
    const add = (more: Json) => ask<Job>("POST /job", { name: "hangs", ...rule, ...more });
    await add({ sla: { cancelAfter: "15s" } });
    await pass(5_000);
    const second = await add({ sla });
    await cancelsAt(second.id, endOf(second));
  }
});

Deno.test("a handler declares cancelAfter for its jobs and its schedule, and a job's own goes first", async () => {
  const schedule = { cron: "2 0 1 1 *" };
  const { all, ask, cancelsAt, pass, workerOf } = await deadlineNode([
    { name: "own", sla, schedule, run: (ctx) => ctx.waitFor("go") },
  ]);
  const add = (name: string, more: Json) => ask<Job>("POST /job", { name, ...more });
  await workerOf("w", { handlers: [{ name: "greet", sla }] }).poll();
  for (const name of ["greet", "own"]) {
    const merged = await add(name, { sla: { startWithin: "1h" } });
    await cancelsAt(merged.id, endOf(merged));
    assert.equal((await add(name, { sla: { cancelAfter: "1d" } })).sla.cancelAfter, 86_400_000);
  }
  await pass(80_000);
  const run = (await all("name=own")).find(({ scheduleId }) => scheduleId !== null)!;
  await cancelsAt(run.id, Date.parse("2027-01-01T00:02:00Z") + SPAN_MS);
});

Deno.test("cancelAfter frees a schedule from a run that hangs, and a backfill counts from now", async () => {
  const { all, ask, nowMs, pass } = await deadlineNode();
  await ask("PUT /schedule/s", { cron: "* * * * *", overlap: "skip", job: { name: "hangs", sla } });
  await pass(210_000);
  const errors = (await all("name=hangs")).map(({ error }) => error?.name);
  assert.deepEqual(errors, new Array(3).fill("JobDeadlineExceeded"));
  await ask("PUT /schedule/old", { cron: "0 2 * * *", job: { name: "waits", sla } });
  const sinceMs = nowMs();
  const day = { from: "2026-12-01T00:00:00Z", to: "2026-12-01T23:00:00Z" };
  await ask("POST /schedule/old/backfill", day);
  await pass(5_000);
  assert.ok(Date.parse(only(await all("name=waits")).sla.cancelAt!) >= sinceMs + SPAN_MS);
});

Deno.test("runs that cancelAfter has cancelled count as failures of their schedule", async () => {
  const { all, ask, pass } = await deadlineNode();
  const job = { name: "waits", sla };
  await ask("PUT /schedule/s", { cron: "* * * * *", pauseAfterFailures: 2, job });
  await pass(300_000);
  const { state, failures } = await ask<Json>("GET /schedule/s");
  assert.deepEqual([state, failures, (await all("name=waits")).length], ["paused", 2, 2]);
});

for (const upfront of [false, true]) {
  Deno.test(`in ${upfront ? "an upfront" : "a"} flow, cancelAfter counts from the parents' end, also in a rerun`, async () => {
    const { ask, cancelsAt, job, nowMs, pass } = await deadlineNode([
      { name: "slow", run: (ctx) => ctx.sleep("1m") },
    ]);
    const idOf = (key: string) => upfront ? key : `f/${key}`;
    const node = (key: string, job: Json, ...dependsOn: string[]) => ({
      key,
      job,
      dependsOn,
      ...(upfront && { jobId: key }),
    });
    const jobs = [node("first", { name: "slow" }), node("second", { name: "waits", sla }, "first")];
    const callback = upfront ? undefined : { name: "quick" };
    await ask("POST /flow", { id: "f", upfront, jobs, callback });
    const followsFirst = async () => {
      await pass(62_000);
      const atMs = Date.parse((await job(idOf("second"))).sla.cancelAt!);
      const firstEndMs = Date.parse((await job(idOf("first"))).finishedAt!);
      assert.ok(atMs >= firstEndMs + SPAN_MS && atMs <= nowMs() + SPAN_MS);
      await cancelsAt(idOf("second"), atMs);
    };
    await followsFirst();
    await pass(5_000);
    if (!upfront) assert.notEqual((await ask<Json>("GET /flow/f"))["state"], "running");
    const ids = ["first", "second"].map(idOf);
    await ask("POST /jobs/retry", { ids, fromStart: true });
    assert.equal((await job(idOf("second"))).sla.cancelAt, null);
    await followsFirst();
  });
}

Deno.test("ctx.submit gives cancelAfter only to the jobs that ask for it", async () => {
  const { add, all, cancelsAt, pass } = await deadlineNode([{
    name: "own",
    async run(ctx) {
      await ctx.submit("waits", null, { tags: ["plain"] });
      await ctx.submit("waits", null, { tags: ["relayed"], sla, unique: { key: "k" } });
    },
  }]);
  await add("a", "own");
  await pass(2_000);
  const relayed = only(await all("tag=relayed"));
  await cancelsAt(relayed.id, Date.parse(relayed.sla.cancelAt!));
  assert.equal(only(await all("tag=plain")).state, "scheduled");
});

Deno.test("an item that cancelAfter has ended counts for maxFailures", async () => {
  const { all, ask, pass } = await deadlineNode([{
    name: "own",
    run: (ctx) => ctx.callEach("waits", [1, 2, 3], { sla, concurrency: 1, maxFailures: 1 }),
  }]);
  await ask("POST /job", { name: "own" });
  await pass(4 * SPAN_MS);
  assert.equal(only(await all("name=waits")).error?.name, "JobDeadlineExceeded");
});

Deno.test("a flow's callback has its own cancelAfter, from the flow's end", async () => {
  const { all, ask, cancelsAt, pass } = await deadlineNode([
    { name: "slow", run: (ctx) => ctx.sleep("1m") },
  ]);
  const jobs = [{ key: "a", job: { name: "slow" } }];
  await ask("POST /flow", { jobs, callback: { name: "waits", sla } });
  await pass(62_000);
  const { id, createdAt } = only(await all("name=waits"));
  await cancelsAt(id, Date.parse(createdAt) + SPAN_MS);
});

Deno.test("cancelAfter is refused for items of a list, and as 0", async () => {
  const { add, cancelsAt, refusal } = await deadlineNode();
  const rule = /sla.cancelAfter.*can't be used with collect/;
  const collect = { wait: "1m" };
  assert.match(await refusal("POST /job", { name: "quick", collect, sla }), rule);
  const worker = { id: "w", handlers: [{ name: "greet", collect, sla }] };
  assert.match(await refusal("POST /work", { worker }), rule);
  assert.match(await refusal("POST /job", { name: "quick", sla: { cancelAfter: 0 } }), /cancelAf/);
  await cancelsAt("a", endOf(await add("a", "waits", { collect: false, payload: [1, 2] })));
});
