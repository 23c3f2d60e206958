/**
 * JobTable: the jobs that the rows of a table are.
 *
 * Invariants: cli.T1. Each filled row below the header is a job or a problem. cli.T2. A cell that is empty is no field.
 *
 * Not here: which rows there are (csv_rows.ts, workbook/), which field a column is (columns.ts), what its cells mean (cells.ts).
 * @module
 */
import { isWrittenNumber, parseAsWritten } from "../../runtime/json/numbers.ts";
import { type Cell, type DecimalMark, decimalMarkOf, isTrue, numberOf, typeOf } from "./cells.ts";
import { type Column, columnsOf, type FieldForm } from "./columns.ts";
import { FileError, orFileError } from "./file_error.ts";
import { readTable } from "./csv_rows.ts";
import type { Naming, Row, Table } from "./table.ts";
import { dateOrderOf, needsZone, timeOf, type TimeTerms } from "./times.ts";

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
type Typed = Column & { readonly form: FieldForm; readonly cells: readonly Cell[] };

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
  refuseUntitled(table);
  const sum = sumBelow(table.rows, taken);
  const jobRows = sum === undefined ? table.rows : table.rows.slice(0, -1);
  refuseFaults(jobRows, taken);
  const typed = typedColumns(taken, jobRows, options.texts ?? []);
  const allOf = (form: FieldForm) =>
    typed.filter((column) => column.form === form).flatMap(({ cells }) => cells);
  const numbers = options.decimal === undefined
    ? allOf("number").filter(({ isNumber }) => !isNumber)
    : [];
  const { mark = options.decimal, guessed } = decimalMarkOf(numbers, table.separator);
  const { timezone } = options;
  const terms = { name: options.name, mark, timezone, order: dateOrderOf(allOf("time")) };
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
    rows: table.rows.flatMap((row) => {
      if (row !== sum?.row) {
        return [{
          line: row.line,
          get job() {
            return jobOf(row, typed, terms);
          },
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

function refuseFaults(rows: readonly Row[], columns: readonly Column[]): void {
  for (const { line, faults = [] } of rows) {
    for (const { at, why } of faults) {
      const column = columns.find((column) => column.at === at);
      if (column !== undefined) throw new FileError(`line ${line}: ${column.title} ${why}`);
    }
  }
}

function refuseUntitled({ header, rows, separator }: Table): void {
  const isUntitled = (cell: string, at: number) => cell !== "" && !header.cells[at];
  const row = rows.find(({ cells }) => cells.some(isUntitled));
  if (row === undefined) return;
  const at = row.cells.findIndex(isUntitled);
  throw new FileError(
    `line ${row.line}: ${JSON.stringify(row.cells[at])} is in column ${
      at + 1
    }, which has no title: ` +
      `give it one, or ${
        separator === undefined ? "clear the cell" : "put text that holds the separator in quotes"
      }`,
  );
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
    return { ...column, form: column.form ?? typeOf(column.title, cells) };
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

interface JobTerms extends TimeTerms, Pick<TableOptions, "name"> {
  readonly mark: DecimalMark | undefined;
}

function jobOf(row: Row, columns: readonly Typed[], terms: JobTerms): TableRow["job"] {
  const job = emptyObject();
  if (terms.name !== undefined) job["name"] = terms.name;
  try {
    for (const column of columns) {
      const text = row.cells[column.at];
      if (text === undefined) break;
      if (text === "") continue; // (cli.T2)
      put(job, column, valueOf(cellOf(row, column.at), column, terms));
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

function valueOf({ text, isNumber }: Cell, { title, form }: Typed, terms: JobTerms): unknown {
  switch (form) {
    case "text":
      return text;
    case "number":
      return numberOf(title, text, isNumber ? "." : terms.mark);
    case "true or false":
      return isTrue(text);
    case "list":
      return text.split(/[\s,;|]+/).filter((part) => part !== "");
    case "json":
      return orFileError(`${title} is not JSON`, () => parseAsWritten(text));
    case "time":
      return timeOf(title, text, terms);
  }
}
