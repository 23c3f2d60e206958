/**
 * Applications: a Python or Go application that submits and runs jobs, on Orrery and on its peers.
 *
 * Each program takes `SIDE STORE_URL [NODE_URL]`, and prints its figures by their titles. Only the sides whose names
 * begin with `orrery` get a node.
 * @module
 */
import { type StoreName, STORES } from "../application/stores.ts";
import type { BenchOptions } from "../options.ts";
import { startNodeProcess } from "../orrery/node_process.ts";
import { figureTable } from "../report.ts";
import { installGo, installPython, type Program } from "./install.ts";

type Run = Readonly<Record<string, number>>;

interface Contest {
  readonly runtime: string;
  readonly application: Program;
  readonly store: StoreName;
  readonly sides: readonly string[];
}

export async function measurePython({ pairs }: BenchOptions): Promise<string[]> {
  const sides = ["orrery", "orrery-celery", "celery", "dramatiq"];
  return await compare({ ...await installPython(), store: "redis", sides }, pairs);
}

export async function measureGo({ pairs }: BenchOptions): Promise<string[]> {
  const sides = ["orrery", "river", "river-tuned"];
  return await compare({ ...await installGo(), store: "postgres", sides }, pairs);
}

async function compare(contest: Contest, pairs: number): Promise<string[]> {
  const series = contest.sides.map((title) => ({ title, runs: [] as Run[] }));
  for (let pair = 1; pair <= pairs; pair++) {
    for (const { title, runs } of series) {
      runs.push(await runOnce(contest, title));
      console.error(`${title} ${pair}/${pairs}: ${JSON.stringify(runs.at(-1))}`);
    }
  }
  const figures = Object.fromEntries(
    Object.keys(series[0]!.runs[0]!).map((title) => [title, (run: Run) => run[title]!]),
  );
  const peers = series.filter(({ title }) => !isOurs(title));
  const ratios = series.filter(({ title }) => isOurs(title))
    .flatMap((ours) => peers.map((peer) => [ours, peer] as const));
  return [`${contest.runtime} on ${contest.store}\n`, ...figureTable(figures, series, ratios)];
}

async function runOnce(contest: Contest, side: string): Promise<Run> {
  await using store = await STORES[contest.store]();
  const node = isOurs(side) ? await startNodeProcess(store.url) : undefined;
  const program = contest.application(side, store.url, node?.url.origin ?? "");
  try {
    return await program.answer() as Run;
  } finally {
    await program.stop();
    await node?.stop("SIGTERM");
  }
}

function isOurs(side: string): boolean {
  return side.startsWith("orrery");
}
