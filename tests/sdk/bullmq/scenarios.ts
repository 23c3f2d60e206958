/**
 * Scenarios: what applications do with BullMQ. Each returns what it has seen, which must be the same on both sides.
 * @module
 */
import type { Job, JobsOptions } from "../../../sdk/typescript/bullmq.ts";
import { pause } from "../../support/eventually.ts";
import { fail, fieldsOf, HOUR_MS, outcomeOf, type Scene, until } from "./scene.ts";

type Scenario = (scene: Scene) => Promise<unknown>;

const namesOf = (jobs: readonly Job[]) => jobs.map(({ name }) => name);
const hoursUntil = (ms: number | undefined) => Math.round((ms! - Date.now()) / HOUR_MS) + 0;
const LEAP_DAY = "0 2 29 2 *";

function nextMillisecond(): Promise<void> {
  const nowMs = Date.now();
  return until(() => Date.now() > nowMs + 1);
}

/** One job in each state, with the worker that holds the active one. */
async function everyState(scene: Scene) {
  const { queue } = scene;
  const gate = scene.gate();
  await queue.addBulk(["done", "bad", "held"].map((name) => ({ name, data: {} })));
  scene.worker(({ name }) => name === "held" ? gate.passed : name === "bad" ? fail("no") : 1);
  await until(async () => (await queue.getActive())[0]?.name === "held");
  await until(async () => await queue.getFailedCount() === 1);
  const others: Record<string, JobsOptions> = {
    w1: {},
    w2: {},
    p5: { priority: 5 },
    p2: { priority: 2 },
    d2: { delay: 2 * HOUR_MS },
    d1: { delay: HOUR_MS },
  };
  for (const [name, opts] of Object.entries(others)) await queue.add(name, {}, opts);
  return gate;
}

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  async "a program publishes events of its own"(scene) {
    const { name, side: { library, connection } } = scene;
    const told: unknown[] = [];
    (await scene.events()).on("abort", (fields) => told.push(fields));
    const producer = new library.QueueEventsProducer(name, { connection });
    await Promise.all([1, 2, 3].map((id) => producer.publishEvent({ eventName: "abort", id })));
    await producer.close();
    await until(() => told.length >= 3);
    return [told, await scene.queue.count()];
  },

  async "getRanges has the ids of a list"({ queue }) {
    for (const jobId of ["a", "b", "c"]) await queue.add("a", {}, { jobId });
    return [await queue.getRanges(["waiting"]), await queue.getRanges(["wait"], 1, 5, true)];
  },

  async "a deduplication id is freed while its job stays"({ queue }) {
    const add = (n: number) => queue.add("a", n, { deduplication: { id: "key" } });
    const first = await add(1);
    const answers: unknown[] = [await queue.removeDeduplicationKey("key")];
    answers.push(
      await queue.removeDeduplicationKey("key"),
      await queue.getDeduplicationJobId("key"),
    );
    const [second] = [await add(2), await add(3)];
    answers.push(await first.removeDeduplicationKey(), await second.removeDeduplicationKey());
    await add(4);
    return [answers, (await queue.getWaiting()).map(({ data }) => data)];
  },

  async "an id is free once its job is beyond the count to keep"(scene) {
    const ran: string[] = [];
    scene.worker(() => 1).on("completed", ({ id }) => ran.push(id!));
    for (const [at, jobId] of ["a", "b", "a"].entries()) {
      await scene.queue.add("a", {}, { jobId, removeOnComplete: 1 });
      await until(() => ran.length > at);
    }
    return ran;
  },

  async "a job's removal that isn't awaited spares the next job with its id"({ queue }) {
    const removed = (await queue.add("a", 1, { jobId: "a" })).remove();
    await pause(0);
    await Promise.all([removed, queue.add("a", 2, { jobId: "a" })]);
    return (await queue.getJob("a"))?.data;
  },

  async "each queue has its worker, although names repeat"(scene) {
    const other = scene.queueWith({}, `${scene.name} other`);
    const prefixed = scene.queueWith({ prefix: "staging" });
    for (const [at, queue] of [scene.queue, other, prefixed].entries()) {
      await queue.add("page-updated", { at }, { jobId: "same" });
    }
    const ends = await scene.run(1, (job) => job.queueName === scene.name);
    return [ends, await other.count(), await prefixed.count()];
  },
  async "names are data, and jobs run in the order of their addition"(scene) {
    const names = [
      "https://例え.jp/a?b=1",
      "z",
      "http",
      "echo",
      "a b",
      "orrery.x",
      "",
      "x".repeat(300),
    ];
    for (const name of [...names, ...names]) await scene.queue.add(name, { url: "nowhere" });
    return await scene.run(2 * names.length, (job) => job.name);
  },
  async "data and results are what JSON.stringify keeps"(scene) {
    const odd = { at: new Date(0), map: new Map([[1, 2]]), nan: NaN, call() {}, none: undefined };
    for (const data of [odd, undefined, null, "text", [1]]) await scene.queue.add("a", data);
    const added = await outcomeOf(scene.queue.add("a", { big: 1n }));
    const ends = await scene.run(5, () => odd);
    return [added, JSON.stringify(ends), (await scene.queue.getCompleted())[0]!.returnvalue];
  },
  async "addBulk keeps its order, and skips ids that are taken"({ queue }) {
    const ids = ["m", "z", "a", "m", "k"];
    const list = ids.map((jobId, at) => ({ name: `n${at % 2}`, data: at, opts: { jobId } }));
    const added = (await queue.addBulk(list)).map(fieldsOf);
    return [added, (await queue.getWaiting()).map(fieldsOf)];
  },
  async "a batch runs in its order, whatever its ids and names"(scene) {
    const at = Array.from({ length: 60 }, (_, n) => n);
    await scene.queue.addBulk(at.map((n) => (
      { name: `n${n * 7 % 5}`, data: n, opts: n % 3 ? { jobId: `id-${n * 37 % 61}` } : {} }
    )));
    const order: number[] = [];
    await scene.run(at.length, (job) => order.push(job.data));
    return order;
  },
  async "a delayed job waits, and can be moved"(scene) {
    const job = await scene.queue.add("a", {}, { delay: HOUR_MS });
    const seen: unknown[] = [await job.getState(), (await scene.queue.getJob(job.id!))!.delay];
    await job.changeDelay(2 * HOUR_MS);
    await job.promote();
    seen.push(await job.getState(), await outcomeOf(job.promote()));
    await scene.queue.add("b", {}, { delay: 5 });
    return [seen, await scene.run(2, () => 1)];
  },
  async "attempts, with and without a backoff"(scene) {
    await scene.queue.add("once", {});
    const once = await scene.run(1, () => fail("no"));
    await scene.queue.add("thrice", {}, { attempts: 3, backoff: 5 });
    const seen: unknown[] = [];
    const thrice = await scene.run(3, (job) => {
      seen.push(fieldsOf(job), job.attemptsStarted);
      return job.attemptsMade < 2 ? fail(`no ${job.attemptsMade}`) : "yes";
    });
    const backoff = { type: "exponential", delay: HOUR_MS };
    const { id } = await scene.queue.add("slow", {}, { attempts: 9, backoff });
    const delays = [];
    for (let round = 0; round < 3; round++) {
      let failed!: Job;
      await scene.run(1, (job) => (failed = job, fail("no")));
      delays.push(failed.delay / HOUR_MS);
      const job = (await scene.queue.getJob(id!))!;
      delays.push(job.delay / HOUR_MS, await job.getState());
      await job.promote();
    }
    return [once, thrice, seen, delays];
  },
  async "an error's own `retryable` and `retryAfter` mean nothing"(scene) {
    await scene.queue.add("a", {}, { attempts: 2 });
    return await scene.run(2, () => {
      throw Object.assign(new Error("no"), { retryable: false, retryAfter: HOUR_MS });
    });
  },
  async "a custom backoff"(scene) {
    const calls: unknown[] = [];
    const backoffStrategy = (made: number, type?: string, error?: Error, job?: Job) => {
      calls.push([made, type, error?.message, job?.name]);
      return job!.name === "late" ? HOUR_MS : made === 1 ? 1 : -1;
    };
    const opts = { attempts: 5, backoff: { type: "own" } };
    await scene.queue.add("late", {}, opts);
    await scene.queue.add("short", {}, opts);
    const ends = await scene.run(3, () => fail("no"), { settings: { backoffStrategy } });
    return [ends, calls, (await scene.queue.getDelayed())[0]!.delay];
  },
  async "defaultJobOptions, and a processor's `opts` and `timestamp`"(scene) {
    const queue = scene.queueWith({ defaultJobOptions: { attempts: 4, removeOnFail: { age: 9 } } });
    const { timestamp } = await queue.add("a", {}, { attempts: 2, own: "field" } as JobsOptions);
    return await scene.run(1, (job) => [
      Reflect.get(job.opts, "own"),
      Math.abs(job.timestamp - timestamp) < 60_000,
      job.processedOn! >= job.timestamp,
    ]);
  },
  async "a job that isn't kept frees its id at its end"(scene) {
    const opts = { jobId: "page-1", removeOnComplete: true, removeOnFail: true };
    const seen = [];
    const worker = scene.worker((job) => job.data % 2 ? fail("no") : job.data);
    for (let round = 0; round < 6; round++) {
      const ended = new Promise((done) => worker.once(round % 2 ? "failed" : "completed", done));
      await scene.queue.add("a", round, opts);
      seen.push(fieldsOf(await ended as Job), fieldsOf(await scene.queue.getJob("page-1")));
    }
    return [seen, await scene.queue.getJobs()];
  },
  async "finished jobs are kept by count"(scene) {
    for (let n = 0; n < 5; n++) await scene.queue.add(`n${n}`, {}, { removeOnComplete: 2 });
    await scene.run(5, () => new Promise((resolve) => setTimeout(resolve, 3)));
    return namesOf(await scene.queue.getCompleted());
  },
  async "a jobId is taken while its job exists, and finds and removes it"(scene) {
    const { queue } = scene;
    const seen = [];
    for (const jobId of ["post-7", "a b/ü@schedule=41", "a:b:c", "x".repeat(300), "k".repeat(26)]) {
      seen.push(fieldsOf(await queue.add("a", 1, { jobId, delay: HOUR_MS })));
      seen.push(fieldsOf(await queue.add("b", 2, { jobId })), fieldsOf(await queue.getJob(jobId)));
      seen.push(
        await queue.remove(jobId),
        await queue.getJobState(jobId),
        await queue.remove(jobId),
      );
      await queue.add("c", 3, { jobId });
    }
    seen.push(
      await scene.run(5, (job) => job.id),
      await outcomeOf(queue.add("a", 1, { jobId: "7" })),
    );
    await queue.add("d", 4, { jobId: "post-7" });
    return [seen, fieldsOf(await queue.getJob("post-7")), await queue.count()];
  },
  async "a running job can't be removed"(scene) {
    const gate = scene.gate();
    const job = await scene.queue.add("a", {});
    scene.worker(() => gate.passed);
    await until(() => job.isActive());
    const seen = [await outcomeOf(job.remove()), await scene.queue.remove(job.id!)];
    gate.open();
    await until(() => job.isCompleted());
    return [seen, await outcomeOf(job.remove()), await job.getState()];
  },
  async "deduplication"(scene) {
    const { queue } = scene;
    const first = await queue.add("a", 1, { deduplication: { id: "k" }, jobId: "one" });
    const second = await queue.add("a", 2, { deduplication: { id: "k" }, jobId: "two" });
    const timed = { deduplication: { id: "timed", ttl: HOUR_MS } };
    await queue.add("b", 3, timed);
    const seen = [first.id, second.id, await queue.getDeduplicationJobId("k")];
    const ends = new Set<number>();
    await scene.run(2, (job) => void ends.add(job.data));
    await queue.add("b", 4, timed);
    await queue.add("a", 5, { deduplication: { id: "k" } });
    const debounced = { id: "d", ttl: HOUR_MS, extend: true, replace: true };
    for (const n of [6, 7]) await queue.add("c", n, { deduplication: debounced, delay: HOUR_MS });
    const left = await queue.getJobs(["waiting", "delayed"]);
    return [seen, ends, left.map(({ data }) => data), await queue.getDeduplicationJobId("none")];
  },
  async "priorities"(scene) {
    for (const priority of [9, 3, 0, 1, 3, 0]) {
      await scene.queue.add(`p${priority}`, {}, { priority });
    }
    await (await scene.queue.add("raised", {}, { priority: 8 })).changePriority({ priority: 2 });
    return [await scene.queue.getCountsPerPriority([0, 2, 3, 8]), await scene.run(7, () => 1)];
  },
  async "a job with a new priority is the last of that priority"(scene) {
    const job = await scene.queue.add("changed", {}, { priority: 5 });
    await scene.queue.add("other", {});
    await nextMillisecond();
    await job.changePriority({ priority: 0 });
    return await scene.run(2, () => 1);
  },
  async "two rules for a parent are an error"({ queue }) {
    const opts = { attempts: 1, failParentOnFailure: true, removeDependencyOnFailure: true };
    return await outcomeOf(queue.add("a", {}, opts));
  },
  async "a job scheduler runs at once, and not again at each upsert"(scene) {
    const { queue } = scene;
    const template = { name: "send digest", data: { to: 1 }, opts: { attempts: 2 } };
    await queue.upsertJobScheduler("every hour", { every: HOUR_MS }, template);
    const ends = await scene.run(1, (job) => [job.repeatJobKey, job.id!.startsWith("repeat:")]);
    await queue.upsertJobScheduler("every hour", { every: HOUR_MS }, template);
    const { next, key, name, every, template: kept } = (await queue.getJobScheduler("every hour"))!;
    return [ends, await queue.getWaitingCount(), hoursUntil(next), key, name, every, kept];
  },
  async "job schedulers are listed, changed and removed"({ queue }) {
    await queue.upsertJobScheduler("leap", { pattern: "0 3 29 2 *" });
    const job = await queue.upsertJobScheduler("leap", { pattern: LEAP_DAY, tz: "Asia/Tokyo" });
    await queue.upsertJobScheduler("later", { every: HOUR_MS, startDate: "2150-01-01T00:00:00Z" });
    const listed = (await queue.getJobSchedulers()).map((one) => [one.key, one.next, one.tz]);
    return [
      [job.id, listed, await queue.getJobSchedulersCount()],
      [await queue.removeJobScheduler("leap"), await queue.removeJobScheduler("leap")],
      [await queue.getJobScheduler("leap"), await outcomeOf(queue.upsertJobScheduler("x", {}))],
    ];
  },
  async "an upsert replaces a first run that waits"({ queue }) {
    for (const n of [1, 2, 3]) {
      await nextMillisecond();
      await queue.upsertJobScheduler("a", { every: n * HOUR_MS }, { data: { n } });
    }
    return (await queue.getWaiting()).map(({ data }) => data);
  },
  async "a scheduler's next run can't be removed"({ queue }) {
    const due = await queue.upsertJobScheduler("due", { every: HOUR_MS });
    const later = await queue.upsertJobScheduler("later", { pattern: LEAP_DAY, tz: "UTC" });
    return [
      await outcomeOf(due.remove()),
      await outcomeOf(queue.remove(later.id!)),
      await queue.getJobScheduler("later"),
    ];
  },
  async "a scheduler has no run if its end comes first"({ queue }) {
    const repeat = { pattern: LEAP_DAY, startDate: "2150-01-01", endDate: "2150-12-31" };
    return [await queue.upsertJobScheduler("a", repeat), await queue.getJobSchedulersCount()];
  },
  async "a job scheduler ends at its limit"(scene) {
    await scene.queue.upsertJobScheduler("twice", { every: 1_000, limit: 2 });
    const ends = await scene.run(2, () => 1);
    return [ends, await scene.queue.count()];
  },
  async "counts and lists"(scene) {
    await everyState(scene);
    const { queue } = scene;
    const { paused: _, ...counts } = await queue.getJobCounts();
    const lists = [
      queue.getWaiting(),
      queue.getWaiting(1, 1),
      queue.getDelayed(),
      queue.getDelayed(0, 0),
      queue.getPrioritized(),
      queue.getJobs(["waiting", "delayed", "active"]),
      queue.getJobs(["failed", "completed"], 0, 0, true),
    ];
    return [
      counts,
      await queue.count(),
      (await Promise.all(lists)).map((all) => all.map(fieldsOf)),
    ];
  },
  async "clean, drain and obliterate"(scene) {
    const gate = await everyState(scene);
    const { queue } = scene;
    const left = async () => namesOf(await queue.getJobs()).sort();
    const seen = [
      (await queue.clean(HOUR_MS, 0)).length,
      (await queue.clean(0, 0, "failed")).length,
    ];
    const lists = [(await queue.clean(0, 1, "wait")).length, await left()];
    await queue.drain();
    lists.push(await left());
    await queue.drain(true);
    lists.push(await left());
    const refused = [await outcomeOf(queue.obliterate()), await queue.isPaused()];
    gate.open();
    await until(async () => await queue.getActiveCount() === 0);
    await queue.upsertJobScheduler("leap", { pattern: LEAP_DAY });
    await queue.obliterate();
    return [
      seen,
      lists,
      refused,
      await left(),
      await queue.isPaused(),
      await queue.getJobSchedulers(),
    ];
  },
  async "drain takes a retry that is due, and like clean leaves a scheduler's run"(scene) {
    const { queue } = scene;
    await queue.add("again", {}, { attempts: 2 });
    await scene.run(1, () => queue.pause().then(() => fail("no")));
    await queue.resume();
    await queue.drain();
    const left = await queue.count();
    await queue.upsertJobScheduler("hourly", { every: HOUR_MS });
    await queue.drain();
    return [left, await queue.clean(0, 0, "wait"), namesOf(await queue.getJobs())];
  },
  async "a scheduler whose id looks like a hash stays one when its name changes"({ queue }) {
    const id = "0123456789abcdef".repeat(2);
    for (const name of ["a", "b", "c"]) {
      await queue.upsertJobScheduler(id, { pattern: LEAP_DAY }, { name });
    }
    const listed = (await queue.getJobSchedulers()).map(({ key, name }) => [key, name]);
    return [listed, await queue.removeJobScheduler(id), await queue.getJobSchedulersCount()];
  },
  async "a worker is ready once, also before it runs"(scene) {
    let times = 0;
    const worker = scene.worker(() => 1, { autorun: false }).on("ready", () => times++);
    await until(() => times);
    const job = await scene.queue.add("a", {});
    void worker.run();
    await until(() => job.isCompleted());
    return times;
  },
  async "QueueEvents tell a long id whole"(scene) {
    const events = await scene.events();
    const told = new Promise((resolve) => events.on("completed", ({ jobId }) => resolve(jobId)));
    await scene.queue.add("a", {}, { jobId: "注文".repeat(15) });
    await scene.run(1, () => 1);
    return await told;
  },
  async "failed jobs are retried by hand"(scene) {
    const { queue } = scene;
    const { id } = await queue.add("a", {}, { attempts: 2 });
    await scene.run(2, () => fail("no"));
    await (await queue.getJob(id!))!.retry();
    const again = await scene.run(1, () => fail("still no"));
    const state = await queue.getJobState(id!);
    await queue.retryJobs();
    return [again, state, await scene.run(1, () => "yes")];
  },
  async "a paused queue"(scene) {
    const { queue } = scene;
    await queue.pause();
    await queue.add("a", {});
    const seen = [
      await queue.isPaused(),
      await queue.getWaitingCount(),
      namesOf(await queue.getWaiting()),
    ];
    await queue.resume();
    return [seen, await queue.isPaused(), await scene.run(1, () => 1)];
  },
  async "a limiter"(scene) {
    for (let n = 0; n < 4; n++) await scene.queue.add("a", n);
    const ends = await scene.run(2, () => 1, { limiter: { max: 2, duration: HOUR_MS } });
    return [ends, await scene.queue.getWaitingCount()];
  },
  async "global concurrency"(scene) {
    const { queue } = scene;
    const gate = scene.gate();
    await queue.setGlobalConcurrency(2);
    for (let n = 0; n < 5; n++) await queue.add("a", n);
    scene.worker(() => gate.passed, { concurrency: 5 });
    await until(async () => await queue.getActiveCount() >= 2 && await queue.isMaxed());
    const seen = [await queue.getGlobalConcurrency(), await queue.getWaitingCount()];
    await queue.removeGlobalConcurrency();
    return [seen, await queue.getGlobalConcurrency()];
  },
  async "options for locks and stalls"(scene) {
    await scene.queue.add("a", {});
    return await scene.run(1, () => 1, { lockDuration: 90_000, maxStalledCount: 0 });
  },
  async "a worker changes its concurrency, pauses and resumes"(scene) {
    const gate = scene.gate();
    for (let n = 0; n < 6; n++) await scene.queue.add("a", n);
    let [running, most] = [0, 0];
    const worker = scene.worker(async () => {
      most = Math.max(most, ++running);
      await gate.passed;
      await scene.queue.count();
      running--;
    }, { concurrency: 3, autorun: false });
    const seen: unknown[] = [worker.isRunning()];
    const ran = worker.run();
    await until(() => running === 3);
    const paused = worker.pause();
    seen.push(worker.isRunning(), worker.isPaused(), most);
    gate.open();
    await Promise.all([paused, ran]);
    seen.push(await scene.queue.getCompletedCount(), worker.isRunning());
    [worker.concurrency, most] = [1, 0];
    worker.resume();
    await until(async () => await scene.queue.getCompletedCount() === 6);
    return [seen, worker.concurrency, worker.isPaused(), most];
  },
  async "a worker's events, progress and log"(scene) {
    const { id } = await scene.queue.add("a", {}, { attempts: 2 });
    const seen: unknown[] = [];
    const worker = scene.worker(async (job) => {
      seen.push(job.progress);
      await job.log(`attempt ${job.attemptsMade}`);
      await job.updateProgress(job.attemptsMade === 0 ? { page: 3 } : 42);
      if (job.attemptsMade === 0) fail("no");
    });
    for (const event of ["active", "progress", "failed", "completed"] as const) {
      worker.on(
        event,
        (job: Job | undefined, more: unknown) => seen.push([event, job?.name, `${more}`]),
      );
    }
    await until(() => seen.length === 8);
    return [seen, fieldsOf(await scene.queue.getJob(id!)), await scene.queue.getJobLogs(id!)];
  },
  async "updateData, before and in the processor"(scene) {
    const added = await scene.queue.add("a", { step: 0 }, { attempts: 3 });
    await added.updateData({ step: 1 });
    const log = await scene.queue.getJobLogs(added.id!);
    const ends = await scene.run(3, async (job) => {
      job.data.step++;
      await job.updateData(job.data);
      return job.data.step < 4 ? fail("no") : job.data;
    });
    return [log, ends, fieldsOf(await scene.queue.getJob(added.id!))];
  },
  async "moveToDelayed uses no attempt"(scene) {
    const { id } = await scene.queue.add("a", {});
    const worker = scene.worker(async (job, token) => {
      await job.updateData({ moved: true });
      await job.moveToDelayed(Date.now() + HOUR_MS, token);
      throw new scene.side.library.DelayedError();
    });
    await until(() => scene.queue.getDelayedCount());
    await worker.close();
    await scene.queue.promoteJobs();
    return [await scene.run(1, (job) => job.attemptsStarted), await scene.queue.getJobState(id!)];
  },
  async "RateLimitError uses no attempt"(scene) {
    await scene.queue.add("a", {});
    let calls = 0;
    return await scene.run(1, async () => {
      if (++calls > 1) return calls;
      await scene.queue.rateLimit(10);
      throw new scene.side.library.RateLimitError();
    }, { limiter: { max: 100, duration: 1_000 } });
  },
  async "UnrecoverableError"(scene) {
    await scene.queue.add("a", {}, { attempts: 5 });
    const ends = await scene.run(1, () => {
      throw new scene.side.library.UnrecoverableError("never");
    });
    return [ends, (await scene.queue.getFailed()).map(fieldsOf)];
  },
  async "close waits for running jobs, and takes no others"(scene) {
    const gate = scene.gate();
    for (const name of ["a", "b"]) await scene.queue.add(name, {});
    const seen: string[] = [];
    const worker = scene.worker(() => (seen.push("began"), gate.passed));
    for (const event of ["completed", "closing", "closed"] as const) {
      worker.on(event, () => seen.push(event));
    }
    await until(() => seen.length > 0);
    const closed = worker.close();
    await until(() => seen.length > 1);
    gate.open();
    await closed;
    return [seen, namesOf(await scene.queue.getWaiting())];
  },
  async "cancelJob aborts the processor's signal"(scene) {
    const job = await scene.queue.add("a", {});
    let isWaiting = false;
    const worker = scene.worker((_job, _token, signal) =>
      new Promise((_, reject) => {
        signal!.addEventListener("abort", () => reject(new Error(signal!.reason)));
        isWaiting = true;
      })
    );
    await until(() => isWaiting);
    const seen = [worker.cancelJob("other"), worker.cancelJob(job.id!, "enough")];
    await until(() => job.isFailed());
    return [seen, fieldsOf(await scene.queue.getJob(job.id!))];
  },
  async "in QueueEvents, a retry with a backoff of 0 isn't delayed"(scene) {
    const seen: string[] = [];
    const events = await scene.events();
    for (const event of ["delayed", "failed"]) events.on(event, () => seen.push(event));
    await scene.queue.add("a", {}, { attempts: 2, backoff: 0 });
    await scene.run(2, () => fail("no"));
    await until(() => seen.includes("failed"));
    return seen;
  },
  async "drain spares jobs whose processor's delay has ended while no worker was there"(scene) {
    const [{ queue }, { passed, open }, delayMs] = [scene, scene.gate(), 1_500];
    await queue.add("moved", {});
    await queue.add("custom", {}, { attempts: 2, backoff: { type: "own" } });
    let started = 0;
    const worker = scene.worker(async (job, token) => {
      started++;
      await passed;
      if (job.name === "custom") fail("no");
      await job.moveToDelayed(Date.now() + delayMs, token);
      throw new scene.side.library.DelayedError();
    }, { concurrency: 2, settings: { backoffStrategy: () => delayMs } });
    await until(() => started === 2);
    await Promise.all([worker.close(), open()]);
    const dueMs = Date.now() + delayMs;
    await until(() => Date.now() > dueMs + 500);
    await queue.drain();
    return (await queue.getJobs()).map(({ name }) => name).sort();
  },
  async "QueueEvents, and waitUntilFinished"(scene) {
    const events = await scene.events();
    const seen: Record<string, unknown[]> = { good: [], bad: [], late: [] };
    for (const event of ["added", "waiting", "active", "completed", "failed", "removed"] as const) {
      events.on(event, ({ jobId, prev: _, ...rest }: { jobId: string; prev?: string }) => {
        seen[jobId]!.push([event, rest]);
      });
    }
    const add = (jobId: string, delay = 0) => scene.queue.add(`a ${jobId}`, {}, { jobId, delay });
    const [good, bad, late] = [await add("good"), await add("bad"), await add("late", HOUR_MS)];
    scene.worker((job) => job.id === "bad" ? fail("no") : { ok: 1 });
    const ends = [
      await good.waitUntilFinished(events),
      await bad.waitUntilFinished(events).catch((error) => error.message),
      await outcomeOf(late.waitUntilFinished(events, 10)),
    ];
    await late.remove();
    await until(() => Object.values(seen).flat().length === 10);
    return [ends, seen];
  },
};

/** BullMQ 6 has dropped these, or changed them. */
export const SCENARIOS_OF_5: Readonly<Record<string, Scenario>> = {
  async "repeatable jobs"({ queue }) {
    const leap = { pattern: LEAP_DAY, tz: "Asia/Tokyo" };
    for (let start = 0; start < 2; start++) {
      await queue.add("leap", {}, { repeat: leap, jobId: "own" });
      await queue.add("daily", {}, { repeat: { every: 24 * HOUR_MS } });
    }
    const listed = await queue.getRepeatableJobs();
    return [
      listed,
      await queue.removeRepeatable("leap", leap),
      await queue.removeRepeatable("leap", leap, "own"),
      await queue.removeRepeatableByKey(listed.find(({ name }) => name === "daily")!.key),
      await queue.getRepeatableJobs(),
    ];
  },
  async "the jobs of a paused queue are counted as paused"({ queue }) {
    await queue.add("a", {});
    await queue.add("b", {}, { priority: 1 });
    await queue.pause();
    return [await queue.getJobCounts(), await queue.getJobCounts("waiting")];
  },
  async "discard"(scene) {
    await scene.queue.add("a", {}, { attempts: 5 });
    return await scene.run(1, (job) => (job.discard(), fail("no")));
  },
};
