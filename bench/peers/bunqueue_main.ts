/**
 * bunqueue's process, under Bun: `bunqueue_main.ts FILE [durable]`, an embedded queue and a worker on a new SQLite file.
 * By default it answers a submission before it writes the job; with `durable` after that, without a sync of the disk.
 *
 * @module
 */
import process from "node:process";
import type { BenchPayload } from "../contestant.ts";
import { serveContestant } from "../harness/contestant_child.ts";
import { loadPeer } from "./install.ts";

/** The part of its exports that is used. */
interface Bunqueue {
  readonly Queue: new (name: string, options: object) => {
    add(name: string, data: BenchPayload, options: object): Promise<unknown>;
    addBulk(jobs: readonly object[]): Promise<unknown>;
    getJobCountsAsync(): Promise<Record<string, number>>;
    close(): unknown;
  };
  readonly Worker: new (
    name: string,
    handler: (job: { readonly data: BenchPayload }) => Promise<void>,
    options: object,
  ) => { on(event: "completed", listener: () => void): void; close(): Promise<void> };
}

const { Queue, Worker } = loadPeer("bunqueue/client") as Bunqueue;
const [dataPath, mode] = process.argv.slice(2);
const opts = { durable: mode === "durable" };
const queue = new Queue("bench", { embedded: true, dataPath });
let worker: InstanceType<typeof Worker> | undefined;

await serveContestant({
  submit: ({ payload }) => queue.add("noop", payload, opts),
  submitBulk: (jobs) =>
    queue.addBulk(jobs.map((job) => ({ name: "noop", data: job.payload, opts }))),
  work(concurrency, listener) {
    const options = { embedded: true, dataPath, concurrency };
    worker = new Worker("bench", ({ data }) => Promise.resolve(listener.started(data)), options);
    worker.on("completed", () => listener.finished());
    return Promise.resolve();
  },
  rest: () => worker?.close() ?? Promise.resolve(),
  async stored() {
    return Object.values(await queue.getJobCountsAsync()).reduce((sum, count) => sum + count, 0);
  },
  close: () => Promise.resolve(queue.close()),
});
