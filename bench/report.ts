/**
 * Report: the table of a run, as Markdown.
 *
 * @module
 */
import { type Contest, type Figure, type Peer, PEERS, type Side, type Target } from "./contests.ts";
import { judge, median, ratios, summarize, type Summary } from "./stats.ts";
import type { Figures } from "./workloads.ts";

/** The figures of one contest, run by run. A side that did not run has none. */
export type ContestRuns = Partial<Record<Side, Figures[]>>;

/** With fewer runs the result is undecided, however far from the target. */
const RUNS_MIN = 5;

/** The head of the table. */
export const TABLE_HEAD = "| | program | result | CPU, µs a job | Orrery ÷ it | target |\n" +
  "| --- | --- | --- | --- | --- | --- |";

/** The rows of one contest: one for each figure and side. */
export function rowsOf(contest: Pick<Contest, "figures">, runs: ContestRuns): string[] {
  const sides = ["orrery" as const, ...Object.keys(PEERS) as Peer[]].filter((side) => runs[side]);
  return contest.figures.flatMap((figure, number) =>
    sides.map((side, at) => {
      const cpuUs = number === 0 ? median(valuesOf(runs[side], "cpuUs")) : NaN;
      const cells = [
        at === 0 ? figure.title : "",
        side === "orrery" ? "Orrery" : PEERS[side],
        describe(summarize(valuesOf(runs[side], figure.key))),
        Number.isNaN(cpuUs) ? "" : cpuUs.toFixed(0),
        ...comparison(figure, side, runs),
      ];
      return `| ${cells.join(" | ")} |`;
    })
  );
}

function valuesOf(runs: readonly Figures[] | undefined, key: string): number[] {
  return (runs ?? []).map((run) => run[key] ?? NaN);
}

function comparison({ key, targets }: Figure, side: Side, runs: ContestRuns): string[] {
  const [ours, theirs] = [valuesOf(runs.orrery, key), valuesOf(runs[side], key)];
  if (side === "orrery") return ["", verdictOf(targets?.orrery, summarize(ours), ours.length)];
  const ratio = ratios(ours.map((value, at) => ({ ours: value, theirs: theirs[at] ?? NaN })));
  return [describe(ratio), verdictOf(targets?.[side], ratio, ours.length)];
}

/** The target and whether the series reaches it. */
export function verdictOf(target: Target | undefined, series: Summary, runs: number): string {
  if (target === undefined) return "";
  const bound = "least" in target ? `≥ ${target.least}` : `≤ ${target.most}`;
  return `${bound}: ${runs < RUNS_MIN ? "undecided" : judge(series, target)}`;
}

/** `median (min–max)`. */
export function describe({ median, min, max }: Summary): string {
  return Number.isNaN(median) ? "–" : `${short(median)} (${short(min)}–${short(max)})`;
}

function short(value: number): string {
  if (value >= 1_000) return `${(value / 1_000).toFixed(1)}k`;
  if (value >= 100) return value.toFixed(0);
  return Number.isInteger(value) ? `${value}` : value.toFixed(value < 10 ? 2 : 1);
}
