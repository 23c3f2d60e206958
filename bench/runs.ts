/**
 * Runs: one measurement of one side: a new process on an empty store, warmed up, measured, counted,
 * ended.
 *
 * @module
 */
import type { Contest, Side } from "./contests.ts";
import { ChildProcess } from "./harness/process.ts";
import { processorMs } from "./harness/processor_time.ts";
import type { RedisServer } from "./harness/redis.ts";
import type { LoadOrder, LoadResult } from "./load/load_main.ts";
import { startNodeProcess } from "./orrery/node_process.ts";
import { BUN } from "./peers/install.ts";
import type { Figures, Workload } from "./workloads.ts";

export interface RunOptions {
  readonly side: Side;
  readonly seconds: number;
  /** The competitor's server, and Orrery's with `store: "redis"`. */
  readonly redis: RedisServer | undefined;
  readonly store: "sqlite" | "redis";
}

const WARM_UP_SECONDS = 1;
const SLOTS = 100;
/** They get a quarter of the backlog at a time: all of it would take many times the length of a run. */
const SLOW_DRAINS: readonly Side[] = ["bullmq-sandboxed", "bunqueue"];
const RUN = ["run", "--allow-all"];
/** The competitor's packages are in a folder of their own, without Orrery's configuration. */
const RUN_APART = [...RUN, "--no-config", "--no-lock"];

/** Measures `contest` once on one side. */
export function measure(contest: Contest, options: RunOptions): Promise<Figures> {
  return contest.mode.kind === "direct"
    ? measureDirect(contest.mode, options)
    : measureHttp(contest.mode, options);
}

async function measureDirect(
  mode: Extract<Contest["mode"], { kind: "direct" }>,
  options: RunOptions,
): Promise<Figures> {
  const url = await storeUrl(options);
  const child = startContestant(mode.handler, url, options);
  try {
    await child.ask(warmUpOf(mode.workload(WARM_UP_SECONDS)));
    const workload = mode.workload(options.seconds);
    const isSlow = workload.kind === "drain" && SLOW_DRAINS.includes(options.side);
    return await child.ask(isSlow ? { ...workload, jobs: workload.jobs / 4 } : workload) as Figures;
  } finally {
    await child.stop();
    await removeStore(url);
  }
}

function startContestant(handler: string, url: string, options: RunOptions): ChildProcess {
  const env = usesRedis(options) ? { BENCH_REDIS_PID: `${options.redis?.pid}` } : {};
  const [port, file] = [`${options.redis?.port}`, url.slice("sqlite:".length)];
  const args: Record<Side, string[]> = {
    "orrery": [...RUN, "bench/orrery/contestant_main.ts", handler, `${SLOTS}`, url],
    "bullmq": [...RUN_APART, "bench/peers/bullmq_main.ts", port],
    "bullmq-sandboxed": [...RUN_APART, "bench/peers/bullmq_main.ts", port, "sandboxed"],
    "bee-queue": [...RUN_APART, "bench/peers/bee_queue_main.ts", port],
    "bunqueue": ["--no-install", "bench/peers/bunqueue_main.ts", file],
    "bunqueue-durable": ["--no-install", "bench/peers/bunqueue_main.ts", file, "durable"],
  };
  const program = options.side.startsWith("bunqueue") ? BUN : undefined;
  return new ChildProcess(args[options.side], env, program);
}

function usesRedis({ side, store }: RunOptions): boolean {
  return side === "orrery" ? store === "redis" : !side.startsWith("bunqueue");
}

/** The same work, less of it: enough to load the code and to fill the caches. */
function warmUpOf(workload: Workload): Workload {
  if (workload.kind === "drain") return { ...workload, jobs: 2_000 };
  return workload.kind === "lag" ? { ...workload, jobs: 500, overMs: 500, pending: 0 } : workload;
}

async function measureHttp(
  mode: Extract<Contest["mode"], { kind: "http" }>,
  options: RunOptions,
): Promise<Figures> {
  const server = options.side === "orrery"
    ? await ourServer(await storeUrl(options))
    : await theirServer(options.redis);
  const load = new ChildProcess([...RUN, "bench/load/load_main.ts"]);
  try {
    const order = orderFor(server.url, mode);
    const warm = await load.ask({ ...order, seconds: WARM_UP_SECONDS }) as LoadResult;
    const pids = [server.pid, ...(usesRedis(options) ? [options.redis!.pid] : [])];
    const usedMs = () => pids.reduce((sum, pid) => sum + processorMs(pid), 0);
    const beforeMs = usedMs();
    const result = await load.ask({ ...order, seconds: options.seconds }) as LoadResult;
    const cpuUs = (usedMs() - beforeMs) / result.accepted * 1_000;
    const accepted = warm.accepted + result.accepted;
    const stored = await server.stored();
    if (result.refused > 0) throw new Error(`${result.refused} requests were refused`);
    if (stored !== accepted) throw new Error(`accepted ${accepted} jobs, the store has ${stored}`);
    return { jobsPerSecond: result.requestsPerSecond, p99Ms: result.p99Ms, cpuUs };
  } finally {
    await load.stop();
    await server.stop();
  }
}

interface HttpServer {
  readonly url: URL;
  readonly pid: number;
  stored(): Promise<number>;
  stop(): Promise<void>;
}

function orderFor(
  url: URL,
  { connections, headers }: Pick<LoadOrder, "connections" | "headers">,
): Omit<LoadOrder, "seconds"> {
  const payload = { n: 1, fromMs: 0, filler: "x".repeat(64) };
  const body = JSON.stringify({ name: "noop", queue: "bench", payload });
  return { host: url.hostname, port: Number(url.port), path: "/job", body, headers, connections };
}

/** The store of this run: a new file, or the emptied Redis. */
async function storeUrl(options: RunOptions): Promise<string> {
  if (usesRedis(options)) return `redis://127.0.0.1:${await emptied(options.redis)}`;
  const dir = await Deno.makeTempDir({ prefix: "orrery-bench-" });
  return `sqlite:${dir}/orrery.db`;
}

async function ourServer(store: string): Promise<HttpServer> {
  const node = await startNodeProcess(store);
  // Only submission is compared: neither side runs the jobs.
  const paused = await fetch(new URL("/queue/bench", node.url), {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ paused: true }),
  });
  if (!paused.ok) throw new Error(`pausing the queue: ${paused.status} ${await paused.text()}`);
  return {
    url: node.url,
    pid: node.pid,
    stored: () => countStored(node.url),
    stop: async () => {
      await node.stop("SIGTERM");
      await removeStore(store);
    },
  };
}

/** Removes the folder of an embedded store. */
async function removeStore(url: string): Promise<void> {
  const path = url.startsWith("sqlite:") ? url.slice("sqlite:".length) : "";
  if (path !== "") await Deno.remove(path.slice(0, path.lastIndexOf("/")), { recursive: true });
}

async function theirServer(redis: RedisServer | undefined): Promise<HttpServer> {
  const child = new ChildProcess([
    ...RUN_APART,
    "bench/peers/bullmq_http_main.ts",
    `${await emptied(redis)}`,
  ]);
  const { url } = await child.answer() as { readonly url: string };
  return {
    url: new URL(url),
    pid: child.pid,
    stored: async () => await child.ask("stored") as number,
    stop: () => child.stop(),
  };
}

/** Jobs that a node holds, by its own count. */
export async function countStored(url: URL): Promise<number> {
  const response = await fetch(new URL("/jobs/counts", url));
  const counts = await response.json() as { readonly states?: Record<string, number> };
  return Object.values(counts.states ?? {}).reduce((sum, count) => sum + count, 0);
}

/** The port of the competitor's emptied server. */
async function emptied(redis: RedisServer | undefined): Promise<number> {
  if (redis === undefined) throw new Error("BullMQ needs redis-server on this machine");
  await redis.flush();
  return redis.port;
}
