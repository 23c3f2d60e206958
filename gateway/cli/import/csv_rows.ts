/**
 * CsvRows: the filled rows of a table that a spreadsheet saved, from its header on.
 *
 * Intuition: people save a table with what stands around it: a title, an empty row, the line that tells Excel the
 * separator. The header is found by what it must hold, a column of names, and the separator is the one that makes the
 * widest header.
 * @module
 */
import { trimmed } from "../../../runtime/files/text.ts";
import { isName } from "./columns.ts";
import { csvParser } from "./deps.ts";
import { NoHeaderError, orFileError } from "./file_error.ts";

/** A row, and the line of the file on which it begins. */
export interface Row {
  readonly line: number;
  readonly cells: readonly string[];
}

/** A table. */
export interface Table {
  readonly separator: string;
  readonly header: Row;
  /** Those below the header that hold anything. */
  readonly rows: readonly Row[];
}

/** Adds the filled rows to `rows`; throws at what is no CSV. */
type ReadRows = (separator: string, rows: Row[], to?: number) => void;

const SEPARATORS = [",", ";", "\t", "|"];
/** Tells Excel the separator, and is no row. */
const SEPARATOR_LINE = /^sep=(.)\n/i;
/** The header is among the first rows. */
const HEADER_ROW_MAX = 30;

/** Reads `text`; `named`: the table need not say the jobs' names. Rejects with a FileError. */
export async function readTable(text: string, named: boolean): Promise<Table> {
  const lines = text.replace(/\r\n?/g, "\n");
  const [, told] = SEPARATOR_LINE.exec(lines) ?? [];
  const read = await rowReader(lines.replace(SEPARATOR_LINE, "\n"));
  const found = findHeader(read, told === undefined ? SEPARATORS : [told], named);
  return orFileError("is no table", () => {
    const rows: Row[] = [];
    read(found.separator, rows);
    return { ...found, rows: rows.filter(({ line }) => line > found.header.line) };
  });
}

async function rowReader(lines: string): Promise<ReadRows> {
  const { parse } = await csvParser();
  return (delimiter, rows, to) => {
    let before = 0;
    parse(lines, {
      ...{ delimiter, relax_column_count: true, trim: true, ...(to !== undefined && { to }) },
      on_record: (record: readonly string[], { lines }) => {
        const cells = record.map(trimmed);
        if (cells.some((cell) => cell !== "")) {
          rows.push({ line: before + 1, cells });
        }
        before = lines;
        return null;
      },
    });
  };
}

function findHeader(read: ReadRows, separators: readonly string[], named: boolean) {
  let best: Omit<Table, "rows"> | undefined;
  for (const separator of separators) {
    const header = headerAmong(firstRows(read, separator), named);
    if (header !== undefined && width(header) > (best === undefined ? 0 : width(best.header))) {
      best = { separator, header };
    }
  }
  if (best !== undefined) return best;
  throw new NoHeaderError(
    "is neither JSON nor a table of jobs: no row has a column called name; " +
      "--name HANDLER says it for all rows",
  );
}

/** Up to the first quote in a wrong place: the separator may be another one. */
function firstRows(read: ReadRows, separator: string): readonly Row[] {
  const rows: Row[] = [];
  try {
    read(separator, rows, HEADER_ROW_MAX);
  } catch {
    // The whole table is read again, and its error told.
  }
  return rows;
}

/** The row with the title `name`; where it need not be there, the first that is about as wide as any. */
function headerAmong(rows: readonly Row[], named: boolean): Row | undefined {
  if (!named) return rows.find(({ cells }) => cells.some(isName));
  const widest = Math.max(0, ...rows.map(width));
  return rows.find((row) => width(row) * 2 > widest);
}

function width({ cells }: Row): number {
  return cells.filter((cell) => cell !== "").length;
}
