/**
 * Backlogs: what many busy queues cost a node and a small job beside them, and whether retention keeps up with the
 * highest rate. One node in this process, on its embedded store.
 * @module
 */
import process from "node:process";
import { fileURLToPath } from "node:url";
import { type JobSpec, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { defaultQueueSettings } from "../../services/jobs/queue_settings_cache.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { startNode } from "./start_node.ts";
import { median } from "../stats.ts";

const QUEUES = [5, 50, 500] as const;
const JOBS = 40_000;
const BATCH = 1_000;
const RETENTION = { completedMs: 1_000, failedMs: 1_000 };
const STAGE_MS = 2_000;

/** Returns the lines of a Markdown table. */
export async function measureBacklogs(): Promise<string[]> {
  // First, as it also warms the code up.
  const rows = [await withNode(retention)];
  for (const queues of QUEUES) rows.push(await withNode((jobs) => busyQueues(jobs, queues)));
  return ["| under full load | result |", "| --- | --- |", ...rows];
}

async function withNode(measure: (jobs: JobService) => Promise<string>): Promise<string> {
  const dir = await Deno.makeTempDir({ prefix: "orrery-bench-" });
  const handlersDir = fileURLToPath(new URL("./handlers", import.meta.url));
  const node = await startNode({ store: `sqlite:${dir}/orrery.db`, handlersDir, slots: 100 });
  try {
    return await measure(node.jobs);
  } finally {
    await node.close();
    await Deno.remove(dir, { recursive: true });
  }
}

async function retention(jobs: JobService): Promise<string> {
  const stages: string[] = [];
  let ended = 0;
  while (stages.length < 4) {
    const untilMs = performance.now() + STAGE_MS;
    for (; performance.now() < untilMs; ended += BATCH) {
      const done = completions(jobs, BATCH, "kept");
      await submit(jobs, BATCH, () => ({ queue: "kept", retention: RETENTION }));
      await done;
    }
    stages.push(`${(await jobs.counts()).get("kept")?.get("completed") ?? 0} of ${ended}`);
  }
  return `| jobs left with a retention of 1 s, every 2 s | ${stages.join("; ")} |`;
}

async function busyQueues(jobs: JobService, count: number): Promise<string> {
  const names = Array.from({ length: count }, (_, at) => `busy-${at}`);
  const setPaused = (paused: boolean) =>
    Promise.all(names.map((name) => jobs.setQueue({ ...defaultQueueSettings(name), paused })));
  await setPaused(true);
  for (let sent = 0; sent < JOBS; sent += BATCH) {
    await submit(jobs, BATCH, (at) => ({ queue: `busy-${at % count}` }));
  }
  let isOver = false;
  void completions(jobs, JOBS, "busy").then(() => isOver = true);
  const before = process.cpuUsage();
  await setPaused(false);
  const waitsMs: number[] = [];
  while (!isOver) {
    const beganMs = performance.now();
    await Promise.all([completions(jobs, 5, "small"), submit(jobs, 5, () => ({ queue: "small" }))]);
    waitsMs.push(performance.now() - beganMs);
  }
  const { user, system } = process.cpuUsage(before);
  const each = (user + system) / (JOBS + 5 * waitsMs.length);
  return `| ${JOBS} no-ops in ${count} queues | ${each.toFixed(0)} µs a job; five jobs of ` +
    `another queue take ${median(waitsMs).toFixed(0)} ms, ` +
    `at most ${Math.max(...waitsMs).toFixed(0)} |`;
}

function submit(jobs: JobService, count: number, terms: (at: number) => Partial<JobSpec>) {
  const plain = { ...SPEC_DEFAULTS, name: "bench-inline", payload: "null", runAtMs: Date.now() };
  const one = (at: number) => jobs.submit({ ...plain, ...terms(at) }, { kind: "generated" });
  return Promise.all(Array.from({ length: count }, (_, at) => one(at)));
}

/** Resolves when `count` more jobs have completed in queues whose names begin with `prefix`. */
function completions(jobs: JobService, count: number, prefix: string): Promise<void> {
  return new Promise((resolve) => {
    const subscription = jobs.feed.subscribe({}, ({ state, queue }) => {
      if (state !== "completed" || !queue.startsWith(prefix) || --count > 0) return;
      subscription.stop();
      resolve();
    });
  });
}
