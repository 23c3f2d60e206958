/**
 * BullMQ with its defaults, and the same program on `orrery/bullmq`.
 *
 * @module
 */
import { CONCURRENCY, handle, installed, type Payload, type Side } from "./side.ts";

interface Job {
  readonly data: Payload;
  readonly returnvalue: unknown;
  log(line: string): Promise<unknown>;
  waitUntilFinished(events: Connected): Promise<unknown>;
}

interface Connected {
  waitUntilReady(): Promise<unknown>;
  close(): Promise<void>;
}

interface Queue extends Connected {
  add(name: string, data: object, options?: object): Promise<Job>;
  addBulk(jobs: readonly object[]): Promise<unknown>;
  getCompletedCount(): Promise<number>;
  getCompleted(): Promise<Job[]>;
  setGlobalConcurrency(concurrency: number): Promise<unknown>;
}

export interface BullMq {
  readonly FlowProducer: new (
    options: object,
  ) => Connected & { add(flow: object): Promise<unknown> };
  readonly Queue: new (name: string, options: object) => Queue;
  readonly QueueEvents: new (name: string, options: object) => Connected;
  readonly Worker: new (name: string, run: (job: Job) => unknown, options: object) => Connected;
}

const sideOf = (library: string): Side => ({
  async connect(url) {
    const { Queue, QueueEvents } = await installed<BullMq>(library);
    const queue = new Queue("bench", { connection: { url } });
    let events: Connected | undefined;
    return {
      add: (payload, delay) => queue.add("work", payload, delay ? { delay } : {}),
      addMany: (jobs) =>
        queue.addBulk(jobs.map(({ name = "work", payload, atMs }) => ({
          name,
          data: payload,
          opts: atMs === undefined ? {} : { delay: atMs - Date.now() },
        }))),
      addRouted: ({ name, payload }) => queue.add(name, payload),
      completed: () => queue.getCompletedCount(),
      async call(payload) {
        // Opened only here, because its events cost time in the other cases.
        if (events === undefined) {
          events = new QueueEvents("bench", { connection: { url } });
          await events.waitUntilReady();
        }
        return (await queue.add("work", payload)).waitUntilFinished(events);
      },
      limit: (concurrency) => queue.setGlobalConcurrency(concurrency),
      results: async () => (await queue.getCompleted()).map((job) => job.returnvalue),
    };
  },

  async work(url) {
    const { Worker } = await installed<BullMq>(library);
    const run = (job: Job) => handle(job.data, (line) => job.log(line));
    const worker = new Worker("bench", run, { connection: { url }, concurrency: CONCURRENCY });
    await worker.waitUntilReady();
    return () => worker.close();
  },

  async join(url, { slots, run }) {
    const { Worker } = await installed<BullMq>(library);
    const options = { connection: { url }, concurrency: slots };
    await new Worker("bench", (job) => run(job.data), options).waitUntilReady();
  },
});

export const bullmq = sideOf("bullmq");
export const orreryBullmq = sideOf("orrery/bullmq");
