/**
 * Peer: BullMQ's side of the rows, and its worker.
 *
 * @module
 */
import { BATCH, PAYLOAD, type Timed } from "../../application/program/cases.ts";
import { CONCURRENCY, installed } from "../../application/program/side.ts";
import { LOG_LINE } from "./handlers.ts";
import { range, rising } from "./app.ts";

interface Job {
  readonly name: string;
  readonly data: unknown;
  log(line: string): Promise<unknown>;
}

export interface PeerQueue {
  add(name: string, data: unknown): Promise<unknown>;
  addBulk(jobs: readonly object[]): Promise<unknown>;
  getJobCountByTypes(state: string): Promise<number>;
  getJobCounts(): Promise<Record<string, number>>;
  getJobs(state: string, from: number, to: number): Promise<Job[]>;
  promoteJobs(): Promise<void>;
  retryJobs(): Promise<void>;
  drain(delayed: boolean): Promise<void>;
  clean(graceMs: number, limit: number, state: string): Promise<string[]>;
  pause(): Promise<void>;
  resume(): Promise<void>;
  upsertJobScheduler(id: string, repeat: object, job: object): Promise<unknown>;
  getJobSchedulers(from: number, to: number): Promise<unknown[]>;
}

interface BullMq {
  readonly Queue: new (name: string, options: object) => PeerQueue;
  readonly FlowProducer: new (options: object) => { add(flow: object): Promise<unknown> };
  readonly Worker: new (
    name: string,
    run: (job: Job) => unknown,
    options: object,
  ) => { waitUntilReady(): Promise<unknown> };
}

export const PEER_WORK = { name: "work", data: PAYLOAD, queueName: "width" } as const;
export const PEER_LATER = { ...PEER_WORK, opts: { delay: 86_400_000 } } as const;

export class Peer {
  /** The worker takes its jobs. */
  readonly served: PeerQueue;
  /** No worker takes its jobs. */
  readonly unserved: PeerQueue;
  readonly flows: InstanceType<BullMq["FlowProducer"]>;

  static async connect(url: string): Promise<Peer> {
    return new Peer(await installed<BullMq>("bullmq"), { connection: { url } });
  }

  private constructor({ Queue, FlowProducer }: BullMq, options: object) {
    this.served = new Queue(PEER_WORK.queueName, options);
    this.unserved = new Queue("unserved", options);
    this.flows = new FlowProducer(options);
  }

  /** Times `act`, and the wait until `jobs` more jobs have completed. */
  completing(jobs: number, act: () => Promise<unknown>): Promise<Timed> {
    return rising(() => this.served.getJobCountByTypes("completed"), jobs, act);
  }

  /** Times `jobs` such jobs, from their submission in lists to their end. */
  jobs(jobs: number, job: object, batch?: number): Promise<Timed> {
    return this.completing(jobs, () => addAll(this.served, jobs, job, batch));
  }
}

export async function addAll(queue: PeerQueue, jobs: number, job: object, batch = BATCH) {
  for (let from = 0; from < jobs; from += batch) {
    await queue.addBulk(range(Math.min(batch, jobs - from), () => job));
  }
}

/** Starts a worker that ends with the process. Its jobs do what those of handlers.ts with the same name do. */
export async function startPeerWorker(url: string): Promise<void> {
  const { Worker } = await installed<BullMq>("bullmq");
  const run = async (job: Job) => {
    if (job.name === "throw") throw new Error("failed on purpose");
    for (let at = 0; job.name === "log" && at < Number(job.data); at++) await job.log(LOG_LINE);
    return job.name === "return" ? job.data : 1;
  };
  await new Worker(PEER_WORK.queueName, run, { connection: { url }, concurrency: CONCURRENCY })
    .waitUntilReady();
}
