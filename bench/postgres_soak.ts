/**
 * Soak: a node on PostgreSQL under steady load with a short retention, once as it is and once while another session
 * holds an old snapshot. Shows whether the tables and the start lag stay level, and what the doctor says.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { reasonOf } from "../runtime/finding.ts";
import { examineStore } from "../runtime/store/open_driver.ts";
import { PostgresProcess } from "../tests/support/postgres_process.ts";
import { PAYLOAD } from "./application/program/cases.ts";
import { DURABLE_POSTGRES } from "./application/stores.ts";
import { processorMs } from "./harness/processor_time.ts";
import type { BenchOptions } from "./options.ts";
import { type NodeProcess, send, startNodeProcess } from "./orrery/node_process.ts";
import { short, table } from "./report.ts";
import { quantile } from "./stats.ts";

const RETENTION = { completed: "10s" };
const JOB = { name: "bench-worker", payload: PAYLOAD, retention: RETENTION };
const BATCH = 500;
/** Submissions pause while so many jobs wait, so that the node is always busy and the backlog stays level. */
const BACKLOG_MAX = 5_000;
/** Beside the load, jobs in a queue of their own are due at this interval, ms. */
const PROBE_EVERY_MS = 100;
const ROWS = 10;
const SIZE = `select sum(pg_total_relation_size(oid)) from pg_class
  where relnamespace = 'orrery'::regnamespace and relkind = 'r'`;

/** Takes twice `--minutes`; `--side plain` or `--side snapshot` runs one half. `--rate` limits the load. */
export async function measureSoak(options: BenchOptions): Promise<string[]> {
  const lines: string[] = [];
  for (const side of ["plain", "snapshot"].filter(options.runs)) {
    lines.push(...await soak(options, { hasSnapshot: side === "snapshot" }));
  }
  return lines;
}

async function soak(
  { minutes, rate }: BenchOptions,
  { hasSnapshot }: { readonly hasSnapshot: boolean },
): Promise<string[]> {
  await using stack = new AsyncDisposableStack();
  const server = stack.use(await PostgresProcess.start(DURABLE_POSTGRES));
  const node = stack.adopt(await startNodeProcess(server.url), (one) => one.stop("SIGTERM"));
  await lagOf(node);
  if (hasSnapshot) {
    const report = stack.adopt(await server.connect(), (client) => client.end());
    const text = "set application_name = report; begin isolation level repeatable read; select 1";
    await report.query({ text, values: [], rowMode: "array" });
  }
  const rows: string[][] = [];
  const spanMs = minutes * 60_000 / ROWS;
  for (let row = 1; row <= ROWS; row++) {
    const [beganMs, usedMs] = [performance.now(), processorMs(server.pid)];
    const endMs = beganMs + spanMs;
    const [jobs, lags] = await Promise.all([load(node, { endMs, rate }), probe(node, endMs)]);
    const [[bytes] = []] = await server.sql(SIZE);
    rows.push([
      row * minutes / ROWS,
      jobs / (performance.now() - beganMs) * 1_000,
      (processorMs(server.pid) - usedMs) / jobs * 1_000,
      Number(bytes) / 2 ** 20,
      quantile(lags, 0.5),
      quantile(lags, 0.99),
    ].map(short));
    console.error(`soak: ${rows.at(-1)?.join("  ")}`);
  }
  return [
    `A node on PostgreSQL, with a retention of ${RETENTION.completed}` +
    `${hasSnapshot ? " and an old snapshot" : ""}:\n`,
    ...table(["minute", "jobs/s", "server µs a job", "MiB", "lag p50 ms", "lag p99 ms"], rows),
    `Doctor: ${await complaints(server.url) || "no warning"}\n`,
  ];
}

/** Resolves with the number of jobs that it submitted. */
async function load(
  node: NodeProcess,
  { endMs, rate }: { readonly endMs: number; readonly rate: number },
): Promise<number> {
  const beganMs = performance.now();
  const batch = Array<typeof JOB>(Math.min(BATCH, Math.ceil(rate / 10))).fill(JOB);
  let jobs = 0;
  for (let room = 0; performance.now() < endMs;) {
    if (room < batch.length) {
      const { states } = await send(node, "GET", "/jobs/counts") as {
        states: { pending?: number };
      };
      room = BACKLOG_MAX - (states.pending ?? 0);
      if (room < batch.length) await sleep(50);
      continue;
    }
    const { accepted } = await send(node, "POST", "/jobs", batch) as { accepted: number };
    [jobs, room] = [jobs + accepted, room - accepted];
    await sleep(Math.max(0, beganMs + jobs / rate * 1_000 - performance.now()));
  }
  return jobs;
}

async function probe(node: NodeProcess, endMs: number): Promise<number[]> {
  const lags: Promise<number>[] = [];
  for (; performance.now() < endMs - 1_000; await sleep(PROBE_EVERY_MS)) lags.push(lagOf(node));
  return await Promise.all(lags);
}

/** How late a job starts that is due half a second after its submission, ms. */
async function lagOf(node: NodeProcess): Promise<number> {
  const dueMs = Date.now() + 500;
  const { id } = await send(node, "POST", "/job", {
    name: "bench-lag",
    queue: "probes",
    payload: dueMs,
    runAt: new Date(dueMs).toISOString(),
    retention: RETENTION,
  }) as { id: string };
  for (;;) {
    await sleep(700);
    const { result } = await send(node, "GET", `/job/${id}`) as { result: number | null };
    if (result !== null) return result;
  }
}

async function complaints(url: string): Promise<string> {
  const store = { url, durability: "local", groups: 1 } as const;
  return await Array.fromAsync(examineStore({ store, shards: 256, wallMs: Date.now })).then(
    (all) => all.filter(({ level }) => level !== "ok").map(({ message }) => message).join("; "),
    reasonOf,
  );
}
