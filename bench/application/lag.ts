/**
 * Lag: how late jobs start, as their handler sees it, when they are the first after a start or after a long pause.
 *
 * @module
 */
import type { BenchOptions } from "../options.ts";
import { type Figures, figureTable } from "../report.ts";
import { quantile } from "../stats.ts";
import { Installation } from "./installation.ts";
import { buildsOf, CHECKOUT } from "./project.ts";
import { STORES } from "./stores.ts";

const JOBS = 3_000;
const OVER_MS = 6_000;

const FIGURES: Figures<readonly number[]> = {
  median: (lags) => quantile(lags, 0.5),
  p99: (lags) => quantile(lags, 0.99),
  worst: (lags) => quantile(lags, 1),
};

/** Submits the jobs `aheadMs` before the first is due, to processes that have just started. Returns a Markdown table. */
export async function measureLag(options: BenchOptions, aheadMs: number): Promise<string[]> {
  const programs = [
    ...options.stores.flatMap((store) =>
      (["folder", "worker"] as const).map((program) => ({ program, store }))
    ),
    { program: "bullmq", store: "redis" } as const,
  ].filter(({ program }) => options.runs(program)).map(({ program, store }) =>
    (program === "bullmq" ? [CHECKOUT] : buildsOf(options)).map((build) => ({
      title: `${program} on ${store}${build.suffix}`,
      program,
      store,
      build,
      runs: [] as number[][],
    }))
  );
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const { title, program, store: name, build, runs } of programs.flat()) {
      await using store = await STORES[name]();
      await using site = await Installation.start(program, store, { build });
      const lags = await site.producer.ask("startLags", JOBS, aheadMs, OVER_MS) as number[];
      if (lags.length !== JOBS) throw new Error(`${lags.length} of ${JOBS} jobs have a result`);
      runs.push(lags);
      console.error(
        `lag, ${title}: p99 ${quantile(lags, 0.99)}, worst ${quantile(lags, 1)}`,
      );
    }
  }
  return [
    `Start lag in ms of ${JOBS} jobs over ${OVER_MS / 1_000} s, after ${
      aheadMs / 1_000
    } idle seconds:\n`,
    ...figureTable(FIGURES, programs.flat(), programs.map(([now, old]) => [now, old])),
  ];
}
