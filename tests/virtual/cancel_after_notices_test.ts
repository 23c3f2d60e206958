/** Whoever looks for failures hears of the jobs that `sla.cancelAfter` has cancelled, and of those that it misses. */
import assert from "node:assert/strict";
import type { FailureGroups } from "../../sdk/typescript/client/api_types.ts";
import { deadlineNode, endOf, sla, SPAN_MS } from "../support/deadline_node.ts";
import { type Json, only } from "../support/protocol_node.ts";

const PAST_MS = SPAN_MS + 2_000;

Deno.test("the inbox and bulk actions tell of jobs that a deadline has ended", async () => {
  const { add, all, ask, pass } = await deadlineNode();
  const retry = { attempts: 9, base: "1h" };
  for (const id of ["a", "b"]) await add(id, "broken", { retry });
  await add("c", "waits", { queue: "default2" });
  await add("byHand", "waits");
  await ask("DELETE /job/byHand");
  const count = async (query = "") =>
    (await ask<FailureGroups>(`GET /failures${query}`)).pastDeadline;
  const warns = async (filter: Json, dryRun = true) => {
    const body = { state: "failed", ...filter, dryRun };
    return /search for JobDeadlineExceeded/.test(
      JSON.stringify(await ask("POST /jobs/retry", body)),
    );
  };
  assert.deepEqual([await count(), await warns({})], [undefined, false]);
  await pass(PAST_MS);
  assert.deepEqual([await count(), await count("?queue=default")], [3, 2]);
  assert.deepEqual(
    [await warns({}), await warns({ name: "broken" }, false), await warns({ name: "quick" })],
    [true, true, false],
  );
  assert.equal((await all("state=cancelled&search=JobDeadlineExceeded")).length, 3);
  await ask("POST /job/c/retry");
  assert.equal(await count(), 2);
});

Deno.test("a running attempt is told that its deadline stops it", async () => {
  const reasons: string[] = [];
  const { add, nowMs, pass, workerOf } = await deadlineNode([{
    name: "own",
    run: ({ signal }) =>
      new Promise((_, reject) =>
        signal.addEventListener("abort", () => {
          reasons.push(signal.reason.reason, signal.reason.message);
          reject(signal.reason);
        })
      ),
  }]);
  const worker = workerOf("w");
  await add("a", "own");
  const atMs = endOf(await add("b", "greet"));
  const attempt = only(await worker.poll());
  assert.ok(attempt.cancelInMs! > 0);
  while (nowMs() < atMs + 1_500) await worker.beat([attempt]), await pass(1_000);
  assert.deepEqual(await worker.beat([attempt]), [
    { token: attempt.token, reason: "cancelled", deadline: true },
  ]);
  assert.equal(reasons[0], "cancelled");
  assert.match(reasons[1]!, /sla.cancelAfter has run out/);
});

Deno.test("a deadline's error says if the job never started", async () => {
  const { add, job, pass } = await deadlineNode();
  await Promise.all([add("a", "greet"), add("b", "waits")]);
  await pass(PAST_MS);
  assert.match((await job("a")).error!.message, /it never started/);
  assert.doesNotMatch((await job("b")).error!.message, /never started/);
});

Deno.test("the node's log says once that a newly declared deadline misses waiting jobs", async () => {
  const { add, ask, linesOf, pass, workerOf } = await deadlineNode();
  await ask("POST /job", { id: "a", name: "greet", delay: "1h" });
  await add("b", "other", { delay: "1h" });
  const worker = workerOf("w", { handlers: [{ name: "greet", sla }, { name: "other", sla }] });
  for (let round = 0; round < 10; round++) await worker.poll(), await pass(1_000);
  const { handler, job } = only(linesOf("declaration.deadline-missing"));
  assert.deepEqual([handler, job], ["greet", "a"]);
});

Deno.test("a retry says that the job keeps a shorter deadline than its handler now declares", async () => {
  const { add, ask, pass, workerOf } = await deadlineNode();
  await add("a", "greet");
  await pass(PAST_MS);
  await workerOf("w", { handlers: [{ name: "greet", sla: { cancelAfter: "1h" } }] }).poll();
  await ask("POST /job/a/retry");
  const text = /sla.cancelAfter of 20s. greet declares 1h/;
  assert.match(JSON.stringify(await ask("GET /job/a/logs")), text);
});

Deno.test("a deadline that is shorter than its handler's is explained only in the job's error", async () => {
  const { add, job, linesOf, pass, workerOf } = await deadlineNode();
  await workerOf("w", { handlers: [{ name: "greet", sla: { cancelAfter: "1h" } }] }).poll();
  await add("a", "greet");
  await pass(PAST_MS);
  assert.match((await job("a")).error!.message, /greet declares 1h/);
  assert.deepEqual(linesOf("job.deadline-kept"), []);
});
