/** Whether queues keep up, and which handler got slower, on a whole node. */
import assert from "node:assert/strict";
import { BACKLOG_COMMAND } from "../../cli/requests/backlog_command.ts";
import { HISTORY_COMMAND } from "../../cli/requests/history_command.ts";
import type { Answer, RequestCommand, Values } from "../../cli/command.ts";
import { WINDOW_LANE_READY_MAX } from "../../runtime/limits.ts";
import type { Backlogs, JobCounts, JobHistory } from "../../sdk/typescript/client/api_types.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

async function setup() {
  const node = await protocolNode();
  const worker = node.workerOf("w", { leaseMs: 600_000 });
  await worker.work({});
  const add = async (count: number, job: Json = {}) => {
    await node.ask("POST /jobs", Array.from({ length: count }, () => ({ name: "greet", ...job })));
  };
  /** For a minute: every 20 s, `arriving` jobs come, and the worker ends ten. */
  const minute = async (arriving: number, end: Json = { kind: "completed" }) => {
    for (let round = 0; round < 3; round++) {
      if (arriving > 0) await add(arriving);
      const attempts = await worker.poll(10);
      await node.pass(1_000);
      await worker.work({ reports: attempts.map(({ token }) => ({ token, ...end })) });
      await node.pass(20_000 - node.world.clock.wallMs() % 20_000);
    }
  };
  const backlog = async (query = "") =>
    only((await node.ask<Backlogs>(`GET /backlogs${query}`)).queues);
  const shown = async (command: RequestCommand, values: Values = {}) => {
    const { path, show } = command.request([], values, () => "");
    return show!(await node.ask<Answer>(`GET ${path}`));
  };
  return { ...node, worker, add, minute, backlog, shown };
}

Deno.test("a backlog grows, stays, shrinks as foretold, stalls and is paused", async () => {
  const { add, ask, backlog, minute, pass, shown, workerOf } = await setup();
  await workerOf("elsewhere", { leaseMs: 600_000, queues: ["other"] }).work({});
  await add(50, { delay: "1d" });
  assert.partialDeepStrictEqual(await backlog(), {
    trend: "keeping-up",
    due: 0,
    oldestAgeMs: null,
    perMinute: { arrived: 0 },
  });
  await add(180);
  await minute(0);
  assert.equal((await backlog()).workersNeeded, null, "one burst is no rate to plan for");
  await minute(20);
  assert.partialDeepStrictEqual(await backlog("?within=1m"), {
    trend: "growing",
    due: 180,
    perMinute: { arrived: 60, departed: 30, completed: 30 },
    goneInMs: null,
    workersNeeded: 8,
  });
  await minute(10);
  assert.partialDeepStrictEqual(await backlog(), { trend: "steady", goneInMs: null });
  await minute(0);
  assert.deepEqual((await shown(BACKLOG_COMMAND, { within: "2m" })).split("\n"), [
    "QUEUE    TREND      DUE  OLDEST  IN/MIN  OUT/MIN  COMPLETED/MIN",
    "default  shrinking  150  4m      0       30       30",
    "",
    "default: Gone in about 5 min. Ending it within 2 min takes about 3 workers instead of 1.",
  ]);
  await ask("PUT /queue/default", { paused: true });
  assert.partialDeepStrictEqual(await backlog(), { trend: "paused", goneInMs: null });
  await ask("PUT /queue/default", { paused: false });
  await pass(60_000);
  assert.partialDeepStrictEqual(await backlog(), { trend: "stalled", workersNeeded: null });
  for (let left = 5; left > 0; left--) await minute(0);
  assert.partialDeepStrictEqual(await backlog(), { trend: "keeping-up", due: 0 });
});

Deno.test("due jobs that are still stored as scheduled are backlog, and arrive once", async () => {
  const { add, ask, backlog, minute } = await setup();
  const jobs = Math.ceil(2.1 * WINDOW_LANE_READY_MAX / 1_000) * 1_000;
  for (let left = jobs; left > 0; left -= 1_000) await add(1_000, { delay: 500 });
  await add(7, { delay: "1d" });
  await minute(0);
  const { states } = await ask<JobCounts>("GET /jobs/counts");
  assert.ok(states.scheduled > 7);
  assert.partialDeepStrictEqual(await backlog(), { due: jobs - 30, perMinute: { arrived: jobs } });
  await minute(0);
  assert.partialDeepStrictEqual(await backlog(), { trend: "shrinking", perMinute: { arrived: 0 } });
});

Deno.test("jobs in a backoff or a wait are no backlog, and no completions", async () => {
  const { add, ask, backlog, minute } = await setup();
  await minute(10, {
    kind: "failed",
    error: { name: "Error", message: "503" },
    retryAfterMs: 600_000,
  });
  assert.partialDeepStrictEqual(await backlog(), {
    due: 0,
    perMinute: { arrived: 30, departed: 30, completed: 0 },
    outlook: "Jobs start on time. 30 jobs are retrying.",
  });
  const begin = [{ kind: "signal", name: "go", signal: "go", turn: 1 }];
  await minute(1, { kind: "waiting", known: 0, begin, awaited: ["signal:1:go"] });
  await add(5, { delay: "1d" });
  assert.equal((await backlog()).due, 0);
  assert.equal((await ask<JobCounts>("GET /jobs/counts?waitingFor=any")).total, 3);
});

Deno.test("more workers are not advised against a limit or for a missing handler", async () => {
  const { add, ask, backlog, minute, worker } = await setup();
  await ask("PUT /queue/default", { concurrency: 2 });
  await add(1, { name: "nobody", id: "lone" });
  await add(200);
  for (const _ of [1, 2]) await minute(0);
  assert.partialDeepStrictEqual(await backlog(), {
    trend: "shrinking",
    goneInMs: null,
    capacityFactor: null,
  });
  await ask("DELETE /job/lone");
  await worker.poll(10);
  const { outlook, workersNeeded } = await backlog();
  assert.match(outlook, /^Gone in about .* at most 2 jobs at once\.$/);
  assert.equal(workersNeeded, null);
});

Deno.test("run times are those that workers report, beside those before their last change", async () => {
  const { ask, minute, shown } = await setup();
  const group = async () => only((await ask<JobHistory>("GET /history?by=name")).groups);
  for (const runMs of [10, 10, 10]) await minute(10, { kind: "completed", runMs });
  assert.equal((await group()).runTimeChange?.slower, false);
  for (const runMs of [400, 400, 400, 400]) {
    await minute(10, { kind: "completed", runMs });
    assert.match(
      await shown(HISTORY_COMMAND),
      /^greet is slower since 2027-01-01T00:03:00.000Z: 400ms instead of 10ms$/m,
    );
  }
  await minute(10, {
    kind: "failed",
    error: { name: "E", message: "no" },
    retryable: false,
    runMs: 0,
  });
  assert.partialDeepStrictEqual((await group()).runTimeChange, {
    slower: false,
    recent: { max: 0 },
  });
  await minute(10);
  assert.ok((await group()).runTimeChange!.recent.p50 >= 1_000, "the node times an older worker");
});

Deno.test("delayed jobs behind a blocked ordered key are backlog once they are due", async () => {
  const { add, ask, backlog, pass, worker } = await setup();
  await ask("PUT /queue/default", { perKey: { ordered: true } });
  await add(1, { concurrencyKey: "acme" });
  await add(59, { concurrencyKey: "acme", delay: "10s" });
  await add(5, { concurrencyKey: "acme", delay: "1d" });
  await worker.poll();
  assert.equal((await backlog()).due, 0);
  await pass(70_000);
  const { due, oldestAgeMs, trend, outlook } = await backlog();
  assert.deepEqual([due, trend, Math.round(oldestAgeMs! / 10_000)], [59, "stalled", 6]);
  assert.match(outlook, /The first job waits: .*acme/);
  assert.equal((await backlog()).partial, false);
  await add(1, { concurrencyKey: "acme", delay: "1s", payload: "x".repeat(300_000) });
  await pass(60_000);
  assert.partialDeepStrictEqual(await backlog(), { due: 59, partial: true });
});

Deno.test("the outlook names the tenant with the most due jobs, not only the first", async () => {
  const { add, ask, backlog, pass, worker } = await setup();
  await ask("PUT /queue/default", { perKey: { concurrency: 1 } });
  await ask("POST /tenants/pause", { name: "small" });
  await add(23, { concurrencyKey: "small" });
  await pass(1_000);
  await add(269, { concurrencyKey: "large" });
  await worker.poll();
  await pass(10_000);
  assert.match(
    (await backlog()).outlook,
    /first job waits: .*small.* The tenant large has 268 of the 291 due jobs, and its first waits: /,
  );
});
