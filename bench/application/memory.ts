/**
 * Memory: what a node and its sandboxes hold in bursts of plain jobs, among large values, and after their work.
 *
 * The builds work in turn and rest together, so each is run once, whatever `--pairs` says.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { listProcesses } from "../../tests/support/processes.ts";
import type { BenchOptions } from "../options.ts";
import { peakMiB, residentMiB, send, untilCompleted } from "../orrery/node_process.ts";
import { table } from "../report.ts";
import { BURST_JOBS } from "./bursts.ts";
import { Installation } from "./installation.ts";
import { inFlight } from "./program/cases.ts";
import { buildsOf } from "./project.ts";
import { STORES } from "./stores.ts";

const LARGE = { jobs: 300, atOnce: 32, payload: { text: "x".repeat(2_000_000) } };
const REST_MS = 5 * 60_000;

/** Returns a Markdown table, for the first store. */
export async function measureMemory(options: BenchOptions): Promise<string[]> {
  await using stack = new AsyncDisposableStack();
  const rows: Promise<string[]>[] = [];
  for (const build of buildsOf(options)) {
    const store = stack.use(await STORES[options.stores[0]!]());
    const site = stack.use(await Installation.start("folder", store, { build }));
    const node = site.nodes[0]!;
    const cells = [`Orrery${build.suffix}`, await memoryOf(node.pid, residentMiB)];
    for (const shape of ["bulk", "single", "bulk"] as const) {
      await site.producer.ask("prepare", shape, Math.min(options.jobs, BURST_JOBS));
      await site.producer.ask("run");
    }
    cells.push(await memoryOf(node.pid, peakMiB));
    const job = { name: "work", queue: "large", payload: LARGE.payload };
    await inFlight(LARGE.atOnce, LARGE.jobs, () => send(node, "POST", "/job", job));
    await untilCompleted(node, job.queue, LARGE.jobs);
    cells.push(await memoryOf(node.pid, peakMiB));
    console.error(`${cells.join("; ")}; now it rests`);
    rows.push(sleep(REST_MS).then(async () => [...cells, await memoryOf(node.pid, residentMiB)]));
  }
  const head = ["at its start", "peak in bursts", "peak with large values", "five minutes later"];
  return [
    `MiB of a node + its sandboxes, on ${options.stores[0]}:\n`,
    ...table(["", ...head], await Promise.all(rows)),
  ];
}

async function memoryOf(pid: number, read: (pid: number) => number): Promise<string> {
  const children = (await listProcesses()).filter(({ parent }) => parent === pid);
  const childrenMiB = children.reduce((sum, child) => sum + (read(child.pid) || 0), 0);
  return `${read(pid).toFixed(0)} + ${childrenMiB.toFixed(0)}`;
}
