/** A scheduler's next run as a delayed job, beside the real BullMQ's. */
import assert from "node:assert/strict";
import * as library from "../../../sdk/typescript/bullmq.ts";
import { jobAfter } from "../../../sdk/typescript/bullmq/job.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { Workspace } from "../../support/workspace.ts";
import { fieldsOf, HOUR_MS, outcomeOf, Scene, until } from "./scene.ts";
import { compareWorkers } from "./worker_comparison.ts";
import type { Scenarios } from "./worker_scenarios.ts";

const LEAP_DAY = { pattern: "0 0 29 2 *", tz: "UTC" };
const TEMPLATE = { name: "a b", data: { n: 1 }, opts: { attempts: 2 } };
const START_MS = (Math.ceil(Date.now() / HOUR_MS) + 1) * HOUR_MS;

async function shown({ queue }: Scene) {
  const jobs = await queue.getDelayed();
  return [await queue.getJobCounts(), jobs.map((job) => [job.id, job.repeatJobKey, fieldsOf(job)])];
}

async function promoteTwice(scene: Scene, repeat: library.RepeatOptions) {
  await scene.queue.upsertJobScheduler("s", repeat, TEMPLATE);
  const seen: unknown[] = [];
  for (const _ of [1, 2]) {
    const job = (await scene.queue.getDelayed())[0]!;
    await Promise.allSettled([job.promote(), job.promote()]);
    seen.push(await job.getState(), await outcomeOf(job.promote()), await shown(scene));
    seen.push(await scene.run(1, ({ id }) => id), await job.getState(), await shown(scene));
  }
  return seen;
}

const SCENARIOS: Scenarios = {
  async "it is counted, listed and found"(scene) {
    const { queue } = scene;
    const { id } = await queue.upsertJobScheduler("s", LEAP_DAY, TEMPLATE);
    await queue.add("later", {}, { jobId: "later", delay: 50_000 * HOUR_MS });
    const job = (await queue.getJob(id!))!;
    const dueAt = Math.round((job.timestamp + job.delay) / HOUR_MS);
    const second = (await queue.getDelayed(1, 1)).map(fieldsOf);
    return [await shown(scene), dueAt, second, await job.getState(), await queue.getJobLogs(id!)];
  },
  async "it goes only with its scheduler"(scene) {
    const { queue } = scene;
    const job = await queue.upsertJobScheduler("s", LEAP_DAY);
    await queue.drain(true);
    const seen = [
      await outcomeOf(job.remove()),
      await queue.clean(0, 0, "delayed"),
      await shown(scene),
    ];
    await queue.removeJobScheduler("s");
    return [seen, await shown(scene), await job.getState(), await outcomeOf(job.promote())];
  },
  async "there is none until the run before has started"(scene) {
    await scene.queue.upsertJobScheduler("s", { every: HOUR_MS });
    const before = await scene.queue.count();
    await scene.run(1, () => 1);
    return [before, await scene.queue.getJobCounts()];
  },
  "a pattern is promoted": (scene) => promoteTwice(scene, LEAP_DAY),
  "an interval is promoted": (scene) =>
    promoteTwice(scene, { every: HOUR_MS, startDate: START_MS }),
  "promoted runs count for the limit": (scene) => promoteTwice(scene, { ...LEAP_DAY, limit: 2 }),
  "the last run before the end is promoted": (scene) =>
    promoteTwice(scene, {
      pattern: "0 * * * *",
      tz: "UTC",
      startDate: START_MS + 1,
      endDate: START_MS + 2.5 * HOUR_MS,
    }),
  async "promoteJobs runs a repeatable job once"(scene) {
    const add = () => scene.queue.add("a", { n: 1 }, { repeat: LEAP_DAY });
    const { id } = await add();
    await scene.queue.promoteJobs();
    await scene.queue.promoteJobs();
    const seen = [await scene.run(1, () => 1), await scene.queue.getJobCounts()];
    // BullMQ goes back to the promoted time.
    if ("url" in scene.side.connection) assert.notEqual((await add()).id, id);
    return seen;
  },
  async "its result is awaited before it is due"(scene) {
    const events = await scene.events();
    scene.worker(({ data }) => data);
    const rule = { every: HOUR_MS, startDate: Date.now() + 2_000 };
    const job = await scene.queue.upsertJobScheduler("s", rule, { data: 7 });
    return await job.waitUntilFinished(events);
  },
  async "its result is awaited until a promotion, or for a `ttl`"(scene) {
    const events = await scene.events();
    const job = await scene.queue.upsertJobScheduler("s", LEAP_DAY, TEMPLATE);
    const result = job.waitUntilFinished(events).catch(String);
    const late = await job.waitUntilFinished(events, 1_500).catch(String);
    await job.promote();
    await scene.run(1, () => 7);
    return [late, await result];
  },
  async "a wait for it rejects if its scheduler is gone"(scene) {
    const events = await scene.events();
    const job = await scene.queue.upsertJobScheduler("s", LEAP_DAY);
    await scene.queue.removeJobScheduler("s");
    return await job.waitUntilFinished(events).catch(({ message }) =>
      message.replace(scene.name, "QUEUE")
    );
  },
  async "`timestamp` and `opts.delay` of a run add up to its time"(scene) {
    const runs: library.Job[] = [];
    scene.worker((job) => void runs.push(job));
    await scene.queue.upsertJobScheduler("s", { pattern: "* * * * * *" });
    await until(() => runs.length > 0);
    // BullMQ reads its clock twice.
    return [runs[0]!, (await scene.queue.getJob(runs[0]!.id!))!].map(({ id, timestamp, opts }) =>
      Math.abs(timestamp + opts.delay! - Number(id!.split(":").at(-1))) < 500
    );
  },
};

Deno.test({
  name: "a scheduler's next run is a delayed job, as in BullMQ",
  ignore: !isInstalled("redis-server"),
  fn: (test) => compareWorkers(test, SCENARIOS),
});

Deno.test("a promotion and changes of its scheduler", async (test) => {
  await using workspace = await Workspace.create();
  const side = { library, connection: { url: (await workspace.start()).url } };

  await test.step("a finished job with the run's id gives way", async () => {
    await using scene = new Scene(side);
    for (const data of [1, 2]) {
      const job = await scene.queue.upsertJobScheduler("s", LEAP_DAY, { data });
      await job.promote();
      assert.equal(await job.getState(), "waiting");
      await scene.run(1, (run) => run.data);
      assert.equal(await job.waitUntilFinished(), data);
      await scene.queue.removeJobScheduler("s");
    }
  });

  await test.step("it undoes no later upsert or removal", async () => {
    await using scene = new Scene(side);
    const { queue } = scene;
    const first = await queue.upsertJobScheduler("a b", LEAP_DAY, { data: 1 });
    const [, second] = await Promise.all([
      first.promote(),
      queue.upsertJobScheduler("a b", LEAP_DAY, { data: 2 }),
    ]);
    assert.equal((await queue.getJobScheduler("a b"))!.template!.data, 2);
    await Promise.all([second.promote(), queue.removeJobScheduler("a b")]);
    await queue.upsertJobScheduler("c", LEAP_DAY);
    await Promise.all([queue.promoteJobs(), queue.removeJobScheduler("c")]);
    assert.deepEqual(await queue.getJobSchedulers(), []);
  });

  await test.step("an upsert with a future start keeps the time skipped", async () => {
    for (const rule of [LEAP_DAY, { every: HOUR_MS }]) {
      await using scene = new Scene(side);
      const upsert = () => scene.queue.upsertJobScheduler("s", { ...rule, startDate: START_MS });
      const job = await upsert();
      await job.promote();
      assert.notEqual((await upsert()).id, job.id);
    }
  });
});

Deno.test("a scheduler's run", async (test) => {
  await using workspace = await Workspace.create();
  const side = { library, connection: { url: (await workspace.start()).url } };

  await test.step("has a result, although it was removed at its end", async () => {
    for (const rule of [{ every: HOUR_MS, limit: 1 }, { every: HOUR_MS }, LEAP_DAY]) {
      await using scene = new Scene(side);
      const job = await scene.queue.upsertJobScheduler("s", rule, {
        opts: { removeOnComplete: true },
      });
      if (rule === LEAP_DAY) await job.promote();
      await scene.run(1, () => 7);
      assert.equal(await job.waitUntilFinished(), 7);
    }
  });

  await test.step("has a timestamp before its time, however late the node stores it", async () => {
    await using scene = new Scene(side);
    const atMs = Date.UTC(2030, 0, 1, 0, 15);
    const id = `bullmq:${scene.queue.link.queue}:s@2030-01-01T00:15:00Z`;
    for (const lateMs of [-35, 0, 2, HOUR_MS]) {
      const facts = { id, name: "a", payload: {}, checkpoint: null, tags: [], maxAttempts: 1 };
      const job = jobAfter(scene.queue, { ...facts, createdAt: new Date(atMs + lateMs) }, 0);
      assert.equal(new Date(job.timestamp).getUTCMinutes(), 14);
      assert.equal(job.timestamp + job.opts.delay!, atMs);
    }
  });
});
