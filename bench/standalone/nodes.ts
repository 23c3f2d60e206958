/**
 * Nodes: what jobs cost with `--processes` 1, 2 and 3 on one Redis.
 *
 * With few cores, more processes run no more jobs: the rates show their overhead, and the processor times what more
 * cores would carry.
 * @module
 */
import { processorMs } from "../harness/processor_time.ts";
import { startRedis } from "../harness/redis.ts";
import {
  type NodeProcess,
  pause,
  send,
  startNodeProcess,
  untilCompleted,
} from "../orrery/node_process.ts";
import { median } from "../stats.ts";

const PROCESSES = [1, 2, 3] as const;
const BATCH = 1_000;
const SHARDS = 256;

/** Jobs drained a second, and the processor time of a job from its submission to its end. */
interface Run {
  readonly rate: number;
  readonly nodesUs: number;
  readonly redisUs: number;
}

/** Returns the lines of a Markdown table. */
export async function measureNodes(
  options: { readonly jobs: number; readonly pairs: number },
): Promise<string[]> {
  const jobs = Math.min(options.jobs, 40_000);
  const runs = PROCESSES.map((): Run[] => []);
  for (let round = 1; round <= options.pairs; round++) {
    console.error(`nodes ${round}/${options.pairs}`);
    for (const [at, count] of PROCESSES.entries()) runs[at]?.push(await measure(count, jobs));
  }
  return [
    `| \`--processes\` | drain of ${jobs} no-ops, jobs/s | of one | nodes, µs a job | Redis, µs a job |`,
    "| --- | --- | --- | --- | --- |",
    ...runs.map((list, at) => {
      const mid = (field: keyof Run) => median(list.map((run) => run[field])).toFixed(0);
      const ofOne = median(list.map(({ rate }, round) => rate / (runs[0]?.[round]?.rate ?? NaN)));
      const cells = [PROCESSES[at], mid("rate"), ofOne.toFixed(2), mid("nodesUs"), mid("redisUs")];
      return `| ${cells.join(" | ")} |`;
    }),
  ];
}

async function measure(count: number, jobs: number): Promise<Run> {
  await using stack = new AsyncDisposableStack();
  const redis = await startRedis();
  if (redis === undefined) throw new Error("redis-server is not installed");
  stack.defer(() => redis.stop());
  const more = ["--processes", `${count}`];
  const node = await startNodeProcess(`redis://127.0.0.1:${redis.port}`, { more });
  stack.defer(() => node.stop("SIGTERM"));
  await owning(node, count);
  // Each process compiles its own code, so each gets as many jobs for that.
  for (let round = 0; round < count; round++) await drainRate(node, `warm-up-${round}`, jobs);
  const [nodesMs, redisMs] = [processorMs(node.pid), processorMs(redis.pid)];
  const rate = await drainRate(node, "backlog", jobs);
  return {
    rate,
    nodesUs: (processorMs(node.pid) - nodesMs) / jobs * 1_000,
    redisUs: (processorMs(redis.pid) - redisMs) / jobs * 1_000,
  };
}

/** Fills a paused queue, and returns how many of its jobs run a second. */
async function drainRate(node: NodeProcess, queue: string, jobs: number): Promise<number> {
  await send(node, "PUT", `/queue/${queue}`, { paused: true });
  await submit(node, { name: "bench-inline", queue }, jobs);
  const beganMs = performance.now();
  await send(node, "PUT", `/queue/${queue}`, { paused: false });
  await untilCompleted(node, queue, jobs);
  return jobs / (performance.now() - beganMs) * 1_000;
}

/** Resolves when each of `count` nodes owns its part of the shards. */
async function owning(node: NodeProcess, count: number): Promise<void> {
  for (;;) {
    const { nodes } = await send(node, "GET", "/cluster") as {
      readonly nodes: readonly { readonly shards: number }[];
    };
    if (nodes.length === count && nodes.every(({ shards }) => shards > 0.8 * SHARDS / count)) {
      return;
    }
    await pause();
  }
}

async function submit(node: NodeProcess, job: unknown, jobs: number): Promise<void> {
  for (let sent = 0; sent < jobs; sent += BATCH) {
    const size = Math.min(BATCH, jobs - sent);
    await send(node, "POST", "/jobs", Array.from({ length: size }, () => job));
  }
}
