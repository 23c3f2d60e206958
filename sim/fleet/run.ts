/**
 * Fleet run: simulates small workers, or the nodes' own slots, with jobs that take seconds. Nodes and store don't fail:
 * the question is which job starts next (checker.ts).
 * @module
 */
import { actorId } from "../../runtime/ids.ts";
import type { SimEvent } from "../record/events.ts";
import type { Failure } from "../run.ts";
import type { Verdict } from "../verdict.ts";
import { SimWorker } from "../workers/sim_worker.ts";
import { WorkerCluster } from "../workers/worker_cluster.ts";
import { hashText } from "../world/random.ts";
import { FleetChecker, type SeenJob, type SeenRunner } from "./checker.ts";
import { type FleetJob, type FleetPlan, fleetPlanOf, type FleetWorker } from "./plan.ts";

/** By then the nodes have divided the shards, ms. */
const BEGIN_MS = 8_000;
const WORK_MS = 30_000;
const LOOK_EVERY_MS = 100;
const LEASE_MS = 2_000;
/** How long the workers of a crash loop live, and until their jobs are known to be lost, ms. */
const LIFE_MS = 1_500;
const DOWN_MS = LEASE_MS + 500;

/** Runs one seed; its verdict has up to `lines` of the last starts. */
export async function runFleet(
  seed: number,
  { cluster, lines, plan = fleetPlanOf(seed) }: {
    readonly cluster: boolean;
    readonly lines: number;
    readonly plan?: FleetPlan;
  },
): Promise<Verdict> {
  const world = new World(seed, { plan, nodes: cluster ? 3 : 1 });
  await world.live();
  const { failure, starts, cluster: { time, ledger } } = world;
  const commits = ledger.jobs.values().reduce((sum, job) => sum + job.commits.length, 0);
  return {
    seed,
    character: plan.shape,
    cluster,
    fleet: true,
    failure,
    hash: hashText(starts.join()).toString(16),
    stats: { virtualMs: time.nowMs, commits },
    lines: starts.slice(Math.max(0, starts.length - lines)),
  };
}

class World {
  readonly cluster: WorkerCluster;
  readonly starts: string[] = [];
  failure: Failure | null = null;
  readonly #plan: FleetPlan;
  readonly #checker: FleetChecker;
  readonly #jobs = new Map<string, SeenJob>();
  /** The nodes that run jobs, by their boot. */
  readonly #nodes = new Map<string, SeenRunner>();
  #workers = 0;

  constructor(seed: number, { plan, nodes }: { readonly plan: FleetPlan; readonly nodes: 1 | 3 }) {
    const { limits, slots } = this.#plan = plan;
    const observe = (event: SimEvent) => this.#see(event);
    this.cluster = new WorkerCluster(seed, { nodes, loss: 0, limits, slots, observe });
    const { time } = this.cluster;
    this.#checker = new FleetChecker({ plan, nodes, time, fail: this.#fail });
  }

  async live(): Promise<void> {
    const { time, machines } = this.cluster;
    const { workers, jobs, kills, slots } = this.#plan;
    await this.#pass(BEGIN_MS - 1_000);
    for (const { name, process } of workers.length === 0 ? machines : []) {
      this.#nodes.set(process!.boot, this.#runner(name, slots, ({ node }) => node === name));
    }
    let fleet = workers.map((worker) => this.#start(worker));
    await this.#pass(1_000);
    jobs.forEach((job, at) => time.after(job.atMs, () => void this.#submit(`job-${at}`, job)));
    for (let kill = 0; kill < kills; kill++) {
      await this.#pass(LIFE_MS);
      this.#kill(fleet);
      await this.#pass(DOWN_MS);
      fleet = workers.map((worker) => this.#start(worker));
    }
    await this.#pass(WORK_MS);
    if (this.starts.length === 0) this.#fail("progress", "no job has started");
    if (this.#plan.shape === "weights") this.#checker.checkWeights();
  }

  readonly #fail = (checker: string, message: string): void => {
    this.failure ??= {
      checker,
      job: null,
      message: `at ${this.cluster.time.nowMs} ms: ${message}`,
    };
  };

  async #pass(ms: number): Promise<void> {
    const { time, failures } = this.cluster;
    for (const endMs = time.nowMs + ms; time.nowMs < endMs && this.failure === null;) {
      let isOver = false;
      time.after(LOOK_EVERY_MS, () => isOver = true);
      await time.runUntil(() => isOver);
      this.#checker.look();
      for (const logged of failures) this.#fail("no-error", logged);
    }
  }

  async #submit(id: string, planned: FleetJob): Promise<void> {
    const { cluster } = this;
    const { queue, key: concurrencyKey, name, priority } = planned;
    const owner = cluster.machines.find(({ process }) => process?.system.ownsShardOf(actorId(id)));
    const job = { ...planned, id, node: owner!.name, sinceMs: Infinity, isSuspect: false };
    this.#jobs.set(id, job);
    this.#checker.waiting.add(job);
    await cluster.submit(id, { queue, concurrencyKey, name, priority });
    job.sinceMs = cluster.time.nowMs;
  }

  #runner(id: string, slots: number, takes: SeenRunner["takes"]): SeenRunner {
    const runner = { id, slots, takes, running: new Set<SeenJob>() };
    this.#checker.runners.add(runner);
    return runner;
  }

  #start({ concurrency, handlers: names }: FleetWorker): SimWorker {
    const { cluster } = this;
    const { runMs, routing } = this.#plan;
    const id = `w${++this.#workers}`;
    const runner = this.#runner(id, concurrency, ({ name }) => names.includes(name));
    const machines = cluster.machines.slice(0, routing === "one node" ? 1 : undefined);
    const machine = routing === "spread" ? undefined : cluster.random.pick(machines);
    return new SimWorker({ id, leaseMs: LEASE_MS, concurrency, names, machine }, {
      cluster,
      handlers: {
        began: (jobId) => (this.#began(jobId, runner), cluster.random.int(...runMs)),
        ended: (jobId) => this.#checker.ended(this.#jobs.get(jobId)!, runner),
        settled: () => {},
      },
    });
  }

  #kill(fleet: readonly SimWorker[]): void {
    const { runners, waiting } = this.#checker;
    for (const job of [...runners].flatMap(({ running }) => [...running])) {
      waiting.add(Object.assign(job, { isSuspect: true }));
    }
    for (const worker of fleet) worker.kill();
    runners.clear();
    // The open polls of dead workers still get jobs, which come back after another lease.
    for (const job of waiting) job.sinceMs = this.cluster.time.nowMs + 2 * DOWN_MS;
  }

  #see(event: SimEvent): void {
    if (event.kind !== "begun" && event.kind !== "ended") return;
    const runner = this.#nodes.get(event.boot)!;
    if (event.kind === "begun") this.#began(event.key.jobId, runner);
    else this.#checker.ended(this.#jobs.get(event.key.jobId)!, runner);
  }

  #began(jobId: string, runner: SeenRunner): void {
    const job = this.#jobs.get(jobId)!;
    const { queue, key, name, priority, node } = job;
    this.starts.push(
      `${this.cluster.time.nowMs} ${runner.id} starts ${jobId} of node ${node}: ` +
        `${queue}/${key ?? ""} ${name}, priority ${priority}`,
    );
    this.#checker.began(job, runner);
  }
}
