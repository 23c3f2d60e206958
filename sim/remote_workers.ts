/**
 * RemoteWorkers: simulates remote workers behind a load balancer, while every node is restarted or killed.
 *
 * Intuition: the nodes are those of the other runs. The workers follow spec/worker-protocol.md, and send each request to
 * a random node; some requests and answers are lost. What their handlers did is compared with the stored jobs.
 *
 * Invariants: sim.W1. While workers live, every job starts once, whatever happens to nodes and answers. sim.W2. A queue
 * or key with `concurrency: 1` never has two jobs running on live workers. sim.W3. Every job completes once, also if
 * workers die.
 * @module
 */
import { UNLIMITED } from "../actors/limiter/limits.ts";
import { SimWorker } from "./workers/sim_worker.ts";
import { WorkerCluster } from "./workers/worker_cluster.ts";

/** The job that runs through all faults, and the time after which all must have completed, ms. */
const LONG_JOB_MS = 120_000;
const END_MS = 400_000;
/** The share of requests, and of answers, that are lost. */
const LOSS = 0.03;

interface PlannedJob {
  readonly id: string;
  readonly queue: string;
  readonly key: string | null;
  readonly atMs: number;
  readonly runMs: number;
}

/** Runs one seed; returns the broken promises. In every third run a worker dies, in every fourth the node is alone. */
export async function runRemoteWorkers(seed: number): Promise<string[]> {
  const world = new World(seed);
  await world.live();
  return world.cluster.failures;
}

class World {
  readonly cluster: WorkerCluster;
  readonly #jobs: readonly PlannedJob[];
  readonly #workerDies: boolean;
  readonly #starts = new Map<string, number>();
  /** The job that runs in each queue or key with `concurrency: 1`. */
  readonly #running = new Map<string, string>();
  readonly #completed = new Set<string>();

  constructor(seed: number) {
    const one = { concurrency: 1, rate: null };
    const { random } = this.cluster = new WorkerCluster(seed, {
      nodes: seed % 4 === 0 ? 1 : 3,
      loss: LOSS,
      limits: [
        { queue: "narrow", ...one, perKey: UNLIMITED },
        { queue: "keyed", ...UNLIMITED, perKey: one },
      ],
    });
    this.#workerDies = seed % 3 === 0;
    const jobs = (queue: string, count: number, key: () => string | null = () => null) =>
      Array.from({ length: count }, (_, at): PlannedJob => ({
        id: `${queue}-${at}`,
        queue,
        key: key(),
        atMs: at === 0 ? 4_000 : random.int(8_000, 60_000),
        runMs: at === 0 ? LONG_JOB_MS : random.int(1, 4_000),
      }));
    this.#jobs = [
      ...jobs("narrow", 10),
      ...jobs("keyed", 12, () => random.pick(["k1", "k2"])),
      ...jobs("default", 30),
    ];
  }

  async live(): Promise<void> {
    const { cluster } = this;
    const { time, random, machines, storeFaults, failures } = cluster;
    for (const job of this.#jobs) {
      const { id, queue, key: concurrencyKey } = job;
      time.after(job.atMs, () => void cluster.submit(id, { queue, concurrencyKey }));
    }
    const workers = ["w1", "w2", "w3"].map((id) =>
      new SimWorker({ id, leaseMs: 15_000, concurrency: 4 }, { cluster, handlers: this })
    );
    if (this.#workerDies) time.after(random.int(10_000, 60_000), () => workers[0]?.kill());
    let atMs = 12_000;
    for (const fault of ["leave", "crash", "pause"] as const) {
      for (const machine of machines) {
        const forMs = random.int(20, 6_000);
        time.after(atMs += random.int(4_000, 14_000), () => machine[fault](forMs));
      }
    }
    const outageMs = random.int(20_000, 100_000);
    time.after(outageMs, () => storeFaults.profile = random.pick(["outage", "flaky"]));
    time.after(outageMs + random.int(1_000, 8_000), () => storeFaults.profile = "fair");
    await time.runUntil(() =>
      failures.length > 0 || this.#completed.size === this.#jobs.length || time.nowMs > END_MS
    );
    if (failures.length === 0) await this.#checkStored();
  }

  /** A handler begins; returns how long it runs, ms. */
  began(jobId: string): number {
    const job = this.#jobOf(jobId);
    const starts = (this.#starts.get(jobId) ?? 0) + 1;
    this.#starts.set(jobId, starts);
    if (starts > (this.#workerDies ? 2 : 1)) this.cluster.fail(`${jobId} started ${starts} times`); // (sim.W1)
    const limit = limitOf(job);
    if (limit === null) return job.runMs;
    const other = this.#running.get(limit);
    if (other !== undefined) this.cluster.fail(`${jobId} started while ${other} was running`); // (sim.W2)
    this.#running.set(limit, jobId);
    return job.runMs;
  }

  /** A handler has returned, or died with its worker. */
  ended(jobId: string): void {
    this.#running.delete(limitOf(this.#jobOf(jobId)) ?? "");
  }

  /** A worker has the last verdict for a job that it completed. */
  settled(jobId: string): void {
    this.#completed.add(jobId);
  }

  #jobOf(jobId: string): PlannedJob {
    return this.#jobs.find(({ id }) => id === jobId)!;
  }

  /** (sim.W3) */
  async #checkStored(): Promise<void> {
    const stored = await this.cluster.stored(this.#jobs.map(({ id }) => id));
    this.#jobs.forEach(({ id }, at) => {
      const job = stored[at];
      const oks = job?.attempts.filter(({ outcome }) => outcome === "ok").length;
      if (job?.state !== "completed" || oks !== 1) this.cluster.fail(`${id} is ${job?.state}`);
    });
  }
}

function limitOf({ queue, key }: PlannedJob): string | null {
  return queue === "narrow" ? queue : key;
}
