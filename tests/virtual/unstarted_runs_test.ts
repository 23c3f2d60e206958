import assert from "node:assert/strict";
import { virtualNode } from "../support/virtual_node.ts";

const START = "2027-03-01T00:00:30Z";

async function everyMinute(more: object = {}) {
  const node = virtualNode(START);
  const schedule = { cron: "* * * * *", overlap: "skip-unstarted", job: { name: "work" }, ...more };
  const put = () => node.ask("PUT /schedule/s", schedule);
  await put();
  return {
    ...node,
    put,
    setPaused: (paused: boolean) => node.ask("PUT /queue/default", { paused }),
    times: () => node.runs.map(({ scheduledFor }) => scheduledFor.slice(14, 19)),
  };
}

Deno.test("skip-unstarted keeps one run while none can start", async () => {
  const { setPaused, pass, put, times } = await everyMinute();
  await setPaused(true);
  await pass("2m");
  await put();
  await pass("1m");
  await setPaused(false);
  await pass("1m");
  assert.deepEqual(times(), ["01:00", "04:00"]);
});

Deno.test("skip-unstarted goes on beside runs that await a retry, and counts their failures", async () => {
  const retry = { attempts: 2, backoff: "fixed", base: "135s", jitter: 0 };
  const { ask, failing, pass, runs } = await everyMinute({
    job: { name: "work", retry },
    pauseAfterFailures: 1,
  });
  failing.add("work");
  await pass("10m");
  const ids = new Set(runs.map(({ id }) => id.slice(-6, -1)));
  assert.deepEqual([...ids], ["01:00", "02:00", "03:00"]);
  assert.equal((await ask("GET /schedule/s"))["state"], "paused");
});

Deno.test("a trigger with unlessRunSince makes one run, which later times see", async () => {
  const { ask, setPaused, pass, times } = await everyMinute();
  const trigger = (since: string) => ask(`POST /schedule/s/trigger?unlessRunSince=${since}`);
  await setPaused(true);
  await trigger(START);
  await pass("2m");
  await assert.rejects(trigger(START), /has had a run since/);
  await setPaused(false);
  await pass("10s");
  await trigger("2027-03-01T00:01:00Z");
  await pass("1s");
  assert.deepEqual(times(), ["00:30", "02:40"]);
});
