/** A trigger starts no run beside another where the schedule's `overlap` keeps runs apart (schedule.H3). */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";

const cron = "0 0 1 1 *";
const job = { name: "work" };
const RUNS = { job: { job }, flow: { flow: { jobs: [{ key: "a", job }] } } };

for (const overlap of ["skip", "queue-one", "queue-all", "cancel-previous"] as const) {
  Deno.test(`with ${overlap}, a trigger is refused until the earlier run has ended`, async () => {
    const { client, pass, count, orrery } = commandNode({ work: (ctx) => ctx.sleep("1h") });
    for (const [id, runs] of Object.entries(RUNS)) {
      await client.schedules.put(id, { cron, overlap, ...runs });
      const { flowId, jobId } = await client.schedules.trigger(id);
      const message = new RegExp(`its run ${flowId ?? jobId} has not finished.*"${overlap}"`);
      await assert.rejects(client.schedules.trigger(id), { status: 409, message });
      await pass("1m");
      assert.match(await orrery(`schedule trigger ${id}`), /^1 .*has not finished/s);
    }
    assert.equal(await count(), 2);
    await pass("2h");
    for (const id of Object.keys(RUNS)) await client.schedules.trigger(id);
    await pass("1s");
    assert.equal(await count(), 4);
  });
}

Deno.test("of simultaneous triggers, one makes a run, and another does once that is cancelled", async () => {
  const { client, count } = commandNode({ work: () => {} });
  await client.queues.put("default", { paused: true });
  await client.schedules.put("s", { cron, job });
  const { jobId } = await Promise.any([1, 2, 3].map(() => client.schedules.trigger("s")));
  assert.equal(await count(), 1);
  await client.job(jobId!).cancel();
  await client.schedules.trigger("s");
  assert.equal(await count(), 2);
});

Deno.test("each trigger makes a run where runs may overlap", async () => {
  const { client, count } = commandNode({ work: () => {} });
  await client.queues.put("default", { paused: true });
  for (const overlap of ["allow", "skip-unstarted"] as const) {
    await client.schedules.put(overlap, { cron, overlap, job });
    await Promise.all([1, 2].map(() => client.schedules.trigger(overlap)));
  }
  assert.equal(await count(), 4);
  await client.schedules.put("flow", { cron, overlap: "skip-unstarted", ...RUNS.flow });
  await client.schedules.trigger("flow");
  await assert.rejects(client.schedules.trigger("flow"), { status: 409 });
});
