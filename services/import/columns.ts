/**
 * Columns: which field of a job a table's column becomes.
 *
 * Intuition: a column that is called as a field of a job is that field, however it is spelled (`runAt`, `Run at`, `run_at`);
 * every other one belongs to the payload. `payload.…` says so outright, and a dot leads into fields (`retry.attempts`).
 * Where one column is the whole payload, others have no place; one that is nearly a field is a mistake.
 * @module
 */
import { nearestName } from "../../runtime/nearest_name.ts";
import { JSON_DEPTH_MAX } from "../limits.ts";
import { JOB_FIELDS } from "./job_fields.ts";
import type { ColumnType } from "./cells.ts";
import { FileError } from "./file_error.ts";

/** How the cells of a field are read. */
export type FieldForm = ColumnType | "list" | "time";

const FORMS: Readonly<Record<string, FieldForm>> = JOB_FIELDS;
const PAYLOAD = "payload";
const FIELDS_BY_SPELLING = new Map(Object.keys(JOB_FIELDS).map((name) => [spelled(name), name]));
/** As many as a spreadsheet can have. */
const COLUMNS_MAX = 16_384;
/** A longer title is no misspelled field, and would be slow to compare. */
const MISSPELLED_CHARS_MAX = 40;

/** Where a column's cells go. */
export interface Column {
  readonly title: string;
  /** Its place in the rows. */
  readonly at: number;
  /** From the job inwards. */
  readonly path: readonly [string, ...string[]];
  /** Undefined: its cells tell (cells.ts). */
  readonly form: FieldForm | undefined;
}

/** The columns of a header, and the titles of those that have no place: the payload is a column of its own. */
export interface Columns {
  readonly taken: readonly Column[];
  readonly leftOut: readonly string[];
}

/** Finds the place of each column; `named`: the jobs' name is said elsewhere. Throws {@link FileError}. */
export function columnsOf(
  titles: readonly string[],
  named: boolean,
  fields: Readonly<Record<string, string>> = {},
): Columns {
  if (titles.findLastIndex((title) => title !== "") >= COLUMNS_MAX) {
    throw new FileError(`has more than ${COLUMNS_MAX} columns`);
  }
  const chosen = new Map(Object.entries(fields));
  for (const [title, field] of chosen) {
    if (!titles.includes(title)) throw new FileError(`has no column ${title}`);
    if (field === "-" || field.split(".")[0] === PAYLOAD || Object.hasOwn(FORMS, field)) continue;
    throw new FileError(
      `${field} is not a job field: use payload.${field} to put it in the payload`,
    );
  }
  const unwanted = titles.filter((title) => chosen.get(title) === "-");
  const columns = titles.flatMap((title, at) =>
    title === "" || chosen.get(title) === "-" ? [] : [{
      title,
      at,
      ...fieldOf(chosen.get(title) ?? title, named),
    }]
  );
  const places = new Map<string, string>();
  for (const { title, at, path } of columns) {
    if (path.length > JSON_DEPTH_MAX) {
      throw new FileError(
        `the title of column ${
          at + 1
        } is ${path.length} levels deep, and a job may have ${JSON_DEPTH_MAX}: ` +
          "each dot begins a level",
      );
    }
    const field = path.join(".");
    const twin = places.get(field);
    if (twin !== undefined) {
      throw new FileError(`the columns ${twin} and ${title} both map to ${field}`);
    }
    places.set(field, title);
  }
  if (!places.has(PAYLOAD)) return { taken: columns, leftOut: unwanted };
  const isOther = ({ path }: Column) => path[0] === PAYLOAD && path.length > 1;
  const leftOut = columns.filter(isOther).map(({ title }) => title);
  for (const title of leftOut) {
    if (title.length > MISSPELLED_CHARS_MAX) continue;
    const meant = nearestName(title, Object.keys(JOB_FIELDS));
    if (meant === undefined) continue;
    throw new FileError(`the column ${title} is not a job field: did you mean ${meant}?`);
  }
  return {
    taken: columns.filter((column) => !isOther(column)),
    leftOut: [...leftOut, ...unwanted],
  };
}

/** Tells whether `title` is the column of the jobs' names. */
export function isName(title: string): boolean {
  return spelled(title) === "name";
}

function fieldOf(
  title: string,
  named: boolean,
): Pick<Column, "path" | "form"> {
  const [root = "", ...inner] = title.split(".").map((part) => part.trim());
  if (spelled(root) === PAYLOAD) return { path: [PAYLOAD, ...inner], form: undefined };
  const find = (title: string) => FIELDS_BY_SPELLING.get(spelled(title));
  const field = named && isName(title) ? undefined : find(title);
  if (field !== undefined) {
    const [first = "", ...others] = field.split(".");
    return { path: [first, ...others], form: FORMS[field] };
  }
  const around = inner.length === 0 ? undefined : find(root);
  // The API says what is wrong with a field within a field.
  return around !== undefined && FORMS[around] === "json"
    ? { path: [around, ...inner], form: "text" }
    : { path: [PAYLOAD, title], form: undefined };
}

function spelled(name: string): string {
  return name.normalize("NFKC").toLowerCase().replace(/[\s_-]/g, "");
}
