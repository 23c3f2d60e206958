/**
 * JobOptions: what each option of a job costs, beside plain jobs, and beside BullMQ where it has the option.
 *
 * One installation runs all options of a turn, so that they are compared with plain jobs in the same processes.
 * @module
 */
import type { BenchOptions } from "../options.ts";
import { describeRatio, short, table } from "../report.ts";
import { median } from "../stats.ts";
import { Installation, type Run } from "./installation.ts";
import { JOB_OPTIONS, type OptionRound } from "./program/job_options.ts";
import { type Build, buildsOf, CHECKOUT } from "./project.ts";
import { type StoreName, STORES } from "./stores.ts";

const JOBS = 5_000;
const WAYS = ["lists", "single calls"] as const;

interface Contestant {
  readonly title: string;
  readonly program: "worker" | "bullmq";
  readonly store: StoreName;
  readonly build: Build;
  readonly runs: (OptionRound & Run)[];
}

/** Returns a Markdown table for each way to submit. Orrery runs on the first store. */
export async function measureJobOptions(
  options: BenchOptions,
): Promise<string[]> {
  const store = options.stores[0]!;
  const contestants = buildsOf(options)
    .map((build): Contestant => (
      { title: `Orrery${build.suffix}`, program: "worker", store, build, runs: [] }
    ))
    .concat({ title: "BullMQ", program: "bullmq", store: "redis", build: CHECKOUT, runs: [] })
    .filter(({ program }) => options.runs(program));
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const one of contestants) await runTurn(one, Math.min(options.jobs, JOBS));
  }
  return WAYS.flatMap((way) => [
    `Jobs a second in ${way}, with Orrery on ${store}:\n`,
    ...table(
      ["option", ...contestants.flatMap(({ title }) => [title, "÷ plain"])],
      Object.keys(JOB_OPTIONS).map((
        name,
      ) => [name, ...contestants.flatMap((one) => cellsOf(one, name, way))]),
    ),
  ]);
}

async function runTurn(one: Contestant, jobs: number): Promise<void> {
  await using store = await STORES[one.store]();
  await using site = await Installation.start(one.program, store, { build: one.build });
  await site.hold(); // Each round has a worker of its own.
  const side = one.program === "worker" ? "orrery" : "bullmq";
  const runRound = async (option: string, way: OptionRound["way"]) => {
    const round = { side, option, way, jobs } as const;
    await site.producer.ask("prepareOption", round);
    const run = await site.measure(() => site.producer.ask("run"));
    await site.producer.ask("rest");
    return { ...round, ...run };
  };
  for (const way of [...WAYS, ...WAYS]) await runRound("plain", way); // To warm up.
  for (const [name, { bullmq, isFlow }] of Object.entries(JOB_OPTIONS)) {
    for (const way of WAYS) {
      if ((side === "bullmq" && !bullmq) || (way === "lists" && isFlow)) continue;
      one.runs.push(await runRound(name, way));
      console.error(`options, ${one.title}: ${JSON.stringify(one.runs.at(-1))}`);
    }
  }
}

function cellsOf({ runs }: Contestant, name: string, way: OptionRound["way"]): string[] {
  const ratesOf = (option: string) =>
    runs.filter((run) => run.option === option && run.way === way).map(({ rate }) => rate);
  const rates = ratesOf(name);
  if (rates.length === 0) return ["–", "–"];
  return [short(median(rates)), describeRatio(rates, ratesOf("plain"))];
}
