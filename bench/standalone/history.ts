/**
 * History: what a week of it takes, and what keeping and reading it costs, when 100 handlers are busy in each of 20
 * queues.
 *
 * No jobs run: the history alone is told of 1,000 a second, so all processor time is its own. The week before is
 * inserted, with one table for all steps of a range.
 * @module
 */
import process from "node:process";
import { draftOfRecord, historyBehaviour } from "../../actors/history/behaviour.ts";
import { HistoryDriver } from "../../actors/history/history_driver.ts";
import { MINUTE_MS, RANGE_NAMES, RANGES } from "../../actors/history/ranges.ts";
import { Recorder } from "../../actors/history/recorder.ts";
import { SeriesTable } from "../../actors/history/series_table.ts";
import { recordRun } from "../../actors/history/testing/runs.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { NodeSystem } from "../../runtime/system/node_system.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { claimantOf } from "../../runtime/testing/controlled_store.ts";
import { AdmissionByKind } from "../../runtime/wakeups/admission_by_kind.ts";
import { HistoryService } from "../../services/history/history_service.ts";
import { startRedis } from "../harness/redis.ts";
import { assertSqliteOrRedis, type BenchOptions } from "../options.ts";
import { PLAIN_SYSTEM } from "../../runtime/testing/wiring.ts";

const NAMES = Array.from({ length: 100 }, (_, n) => `handler-number-${n}`);
const QUEUES = Array.from({ length: 20 }, (_, n) => `team.queue-${n}`);
const JOBS_PER_MINUTE = 60_000;
const FLUSHES_PER_MINUTE = 6;
const MINUTES = 10;

/** Returns the lines of a Markdown table. */
export async function measureHistory(options: BenchOptions): Promise<string[]> {
  assertSqliteOrRedis(options);
  const dir = await Deno.makeTempDir({ prefix: "orrery-bench-" });
  const redis = options.store === "redis" ? await startRedis() : undefined;
  const emptyBytes = await redis?.memoryBytes() ?? 0;
  const url = redis ? `redis://127.0.0.1:${redis.port}` : `sqlite:${dir}/orrery.db`;
  const store = await openStore(url, { shards: 1 }, { clock });
  const system = new NodeSystem({
    ...PLAIN_SYSTEM,
    clock,
    store,
    claimant: claimantOf("a"),
    shards: 1,
    chance: Math.random,
    log: () => {},
    admission: new AdmissionByKind({}),
  });
  system.register(historyBehaviour, () => {});
  await insertWeek(system);
  system.start();
  while (!system.readiness().ready) await new Promise((resume) => setTimeout(resume, 5));
  const driver = new HistoryDriver({ boot: "a", clock, store, system });
  const rows = [...await keep(driver, system), await read(system)];
  await system.close();
  await store.close();
  const bytes = await redis?.memoryBytes() ?? (await Deno.stat(`${dir}/orrery.db`)).size;
  await redis?.stop();
  await Deno.remove(dir, { recursive: true });
  return [
    `| a week of 100 handlers × 20 queues at 1,000 jobs/s, ${options.store} | | target |`,
    "| --- | --- | --- |",
    `| size of the store | ${((bytes - emptyBytes) / 1e6).toFixed(1)} MB | 20 MB |`,
    ...rows,
  ];
}

/** Log-normal factors: one in a hundred is more than four times the median. */
const SPREAD = Array.from({ length: 10_007 }, () => {
  const normal = Math.sqrt(-2 * Math.log(1 - Math.random())) *
    Math.cos(2 * Math.PI * Math.random());
  return Math.exp(0.6 * normal);
});

function run(recorder: Recorder, { jobs, atMs }: { jobs: number; atMs: number }): void {
  const any = (count: number) => Math.floor(Math.random() * count);
  for (let n = 0; n < jobs; n++) {
    const handler = any(NAMES.length);
    recordRun(recorder, {
      atMs,
      name: NAMES[handler]!,
      queue: QUEUES[any(QUEUES.length)]!,
      lagMs: 5 * SPREAD[any(SPREAD.length)]!,
      runMs: 20 * (handler + 1) * SPREAD[any(SPREAD.length)]!,
      state: n % 100 === 0 ? "failed" : n % 20 === 0 ? "retrying" : "completed",
    });
  }
}

async function insertWeek(system: NodeSystem): Promise<void> {
  const table = new SeriesTable();
  let minutes = 0;
  for (const range of RANGE_NAMES) {
    const { stepMs, steps } = RANGES[range];
    for (; minutes < stepMs / MINUTE_MS; minutes++) {
      const recorder = new Recorder("before");
      run(recorder, { jobs: JOBS_PER_MINUTE, atMs: 0 });
      table.add(recorder.next()!.table);
    }
    const body = table.encode();
    for (let step = 0; step <= steps; step++) {
      await system.create({ ...draftOfRecord(range, Date.now() - step * stepMs), body });
    }
  }
}

async function keep(driver: HistoryDriver, system: NodeSystem): Promise<string[]> {
  const before = process.cpuUsage();
  let countingMs = 0;
  for (let minute = MINUTES; minute > 0; minute--) {
    const atMs = Date.now() - minute * MINUTE_MS;
    for (let flush = 0; flush < FLUSHES_PER_MINUTE; flush++) {
      const beganMs = performance.now();
      run(driver.recorder, { jobs: JOBS_PER_MINUTE / FLUSHES_PER_MINUTE, atMs });
      countingMs += performance.now() - beganMs;
      await driver.flush();
    }
    await driver.compact();
    await system.sweep({ nowMs: Date.now(), limit: 100 });
  }
  const used = process.cpuUsage(before);
  const share = (used.user + used.system) / 1_000 / (MINUTES * MINUTE_MS);
  return [
    `| counting, storing and compacting | ${(share * 100).toFixed(2)} % of a core | 2 % |`,
    `| counting a job | ${(countingMs * 1_000 / MINUTES / JOBS_PER_MINUTE).toFixed(1)} µs | |`,
  ];
}

async function read(system: NodeSystem): Promise<string> {
  const service = new HistoryService({ clock, system, unstored: () => [] });
  const times: string[] = [];
  for (const range of RANGE_NAMES) {
    const beganMs = performance.now();
    await service.read({ range, by: "name", namespaces: null });
    times.push((performance.now() - beganMs).toFixed(0));
  }
  return `| reading the hour, the day, the week, by handler | ${times.join(", ")} ms | |`;
}
