/**
 * WorkerScenarios: workers that are away, limited or killed, and their options as people pass them. Each scenario
 * returns what BullMQ and `orrery/bullmq` must agree on.
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import type { Job, RepeatOptions, WorkerOptions } from "../../../sdk/typescript/bullmq.ts";
import { fail, fieldsOf, HOUR_MS, outcomeOf, type Scene, until } from "./scene.ts";

export type Scenarios = Record<string, (scene: Scene) => Promise<unknown>>;

const EVERY_SECOND = { pattern: "* * * * * *" };
const QUICK_STALLS = { lockDuration: 2_000, stalledInterval: 200 };
/** In this time, jobs that nothing holds back would start. */
const QUIET_MS = 1_500;

function addJobs({ queue }: Scene, length: number): Promise<Job[]> {
  return queue.addBulk(Array.from({ length }, (_, data) => ({ name: "a", data })));
}

async function completedAfter({ queue }: Scene, least: number): Promise<number> {
  await until(async () => await queue.getCompletedCount() >= least);
  await sleep(QUIET_MS);
  return await queue.getCompletedCount();
}

/** How many runs belong to the time without a worker. */
async function runsAfterOutage(scene: Scene, repeat: RepeatOptions): Promise<number> {
  await scene.queue.upsertJobScheduler("s", repeat);
  await sleep(3_200);
  const endMs = Date.now();
  // The node decides about a time a moment after it.
  await sleep(QUIET_MS);
  const times: number[] = [];
  scene.worker((job) => times.push(Number(job.id!.split(":").at(-1))));
  await until(() => times.some((atMs) => atMs > endMs));
  return times.filter((atMs) => atMs <= endMs).length;
}

async function afterDeaths(scene: Scene, deaths: number, given: WorkerOptions) {
  const { connection } = scene.side;
  const opts = { ...QUICK_STALLS, ...given };
  const library = "url" in connection ? "../../../sdk/typescript/bullmq.ts" : "bullmq-5";
  const { id } = await scene.queue.add("a", {}, { attempts: 5 });
  const program = ["run", "-A", "--no-check", import.meta.resolve("./dying_worker.ts")];
  const args = [...program, library, scene.name, JSON.stringify({ connection, ...opts })];
  for (let death = 0; death < deaths; death++) {
    const { signal, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
    if (signal !== "SIGKILL") fail(new TextDecoder().decode(stderr));
  }
  const ends = await scene.run(1, (job) => [job.stalledCounter, job.attemptsStarted], opts);
  return { ends, job: (await scene.queue.getJob(id!))! };
}

export const WORKER_SCENARIOS: Scenarios = {
  async "an upsert gives its data to the run that waits"(scene) {
    for (const n of [1, 2]) {
      await scene.queue.upsertJobScheduler("s", { every: n * HOUR_MS }, { data: { n } });
    }
    return [await scene.queue.getWaitingCount(), await scene.run(1, (job) => job.data)];
  },
  async "worker options that are null, text or huge"(scene) {
    const limiters = [
      ...[null, false, { max: "50", duration: "1000" }, { max: 20.5, duration: 999.5 }],
      ...[{ max: 700, duration: 168 * HOUR_MS }, { max: 1e9, duration: 1 }, { duration: 1_000 }],
      { max: 1, duration: 0 },
    ];
    const ends = [];
    for (
      const opts of [
        ...limiters.map((limiter) => ({ limiter })),
        { concurrency: 100_000, lockDuration: "30000", name: "n".repeat(300) },
        { name: null, settings: null, metrics: null, removeOnComplete: null, removeOnFail: null },
        { name: 7, lockDuration: 2 ** 31 - 1, maxStalledCount: 1e9, maxStartedAttempts: null },
      ]
    ) {
      await scene.queue.add("a", {});
      ends.push(await scene.run(1, () => 1, opts as WorkerOptions));
    }
    return [ends, scene.worker(() => 1, { concurrency: 100_000, autorun: false }).concurrency];
  },
  async "a global rate wins over a limiter"(scene) {
    await scene.queue.setGlobalRateLimit(2, HOUR_MS);
    await addJobs(scene, 8);
    scene.worker(() => 1, { limiter: { max: 6, duration: HOUR_MS } });
    return [await completedAfter(scene, 2), await scene.queue.getGlobalRateLimit()];
  },
  async "a limiter outlasts a global rate that is set at the same time"(scene) {
    const { queue } = scene;
    const worker = scene.worker(() => 1, { limiter: { max: 2, duration: HOUR_MS } });
    await Promise.all([queue.setGlobalRateLimit(5, 100), worker.waitUntilReady()]);
    const rate = await queue.getGlobalRateLimit();
    const removed = [await queue.removeGlobalRateLimit(), await queue.removeGlobalRateLimit()];
    await addJobs(scene, 8);
    return [rate, removed, await queue.getGlobalRateLimit(), await completedAfter(scene, 2)];
  },
  async "obliterate removes the global rate, and keeps a limiter"(scene) {
    await scene.worker(() => 1, { limiter: { max: 2, duration: HOUR_MS } }).waitUntilReady();
    await scene.queue.setGlobalRateLimit(5, HOUR_MS);
    await scene.queue.obliterate({ force: true });
    await addJobs(scene, 8);
    return await completedAfter(scene, 2);
  },
  async "the limiter of a closed worker can be removed"(scene) {
    await addJobs(scene, 1);
    await scene.run(1, () => 1, { limiter: { max: 1, duration: HOUR_MS } });
    const removed = await scene.queue.removeGlobalRateLimit();
    await addJobs(scene, 5);
    return [removed, await scene.run(5, () => 1)];
  },
  async "a job fails, with an event, when it has killed two workers"(scene) {
    const { ends, job } = await afterDeaths(scene, 2, {});
    return [ends, job.failedReason, job.stalledCounter];
  },
  async "a job runs again after one death"(scene) {
    return (await afterDeaths(scene, 1, {})).ends;
  },
  async "with maxStalledCount 0, only a retry by hand runs a job again"(scene) {
    const { ends, job } = await afterDeaths(scene, 1, { maxStalledCount: 0 });
    await job.retry();
    return [ends, await scene.run(1, () => 1, { maxStalledCount: 0 })];
  },
  async "a worker that is closed by force stalls its job"(scene) {
    const job = await scene.queue.add("a", {});
    const stalled: string[] = [];
    (await scene.events()).on("stalled", ({ jobId }) => stalled.push(jobId));
    const gate = scene.gate();
    const first = scene.worker(() => gate.passed, QUICK_STALLS);
    await new Promise((resolve) => first.on("active", resolve));
    await first.close(true);
    const told: unknown[] = [];
    scene.worker(() => told.push("ran"), { ...QUICK_STALLS, maxStalledCount: 0 })
      .on("stalled", (id) => told.push(id === job.id))
      .on("failed", (_, { message }) => told.push(message));
    await until(() => told.length === 2 && stalled.includes(job.id!));
    return told;
  },
  async "a pause that doesn't wait ends `run` after the running job"(scene) {
    const gate = scene.gate();
    const worker = scene.worker(() => gate.passed, { autorun: false });
    await addJobs(scene, 2);
    let hasEnded = false;
    void worker.run().then(() => hasEnded = true);
    await new Promise((resolve) => worker.on("active", resolve));
    await worker.pause(true);
    const running = [worker.isRunning()];
    gate.open();
    await until(() => hasEnded);
    running.push(worker.isRunning());
    worker.resume();
    await until(async () => await scene.queue.getCompletedCount() === 2);
    return running;
  },
  async "maxStartedAttempts"(scene) {
    await scene.queue.add("a", {}, { attempts: 5 });
    return await scene.run(2, () => fail("no"), { maxStartedAttempts: 1 });
  },
  async "the event `failed` has what was thrown"(scene) {
    const thrown = [{ status: 429 }, { message: "no" }, "text", new Error("x".repeat(9_000))];
    await addJobs(scene, thrown.length);
    const told: boolean[] = [];
    scene.worker(({ data }) => Promise.reject(thrown[data]))
      .on("failed", (job, error) => told.push(error === thrown[job!.data]));
    await until(() => told.length === thrown.length);
    return told;
  },
  async "with `telemetry`, a processor goes on in its producer's trace"(scene) {
    const path = new AsyncLocalStorage<string>();
    const ignore = () => {};
    const span = { setAttributes: ignore, setAttribute: ignore, addEvent: ignore, end: ignore };
    const telemetry = {
      tracer: {
        startSpan: (name: string) => ({
          ...span,
          setSpanOnContext: (parent: string) => `${parent} > ${name.replace(scene.name, "q")}`,
        }),
      },
      contextManager: {
        active: () => path.getStore() ?? "",
        with: (context: string, run: () => unknown) => path.run(context, run),
        getMetadata: (context: string) => context,
        fromMetadata: (_: string, metadata: string) => metadata,
      },
    };
    const queue = scene.queueWith({ telemetry });
    await path.run("one", () => queue.add("a", {}));
    await path.run("two", () => queue.addBulk([{ name: "b", data: {} }]));
    return await scene.run(2, () => path.getStore(), { telemetry });
  },
  async "jobs are fetched and ended by hand"(scene) {
    const worker = scene.worker(null as never);
    const none = await worker.getNextJob("t", { block: false });
    await addJobs(scene, 4);
    const next = async () => (await worker.getNextJob("t"))!;
    const jobs = [await next(), await next(), await next()] as const;
    const wrong = await outcomeOf(jobs[0].moveToCompleted("done", "other", false));
    await jobs[0].moveToCompleted("done", "t", false);
    await jobs[1].moveToFailed(new Error("no"), "t");
    await jobs[2].moveToDelayed(Date.now() + HOUR_MS, "t");
    return [
      [none, wrong, await outcomeOf(jobs[0].moveToCompleted("done", "t", false))],
      await Promise.all(jobs.map((job) => job.getState())),
      [jobs.map(fieldsOf), await scene.queue.getWaitingCount()],
    ];
  },
  async "a job that was fetched by hand comes back when its lock ends"(scene) {
    const worker = scene.worker(null as never, { ...QUICK_STALLS, lockDuration: HOUR_MS });
    await worker.startStalledCheckTimer();
    await addJobs(scene, 1);
    const job = (await worker.getNextJob("first"))!;
    await job.extendLock("first", 100);
    await until(() => job.isWaiting());
    return (await worker.getNextJob("second"))!.id === job.id;
  },
  async "a RateLimitError holds its worker back"(scene) {
    await addJobs(scene, 3);
    let calls = 0;
    const worker = scene.worker(async () => {
      await worker.rateLimit(HOUR_MS);
      calls++;
      throw new scene.side.library.RateLimitError();
    }, { limiter: { max: 100, duration: 1_000 }, maximumRateLimitDelay: 100 });
    await until(() => calls);
    await sleep(QUIET_MS);
    return [calls, Math.round(await scene.queue.getRateLimitTtl() / HOUR_MS)];
  },

  "`every` has one run for an outage of the workers": (scene) =>
    runsAfterOutage(scene, { every: 1_000 }),
  "a pattern has one run for an outage of the workers": (scene) =>
    runsAfterOutage(scene, EVERY_SECOND),
  async "a scheduler goes on while a run awaits its retry"(scene) {
    const opts = { attempts: 3, backoff: HOUR_MS };
    await scene.queue.upsertJobScheduler("s", EVERY_SECOND, { opts });
    return (await scene.run(3, () => fail("no"))).slice(0, 3);
  },
  async "a scheduler goes on beside a long run"(scene) {
    await scene.queue.upsertJobScheduler("s", { every: 1_000 });
    const gate = scene.gate();
    scene.worker(() => gate.passed, { concurrency: 3 });
    await until(async () => await scene.queue.getActiveCount() === 3);
    return (await scene.queue.getActive()).map(fieldsOf);
  },
  async "producers that create a scheduler together get one first run"(scene) {
    const upsert = (n: number) =>
      scene.queueWith({}).upsertJobScheduler("s", { every: HOUR_MS }, { data: { n } });
    await Promise.all([1, 1, 1].map(upsert));
    const { id } = await upsert(2);
    return (await scene.queue.getWaiting()).map((job) => [job.id === id, job.data]);
  },
  async "QueueEvents tell of the process's calls, and of a drained queue"(scene) {
    const { queue } = scene;
    const events = await scene.events();
    const told: unknown[] = [];
    for (const event of ["paused", "duplicated", "deduplicated", "resumed", "cleaned"]) {
      events.on(event, (fields) => told.push([event, fields]));
    }
    events.on("drained", () => told.push("drained"));
    await queue.pause();
    for (const jobId of ["a", "b"]) await queue.add("a", {}, { jobId, deduplication: { id: "d" } });
    await queue.add("a", {}, { jobId: "a" });
    await queue.resume();
    await scene.run(1, () => 1);
    await until(() => told.includes("drained"));
    await queue.clean(0, 0);
    await until(() => told.length === 6);
    return told;
  },
  async "rateLimit holds back all workers, until its key is removed"(scene) {
    const { queue } = scene;
    const before = [await queue.getRateLimitTtl(), await queue.removeRateLimitKey()];
    await queue.rateLimit(HOUR_MS);
    await addJobs(scene, 3);
    scene.worker(() => 1, { limiter: { max: 100, duration: 1_000 }, maximumRateLimitDelay: 100 });
    return [
      [before, await completedAfter(scene, 0), await queue.isPaused()],
      [Math.round(await queue.getRateLimitTtl() / HOUR_MS), await queue.removeRateLimitKey()],
      await completedAfter(scene, 3),
    ];
  },
};
