/**
 * The application of the benchmarks of size: `node size.js URL,…`. It answers the benchmark's requests.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import type * as Client from "../../../gateway/client.ts";
import type * as Worker from "../../../sdk/typescript/worker.ts";
import { serveRequests } from "../../harness/process.ts";
import { installed } from "./side.ts";

export interface Backlog {
  readonly jobs: number;
  /** 0: the jobs have no keys. */
  readonly tenants: number;
  readonly handlers: number;
  readonly perKey?: { readonly concurrency: number } | { readonly ordered: true };
}

const SLOTS = 50;
const LIST_JOBS = 1_000;
/** Some of them are in the shards of any node. */
const URGENT_JOBS = 20;
const URGENT_MS_MAX = 40_000;

const { createClient } = await installed<typeof Client>("orrery/client");
const { createWorker } = await installed<typeof Worker>("orrery/worker");
const urls = process.argv[2]!.split(",");

const REQUESTS = {
  /** Stores the backlog, and a few jobs of another queue. */
  async fill({ jobs, tenants, handlers, perKey }: Backlog): Promise<void> {
    const client = createClient({ url: urls[0]! });
    if (perKey) await client.queues.put("default", { perKey });
    const jobOf = (at: number) => ({
      name: `task${(at + Math.floor(at / (tenants || jobs))) % handlers}`,
      payload: { at },
      ...tenants > 0 && { concurrencyKey: `user-${at % tenants}` },
    });
    for (let from = 0; from < jobs; from += LIST_JOBS) {
      const length = Math.min(LIST_JOBS, jobs - from);
      await client.submitMany(Array.from({ length }, (_, at) => jobOf(from + at)));
    }
    for (let at = 0; at < URGENT_JOBS; at++) {
      await client.submit("urgent", {}, {
        id: `urgent-${at}`,
        queue: "urgent",
        concurrencyKey: "someone",
      });
    }
  },

  /** Runs the other queue's jobs, and returns when the last of them began, or the wait was given up (wall clock, ms). */
  async runUrgent(): Promise<number> {
    const { promise: done, resolve } = Promise.withResolvers<void>();
    let left = URGENT_JOBS;
    const handlers = [{ name: "urgent", run: () => void (--left === 0 && resolve()) }];
    const worker = createWorker({ url: urls[0]!, concurrency: URGENT_JOBS, handlers });
    await worker.start();
    await Promise.race([done, sleep(URGENT_MS_MAX)]);
    const atMs = Date.now();
    await worker.stop();
    return atMs;
  },

  /** Runs the backlog, and returns how many jobs had begun after each second. */
  async drain({ jobs, handlers: length }: Backlog, secondsMax: number): Promise<number[]> {
    let begun = 0;
    const handlers = Array.from(
      { length },
      (_, at) => ({ name: `task${at}`, run: () => void begun++ }),
    );
    const workers = urls.map((url) => createWorker({ url, concurrency: SLOTS, handlers }));
    await Promise.all(workers.map((worker) => worker.start()));
    const [counts, startMs] = [[0], performance.now()];
    while (begun < jobs && counts.length <= secondsMax) {
      await sleep(Math.max(0, startMs + 1_000 * counts.length - performance.now()));
      counts.push(begun);
    }
    await Promise.all(workers.map((worker) => worker.stop()));
    return counts;
  },
};

export type Requests = typeof REQUESTS;

await serveRequests((request) => {
  const [name, ...args] = request as [keyof Requests, ...unknown[]];
  return (REQUESTS[name] as (...args: unknown[]) => Promise<unknown>)(...args);
});
process.exit();
