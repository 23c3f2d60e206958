/**
 * CsvRows: the filled rows of a table that a spreadsheet saved, from its header on.
 *
 * Intuition: above the table may stand the line that tells Excel the separator. Otherwise the separator is the one that
 * makes the widest header.
 * @module
 */
import { trimmed } from "../../runtime/files/text.ts";
import { csvParser } from "./deps.ts";
import { FileError, NoHeaderError } from "./file_error.ts";
import {
  HEADER_ROW_MAX,
  headerAmong,
  type Naming,
  NO_HEADER,
  type Row,
  type Table,
  width,
} from "./table.ts";

/** Adds the filled rows of `text` to `rows`, up to the first quote in a wrong place, whose row's line it returns. */
type ReadRows = (
  text: string,
  terms: { separator: string; rows: Row[]; firstLine?: number; to?: number },
) => number | undefined;

const SEPARATORS = [",", ";", "\t", "|"];
/** Tells Excel the separator, and is no row. */
const SEPARATOR_LINE = /^sep=(.)\n/i;

/** So many times a table is read on behind a wrong quote. Each time costs a copy of its rest. */
const RESUMPTIONS_MAX = 100;
const QUOTING = 'put the whole cell in quotes, and write a quote within it as ""';
/** A line of JSON, which may stand below a comment. */
const OF_JSON = /^\s*(?:\[?\s*\{|"\w+":)/;

/** Reads `text`. Rejects with a FileError. */
export async function readTable(text: string, naming: Naming): Promise<Table> {
  const lines = text.replace(/\r\n?/g, "\n");
  const [, told] = SEPARATOR_LINE.exec(lines) ?? [];
  const table = lines.replace(SEPARATOR_LINE, "\n");
  const read = await rowReader();
  const separators = told === undefined ? SEPARATORS : [told];
  const { separator, header } = findHeader(table, { read, separators, naming });
  const all = allRows(table, { read, separator });
  const rows = all.filter(({ line }) => line > header.line);
  if (naming.name !== undefined) {
    refuseRowAsHeader(header, { above: all.findLast(({ line }) => line < header.line), rows });
  }
  return { separator, header, rows };
}

async function rowReader(): Promise<ReadRows> {
  const { parse, CsvError } = await csvParser();
  return (text, { separator, rows, firstLine = 1, to }) => {
    let line = firstLine;
    try {
      parse(text, {
        delimiter: separator,
        relax_column_count: true,
        trim: true,
        ...(to !== undefined && { to }),
        on_record: (record: readonly string[], { lines }) => {
          const cells = record.map(trimmed);
          if (cells.some((cell) => cell !== "")) rows.push({ line, cells });
          line = firstLine + lines;
          return null;
        },
      });
    } catch (error) {
      if (error instanceof CsvError) return line;
      throw error;
    }
  };
}

/** Behind a quote that stays open, nobody can tell rows from the lines of a cell. */
function allRows(text: string, { read, separator }: { read: ReadRows; separator: string }): Row[] {
  const rows: Row[] = [];
  let lines: string[] | undefined;
  let line = read(text, { separator, rows });
  for (let resumed = 0; line !== undefined; resumed++) {
    lines ??= text.trimEnd().split("\n");
    const broken = lines[line - 1]!;
    if (OF_JSON.test(broken)) {
      throw new FileError(`is not a table: line ${line} has a quote in a wrong place: ${QUOTING}`);
    }
    const opens = broken.split(separator).some((part) => part.trimStart().startsWith('"'));
    const isOpen = opens && broken.split('"').length % 2 === 0;
    const isLast = isOpen || resumed === RESUMPTIONS_MAX;
    const rest = isLast && line < lines.length
      ? `, so lines ${line} to ${lines.length} can't be read`
      : "";
    const problem = isOpen
      ? `has a quote that isn't closed where its cell ends${rest}: ${QUOTING}`
      : `has a quote in the middle of a cell${rest}: ${QUOTING}`;
    rows.push({ line, cells: [], problem });
    if (isLast) break;
    line = read(lines.slice(line).join("\n"), { separator, rows, firstLine: line + 1 });
  }
  return rows;
}

function findHeader(
  text: string,
  { read, separators, naming }: { read: ReadRows; separators: readonly string[]; naming: Naming },
) {
  const readings = separators.flatMap((separator) => {
    const rows: Row[] = [];
    read(text, { separator, rows, to: HEADER_ROW_MAX });
    const header = headerAmong(rows, naming);
    return header === undefined ? [] : [{ separator, header, rows }];
  });
  const [best] = readings
    .filter(({ header }) => !readings.some((other) => isRowOf(other, header.line)))
    .sort((a, b) => width(b.header) - width(a.header));
  if (best !== undefined) return best;
  throw new NoHeaderError(`is neither JSON nor a table of jobs: ${NO_HEADER}`);
}

/** Tells whether that line is one of the even rows below this header. Its decimal commas make it no header then. */
function isRowOf({ header, rows }: { header: Row; rows: readonly Row[] }, line: number): boolean {
  const below = rows.filter((row) => row.line > header.line);
  const even = below.filter(({ cells }) => cells.length === header.cells.length);
  return width(header) > 1 && even.length * 2 > below.length &&
    even.some((row) => row.line === line);
}

/** A row with unquoted separators can be so wide that the rows above it pass for a title. */
function refuseRowAsHeader(
  { line, cells }: Row,
  { above, rows }: { above: Row | undefined; rows: readonly Row[] },
): void {
  if (above === undefined || above.cells.length >= cells.length) return;
  const likeAbove = rows.filter((row) => row.cells.length === above.cells.length);
  if (likeAbove.length * 2 <= rows.length) return;
  throw new FileError(
    `line ${line} has more cells than the rows around it: put text that holds the separator in ` +
      "quotes, or, if this is the header, delete the rows above it",
  );
}
