/**
 * Jobs that wake together with histories that don't fit into the node's memory budget.
 * @module
 */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { ANONYMOUS_FULL_ACCESS } from "../../services/access/permissions.ts";
import { createTestNode } from "../../testing.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

const CONFIG = { node: { memoryBudgetMiB: 8, slots: 6 } };

Deno.test("jobs wait for room for their histories without a slot, an attempt or another team's share", async () => {
  const running: string[] = [];
  const gate = Promise.withResolvers<void>();
  const heavy = defineJob({
    name: "heavy",
    retry: { attempts: 1 },
    async run(ctx, team: string) {
      for (let at = 0; at < 5; at++) await ctx.step("load", () => "x".repeat(200_000), { key: at });
      await ctx.sleep("10s");
      running.push(team);
      await gate.promise;
    },
  });
  const light = defineJob({ name: "light", run: (ctx) => ctx.sleep("1s") });
  const node = createTestNode({ handlers: [heavy, light], config: CONFIG });
  const submit = (team: string, queue: string) => node.client.submit("heavy", team, { queue });
  const jobs = await Promise.all(
    Array.from({ length: 10 }, (_, at) => submit("red", `red.${at % 2}`)),
  );
  await node.pass("1s");
  jobs.push(await submit("blue", "blue"));
  await node.pass("20s");
  assert.deepEqual(running, ["red", "red", "red", "blue"]);
  const waiting = (await Promise.all(jobs.map((job) => job.get()))).flatMap((job) =>
    job.waiting ?? []
  );
  assert.equal(waiting.length, 7);
  for (const why of waiting) assert.match(JSON.stringify(why), /no-free-slot.*memoryBudgetMiB/);

  const small = await node.client.submit("light", null, { queue: "red.0" });
  await node.pass("2s");
  assert.equal((await small.get()).state, "completed");

  gate.resolve();
  await node.pass("1s");
  for (const job of jobs) assert.equal((await job.get()).state, "completed");
});

Deno.test("a worker gets large histories one at a time, and only with room; its other jobs go on", async () => {
  const { submit, job, send, until, pass, world, workerOf } = await protocolNode(CONFIG);
  const one = workerOf("one", { handlers: [{ name: "greet" }, { name: "wave" }] });
  const result = JSON.stringify("x".repeat(200_000));
  const steps = [1, 2, 3, 4].map((turn) => ({ kind: "step", name: "load", turn, result }));
  const ids = [await submit(), await submit(), await submit()].map(({ id }) => id);
  await pass(10);
  for (const attempt of await one.poll(3)) {
    await one.report(attempt, ...steps, { kind: "postponed", delayMs: 2_000 });
  }
  await pass(2_000);

  const full = world.memory.claim(ANONYMOUS_FULL_ACCESS.name, "attempts");
  full.force(world.memory.bytes);
  const small = await submit({ name: "wave" });
  await pass(10);
  const handed = only(await one.poll(100));
  assert.equal(handed.jobId, small.id);
  await one.report(handed, { kind: "completed", result: "1" });
  full.release();

  const later = await submit({ name: "wave" });
  await pass(10);
  const both = await one.poll(100);
  assert.deepEqual(both.map(({ jobId }) => jobId === later.id).sort(), [false, true]);
  for (const attempt of both) await one.report(attempt, { kind: "completed", result: "1" });

  for (const _ of ids.slice(1)) {
    const attempt = only(await one.poll(100));
    assert.deepEqual([attempt.attempt, attempt.steps?.length], [1, 4]);
    assert.ok(!("historyChars" in attempt));
    await one.report(attempt, { kind: "completed", result: "1" });
  }
  for (const id of ids) assert.equal((await job(id)).state, "completed");

  const handlers = Array.from({ length: 800 }, (_, at) => ({ name: `${"n".repeat(90)}${at}` }));
  const poll = { number: 1, free: 1, waitMs: 1_000 };
  const waiting = send("POST /work", { worker: { id: "many", handlers }, poll });
  await pass(500);
  assert.equal(world.memory.heldFor("reports"), 0);
  assert.equal((await until(waiting)).status, 200);
});
