/**
 * bee-queue's process: `bee_queue_main.ts PORT`, a producer and a worker on the Redis at PORT. Its events between
 * processes and its cache of jobs are off, which makes it faster.
 *
 * @module
 */
import type { BenchPayload } from "../contestant.ts";
import { serveContestant } from "../harness/contestant_child.ts";
import { loadPeer } from "./install.ts";

/** The part of a queue that is used. */
interface BeeQueue {
  ready(): Promise<unknown>;
  createJob(data: BenchPayload): { save(): Promise<unknown> };
  saveAll(jobs: readonly unknown[]): Promise<unknown>;
  process(slots: number, handler: (job: { readonly data: BenchPayload }) => Promise<void>): void;
  on(event: "succeeded", listener: () => void): void;
  checkHealth(): Promise<Record<"waiting" | "active" | "succeeded" | "failed", number>>;
  close(): Promise<void>;
}

const Queue = loadPeer("bee-queue") as new (name: string, settings: object) => BeeQueue;
const redis = { host: "127.0.0.1", port: Number(Deno.args[0]) };
const settings = { redis, getEvents: false, sendEvents: false, storeJobs: false };
const queue = new Queue("bench", { ...settings, isWorker: false });
await queue.ready();
let worker: BeeQueue | undefined;

await serveContestant({
  submit: ({ payload }) => queue.createJob(payload).save(),
  submitBulk: (jobs) => queue.saveAll(jobs.map(({ payload }) => queue.createJob(payload))),
  work(slots, listener) {
    worker = new Queue("bench", settings);
    worker.on("succeeded", () => listener.finished());
    worker.process(slots, ({ data }) => Promise.resolve(listener.started(data)));
    return worker.ready();
  },
  rest: () => worker?.close() ?? Promise.resolve(),
  async stored() {
    const { waiting, active, succeeded, failed } = await queue.checkHealth();
    return waiting + active + succeeded + failed;
  },
  close: () => queue.close(),
});
