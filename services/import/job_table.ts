/**
 * JobTable: the jobs that the rows of a table are.
 *
 * Invariants: cli.T1. Each filled row below the header is a job or a problem. cli.T2. A cell that is empty is no field.
 * cli.T3. A row's `content` depends on no other row.
 *
 * Not here: which rows there are (csv_rows.ts, workbook/), which field a column is (columns.ts), what its cells mean (cells.ts).
 * @module
 */
import { isWrittenNumber, parseAsWritten } from "../../runtime/json/numbers.ts";
import {
  type Cell,
  checkCell,
  type DecimalMark,
  decimalMarkOf,
  isTrue,
  numberOf,
  readingsOf,
  typeOf,
} from "./cells.ts";
import { type Column, columnsOf, type FieldForm } from "./columns.ts";
import { FileError, orFileError } from "./file_error.ts";
import { readTable } from "./csv_rows.ts";
import type { Naming, Row, Table } from "./table.ts";
import { dateOrderOf, needsZone, timeKeyOf, timeOf, type TimeTerms } from "./times.ts";

/** What is said about a table beside its text. */
export interface TableOptions extends Naming {
  readonly decimal?: DecimalMark | undefined;
  /** Columns that are text whatever they hold. */
  readonly texts?: readonly string[] | undefined;
  /** Whose clock times without a zone are of. */
  readonly timezone?: string | undefined;
}

/** A row's job, or what is wrong with it. */
export interface TableRow {
  readonly line: number;
  /** Made each time that it is read: the jobs of all rows together may be far larger than the table. */
  readonly job: Readonly<Record<string, unknown>> | string;
  /** For a row that has a job: the same, with each cell read by itself (cli.T3). */
  readonly content?: () => unknown;
}

/** A table that was read, and how its columns were taken. */
export interface JobTable {
  readonly columns: readonly {
    readonly column: string;
    readonly field: string;
    readonly type: string;
    /** What its first filled cell became; absent: nothing yet. */
    readonly first?: unknown;
  }[];
  readonly rows: readonly TableRow[];
  /** The characters that the titles take in all jobs together: each filled cell repeats its title. */
  readonly titleChars: number;
  /** What may be meant otherwise than it was taken. */
  readonly warnings: readonly string[];
  /** Some rows are problems only because no time zone was given. */
  readonly lacksZone: boolean;
  /** The sheets of a workbook that hold anything. */
  readonly sheets?: readonly string[];
}

/** A column with its filled cells. */
type Typed = Column & {
  readonly form: FieldForm;
  /** Its cells have told its form. */
  readonly isInferred?: true;
  readonly cells: readonly Cell[];
};

const SUM = /^(grand |sub)?-?(total|totals|sum|summe|gesamt|gesamtsumme|somme|suma|totale)$/i;

/** Reads the text of a table (cli.T1). Rejects with a {@link FileError}. */
export async function readJobTable(text: string, options: TableOptions): Promise<JobTable> {
  return jobTableOf(await readTable(text, options), options);
}

/** The jobs of a table (cli.T1). Throws {@link FileError}. */
export function jobTableOf(table: Table, options: TableOptions): JobTable {
  const { taken, leftOut } = columnsOf(
    table.header.cells,
    options.name !== undefined,
    options.fields,
  );
  const sum = sumBelow(table.rows, taken);
  const problems = problemsOfRows(table, taken);
  const jobRows = table.rows.filter((row) => row !== sum?.row && !problems.has(row));
  const typed = typedColumns(taken, jobRows, options.texts ?? []);
  const allOf = (form: FieldForm) =>
    typed.filter((column) => column.form === form).flatMap(({ cells }) => cells);
  const numbers = options.decimal === undefined
    ? allOf("number").filter(({ isNumber }) => !isNumber)
    : [];
  const { mark = options.decimal, guessed } = decimalMarkOf(numbers, table.separator);
  const { timezone } = options;
  const terms = { mark, timezone, order: dateOrderOf(allOf("time")) };
  return {
    columns: [
      ...typed.map((column) => ({
        column: column.title,
        field: column.path.join("."),
        type: column.form,
        ...firstValue(column, terms),
      })),
      ...leftOut.map((column) => ({ column, field: "-", type: "left out" })),
    ],
    rows: table.rows.flatMap((row): TableRow[] => {
      if (row !== sum?.row) {
        const start = { row, columns: typed, name: options.name };
        return [{
          line: row.line,
          get job() {
            return problems.get(row) ??
              jobOf(start, (cell, column) => valueOf(cell, column, terms));
          },
          content: () => jobOf(start, valueAlone),
        }];
      }
      return sum.hasGap ? [] : [{
        line: row.line,
        job: `begins with ${sum.word} and looks like a totals row: delete it, or move it up if ` +
          "it is a job",
      }];
    }),
    titleChars: typed.reduce((sum, { path, cells }) => sum + path.join().length * cells.length, 0),
    lacksZone: timezone === undefined &&
      allOf("time").some(({ text }) => needsZone(text, terms.order)),
    ...(table.sheets !== undefined && { sheets: table.sheets }),
    warnings: [
      ...table.warnings ?? [],
      ...(guessed === undefined ? [] : [
        `line ${guessed.line}: ${guessed.text} is read as a decimal number: use --decimal ` +
        "comma if the point separates thousands",
      ]),
      ...(sum?.hasGap === true
        ? [
          `line ${sum.row.line} is skipped: it begins with ${sum.word} and looks like a totals ` +
          "row",
        ]
        : []),
    ],
  };
}

/** The last row, if it looks like the sums of the others; `hasGap`: it lacks what each of them has, so it is no job. */
function sumBelow(rows: readonly Row[], columns: readonly Column[]) {
  const [row, ...others] = rows.toReversed();
  const word = (row?.cells.find((cell) => cell !== "") ?? "").replace(/:$/, "");
  if (row === undefined || others.length === 0 || !SUM.test(word)) return undefined;
  const hasGap = columns.some(({ at }) => !row.cells[at] && others.every(({ cells }) => cells[at]));
  return { row, word, hasGap };
}

/** The rows whose cells can't be trusted, so that they say nothing of their columns either. */
function problemsOfRows(
  { header, rows, separator }: Table,
  columns: readonly Column[],
): ReadonlyMap<Row, string> {
  const titles = new Map(columns.map(({ at, title }) => [at, title]));
  const isLonger = ({ cells }: Row) => cells.length > header.cells.length;
  // A separator in a cell may have pushed only an empty cell beyond the last title.
  const isLongerOdd = separator !== undefined && rows.filter(isLonger).length * 2 <= rows.length;
  const quoting = "put text that holds the separator in quotes";
  const problemOf = (row: Row) => {
    const at = row.cells.findIndex((cell, at) => cell !== "" && !header.cells[at]);
    if (at >= 0) {
      return `${JSON.stringify(row.cells[at])} is in column ${at + 1}, which has no title: ` +
        `give it one, or ${separator === undefined ? "clear the cell" : quoting}`;
    }
    if (isLongerOdd && isLonger(row)) {
      return `has more cells than the header: ${quoting}, or remove the separator at its end`;
    }
    const fault = row.faults?.find(({ at }) => titles.has(at));
    return fault === undefined ? row.problem : `${titles.get(fault.at)} ${fault.why}`;
  };
  const problems = new Map<Row, string>();
  for (const row of rows) {
    const problem = problemOf(row);
    if (problem !== undefined) problems.set(row, problem);
  }
  return problems;
}

function typedColumns(
  columns: readonly Column[],
  rows: readonly Row[],
  texts: readonly string[],
): readonly Typed[] {
  const unknown = texts.find((title) => !columns.some((column) => column.title === title));
  if (unknown !== undefined) throw new FileError(`has no column ${unknown}, which --text names`);
  const filled = filledCells(rows);
  return columns.map((plain) => {
    const cells = filled[plain.at] ?? [];
    const column = { ...plain, cells };
    if (texts.includes(column.title)) return { ...column, form: "text" };
    const isPayload = column.path.length === 1 && column.path[0] === "payload";
    // One broken object among others is one, and no text.
    if (isPayload && cells.some(({ text }) => text.startsWith("{"))) {
      return { ...column, form: "json" };
    }
    return column.form === undefined
      ? { ...column, form: typeOf(cells), isInferred: true }
      : { ...column, form: column.form };
  });
}

/** The filled cells of each column, by its place. */
function filledCells(rows: readonly Row[]): readonly (readonly Cell[] | undefined)[] {
  const columns: Cell[][] = [];
  for (const row of rows) {
    for (const [at, text] of row.cells.entries()) {
      if (text !== "") (columns[at] ??= []).push(cellOf(row, at));
    }
  }
  return columns;
}

function cellOf({ line, cells, numbers }: Row, at: number): Cell {
  const text = cells[at] ?? "";
  return numbers?.includes(at) ? { line, text, isNumber: true } : { line, text };
}

function firstValue(column: Typed, terms: JobTerms) {
  const [cell] = column.cells;
  try {
    return cell === undefined ? {} : { first: valueOf(cell, column, terms) };
  } catch {
    return {}; // Its row tells why.
  }
}

interface JobTerms extends TimeTerms {
  readonly mark: DecimalMark | undefined;
}

function jobOf(
  { row, columns, name }: { row: Row; columns: readonly Typed[]; name: string | undefined },
  read: (cell: Cell, column: Typed) => unknown,
): TableRow["job"] {
  const job = emptyObject();
  if (name !== undefined) job["name"] = name;
  try {
    for (const column of columns) {
      const text = row.cells[column.at];
      if (text === undefined) break;
      if (text === "") continue; // (cli.T2)
      put(job, column, read(cellOf(row, column.at), column));
    }
  } catch (error) {
    if (error instanceof FileError) return error.message;
    throw error;
  }
  return job;
}

/** Any title may be a name in it, `constructor` and `__proto__` too. */
function emptyObject(): Record<string, unknown> {
  return Object.create(null);
}

function put(job: Record<string, unknown>, { title, path }: Column, value: unknown): void {
  let part = job;
  for (const [at, name] of path.entries()) {
    const isLast = at === path.length - 1;
    const other = Object.hasOwn(part, name) ? part[name] : undefined;
    if (other !== undefined && (isLast || typeof other !== "object" || isWrittenNumber(other))) {
      const field = path.slice(0, at + 1).join(".");
      throw new FileError(`${title} and another column both set ${field}: fill only one of them`);
    }
    const inner = other ?? (isLast ? value : emptyObject());
    // An object from a cell of JSON has a prototype, which `__proto__` must not reach.
    Object.defineProperty(part, name, {
      value: inner,
      enumerable: true,
      configurable: true,
      writable: true,
    });
    part = inner as Record<string, unknown>;
  }
}

/** The same for all spellings of a value, whichever type its column has (cli.T3). */
function valueAlone({ text }: Cell, { form, path }: Typed): unknown {
  if (form === "list") return listOf(text);
  if (form === "text" && path[0] !== "payload") return text;
  const [value = timeKeyOf(text) ?? text] = readingsOf(text);
  return value;
}

function listOf(text: string): string[] {
  return text.split(/[\s,;|]+/).filter((part) => part !== "");
}

function valueOf({ text, isNumber }: Cell, column: Typed, terms: JobTerms): unknown {
  const { title, form, isInferred } = column;
  if (isInferred) checkCell(title, text, form);
  switch (form) {
    case "text":
      return text;
    case "number":
      return numberOf(title, text, isNumber ? "." : terms.mark);
    case "true or false":
      return isTrue(text);
    case "list":
      return listOf(text);
    case "json":
      return orFileError(`${title} is not JSON`, () => parseAsWritten(text));
    case "time":
      return timeOf(title, text, terms);
  }
}
