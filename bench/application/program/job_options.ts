/**
 * JobOptions: jobs with one option each, from their submission to their handler's call. Producer and worker share this
 * process.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type * as Client from "../../../gateway/client.ts";
import type * as Worker from "../../../sdk/typescript/worker.ts";
import type { BullMq } from "./bullmq.ts";
import { BATCH, COMPLETION_MS_MAX, IN_FLIGHT, inFlight, type Timed } from "./cases.ts";
import { installed } from "./side.ts";

const SLOTS = 50;
const TENANTS = 500;
/** Jobs a second, and more than any run reaches. */
const RATE = 100_000;

/** An option as each side writes it. No other job has `key`. */
interface JobOption {
  readonly job?: (key: string, at: number) => Client.SubmitOptions;
  readonly queue?: Client.QueueUpdate;
  /** Absent: BullMQ has no such option. */
  readonly bullmq?: (key: string, at: number) => object;
  readonly limiter?: object;
  /** Each call submits a flow of two jobs, of which one waits for the other. */
  readonly isFlow?: true;
}

const ofTenant = (_: string, at: number) => ({ concurrencyKey: `t${at % TENANTS}` });

export const JOB_OPTIONS: Readonly<Record<string, JobOption>> = {
  plain: { bullmq: () => ({}) },
  id: { job: (id) => ({ id }), bullmq: (jobId) => ({ jobId }) },
  priority: {
    job: (_, at) => ({ priority: at % 9 }),
    bullmq: (_, at) => ({ priority: at % 9 + 1 }),
  },
  unkept: {
    job: () => ({ retention: { completed: 0 } }),
    bullmq: () => ({ removeOnComplete: true }),
  },
  rate: {
    queue: { rate: { limit: RATE, per: "1s" } },
    bullmq: () => ({}),
    limiter: { max: RATE, duration: 1_000 },
  },
  unique: { job: (key) => ({ unique: { key } }), bullmq: (id) => ({ deduplication: { id } }) },
  debounce: {
    job: (key) => ({ debounce: { key, wait: "50ms" } }),
    bullmq: (id) => ({ delay: 50, deduplication: { id, ttl: 50, extend: true, replace: true } }),
  },
  throttle: {
    job: (key) => ({ throttle: { key, every: "1m" } }),
    bullmq: (id) => ({ deduplication: { id, ttl: 60_000 } }),
  },
  flow: { bullmq: () => ({}), isFlow: true },
  once: { job: () => ({ delivery: "at-most-once" }) },
  expires: { job: () => ({ expires: "1h" }) },
  tenants: { job: ofTenant, queue: { perKey: { concurrency: 2 } } },
  ordered: { job: ofTenant, queue: { perKey: { ordered: true } } },
  "ordered, a key each": {
    job: (concurrencyKey) => ({ concurrencyKey }),
    queue: { perKey: { ordered: true } },
  },
};

/** One timed run. */
export interface OptionRound {
  readonly side: keyof typeof SIDES;
  readonly option: string;
  readonly way: "lists" | "single calls";
  readonly jobs: number;
}

/** A new queue, and what its worker calls for each job. */
interface Setup {
  readonly url: string;
  readonly queue: string;
  readonly run: () => Promise<void>;
}

/** Submits jobs by their numbers. */
interface OpenQueue {
  one(at: number): Promise<unknown>;
  many(all: readonly number[]): Promise<unknown>;
  close(): Promise<unknown>;
}

const SIDES = {
  async orrery({ url, queue, run }: Setup, option: JobOption): Promise<OpenQueue> {
    const client = (await installed<typeof Client>("orrery/client")).createClient({ url });
    const { createWorker } = await installed<typeof Worker>("orrery/worker");
    if (option.queue) await client.queues.put(queue, option.queue);
    const handlers = [{ name: "task", run }];
    const worker = createWorker({ url, queues: [queue], concurrency: SLOTS, handlers });
    await worker.start();
    const optionsAt = (at: number) => ({ queue, ...option.job?.(`${queue}-${at}`, at) });
    const job = { name: "task", queue };
    const flow = { jobs: [{ key: "a", job }, { key: "b", job, dependsOn: ["a"] }] };
    return {
      one: (at) =>
        option.isFlow ? client.flows.submit(flow) : client.submit("task", { at }, optionsAt(at)),
      many: (all) =>
        client.submitMany(all.map((at) => ({ name: "task", payload: { at }, ...optionsAt(at) }))),
      close: () => worker.stop(),
    };
  },

  async bullmq({ url, queue: name, run }: Setup, option: JobOption): Promise<OpenQueue> {
    const { FlowProducer, Queue, Worker } = await installed<BullMq>("bullmq");
    const connection = { url };
    const queue = new Queue(name, { connection });
    const flows = new FlowProducer({ connection });
    const worker = new Worker(name, run, {
      connection,
      concurrency: SLOTS,
      limiter: option.limiter,
    });
    const parts = [queue, flows, worker];
    await Promise.all(parts.map((part) => part.waitUntilReady()));
    const optionsAt = (at: number) => option.bullmq!(`k${at}`, at);
    const job = { name: "task", queueName: name };
    return {
      one: (at) =>
        option.isFlow
          ? flows.add({ ...job, children: [job] })
          : queue.add("task", { at }, optionsAt(at)),
      many: (all) =>
        queue.addBulk(all.map((at) => ({ name: "task", data: { at }, opts: optionsAt(at) }))),
      close: () => Promise.all(parts.map((part) => part.close())),
    };
  },
};

let rounds = 0;

/** Starts a worker on a new queue. Returns the part that is timed, and what stops the worker. */
export async function prepareOption(
  url: string,
  { side, option: name, way, jobs }: OptionRound,
): Promise<[Timed, () => Promise<unknown>]> {
  const option = JOB_OPTIONS[name]!;
  let [ran, next] = [0, 0];
  const run = () => Promise.resolve(void ran++);
  const queue = await SIDES[side]({ url, queue: `option-${rounds++}`, run }, option);
  const timed = async () => {
    if (way === "single calls") {
      await inFlight(IN_FLIGHT, option.isFlow ? jobs / 2 : jobs, () => queue.one(next++));
    }
    while (way === "lists" && next < jobs) {
      await queue.many(Array.from({ length: Math.min(BATCH, jobs - next) }, () => next++));
    }
    for (const endMs = Date.now() + COMPLETION_MS_MAX; ran < jobs; await sleep(5)) {
      if (Date.now() > endMs) throw new Error(`${name}: only ${ran} of ${jobs} jobs have run`);
    }
    return ran;
  };
  return [timed, queue.close];
}
