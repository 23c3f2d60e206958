/**
 * The application of the benchmark of tenants: `node tenants.js URL,…`. It submits jobs, and has a worker at each node.
 *
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import type * as Client from "../../../gateway/client.ts";
import type * as Worker from "../../../sdk/typescript/worker.ts";
import { serveRequests } from "../../harness/process.ts";
import { BATCH, COMPLETION_MS_MAX } from "./cases.ts";
import { installed } from "./side.ts";

/** Jobs in five queues, of the tenants from `user-${first}` on, in turn. */
export interface Load {
  readonly jobs: number;
  /** 0: the jobs have no keys. */
  readonly tenants: number;
  readonly first?: number;
}

const QUEUES = 5;
const SLOTS = 50;
/** How long a job of the backlog takes, ms. */
const SLOW_MS = 50;

const { createClient } = await installed<typeof Client>("orrery/client");
const { createWorker } = await installed<typeof Worker>("orrery/worker");
const urls = process.argv[2]!.split(",");
const client = createClient({ url: urls[0]! });

const tasks = { left: 0, onDone: () => {} };
const slow = { running: 0, peak: 0 };
const handlers = [
  { name: "task", run: () => void (--tasks.left === 0 && tasks.onDone()) },
  {
    name: "slow",
    run: async () => {
      slow.peak = Math.max(slow.peak, ++slow.running);
      await sleep(SLOW_MS);
      slow.running--;
    },
  },
];

async function submit(name: string, { jobs, tenants, first = 0 }: Load): Promise<void> {
  const jobOf = (at: number) => ({
    name,
    queue: `q${(at + Math.floor(at / Math.max(tenants, QUEUES))) % QUEUES}`,
    ...tenants > 0 && { concurrencyKey: `user-${first + at % tenants}` },
  });
  for (let from = 0; from < jobs; from += BATCH) {
    const length = Math.min(BATCH, jobs - from);
    await client.submitMany(Array.from({ length }, (_, at) => jobOf(from + at)));
  }
}

const REQUESTS = {
  async work(): Promise<void> {
    await Promise.all(
      urls.map((url) => createWorker({ url, concurrency: SLOTS, handlers }).start()),
    );
  },

  /** Submits empty jobs, and returns the time until the last of them has begun, ms. */
  async run(load: Load): Promise<number> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    Object.assign(tasks, { left: load.jobs, onDone: resolve });
    const startMs = performance.now();
    await submit("task", load);
    const giveUp = () => reject(new Error(`${tasks.left} of ${load.jobs} jobs have not run`));
    const timer = setTimeout(giveUp, COMPLETION_MS_MAX);
    await promise.finally(() => clearTimeout(timer));
    return performance.now() - startMs;
  },

  /** Submits jobs that take their time, and doesn't wait for them. */
  fill: (load: Load): Promise<void> => submit("slow", load),

  /** The most of those that have run at once since the last call. */
  peak(): Promise<number> {
    const { peak } = slow;
    slow.peak = 0;
    return Promise.resolve(peak);
  },
};

export type Requests = typeof REQUESTS;

await serveRequests((request) => {
  const [name, ...args] = request as [keyof Requests, ...unknown[]];
  return (REQUESTS[name] as (...args: unknown[]) => Promise<unknown>)(...args);
});
process.exit();
