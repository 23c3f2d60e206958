/**
 * Table: the filled rows of a CSV file or of a workbook's sheet, and how the header is found among them.
 *
 * People save a table with what stands around it, such as a title and an empty row. The header is found by what it must
 * hold: a column of handler names.
 * @module
 */
import { isName } from "./columns.ts";

/** A row, and the line of the file on which it begins. */
export interface Row {
  readonly line: number;
  readonly cells: readonly string[];
  /** Why it can't be divided into cells; it has none then. */
  readonly problem?: string;
  /** The places of the cells that a workbook stores as numbers. Their decimal mark is a point. */
  readonly numbers?: readonly number[];
  /** The cells of a workbook that have no reliable value; `why` follows the column's title. */
  readonly faults?: readonly { readonly at: number; readonly why: string }[];
}

/** A table. */
export interface Table {
  /** Of a CSV file. */
  readonly separator?: string;
  readonly header: Row;
  /** Those below the header that hold anything. */
  readonly rows: readonly Row[];
  /** The sheets of a workbook that hold anything. */
  readonly sheets?: readonly string[];
  readonly warnings?: readonly string[];
}

/** The options that say where the handler of each job is. */
export interface Naming {
  /** The handler of all jobs; a column `name` is the payload's then. */
  readonly name?: string | undefined;
  /** The fields of columns whose titles don't say them; `-`: none. */
  readonly fields?: Readonly<Record<string, string>> | undefined;
}

/** The header is among the first rows. */
export const HEADER_ROW_MAX = 30;
/** Why {@link headerAmong} found none, and what to do. */
export const NO_HEADER =
  "no row has a column called name; use --name HANDLER to set the handler for all rows";

/** The row with the title of the names; where there need be none, the first that is about as wide as any. */
export function headerAmong(rows: readonly Row[], { name, fields = {} }: Naming): Row | undefined {
  if (name === undefined) {
    const isOfNames = (title: string) => isName(title) || fields[title] === "name";
    return rows.find(({ cells }) => cells.some(isOfNames));
  }
  const widest = Math.max(0, ...rows.map(width));
  return rows.find((row) => width(row) * 2 > widest);
}

/** How many of its cells are filled. */
export function width({ cells }: Row): number {
  return cells.filter((cell) => cell !== "").length;
}
