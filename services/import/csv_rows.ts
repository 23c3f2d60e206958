/**
 * CsvRows: the filled rows of a table that a spreadsheet saved, from its header on.
 *
 * Intuition: above the table may stand the line that tells Excel the separator. Otherwise the separator is the one that
 * makes the widest header.
 * @module
 */
import { trimmed } from "../../runtime/files/text.ts";
import { csvParser } from "./deps.ts";
import { NoHeaderError, orFileError } from "./file_error.ts";
import {
  HEADER_ROW_MAX,
  headerAmong,
  type Naming,
  NO_HEADER,
  type Row,
  type Table,
  width,
} from "./table.ts";

/** Adds the filled rows to `rows`; throws at what is no CSV. */
type ReadRows = (separator: string, rows: Row[], to?: number) => void;

const SEPARATORS = [",", ";", "\t", "|"];
/** Tells Excel the separator, and is no row. */
const SEPARATOR_LINE = /^sep=(.)\n/i;

/** Reads `text`. Rejects with a FileError. */
export async function readTable(text: string, naming: Naming): Promise<Table> {
  const lines = text.replace(/\r\n?/g, "\n");
  const [, told] = SEPARATOR_LINE.exec(lines) ?? [];
  const read = await rowReader(lines.replace(SEPARATOR_LINE, "\n"));
  const found = findHeader(read, told === undefined ? SEPARATORS : [told], naming);
  return orFileError("is not a table", () => {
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
      delimiter,
      relax_column_count: true,
      trim: true,
      ...(to !== undefined && { to }),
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

function findHeader(read: ReadRows, separators: readonly string[], naming: Naming) {
  let best: { separator: string; header: Row } | undefined;
  for (const separator of separators) {
    const header = headerAmong(firstRows(read, separator), naming);
    if (header !== undefined && width(header) > (best === undefined ? 0 : width(best.header))) {
      best = { separator, header };
    }
  }
  if (best !== undefined) return best;
  throw new NoHeaderError(`is neither JSON nor a table of jobs: ${NO_HEADER}`);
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
