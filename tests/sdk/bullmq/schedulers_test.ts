/** Upserts and removals of schedulers that have run or are due, beside the real BullMQ. */
import type { RepeatOptions } from "../../../sdk/typescript/bullmq.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { HOUR_MS, type Scene, until } from "./scene.ts";
import { compareWorkers } from "./worker_comparison.ts";
import type { Scenarios } from "./worker_scenarios.ts";

const SOON_MS = 500;

function timeOf({ id }: { id?: string }): number {
  return Number(id!.split(":").at(-1));
}

/** Adds an hourly scheduler whose first run is delayed, and resolves with that run. */
async function startSoon({ queue }: Pick<Scene, "queue">, more: RepeatOptions = {}) {
  // On a busy machine, the start may have passed before the library reads the clock.
  for (let inMs = SOON_MS;; inMs *= 2) {
    const startDate = Date.now() + inMs;
    const run = await queue.upsertJobScheduler("s", { every: HOUR_MS, startDate, ...more });
    if (Date.now() < startDate) return run;
    await queue.removeJobScheduler("s");
    await queue.remove(run.id!);
  }
}

/** Resolves with the first run when it is due. BullMQ shows it as delayed until a worker asks for a job. */
async function dueRun(scene: Scene) {
  const run = await startSoon(scene);
  await until(() => Date.now() > timeOf(run));
  if ("url" in scene.side.connection) {
    await until(async () => (await scene.queue.link.find(run.id))?.state === "pending");
  }
  return run;
}

async function afterRemoval({ queue }: Scene, { id }: { id?: string }) {
  return [await queue.removeJobScheduler("s"), await queue.getJobState(id!)];
}

/** Starts a worker and `count` jobs. Returns what ends the first one, and waits for the second to start. */
async function keepBusy(scene: Scene, count: number) {
  const gates = Array.from({ length: count }, () => scene.gate());
  await scene.queue.addBulk(
    gates.map((_, data) => ({ name: "long", data, opts: { removeOnComplete: true } })),
  );
  let started = 0;
  scene.worker(({ data }) => (started++, gates[data]?.passed));
  await until(() => started === 1);
  return () => (gates[0]!.open(), until(() => started === 2));
}

async function hoursToNextRun(scene: Scene, more: RepeatOptions) {
  const first = await startSoon(scene, more);
  await scene.run(1, () => 1);
  const repeat = { every: HOUR_MS, startDate: Date.now() + SOON_MS, ...more };
  return (timeOf(await scene.queue.upsertJobScheduler("s", repeat)) - timeOf(first)) / HOUR_MS;
}

const SCENARIOS: Scenarios = {
  "an upsert with a new start doesn't repeat a run": (scene) => hoursToNextRun(scene, {}),
  "nor does it after the scheduler's last run": (scene) => hoursToNextRun(scene, { limit: 1 }),
  async "a run that waits during an upsert counts for the limit"(scene) {
    const { queue } = scene;
    for (const _ of [1, 2]) {
      await queue.upsertJobScheduler("s", { every: HOUR_MS, limit: 2 });
      await until(() => queue.getWaitingCount());
    }
    await scene.run(1, () => 1);
    await queue.promoteJobs();
    await scene.run(1, () => 1);
    return await queue.count();
  },
  "a removal takes a run that fell due without a worker": async (scene) =>
    afterRemoval(scene, await dueRun(scene)),
  async "a removal takes a run that fell due while the worker was busy"(scene) {
    await keepBusy(scene, 1);
    return await afterRemoval(scene, await dueRun(scene));
  },
  async "a removal leaves a run in a backlog that moves"(scene) {
    const startNext = await keepBusy(scene, 2);
    const run = await dueRun(scene);
    await startNext();
    return await afterRemoval(scene, run);
  },
  async "a removal leaves a run that a pause keeps from a free worker"(scene) {
    await scene.queue.pause();
    const run = await dueRun(scene);
    await scene.worker(() => 1).waitUntilReady();
    await until(() => run.isWaiting());
    return await afterRemoval(scene, run);
  },
  "a removal leaves a first run that was due at once": async (scene) =>
    afterRemoval(scene, await scene.queue.upsertJobScheduler("s", { every: HOUR_MS })),
  async "a removal leaves a run that waits for its retry"(scene) {
    const queue = scene.queueWith({ defaultJobOptions: { attempts: 2, backoff: HOUR_MS } });
    const run = await startSoon({ queue });
    await scene.run(1, () => Promise.reject(new Error("no")));
    return await afterRemoval(scene, run);
  },
};

Deno.test({
  name: "upserts and removals of schedulers leave the runs that BullMQ leaves",
  ignore: !isInstalled("redis-server"),
  fn: (test) => compareWorkers(test, SCENARIOS),
});
