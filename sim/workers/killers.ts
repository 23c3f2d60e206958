/**
 * Killers: simulates jobs that end their worker's process, among others. Each dead worker is replaced by a new one.
 *
 * Invariants: sim.K1. Every killer fails in time, and says why. sim.K2. Every other job completes, and no loss counts
 * against it.
 * @module
 */
import type { JobState } from "../../actors/job/state.ts";
import { type SimHandlers, SimWorker } from "./sim_worker.ts";
import { WorkerCluster, type WorkerClusterOptions } from "./worker_cluster.ts";

const BEGIN_MS = 8_000;
const END_MS = 1_800_000;
const NEIGHBOURS = 50;
const ARRIVAL_EVERY_MS = 700;

export interface KillersPlan extends WorkerClusterOptions {
  readonly workers: number;
  readonly concurrency: number;
  readonly leaseMs: number;
  /** For each killer, the least and the most time after which it ends its process, ms. */
  readonly killers: readonly (readonly [number, number])[];
  /** The other jobs run up to this long, ms. New ones arrive until the killers have failed. */
  readonly longestMs: number;
  /** Meanwhile every node is restarted, killed and paused. */
  readonly hasNodeFaults?: boolean;
}

export interface KillersRun {
  readonly failures: readonly string[];
  /** Of workers, and the time until the last killer had failed, ms. */
  readonly deaths: number;
  readonly tookMs: number;
}

export async function runKillers(seed: number, plan: KillersPlan): Promise<KillersRun> {
  const cluster = new WorkerCluster(seed, plan);
  const { time, random, failures } = cluster;
  const { leaseMs, concurrency } = plan;
  const killers = new Map(plan.killers.map((range, at) => [`killer-${at}`, range]));
  const others = new Map<string, number>();
  let [started, deaths] = [0, 0];
  let tookMs: number | undefined;

  const kill = (worker: SimWorker) => {
    if (worker.isDead) return;
    worker.kill();
    deaths++;
    time.after(random.int(100, 1_500), start);
  };
  const handlers: SimHandlers = {
    began: (jobId, worker) => {
      const range = killers.get(jobId);
      if (range !== undefined) time.after(random.int(...range), () => kill(worker));
      return others.get(jobId) ?? END_MS;
    },
    ended: () => {},
    settled: () => {},
  };
  const start = () =>
    new SimWorker({ id: `w${++started}`, leaseMs, concurrency }, { cluster, handlers });
  const submitOther = () => {
    const id = `other-${others.size}`;
    others.set(id, random.int(1, random.chance(0.5) ? 50 : plan.longestMs));
    void cluster.submit(id);
  };
  const goOn = async () => {
    const jobs = await cluster.stored([...killers.keys()]);
    if (jobs.every((job) => job?.state === "failed")) tookMs = time.nowMs - BEGIN_MS;
    else {
      submitOther();
      time.after(ARRIVAL_EVERY_MS, () => void goOn());
    }
  };

  for (let at = 0; at < plan.workers; at++) start();
  time.after(BEGIN_MS, () => {
    for (const id of killers.keys()) time.after(random.int(0, 20), () => void cluster.submit(id));
    for (let at = 0; at < NEIGHBOURS; at++) time.after(random.int(0, 20), submitOther);
    void goOn();
  });
  let faultMs = BEGIN_MS;
  for (const fault of plan.hasNodeFaults ? ["crash", "leave", "pause"] as const : []) {
    for (const machine of cluster.machines) {
      const forMs = random.int(20, 4_000);
      time.after(faultMs += random.int(4_000, 9_000), () => machine[fault](forMs));
    }
  }
  const isOver = async () => {
    if (tookMs === undefined) return false;
    return (await cluster.stored([...others.keys()])).every((job) => job?.finishedAtMs);
  };
  while (time.nowMs < END_MS && failures.length === 0 && !await isOver()) {
    const untilMs = time.nowMs + 5_000;
    await time.runUntil(() => time.nowMs >= untilMs);
  }

  // A worker whose heartbeats wait at a paused node is taken for dead, too.
  const mayFallSilent = plan.hasNodeFaults === true;
  const check = async (ids: string[], holds: (job: JobState) => boolean) =>
    (await cluster.stored(ids)).forEach((job, at) => {
      if (!job || !holds(job)) {
        cluster.fail(`${ids[at]} is ${job?.state} after ${job?.lost} losses`);
      }
    });
  await check(
    [...killers.keys()],
    ({ error }) => error?.message.includes("probably ends its worker's process") === true,
  ); // (sim.K1)
  await check(
    [...others.keys()],
    ({ state, lost }) => state === "completed" && (lost === 0 || mayFallSilent),
  ); // (sim.K2)
  return { failures, deaths, tookMs: tookMs ?? Infinity };
}
