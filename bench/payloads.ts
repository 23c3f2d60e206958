/**
 * Payloads: what a job costs by the size of its payload: space in each store, and processor time from its submission to
 * its end.
 * @module
 */
import { randomBytes } from "node:crypto";
import { processorMs } from "./harness/processor_time.ts";
import { type RedisServer, startRedis } from "./harness/redis.ts";
import {
  type NodeProcess,
  residentMiB,
  send,
  startNodeProcess,
  untilCompleted,
} from "./orrery/node_process.ts";

/** `batch`: jobs in one request. */
const SIZES = [
  { bytes: 100, jobs: 20_000, batch: 1_000 },
  { bytes: 1_000, jobs: 10_000, batch: 1_000 },
  { bytes: 10_000, jobs: 4_000, batch: 100 },
  { bytes: 100_000, jobs: 500, batch: 10 },
] as const;
type Size = typeof SIZES[number];

/** Returns the lines of a Markdown table. */
export async function measurePayloads(): Promise<string[]> {
  const rows = [
    "| store | payload, bytes | bytes of a waiting job | of a completed one | µs of the node and its sandboxes | µs of Redis | memory of the node, MiB |",
    "| --- | --- | --- | --- | --- | --- | --- |",
  ];
  const redis = await startRedis();
  try {
    for (const size of SIZES) rows.push(await rowOf(size, undefined));
    if (redis !== undefined) { for (const size of SIZES) rows.push(await rowOf(size, redis)); }
  } finally {
    await redis?.stop();
  }
  return rows;
}

async function rowOf(size: Size, redis: RedisServer | undefined): Promise<string> {
  const dir = await Deno.makeTempDir({ prefix: "orrery-bench-" });
  const file = `${dir}/orrery.db`;
  await redis?.flush();
  /** The size of the store after `work`, by a node that has stopped: SQLite's log is then in its file. */
  const bytesAfter = async (work: (node: NodeProcess) => Promise<void>) => {
    const node = await startNodeProcess(
      redis ? `redis://127.0.0.1:${redis.port}` : `sqlite:${file}`,
    );
    await work(node).finally(() => node.stop("SIGTERM"));
    return await redis?.memoryBytes() ?? Deno.statSync(file).size;
  };
  const later = (node: NodeProcess) => submit(node, size, { delay: "30d" });
  // The first jobs also pay for what an empty store needs.
  const before = await bytesAfter(later);
  const waiting = await bytesAfter(later);
  let costs: (number | undefined)[] = [];
  const completed = await bytesAfter(async (node) => {
    const timesAfter = async (queue: string) => {
      await submit(node, size, { queue });
      await untilCompleted(node, queue, size.jobs);
      return { node: processorMs(node.pid), redis: redis ? processorMs(redis.pid) : 0 };
    };
    const [warm, done] = [await timesAfter("first"), await timesAfter("second")];
    const usOf = (who: keyof typeof warm) => (done[who] - warm[who]) * 1_000 / size.jobs;
    costs = [usOf("node"), redis && usOf("redis"), residentMiB(node.pid)];
  });
  await Deno.remove(dir, { recursive: true });
  const space = [(waiting - before) / size.jobs, (completed - waiting) / (2 * size.jobs)];
  const cells = [size.bytes, ...space, ...costs]
    .map((figure) => figure?.toLocaleString("en", { maximumSignificantDigits: 2 }) ?? "–");
  return `| ${redis ? "Redis" : "SQLite"} | ${cells.join(" | ")} |`;
}

async function submit(
  node: NodeProcess,
  { bytes, jobs, batch }: Size,
  terms: object,
): Promise<void> {
  for (let sent = 0; sent < jobs; sent += batch) {
    // Random, so that no store can share or shorten them.
    const items = Array.from({ length: batch }, () => (
      { name: "bench-worker", payload: randomBytes(bytes * 3 / 4).toString("base64"), ...terms }
    ));
    const { accepted } = await send(node, "POST", "/jobs", items) as { accepted: number };
    if (accepted !== batch) throw new Error(`the node accepted ${accepted} of ${batch} jobs`);
  }
}
