/**
 * Scale: what a job costs with a large backlog, with many queues and with several nodes.
 *
 * A worker's node stores the backlog and is stopped. Then the program under test starts, and the jobs after its first
 * 10,000 are timed.
 * @module
 */
import type { BenchOptions } from "../options.ts";
import { peakMiB } from "../orrery/node_process.ts";
import { describe, short, table } from "../report.ts";
import { median, ratios } from "../stats.ts";
import { Installation, type Run, totalUs } from "./installation.ts";
import { type StoreName, STORES } from "./stores.ts";

const WARM_UP_JOBS = 10_000;
const TIMED_JOBS = 30_000;
const JOBS = 50_000;
const BACKLOG = 500_000;
/** Counting the jobs of many queues is work too. */
const COUNT_EVERY_MS = 250;

interface Setting {
  readonly title: string;
  readonly jobs: number;
  readonly queues: number;
  readonly nodes: number;
}

/** Returns a Markdown table for each store. */
export async function measureScale(options: BenchOptions): Promise<string[]> {
  const small = { title: `${short(JOBS)} jobs`, jobs: JOBS, queues: 1, nodes: 1 };
  const backlog = Math.max(JOBS, Math.min(options.jobs, BACKLOG));
  const lines: string[] = [];
  for (const store of options.stores) {
    const settings: Setting[] = [
      small,
      { ...small, title: `${short(backlog)} jobs`, jobs: backlog },
      { ...small, title: "500 queues", queues: 500 },
      ...store === "sqlite" ? [] : [{ ...small, title: "three nodes", nodes: 3 }],
    ];
    const rows: string[][] = [];
    for (const program of (["folder", "worker"] as const).filter(options.runs)) {
      const runs = settings.map(() => [] as (Run & { readonly peakMiB: number })[]);
      for (let pair = 1; pair <= options.pairs; pair++) {
        for (const [at, setting] of settings.entries()) {
          runs[at]!.push(await drain(program, store, setting));
          console.error(
            `${setting.title}, ${program} on ${store}: ${JSON.stringify(runs[at]!.at(-1))}`,
          );
        }
      }
      rows.push(...runs.map((its, at) => [
        settings[at]!.title,
        program,
        short(median(its.map(({ rate }) => rate))),
        short(median(its.map(totalUs))),
        describe(
          ratios(
            its.map((run, pair) => ({ ours: totalUs(run), theirs: totalUs(runs[0]![pair]!) })),
          ),
        ),
        Math.max(...its.map(({ peakMiB }) => peakMiB)).toFixed(0),
      ]));
    }
    const head = ["backlog", "handlers", "jobs/s", "µs a job", "÷ the first", "node, peak MiB"];
    lines.push(`After a restart, on ${store}:\n`, ...table(head, rows));
  }
  return lines;
}

async function drain(
  program: "folder" | "worker",
  name: StoreName,
  { jobs, queues, nodes }: Setting,
) {
  await using store = await STORES[name]();
  {
    await using filling = await Installation.start("worker", store);
    // A worker that has announced the handler and left: its jobs wait in their queues.
    await filling.hold();
    await filling.producer.ask("fill", jobs, queues);
  }
  await using site = await Installation.start(program, store, { nodes });
  const until = (jobs: number) => site.producer.ask("untilCompleted", jobs, COUNT_EVERY_MS);
  const before = await until(WARM_UP_JOBS);
  const run = await site.measure(async () =>
    await until(Math.min(jobs, before + TIMED_JOBS)) - before
  );
  return { ...run, peakMiB: Math.max(...site.nodes.map(({ pid }) => peakMiB(pid))) };
}
