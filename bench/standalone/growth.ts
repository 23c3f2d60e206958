/**
 * Growth: the node's processor time per job with 1, 10 and 100 times as many jobs, schedules, queues and members of a
 * flow. Each run has a new node on an empty store, and all are in this process, after a warm-up. The embedded store's
 * time is included, that of Redis is not.
 * @module
 */
import process from "node:process";
import type { FlowPlan } from "../../actors/flow/spec.ts";
import { RETENTION_DEFAULT, SPEC_DEFAULTS, TEMPLATE_DEFAULTS } from "../../actors/job/spec.ts";
import { SCHEDULE_DEFAULTS } from "../../actors/schedule/spec.ts";
import { startRedis } from "../harness/redis.ts";
import type { BenchOptions } from "../options.ts";
import { type EmbeddedNode, startNode } from "../orrery/start_node.ts";
import { median } from "../stats.ts";

const FACTORS = [1, 10, 100];
const JOB = { ...TEMPLATE_DEFAULTS, name: "bench-inline" };
/** Requests that are under way at once. */
const BATCH = 500;
/** Small sizes are repeated up to so many jobs. */
const JOBS_MIN = 10_000;
const FLOW_JOBS = 2_000;
const FIRING = 200;
/** A chain waits for the disk thousands of times, which takes long and hides what grows. */
const IN_MEMORY = Deno.build.os === "linux" ? { dir: "/dev/shm" } : {};

/** One thing that grows. `prepare` is not measured; `work` is, and resolves when its jobs have completed. */
interface Case {
  readonly what: string;
  readonly size: number;
  readonly slots?: number;
  readonly prepare?: (node: EmbeddedNode, size: number) => Promise<void>;
  readonly work: (node: EmbeddedNode, size: number) => Promise<void>;
}

const CASES: readonly Case[] = [
  { what: "jobs in a backlog", size: 1_000, work: drainBacklogs },
  { what: "queues, all busy", size: 10, work: spreadOverQueues },
  {
    what: `schedules, ${FIRING} of them every second`,
    size: FIRING,
    prepare: createSchedules,
    work: (node) => completed(node, 3 * FIRING),
  },
  {
    what: "jobs of a flow, in a chain",
    size: 20,
    work: runFlows((at) => at === 0 ? [] : [at - 1]),
  },
  {
    what: "jobs of a flow, ending one by one before its last",
    size: 20,
    slots: 1,
    work: runFlows((at, size) => at === size - 1 ? [...Array(at).keys()] : []),
  },
];

/** Returns the lines of a Markdown table. */
export async function measureGrowth({ store, pairs }: BenchOptions): Promise<string[]> {
  const lines = [
    `| µs per job, ${store} | 1 × is | 1 × | 10 × | 100 × | target |`,
    "| --- | --- | --- | --- | --- | --- |",
  ];
  for (const one of CASES) {
    await costOf(one, { store, size: one.size });
    const costs = FACTORS.map((): number[] => []);
    for (let round = 0; round < pairs; round++) {
      for (const [at, factor] of FACTORS.entries()) {
        costs[at]!.push(await costOf(one, { store, size: one.size * factor }));
      }
    }
    const [first = NaN, ...larger] = costs.map(median);
    const cells = larger.map((cost) => `${cost.toFixed(0)} (${(cost / first).toFixed(2)})`);
    lines.push(`| ${[one.what, one.size, first.toFixed(0), ...cells].join(" | ")} | ≤ 1.2 |`);
    console.error(lines.at(-1));
  }
  return lines;
}

/** Processor time for each job that completed, µs. */
async function costOf(
  { prepare, work, slots = 100 }: Case,
  { store, size }: { readonly store: BenchOptions["store"]; readonly size: number },
): Promise<number> {
  const dir = await Deno.makeTempDir({ prefix: "orrery-bench-", ...IN_MEMORY });
  const redis = store === "redis" ? await startRedis() : undefined;
  const node = await startNode({
    store: redis ? `redis://127.0.0.1:${redis.port}` : `sqlite:${dir}/orrery.db`,
    handlersDir: "bench/orrery/handlers",
    slots,
  });
  try {
    await prepare?.(node, size);
    let jobs = 0;
    node.jobs.feed.subscribe({}, ({ state }) => void (state === "completed" && jobs++));
    const before = process.cpuUsage();
    await work(node, size);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / jobs;
  } finally {
    await node.close();
    await redis?.stop();
    await Deno.remove(dir, { recursive: true });
  }
}

/** Resolves when so many more jobs have completed. */
function completed(node: EmbeddedNode, count: number): Promise<void> {
  return new Promise((resolve) => {
    const subscription = node.jobs.feed.subscribe({}, ({ state }) => {
      if (state !== "completed" || --count > 0) return;
      subscription.stop();
      resolve();
    });
  });
}

async function inBatches(count: number, request: (n: number) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < count; from += BATCH) {
    const length = Math.min(BATCH, count - from);
    await Promise.all(Array.from({ length }, (_, n) => request(from + n)));
  }
}

function submit(node: EmbeddedNode, queue: string): Promise<unknown> {
  const spec = { ...SPEC_DEFAULTS, name: JOB.name, queue, runAtMs: Date.now() };
  return node.jobs.submit(spec, { kind: "generated" });
}

async function drainBacklogs(node: EmbeddedNode, size: number): Promise<void> {
  const queue = await node.jobs.queue(JOB.queue);
  for (let jobs = 0; jobs < JOBS_MIN; jobs += size) {
    await node.jobs.setQueue({ ...queue, paused: true });
    await inBatches(size, () => submit(node, queue.name));
    await Promise.all([completed(node, size), node.jobs.setQueue(queue)]);
  }
}

async function spreadOverQueues(node: EmbeddedNode, size: number): Promise<void> {
  const jobs = 2 * JOBS_MIN;
  await Promise.all([completed(node, jobs), inBatches(jobs, (n) => submit(node, `q${n % size}`))]);
}

async function createSchedules(node: EmbeddedNode, size: number): Promise<void> {
  const every = (everyMs: number) => () =>
    node.schedules.create(
      { ...SCHEDULE_DEFAULTS, rule: { kind: "every", everyMs }, job: JOB },
      null,
    );
  await inBatches(size - FIRING, every(3_600_000));
  await inBatches(FIRING, every(1_000));
  await completed(node, FIRING);
}

function runFlows(parentsOf: (at: number, size: number) => readonly number[]): Case["work"] {
  return async (node, size) => {
    const plan: FlowPlan = {
      nodes: Array.from({ length: size }, (_, at) => ({
        key: `job-${at}`,
        job: JOB,
        runAtMs: null,
        delayMs: 0,
        edges: parentsOf(at, size).map((parent) => ({ parent, policy: "fail" })),
      })),
      onFailure: "fail",
      callback: null,
      retention: RETENTION_DEFAULT,
      traceId: null,
      fingerprint: null,
    };
    for (let jobs = 0; jobs < FLOW_JOBS; jobs += size) {
      await Promise.all([completed(node, size), node.flows.create(plan, { kind: "generated" })]);
    }
  };
}
