/**
 * Lag: how late jobs start, as their handler sees it, when they are the first after a start or after a long pause.
 *
 * @module
 */
import type { BenchOptions } from "../options.ts";
import { describe, table } from "../report.ts";
import { quantile, summarize } from "../stats.ts";
import { Installation } from "./installation.ts";
import { STORES } from "./stores.ts";

const JOBS = 3_000;
const OVER_MS = 6_000;

/** Submits the jobs `aheadMs` before the first is due, to processes that have just started. Returns a Markdown table. */
export async function measureLag(options: BenchOptions, aheadMs: number): Promise<string[]> {
  const programs = [
    ...options.stores.flatMap((store) =>
      (["folder", "worker"] as const).map((program) => ({ program, store }))
    ),
    { program: "bullmq", store: "redis" } as const,
  ].filter(({ program }) => options.runs(program)).map((one) => ({
    ...one,
    runs: [] as number[][],
  }));
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const { program, store: name, runs } of programs) {
      await using store = await STORES[name]();
      await using site = await Installation.start(program, store);
      const lags = await site.producer.ask("startLags", JOBS, aheadMs, OVER_MS) as number[];
      if (lags.length !== JOBS) throw new Error(`${lags.length} of ${JOBS} jobs have a result`);
      runs.push(lags);
      console.error(
        `lag, ${program} on ${name}: p99 ${quantile(lags, 0.99)}, worst ${quantile(lags, 1)}`,
      );
    }
  }
  return [
    `Start lag in ms of ${JOBS} jobs over ${OVER_MS / 1_000} s, after ${
      aheadMs / 1_000
    } idle seconds:\n`,
    ...table(
      ["program", "store", "median", "p99", "worst"],
      programs.map(({ program, store, runs }) => [
        program,
        store,
        ...[0.5, 0.99, 1].map((part) =>
          describe(summarize(runs.map((lags) => quantile(lags, part))))
        ),
      ]),
    ),
  ];
}
