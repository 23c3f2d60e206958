/**
 * Backlog run: simulates a worker that works off a backlog which crosses all bounds of its nodes (checker.ts).
 * @module
 */
import { actorId } from "../../runtime/ids.ts";
import type { StoreInterceptor } from "../../runtime/store/wrapped_driver.ts";
import type { Failure } from "../run.ts";
import type { Verdict } from "../verdict.ts";
import { SimWorker } from "../workers/sim_worker.ts";
import { WorkerCluster } from "../workers/worker_cluster.ts";
import { hashText } from "../world/random.ts";
import { BacklogChecker, type SeenJob } from "./checker.ts";
import {
  type BacklogJob,
  type BacklogPlan,
  backlogPlanOf,
  NEVER_MS,
  PAUSED_QUEUE,
  SERVED,
} from "./plan.ts";

/** When the nodes have divided the shards, and when the backlog is stored, ms. */
const SUBMIT_MS = 7_000;
const WORK_MS = 11_000;
const END_MS = 180_000;
const LOOK_EVERY_MS = 25;
const LEASE_MS = 15_000;
/** After a crash: until the worker has given up its requests, ms. */
const RECOVERY_MS = 8_000;

/** Runs one seed; its verdict has up to `lines` of the last starts. */
export async function runBacklog(seed: number, lines: number): Promise<Verdict> {
  const plan = backlogPlanOf(seed);
  const world = new World(seed, plan);
  await world.live();
  const { failure, starts, cluster: { time, ledger } } = world;
  const commits = ledger.jobs.values().reduce((sum, job) => sum + job.commits.length, 0);
  return {
    seed,
    character: `${plan.shape}, nodes: ${plan.nodes}, crash: ${plan.crash}`,
    cluster: plan.nodes > 1,
    scenario: "backlog",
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
  readonly #checker: BacklogChecker;
  readonly #jobs = new Map<string, SeenJob>();

  constructor(seed: number, private readonly plan: BacklogPlan) {
    const { nodes, limits, window, permitGatesMax } = plan;
    const bounds = { window, permitGatesMax };
    const around = this.#countReads;
    this.cluster = new WorkerCluster(seed, { nodes, loss: 0, limits, slots: 8, bounds, around });
    const { time, machines } = this.cluster;
    this.#checker = new BacklogChecker({ plan, time, ownerOf: this.#ownerOf, fail: this.#fail });
    for (const machine of machines) {
      machine.limit(PAUSED_QUEUE, { paused: true, concurrency: null });
    }
  }

  async live(): Promise<void> {
    const { plan: { jobs, crash }, cluster: { time } } = this;
    const checker = this.#checker;
    jobs.forEach((job, at) => this.#schedule(`job-${at}`, job));
    const total = checker.waiting.size;
    await this.#until(() => time.nowMs >= WORK_MS);
    checker.beginCount();
    if (crash === "before") await this.#crash();
    this.#startWorker();
    checker.setSteady(true);
    if (crash === "midway") {
      await this.#until(() => this.starts.length >= total / 3);
      checker.setSteady(false);
      await this.#crash();
      const steadyMs = time.nowMs + RECOVERY_MS;
      await this.#until(() => time.nowMs >= steadyMs);
      await this.#excuseLost();
      checker.setSteady(true);
    }
    await this.#until(() => checker.waiting.size === 0);
    checker.checkCost();
  }

  readonly #fail = (checker: string, message: string): void => {
    const { nowMs } = this.cluster.time;
    this.failure ??= { checker, job: null, message: `at ${nowMs} ms: ${message}` };
  };

  readonly #ownerOf = ({ id }: SeenJob): string | undefined =>
    this.cluster.machines.find(({ process }) => process?.system.ownsShardOf(actorId(id)))?.name;

  readonly #countReads: StoreInterceptor = async (op, work) => {
    const answer = await work();
    if (/lanes|due/i.test(op)) this.#checker.read(rowsIn(answer));
    return answer;
  };

  async #until(isDone: () => boolean): Promise<void> {
    const { time, failures } = this.cluster;
    while (this.failure === null && !isDone()) {
      let isOver = false;
      time.after(LOOK_EVERY_MS, () => isOver = true);
      await time.runUntil(() => isOver);
      this.#checker.look();
      for (const logged of failures) this.#fail("no-error", logged);
      if (time.nowMs > END_MS) this.#fail("progress", "the run has not ended");
    }
  }

  /** Kills a node, and waits until its shards have an owner again. */
  async #crash(): Promise<void> {
    const { cluster } = this;
    const [first, ...others] = cluster.machines;
    first!.crash(others.length === 0 ? 200 : NEVER_MS);
    if (others.length > 0) cluster.backends = others;
    await this.#until(() => this.#jobs.values().every(this.#ownerOf));
  }

  /** Jobs that were on their way to the worker come back with a heartbeat or their lease, and are not due until then. */
  async #excuseLost(): Promise<void> {
    const waiting = [...this.#checker.waiting];
    const stored = await this.cluster.stored(waiting.map(({ id }) => id));
    waiting.forEach((job, at) => {
      if (["running", "retrying"].includes(stored[at]?.state ?? "")) job.sinceMs = Infinity;
    });
  }

  #schedule(id: string, planned: BacklogJob): void {
    const { cluster, cluster: { time } } = this;
    const { queue, key: concurrencyKey, name, priority, atMs, dueMs } = planned;
    const job = { ...planned, id, sinceMs: Infinity };
    this.#jobs.set(id, job);
    const canRun = SERVED.includes(name) && queue !== PAUSED_QUEUE && dueMs !== NEVER_MS;
    if (canRun) this.#checker.waiting.add(job);
    time.after(atMs === undefined ? SUBMIT_MS : WORK_MS + atMs, async () => {
      const sinceMs = dueMs === undefined ? time.nowMs : WORK_MS + dueMs;
      const runAtMs = cluster.machines[0]!.wall.nowMs() + sinceMs - time.nowMs;
      await cluster.submit(id, { queue, concurrencyKey, name, priority, runAtMs }, "handler");
      // While its node is down, it is submitted again and again.
      while (!cluster.ledger.jobs.has(actorId(id))) {
        await new Promise<void>((resume) => time.after(LOOK_EVERY_MS, resume));
      }
      job.sinceMs = Math.max(sinceMs, time.nowMs);
    });
  }

  #startWorker(): void {
    const { cluster, plan: { slots, runMs } } = this;
    const began = (id: string) => {
      const job = this.#jobs.get(id)!;
      this.starts.push(
        `${cluster.time.nowMs} ${id} of node ${this.#ownerOf(job)}: ` +
          `${job.queue}/${job.key} ${job.name}, priority ${job.priority}`,
      );
      this.#checker.began(job);
      return cluster.random.int(...runMs);
    };
    const ended = (id: string) => this.#checker.ended(this.#jobs.get(id)!);
    new SimWorker({ id: "w", leaseMs: LEASE_MS, concurrency: slots, names: SERVED }, {
      cluster,
      handlers: { began, ended, settled: () => {} },
    });
  }
}

/** The lanes or entries in an answer of the store. */
function rowsIn(answer: unknown): number {
  const lists = Array.isArray(answer)
    ? answer
    : Object.values(answer as object).filter(Array.isArray);
  return lists.flat().length;
}
