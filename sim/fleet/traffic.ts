/**
 * Traffic: counts the messages between the nodes of a simulated cluster, whose workers and jobs grow with it.
 *
 *     deno run -A sim/fleet/traffic.ts 5 20 50    prints a table for so many nodes
 * @module
 */
import { SimWorker } from "../workers/sim_worker.ts";
import { WorkerCluster } from "../workers/worker_cluster.ts";

const WORKERS_A_NODE = 40;
/** The least and the most that a job takes, and the mean, ms. */
const RUN_MS = { least: 500, most: 1_500, mean: 1_000 } as const;
/** Until the nodes have divided the shards, until the work is steady, and the time that is measured, ms. */
const PHASE_MS = { joining: 12_000, warming: 6_000, measured: 8_000 } as const;
/** Jobs that wait for each busy worker at the beginning. */
const BACKLOG = 3;

export interface TrafficPlan {
  readonly nodes: number;
  /** Jobs come for this part of the workers' time. With 1, there is a backlog. */
  readonly load: number;
  /** A load balancer spreads every request; otherwise each worker keeps to its node. */
  readonly isSpread: boolean;
}

/** Of one node in a second. */
export interface Traffic {
  /** All that it gets from other nodes, also replies and gossip: the mean, and the busiest node's. */
  readonly messages: number;
  readonly mostMessages: number;
  readonly jobs: number;
  readonly failures: readonly string[];
}

export async function runTraffic({ nodes, load, isSpread }: TrafficPlan): Promise<Traffic> {
  const cluster = new WorkerCluster(1, { nodes, loss: 0, limits: [], slots: 1, shards: 256 });
  const { time, random, machines, failures } = cluster;
  const pass = (ms: number) => {
    const endMs = time.nowMs + ms;
    return time.runUntil(() => time.nowMs >= endMs);
  };
  let [submitted, started] = [0, 0];
  const began = () => (started++, random.int(RUN_MS.least, RUN_MS.most));
  const handlers = { began, ended: () => {}, settled: () => {} };
  const workers = nodes * WORKERS_A_NODE;
  await pass(PHASE_MS.joining);
  for (let at = 0; at < workers; at++) {
    const machine = isSpread ? undefined : machines[at % nodes];
    new SimWorker({ id: `w${at}`, leaseMs: 15_000, concurrency: 1, machine }, {
      cluster,
      handlers,
    });
  }
  await pass(1_000);
  const submit = () => void cluster.submit(`job-${submitted++}`);
  const workMs = PHASE_MS.warming + PHASE_MS.measured;
  for (let left = load < 1 ? 0 : BACKLOG * workers; left > 0; left--) submit();
  for (let left = load * workers * workMs / RUN_MS.mean; left > 0; left--) {
    time.after(random.int(0, workMs), submit);
  }
  await pass(PHASE_MS.warming);
  const received = new Map<string, number>();
  cluster.drop(({ to }) => (received.set(to, (received.get(to) ?? 0) + 1), false));
  started = 0;
  await pass(PHASE_MS.measured);
  const seconds = PHASE_MS.measured / 1_000;
  return {
    messages: received.values().reduce((sum, count) => sum + count, 0) / nodes / seconds,
    mostMessages: Math.max(0, ...received.values()) / seconds,
    jobs: started / nodes / seconds,
    failures,
  };
}

if (import.meta.main) {
  console.log("| requests | workers | nodes | jobs | messages | at the busiest node |");
  console.log("| --- | --- | --- | --- | --- | --- |");
  for (const isSpread of [false, true]) {
    for (const load of [1, 0.5]) {
      for (const nodes of Deno.args.map(Number)) {
        const { jobs, messages, mostMessages } = await runTraffic({ nodes, load, isSpread });
        const names = [isSpread ? "spread" : "to one node", load < 1 ? "half idle" : "busy"];
        const counts = [nodes, jobs, messages, mostMessages].map(Math.round);
        console.log(`| ${[...names, ...counts].join(" | ")} |`);
      }
    }
  }
}
