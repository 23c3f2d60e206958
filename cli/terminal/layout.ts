/**
 * Layout: tables and paragraphs within a terminal's width.
 *
 * Intuition: ids are there to be copied, so nothing is cut off. A table that is too wide gets shorter times; then its
 * last column wraps, or the columns without room go below their row.
 * @module
 */
import { printable } from "./styles.ts";

/** What is known of a terminal. */
export interface Screen {
  readonly columns: number;
  /** Emoji and Chinese take two columns, accents none. */
  readonly widthOf: (text: string) => number;
  /** Times of this year can do without it. */
  readonly year: number;
}

type Rows = readonly (readonly string[])[];

const GAP = "  ";
/** Text in a narrower column is hard to read. */
const WRAP_COLUMNS_MIN = 30;
const TIME = /^(\d{4})-(\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.\d+)?Z$/;

/** The lines of a table. */
export function fittedTable(
  rows: Rows,
  { header, screen }: { readonly header: readonly string[] | undefined; readonly screen: Screen },
): string[] {
  const { columns, widthOf, year } = screen;
  const isUsed = rows[0]!.map((_, at) => rows.some((row) => row[at] !== ""));
  const used = (row: readonly string[]) => row.filter((_, at) => isUsed[at]);
  let all = [...header ? [header] : [], ...rows]
    .map((row) => used(row).map((cell) => printable(cell.replace(/\r?\n|\t/g, " "))));
  const endOf = (widths: readonly number[]) =>
    widths.reduce((sum, one) => sum + one + GAP.length, 0);
  const fits = (widths: readonly number[]) => endOf(widths) - GAP.length <= columns;
  if (header && !fits(widthsOf(all, widthOf))) {
    all = all.map((row) => row.map((cell) => shortTime(cell, year)));
  }
  const widths = widthsOf(all, widthOf);
  if (!fits(widths)) {
    // A first cell that is very long gets a line of its own.
    const most = columns / (header ? 2 : 3);
    widths[0] = widthsOf(all.filter(([first = ""]) => widthOf(first) <= most), widthOf)[0] ?? 0;
  }
  let count = widths.length;
  if (columns - endOf(widths.slice(0, -1)) < WRAP_COLUMNS_MIN) {
    while (count > 1 && !fits(widths.slice(0, count))) count--;
  }
  const labels = header ? all[0]!.map((title) => title && `${title.toLowerCase()}: `) : [];
  const indent = endOf(widths.slice(0, count - 1));
  return all.flatMap(([first = "", ...others], at) => {
    const isLong = count > 1 && widthOf(first) > widths[0]!;
    const cells = [isLong ? "" : first, ...others];
    const start = cells.slice(0, count - 1)
      .map((cell, column) => cell + " ".repeat(widths[column]! - widthOf(cell)) + GAP).join("");
    const below = cells.map((cell, column) => cell && (labels[column] ?? "") + cell).slice(count)
      .filter((cell) => cell !== "" && !(header && at === 0)).join(GAP);
    return [
      ...isLong ? [first] : [],
      ...wrapped(cells[count - 1] ?? "", { start, indent, screen }),
      ...below === "" ? [] : wrapped(below, { start: GAP + GAP, indent: 4, screen }),
    ];
  });
}

function widthsOf(rows: Rows, widthOf: Screen["widthOf"]): number[] {
  return (rows[0] ?? []).map((_, column) =>
    rows.reduce((most, row) => Math.max(most, widthOf(row[column] ?? "")), 0)
  );
}

function shortTime(cell: string, thisYear: number): string {
  const [, year, day, time] = TIME.exec(cell) ?? [];
  if (year === undefined) return cell;
  return `${Number(year) === thisYear ? "" : `${year}-`}${day} ${time}Z`;
}

/** `text` behind `start`, broken at spaces and between members of JSON; further lines are indented. A word that is too long stays whole. */
export function wrapped(
  text: string,
  { start, indent, screen }: {
    readonly start: string;
    readonly indent: number;
    readonly screen: Screen;
  },
): string[] {
  const lines: string[] = [];
  let line = start;
  for (const [at, word] of text.split(/(?<=[^ ])(?= )|(?<=,)(?="\w+":)/).entries()) {
    if (at === 0 || screen.widthOf(line + word) <= screen.columns) line += word;
    else {
      lines.push(line);
      line = " ".repeat(indent) + word.trimStart();
    }
  }
  return [...lines, line.trimEnd()];
}
