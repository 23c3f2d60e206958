/**
 * Workbook: the table of jobs in an .xlsx file.
 *
 * It is the table that saving the sheet as CSV would give, hidden rows included. What a reader of the sheet may expect
 * otherwise is a warning. Of several sheets that could be meant, none is guessed.
 *
 * Not here: the file's format and size (archive.ts), the text of each cell (sheet_rows.ts).
 * @module
 */
import { type Sheet, workbookReader } from "../deps.ts";
import { FileError, SheetChoiceError } from "../file_error.ts";
import {
  HEADER_ROW_MAX,
  headerAmong,
  type Naming,
  NO_HEADER,
  type Row,
  type Table,
} from "../table.ts";
import { checkArchive, DAMAGED } from "./archive.ts";
import { rowsOf } from "./sheet_rows.ts";

/** How a workbook is read. */
export interface WorkbookOptions extends Naming {
  /** Absent: the only visible sheet that has a table of jobs. */
  readonly sheet?: string | undefined;
  /** Absent: {@link UNPACKED_BYTES_MAX}. */
  readonly unpackedBytesMax?: number;
}

interface FilledSheet {
  readonly sheet: Sheet;
  readonly rows: readonly Row[];
}

/** About three million cells, which take a gigabyte of memory. */
const UNPACKED_BYTES_MAX = 128 * 1024 * 1024;
const LINES_NAMED_MAX = 5;
const EPOCH_MS = { "1900": Date.UTC(1899, 11, 31), "1904": Date.UTC(1904, 0, 1) };

/** Rejects with a {@link FileError}. */
export async function readWorkbook(file: Uint8Array, options: WorkbookOptions): Promise<Table> {
  const filled = await filledSheets(file, options.unpackedBytesMax ?? UNPACKED_BYTES_MAX);
  const headerOf = ({ rows }: FilledSheet) => headerAmong(rows.slice(0, HEADER_ROW_MAX), options);
  const chosen = options.sheet === undefined
    ? onlySheet(filled, (one) => headerOf(one) !== undefined)
    : namedSheet(filled, options.sheet);
  const { sheet } = chosen;
  const header = headerOf(chosen);
  if (header === undefined) throw new FileError(`has no jobs in ${names([chosen])}: ${NO_HEADER}`);
  const rows = chosen.rows.filter(({ line }) => line > header.line);
  const others = options.sheet === undefined ? filled.filter((one) => one !== chosen) : [];
  const hidden = rows.filter(({ line }) => sheet.rowDefs?.get(line - 1)?.hidden);
  const merged = withMergedCells({ header, rows }, sheet);
  return {
    header,
    rows: merged.rows,
    sheets: filled.map(({ sheet }) => sheet.name),
    warnings: [
      others.length > 0 && `only the sheet ${names([chosen])} is read, not ${names(others)}`,
      hidden.length > 0 &&
      `hidden or filtered rows are imported too (${
        linesText(hidden)
      }): delete them to leave them out`,
      merged.changed.length > 0 &&
      `cells that are merged over several rows count for each of them (${
        linesText(merged.changed)
      })`,
    ].filter((warning) => warning !== false),
  };
}

async function filledSheets(file: Uint8Array, bytesMax: number): Promise<readonly FilledSheet[]> {
  const { isUncalculated, withoutCells } = checkArchive(file, bytesMax);
  const { readXlsx, formatValue } = await workbookReader();
  const { sheets, dateSystem = "1900" } = await readXlsx(file, {
    readStyles: true,
    sheets: ({ index }) => !withoutCells.includes(index),
  })
    .catch(({ message }: Error) => {
      const [, span] = /^(Sheet .* spans .*) \(/.exec(message) ?? [];
      throw new FileError(
        span === undefined
          ? `${DAMAGED} (${message})`
          : `is too large to read (${span}): delete the unused rows and columns, or save it as CSV`,
      );
    });
  const terms = { formatValue, isUncalculated, epochMs: EPOCH_MS[dateSystem] };
  const filled = sheets.map((sheet) => ({ sheet, rows: rowsOf(sheet, terms) }))
    .filter(({ rows }) => rows.length > 0);
  if (filled.length === 0) throw new FileError("is empty");
  return filled;
}

function onlySheet(
  filled: readonly FilledSheet[],
  hasTable: (sheet: FilledSheet) => boolean,
): FilledSheet {
  const visible = filled.filter(({ sheet }) => !sheet.hidden && !sheet.veryHidden);
  const tables = visible.filter(hasTable);
  if (tables.length === 1) return tables[0]!;
  if (tables.length === 0 && !filled.some(hasTable)) {
    throw new FileError(`has no table of jobs: ${NO_HEADER}`);
  }
  throw sheetChoice(`has the sheets ${names(filled)}: choose one with --sheet`, filled);
}

/** Spreadsheets ignore the case of a sheet's name. */
function namedSheet(filled: readonly FilledSheet[], name: string): FilledSheet {
  const plain = (text: string) => text.trim().toLowerCase();
  const found = filled.find(({ sheet }) => sheet.name === name) ??
    filled.find(({ sheet }) => plain(sheet.name) === plain(name));
  if (found !== undefined) return found;
  throw sheetChoice(
    `has no data in a sheet named ${JSON.stringify(name)}, only in the sheets ${names(filled)}`,
    filled,
  );
}

function sheetChoice(message: string, filled: readonly FilledSheet[]): SheetChoiceError {
  return new SheetChoiceError(message, filled.map(({ sheet }) => sheet.name));
}

/** Only the first of merged cells has the value; people read it as that of each row beside it. */
function withMergedCells({ header, rows }: Table, { merges = [] }: Sheet) {
  const byLine = new Map(rows.map((row) => [row.line, row]));
  const changed = new Map<number, Row>();
  const lastLine = rows.at(-1)?.line ?? 0;
  for (const { startRow, endRow, startCol: at } of merges) {
    const first = byLine.get(startRow + 1);
    for (let line = startRow + 2; line <= Math.min(endRow + 1, lastLine); line++) {
      const row = changed.get(line) ?? byLine.get(line);
      if (row !== undefined && startRow < header.line) {
        throw new FileError(
          `line ${header.line}: the titles take several rows, with merged cells: put them into one row`,
        );
      }
      if (row !== undefined && first?.cells[at]) changed.set(line, withCell(row, first, at));
    }
  }
  return { rows: rows.map((row) => changed.get(row.line) ?? row), changed: [...changed.values()] };
}

/** `row` with the cell that `source` has at the place `at`. */
function withCell(row: Row, source: Row, at: number): Row {
  const length = Math.max(row.cells.length, at + 1);
  return {
    ...row,
    cells: Array.from({ length }, (_, place) => (place === at ? source : row).cells[place] ?? ""),
    numbers: [...row.numbers ?? [], ...source.numbers?.includes(at) ? [at] : []],
  };
}

function names(sheets: readonly FilledSheet[]): string {
  return sheets.map(({ sheet }) => JSON.stringify(sheet.name)).join(", ");
}

function linesText(rows: readonly Row[]): string {
  const lines = rows.slice(0, LINES_NAMED_MAX).map(({ line }) => line).join(", ");
  const more = rows.length > LINES_NAMED_MAX ? ` and ${rows.length - LINES_NAMED_MAX} more` : "";
  return `${rows.length === 1 ? "line" : "lines"} ${lines}${more}`;
}
