/**
 * Table: rows and single things for people: columns as wide as their widest cell, or fitted to the terminal.
 * @module
 */
import { fittedTable, type Screen, wrapped } from "./terminal/layout.ts";

/** A process has one stdout; null: it is no terminal. */
let screen: Screen | null = null;

/** From now on, tables and paragraphs fit `terminal`. */
export function fitTo(terminal: Screen): void {
  screen = terminal;
}

/** A sentence or more; in a terminal, the lines behind the first are indented by `indent`. */
export function paragraph(text: string, indent = 0): string {
  return screen === null ? text : wrapped(text, { start: "", indent, screen }).join("\n");
}

/** The rows as lines, two spaces between columns, below `header`; nothing when there are none. Rows have equally many cells. */
export function table(
  rows: readonly (readonly string[])[],
  header?: readonly string[],
): string {
  if (rows.length === 0) return "";
  if (screen !== null) return fittedTable(rows, { header, screen }).join("\n");
  const all = header === undefined ? rows : [header, ...rows];
  const widths = all[0]!.map((_, column) => Math.max(...all.map((row) => row[column]!.length)));
  return all.map((row) =>
    row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join("  ").trimEnd()
  ).join("\n");
}

/** A page as text; below it, when it is not the last one, which option goes on. */
export function pageText(rows: string, cursor: unknown, option = "cursor"): string {
  const more = cursor === null ? [] : [`more: --${option} ${cursor}`];
  return [...(rows === "" ? [] : [rows]), ...more].join("\n");
}

/** One thing: a line per field that has a value. Texts stand as they are, everything else as JSON. */
export function card(thing: Readonly<Record<string, unknown>>): string {
  return table(
    Object.entries(thing).filter(([, value]) => !isNothing(value)).map(([name, value]) => [
      name,
      typeof value === "string" ? value : JSON.stringify(value),
    ]),
  );
}

function isNothing(value: unknown): boolean {
  if (value === null || value === undefined) return true;
  return typeof value === "object" && Object.keys(value).length === 0;
}

/** A duration in its largest unit, such as `1.5h`; a dash for none. */
export function spanText(ms: number | undefined): string {
  if (ms === undefined) return "-";
  const units = [[86_400_000, "d"], [3_600_000, "h"], [60_000, "m"], [1_000, "s"]] as const;
  const [size, unit] = units.find(([size]) => ms >= size) ?? [1, "ms"];
  return `${Number((ms / size).toFixed(1))}${unit}`;
}
