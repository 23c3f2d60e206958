/** Each scene runs with and without skips beside its blocked jobs. Both must give the same results. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createTestNode } from "../../testing.ts";
import { makeWorld } from "./test_node.ts";
import { TimeKeeper } from "./time_keeper.ts";

const START_MS = Date.parse("2030-01-01T00:00:00Z");
const rate = { limit: 1, per: "5m" };
/** The settings of a queue, and how many of its three jobs start within twelve minutes. */
const QUEUES: Readonly<Record<string, readonly [Record<string, unknown>, number]>> = {
  "a paused queue": [{ paused: true }, 0],
  "a queue's rate": [{ rate }, 3],
  "a key's rate": [{ perKey: { rate } }, 3],
  "a rate with a burst and a concurrency": [
    { concurrency: 1, rate: { limit: 6, per: "hour", burst: 1 } },
    2,
  ],
};

async function play(settings: Record<string, unknown>, { skips }: { readonly skips: boolean }) {
  const starts: [string, number][] = [];
  const note = defineJob({
    name: "note",
    run: (ctx): number => starts.push([ctx.jobId, time.nowMs - START_MS]),
  });
  const world = makeWorld({ handlers: [note], config: {}, startMs: START_MS });
  const time = new TimeKeeper(skips ? world : { ...world, isBlocked: () => false }, {
    patienceMs: 20_000,
  });
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => time.fetch(new Request(input, init)),
  });
  await client.queues.put("q", settings);
  const blocked = { queue: "q", concurrencyKey: "acme" };
  for (const id of ["a", "b", "c"]) await client.submit("note", 0, { id, ...blocked });
  await client.submit("note", 0, { id: "stays", ...blocked });
  await client.submit("note", 0, { id: "expires", ...blocked, expires: "2m" });
  await client.submit("note", 0, { id: "deleted", delay: "7m", retention: { completed: "4m" } });
  await time.pass("12m");
  const jobs = (await client.jobs()).jobs.map(({ id, state, finishedAt, waiting }) => (
    { id, state, finishedAt, waiting }
  ));
  return { results: { starts, jobs, nowMs: time.nowMs }, tickedMs: world.clock.monotonicMs() };
}

for (const [title, [settings, started]] of Object.entries(QUEUES)) {
  Deno.test(`time is skipped beside the jobs of ${title}, with the same results`, async () => {
    const quick = await play(settings, { skips: true });
    const slow = await play(settings, { skips: false });
    assert.deepEqual(quick.results, slow.results);
    assert.equal(quick.results.starts.length, started + 1);
    assert.ok(quick.results.jobs.every(({ id }) => id !== "deleted"));
    assert.ok(quick.tickedMs < slow.tickedMs / 2, `${quick.tickedMs} of ${slow.tickedMs} ms`);
  });
}

Deno.test("a test can await a job that waits for tomorrow's rate, or for its queue's resumption", async () => {
  const node = createTestNode({
    handlers: [defineJob({ name: "day", run: (): number => node.now.getUTCDate() })],
    config: { queues: { q: { rate: { limit: 1, per: "day" } } } },
  });
  const run = async () => await (await node.client.submit("day", 0, { queue: "q" })).result();
  assert.deepEqual([await run(), await run()], [1, 2]);
  await node.client.queues.put("q", { paused: true });
  const job = await node.client.submit("day", 0, { queue: "q" });
  const result = job.result();
  await node.pass("20d");
  await node.client.queues.put("q", { paused: false });
  assert.equal(await result, 22);
});
