/**
 * Report: figures as text, and tables as Markdown.
 *
 * @module
 */
import { ratios, summarize, type Summary } from "./stats.ts";

/** The lines of a table, with an empty one after it. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).concat(
    "",
  );
}

/** The runs of one program, one for each turn. */
export interface Series<Run> {
  readonly title: string;
  readonly runs: Run[];
}

/** How each column's figure is read from a run, by the column's title. */
export type Figures<Run> = Readonly<Record<string, (run: Run) => number>>;

/** A table with a row for each series, and one with the ratios, turn by turn, of each pair whose sides have both run. */
export function figureTable<Run>(
  figures: Figures<Run>,
  series: readonly Series<Run>[],
  pairs: readonly (readonly [Series<Run> | undefined, Series<Run> | undefined])[],
): string[] {
  const columns = Object.values(figures);
  const rows = series.map(({ title, runs }) => [
    title,
    ...columns.map((read) => describe(summarize(runs.map(read)))),
  ]);
  for (const [ours, theirs] of pairs) {
    if (!ours?.runs.length || !theirs?.runs.length) continue;
    const cells = columns.map((read) => describeRatio(ours.runs.map(read), theirs.runs.map(read)));
    rows.push([`${ours.title} ÷ ${theirs.title}`, ...cells]);
  }
  return table(["", ...Object.keys(figures)], rows);
}

/** The ratios of figures from the same turns; a dash if a divisor is missing or 0. */
export function describeRatio(ours: readonly number[], theirs: readonly number[]): string {
  if (ours.some((_, at) => !theirs[at])) return "–";
  return describe(ratios(ours.map((one, at) => ({ ours: one, theirs: theirs[at]! }))));
}

/** `median (min–max)`. */
export function describe({ median, min, max }: Summary): string {
  if (Number.isNaN(median)) return "–";
  return min === max ? short(median) : `${short(median)} (${short(min)}–${short(max)})`;
}

/** About three digits of `value`. */
export function short(value: number): string {
  if (value >= 1_000) return Number(value.toPrecision(3)).toLocaleString("en");
  if (value >= 100) return value.toFixed(0);
  return Number.isInteger(value) ? `${value}` : value.toFixed(value < 10 ? 2 : 1);
}
