/**
 * BullMQ's process: `bullmq_main.ts PORT [sandboxed]`, a queue and a worker on the Redis at PORT, with
 * BullMQ's defaults.
 *
 * @module
 */
import type { BenchJob, BenchPayload, Contestant, WorkListener } from "../contestant.ts";
import { serveContestant } from "../harness/contestant_child.ts";
import { type BullWorker, connectionTo, loadBullMq } from "./bullmq.ts";

const { Queue, Worker } = loadBullMq();
const connection = connectionTo(Number(Deno.args[0]));
const queue = new Queue("bench", { connection });
await queue.waitUntilReady();
let worker: BullWorker | undefined;

function optionsOf(job: BenchJob): { opts: { delay: number } } | Record<never, never> {
  return job.runAtMs === undefined
    ? {}
    : { opts: { delay: Math.max(0, job.runAtMs - Date.now()) } };
}

const contestant: Contestant = {
  submit: (job) => queue.add("noop", job.payload),
  submitBulk: (jobs) =>
    queue.addBulk(jobs.map((job) => ({ name: "noop", data: job.payload, ...optionsOf(job) }))),
  async work(slots: number, listener: WorkListener) {
    const handler = (job: { readonly data: unknown }) => {
      listener.started(job.data as BenchPayload);
      return Promise.resolve();
    };
    worker = new Worker("bench", handler, { connection, concurrency: slots });
    worker.on("completed", () => listener.finished());
    worker.on("error", (error) => console.error("worker:", error));
    await worker.waitUntilReady();
  },
  rest: () => worker?.close() ?? Promise.resolve(),
  async stored() {
    const counts = await queue.getJobCounts("waiting", "active", "delayed", "completed", "failed");
    return Object.values(counts).reduce((sum, count) => sum + count, 0);
  },
  close: () => queue.close(),
};

/** Each slot of a sandboxed processor is a process, and more than two a core are no faster. */
const PROCESSES = 4 * navigator.hardwareConcurrency;
let told: WorkListener | undefined;

/** The worker stays between rounds, so that the start of its processes is part of the warm-up. */
const sandboxed: Contestant = {
  ...contestant,
  work(slots, listener) {
    told = listener;
    if (worker !== undefined) return queue.resume();
    const file = `${import.meta.dirname}/bullmq_processor.cjs`;
    worker = new Worker("bench", file, { connection, concurrency: Math.min(slots, PROCESSES) });
    worker.on("completed", () => told?.finished());
    worker.on("error", (error) => console.error("worker:", error));
    return worker.waitUntilReady();
  },
  rest: () => queue.pause(),
  close: () => Promise.all([worker?.close(), queue.close()]),
};

await serveContestant(Deno.args[1] === "sandboxed" ? sandboxed : contestant);
