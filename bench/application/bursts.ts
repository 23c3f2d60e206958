/**
 * Bursts: plain jobs that come in bursts with pauses, in which a process may discard its compiled code.
 *
 * Each run has new processes and an empty store. Its first burst warms them up, and its figures are the means of the rest.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { BenchOptions } from "../options.ts";
import { type Figures, figureTable } from "../report.ts";
import { Installation, type ProgramName, type Run, totalUs } from "./installation.ts";
import { type Build, buildsOf, CHECKOUT, PEERS } from "./project.ts";
import { type StoreName, STORES } from "./stores.ts";

export const BURST_JOBS = 20_000;
const TIMED_BURSTS = 3;
const PAUSE_MS = 5_000;
const SHAPES = { bulk: "lists of 1,000", single: "50 calls at once" } as const;

const mean = (values: readonly number[]) => values.reduce((sum, one) => sum + one) / values.length;

const FIGURES: Figures<readonly Run[]> = {
  "jobs a second": (bursts) => 1 / mean(bursts.map(({ rate }) => 1 / rate)),
  "µs a job": (bursts) => mean(bursts.map(totalUs)),
  "of those, the node": (bursts) => mean(bursts.map(({ us }) => us.nodes)),
};

interface Contestant {
  readonly title: string;
  readonly program: ProgramName;
  readonly store: StoreName;
  readonly build: Build;
}

/** Returns a Markdown table for each way to submit, with Orrery on the first store. */
export async function measureBursts(options: BenchOptions): Promise<string[]> {
  const store = options.stores[0]!;
  const jobs = Math.min(options.jobs, BURST_JOBS);
  const contestants: Contestant[] = [
    ...(["folder", "worker"] as const).flatMap((program) =>
      buildsOf(options).map((build) => ({ title: program + build.suffix, program, store, build }))
    ),
    { title: `BullMQ ${PEERS.bullmq}`, program: "bullmq", store: "redis", build: CHECKOUT },
  ];
  const lines: string[] = [];
  for (const shape of ["bulk", "single"] as const) {
    const series = contestants.filter(({ program }) => options.runs(program))
      .map((one) => ({ ...one, runs: [] as (readonly Run[])[] }));
    for (let pair = 1; pair <= options.pairs; pair++) {
      for (const one of series) {
        one.runs.push(await runBursts(one, shape, jobs));
        console.error(`bursts of ${shape}, ${one.title}: ${JSON.stringify(one.runs.at(-1))}`);
      }
    }
    const peer = series.find(({ program }) => program === "bullmq");
    const pairs = series.filter((one) => one !== peer).map((one) => [one, peer] as const);
    lines.push(
      `Bursts of ${jobs} jobs as ${SHAPES[shape]}, with Orrery on ${store}:\n`,
      ...figureTable(FIGURES, series, pairs),
    );
  }
  return lines;
}

async function runBursts(
  { program, build, store: name }: Contestant,
  shape: keyof typeof SHAPES,
  jobs: number,
): Promise<Run[]> {
  await using store = await STORES[name]();
  await using site = await Installation.start(program, store, { build });
  const burst = async () => {
    await site.producer.ask("prepare", shape, jobs);
    return await site.measure(() => site.producer.ask("run"));
  };
  await burst();
  const bursts: Run[] = [];
  while (bursts.length < TIMED_BURSTS) bursts.push(await sleep(PAUSE_MS).then(burst));
  return bursts;
}
