/** Purging jobs that wait, counting them by priority, the exceptions of unique keys, and the outcomes of jobs that are gone. */
import assert from "node:assert/strict";
import { cancelQueued } from "../../actors/job/commands/commands.ts";
import type { JobState } from "../../actors/job/state.ts";
import { jobIn, NOW_MS } from "../../actors/job/testing/samples.ts";
import { actorId } from "../../runtime/ids.ts";
import type { RefusedError, SubmitOptions } from "../../sdk/typescript/client.ts";
import { commandNode } from "../support/command_node.ts";

function setup() {
  const runs: unknown[] = [];
  const node = commandNode({
    work: (_ctx, payload) => (runs.push(payload), payload),
    sleeper: async (ctx, payload) => (await ctx.sleep("1m"), runs.push(payload)),
    broken: () => Promise.reject(new Error("no")),
  });
  const ids = async (filter = {}) =>
    (await node.client.jobs(filter)).jobs.map(({ id }) => id).sort();
  return { ...node, runs, ids };
}

Deno.test("a purge of queued jobs spares those that have ended, or have changed since asOf", async () => {
  const { client, pass, ids } = setup();
  const retry = { attempts: 2, base: "1h" } as const;
  await client.submit("work", 1, { id: "done" });
  await client.submit("work", 1, { id: "later", delay: "1h" });
  await client.submit("unknown", 1, { id: "due" });
  await client.submit("broken", 1, { id: "backoff", retry });
  await client.submit("broken", 1, { id: "ran-since", delay: "3s", retry });
  await pass("1s");
  assert.deepEqual(await ids({ queued: "true" }), ["backoff", "due", "later", "ran-since"]);
  const asOf = (await (await client.submit("unknown", 1, { id: "new" })).get()).createdAt;
  await pass("5s");
  const filter = { queue: "default", queued: true, asOf } as const;
  const { preview } = await client.matching({ ...filter, dryRun: true }).apply("purge");
  const { done, spared } = await client.matching(filter).apply("purge");
  assert.deepEqual([preview?.total, done, spared], [3, 3, 2]);
  assert.deepEqual(await ids(), ["done", "new", "ran-since"]);
  await assert.rejects(client.matching({ queued: true }).apply("purge"), /all: true/);
});

Deno.test("a job that starts or is replaced after it was chosen refuses that purge itself", () => {
  const at = { id: actorId("job"), nowMs: NOW_MS };
  const replyOf = (job: JobState, laterMs: number) =>
    cancelQueued(job, at, job.createdAtMs + laterMs).reply?.kind;
  assert.equal(replyOf(jobIn("pending"), 1), "done");
  assert.equal(replyOf(jobIn("pending"), 0), "refused");
  assert.equal(replyOf(jobIn("running"), 1), "refused");
});

Deno.test("jobs are counted by priority, whether or not their tallies have it", async () => {
  const { client } = setup();
  const counts = () => client.matching({ queue: "q", state: "pending" }).priorities();
  for (const priority of [9, 9, 9, 1, 1]) await client.submit("x", 1, { queue: "q", priority });
  await client.submit("x", 1, { queue: "q", priority: 9, delay: "1h" });
  const expected = [{ priority: 9, count: 3 }, { priority: 1, count: 2 }];
  assert.deepEqual(await counts(), expected);
  await client.submit("x", 1, { queue: "q" });
  assert.deepEqual(await counts(), [...expected, { priority: 0, count: 1 }]);
});

Deno.test("a wait tells for a minute how a job without retention has ended", async () => {
  const { client, pass } = setup();
  const options = { retention: { completed: 0, failed: 0 }, retry: { attempts: 1 } };
  const jobs = [await client.submit("work", 7, options), await client.submit("broken", 1, options)];
  const purged = await client.submit("work", 8);
  await pass("1s");
  await purged.purge();
  const outcomes = () =>
    Promise.all(
      [...jobs, purged].map((job) =>
        job.ended().catch(({ problem }: RefusedError) => problem["outcome"])
      ),
    );
  assert.deepEqual(await outcomes(), [
    { state: "completed", result: 7, error: null },
    { state: "failed", result: null, error: { name: "Error", message: "no" } },
    undefined,
  ]);
  assert.equal(await jobs[0]!.result(), 7);
  await pass("1m");
  assert.deepEqual(await outcomes(), [undefined, undefined, undefined]);
});

/** The payloads that run of submissions at these seconds, which are their payloads. */
async function runsOf(
  seconds: readonly number[],
  { delay = 0, ...rule }: Partial<NonNullable<SubmitOptions["unique"]>> & { delay?: number },
) {
  const { client, pass, runs, count } = setup();
  for (const [at, second] of seconds.entries()) {
    const unique = { ...rule, key: "k", onConflict: "keep" } as const;
    await client.submit("work", second, { delay, unique });
    await pass(`${(seconds[at + 1] ?? 100) - second}s`);
  }
  assert.equal(await count(), runs.length);
  return runs;
}

Deno.test("extend begins a unique key's window again", async () => {
  assert.deepEqual(await runsOf([0, 8, 16, 30], { window: "10s" }), [0, 16, 30]);
  assert.deepEqual(await runsOf([0, 8, 16, 30], { window: "10s", extend: true }), [0, 30]);
});

Deno.test("ifDelayed replaces a job within the window, and drops nothing at the end of an equal delay", async () => {
  const rule = { delay: 10_000, window: "10s", ifDelayed: "replace" } as const;
  assert.deepEqual(await runsOf([0, 8, 16, 30], rule), [8, 16, 30]);
  assert.deepEqual(await runsOf([0, 8, 16, 30], { ...rule, extend: true }), [16, 30]);
  assert.deepEqual(await runsOf([0, 10], { ...rule, delay: 9_900, window: "10100ms" }), [0, 10]);
});

Deno.test("the exceptions of a unique key are refused where they would have no effect", async () => {
  const { client } = setup();
  const submit = (rule: object) => client.submit("work", 1, { unique: { key: "k", ...rule } });
  await assert.rejects(submit({ ifDelayed: "replace" }), /need onConflict: keep/);
  await assert.rejects(submit({ onConflict: "keep", extend: true }), /need a window/);
});

Deno.test("a job that waits in its handler counts as running, not as delayed", async () => {
  const { client, pass, runs } = setup();
  const unique = {
    key: "k",
    onConflict: "keep",
    ifDelayed: "replace",
    ifRunning: "queue-one",
  } as const;
  await client.submit("sleeper", 1, { unique });
  await pass("1s");
  await client.submit("sleeper", 2, { unique });
  await pass("5m");
  assert.deepEqual(runs, [1, 2]);
});
