/**
 * Verdict: a run's report as plain data, for messages between threads and for output.
 * @module
 */
import type { Failure, RunReport, RunStats } from "./run.ts";

/** Each is a flag of the simulator. */
export const SCENARIO_NAMES = [
  "backlog",
  "collect",
  "partial",
  "places",
  "probation",
  "repairs",
  "repeats",
  "sick",
  "signals",
  "streams",
  "tenants",
] as const;

export type ScenarioName = typeof SCENARIO_NAMES[number];

export interface Verdict {
  readonly seed: number;
  readonly character: string;
  /** The run had several nodes. */
  readonly cluster: boolean;
  /** It was a run of a fleet. */
  readonly fleet?: boolean;
  readonly scenario?: ScenarioName | undefined;
  readonly failure: Failure | null;
  readonly hash: string;
  readonly stats: Pick<RunStats, "virtualMs" | "commits">;
  /** The end of the trace; empty unless the run failed or the trace was requested. */
  readonly lines: readonly string[];
}

/** The verdict of `report`, with up to `lines` lines of the trace around the failure. */
export function verdictOf(report: RunReport, lines: number): Verdict {
  const { plan, failure, hash, stats, trace } = report;
  return {
    seed: plan.seed,
    character: plan.character,
    cluster: plan.machines > 1,
    failure,
    hash,
    stats,
    lines: trace.last(lines, failure?.job ?? null),
  };
}

/** A failed run as text: the broken promise, the end of the job's trace, and the command to repeat it. */
export function textOfFailure(verdict: Verdict): string {
  const { seed, character, cluster, fleet, scenario, failure, hash, lines } = verdict;
  const flags = scenario
    ? ` --${scenario}`
    : `${fleet ? " --fleet" : ""}${cluster ? " --cluster" : ""}`;
  return [
    `seed ${seed} (${character}): ${failure?.checker} broken${
      failure?.job ? ` for ${failure.job}` : ""
    }`,
    `  ${failure?.message}`,
    ...lines.map((line) => `  ${line}`),
    `  trace ${hash}; again: deno task sim${flags} --seed ${seed} --trace 200`,
  ].join("\n");
}
