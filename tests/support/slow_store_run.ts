/**
 * A simulated cluster works on the backlog of one limited queue while the store's answers are delayed.
 * @module
 */
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { type QueueLimits, UNLIMITED } from "../../actors/limiter/limits.ts";
import { actorId } from "../../runtime/ids.ts";
import { SimWorker } from "../../sim/workers/sim_worker.ts";
import { HANDLER, WorkerCluster } from "../../sim/workers/worker_cluster.ts";

const KEYS = 3;
const WORKERS = 6;
const JOB_MS = 20;

export interface SlowStorePlan {
  readonly nodes: number;
  readonly runner: "folder" | "workers";
  readonly limits: Partial<QueueLimits>;
  readonly delayMs: number;
  readonly forMs: number;
  readonly jobs: number;
}

export interface SeenStart {
  readonly atMs: number;
  readonly key: string;
  /** With this one: in the queue, and of its key. */
  readonly running: number;
  readonly runningOfKey: number;
}

export async function startsOnSlowStore(plan: SlowStorePlan, seed = 1): Promise<SeenStart[]> {
  const starts: SeenStart[] = [];
  const running = new Set<string>();
  const keyOf = (id: string) => id.split("-")[0]!;
  const began = (id: string) => {
    const key = keyOf(id);
    const runningOfKey = [...running.add(id)].filter((other) => keyOf(other) === key).length;
    starts.push({ atMs: time.nowMs - slowAtMs, key, running: running.size, runningOfKey });
    return JOB_MS;
  };
  const ended = (id: string) => void running.delete(id);
  const cluster = new WorkerCluster(seed, {
    nodes: plan.nodes,
    loss: 0,
    slots: 8,
    limits: [{ queue: "limited", ...UNLIMITED, perKey: UNLIMITED, ...plan.limits }],
    observe: (event) => {
      if (event.kind === "begun") began(event.key.jobId);
      if (event.kind === "ended") ended(event.key.jobId);
    },
  });
  const { time, storeFaults, machines } = cluster;
  const pass = (ms: number) => {
    let isOver = false;
    time.after(ms, () => isOver = true);
    return time.runUntil(() => isOver);
  };

  await pass(6_000);
  for (let at = 0; plan.runner === "workers" && at < WORKERS; at++) {
    const handlers = { began, ended, settled: () => {} };
    new SimWorker({ id: `w${at}`, leaseMs: 15_000, concurrency: 1 }, { cluster, handlers });
  }
  await pass(1_000);
  const name = plan.runner === "workers" ? HANDLER : "quick";
  const runAtMs = machines[0]!.process!.clock.wallMs() + 1_500;
  for (let at = 0; at < plan.jobs; at++) {
    const key = `k${at % KEYS}`;
    const concurrencyKey = plan.limits.perKey ? key : null;
    void cluster.submit(`${key}-${at}`, { queue: "limited", name, concurrencyKey, runAtMs });
  }
  await pass(500);

  const slowAtMs = time.nowMs;
  storeFaults.addedDelayMs = plan.delayMs;
  // Other work keeps a commit under way on every node.
  for (let step = 0; time.nowMs < slowAtMs + plan.forMs; step++) {
    for (const { name, process } of machines) {
      const job = newJob({ ...SPEC_DEFAULTS, name: "quick", runAtMs: 2 * runAtMs }, runAtMs);
      void process!.system.create(draftOfState(job, actorId(`other-${name}-${step}`)));
    }
    await pass(Math.max(100, plan.delayMs));
  }
  if (cluster.failures.length > 0) throw new Error(cluster.failures.join("\n"));
  return starts;
}
