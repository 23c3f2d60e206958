/**
 * Purge: how long it takes to delete jobs by a field of their payload, the node's memory, and how late other jobs start
 * meanwhile. It runs with a tenth of `--jobs` and with all; the customer has every hundredth job.
 * @module
 */
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { actorId } from "../../runtime/ids.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { startRedis } from "../harness/redis.ts";
import { assertSqliteOrRedis, type BenchOptions } from "../options.ts";
import { fillStore } from "../orrery/fill_store.ts";
import { type NodeProcess, peakMiB, startNodeProcess } from "../orrery/node_process.ts";
import { median, quantile } from "../stats.ts";

const OWN_EVERY = 100;
/** How far ahead each job is submitted whose lag is measured. */
const PROBE_AHEAD_MS = 50;

/** Returns the lines of a Markdown table. */
export async function measurePurge(options: BenchOptions): Promise<string[]> {
  assertSqliteOrRedis(options);
  const lines = [
    `| jobs in ${options.store} | deleted | time | the node's peak memory | start lag: median, p99 |`,
    "| --- | --- | --- | --- | --- |",
  ];
  for (const jobs of [Math.ceil(options.jobs / 10), options.jobs]) {
    const dir = await Deno.makeTempDir({ prefix: "orrery-bench-" });
    const redis = options.store === "redis" ? await startRedis() : null;
    try {
      if (redis === undefined) throw new Error("redis-server is not installed");
      const store = redis === null ? `sqlite:${dir}/orrery.db` : `redis://127.0.0.1:${redis.port}`;
      await fillStore(store, drafts(jobs));
      const node = await startNodeProcess(store);
      lines.push(await rowOf(node, jobs).finally(() => node.stop("SIGKILL")));
    } finally {
      await redis?.stop();
      await Deno.remove(dir, { recursive: true });
    }
  }
  return lines;
}

async function rowOf(node: NodeProcess, jobs: number): Promise<string> {
  const client = createClient({ url: node.url.origin });
  const lag = async () => {
    const dueMs = Date.now() + PROBE_AHEAD_MS;
    const job = await client.submit("bench-lag", dueMs, { runAt: new Date(dueMs) });
    return Number(await job.result());
  };
  await lag();
  const startMs = performance.now();
  let tookMs: number | undefined;
  const purged = client.matching({ where: "customer.id=17" }).apply("purge")
    .finally(() => tookMs = performance.now() - startMs);
  const lags: number[] = [];
  while (tookMs === undefined) lags.push(await lag());
  const { done } = await purged;
  if (done !== Math.ceil(jobs / OWN_EVERY)) throw new Error(`${done} of ${jobs} jobs were deleted`);
  return `| ${jobs} | ${done} | ${(tookMs / 1_000).toFixed(1)} s | ` +
    `${peakMiB(node.pid).toFixed(0)} MiB | ${median(lags)} ms, ${quantile(lags, 0.99)} ms |`;
}

/** The other customers' ids begin with 17 too, so that the store can rule out none of their jobs. */
function* drafts(jobs: number) {
  for (let at = 0; at < jobs; at++) {
    const nowMs = Date.now();
    const id = at % OWN_EVERY === 0 ? 17 : 1700 + at % OWN_EVERY;
    const payload = JSON.stringify({ customer: { id }, order: `order-${at}-eu`, cents: 4_200 });
    const end = { startedAtMs: nowMs, finishedAtMs: nowMs, error: null };
    yield draftOfState({
      ...newJob({ ...SPEC_DEFAULTS, name: "bill", payload, runAtMs: nowMs }, nowMs),
      ...end,
      state: "completed",
      counted: 1,
      attempts: [{ number: 1, node: "a", outcome: "ok", ...end }],
    }, actorId(`job-${String(at).padStart(8, "0")}`));
  }
}
