/**
 * JobFile: the jobs of a file: one JSON object a line, one array, objects over several lines, YAML, CSV or a workbook.
 *
 * Intuition: a file of one object a line may be larger than memory, so it is read as its jobs are taken. The others are
 * whole only with their last line. Which one it is, its first line tells.
 *
 * Invariants: cli.F1. Each job is told with the line on which it begins; those of an array, of YAML or a page of the
 * API are counted.
 * @module
 */
import { errorOf } from "../../runtime/fault.ts";
import { LINE_END } from "../../runtime/files/text.ts";
import { parseAsWritten } from "../../runtime/json/numbers.ts";
import type { FileInput, TextInput } from "./file_input.ts";
import { itemsOfPage, jobRequestOf, type Losses, lossesOf } from "./exported.ts";
import { FileError, NoHeaderError } from "./file_error.ts";
import { type JobTable, jobTableOf, readJobTable, type TableOptions } from "./job_table.ts";
import { refuseCrontab, refuseMarkup, refuseOtherYaml } from "./other_formats.ts";
import type { WorkbookOptions } from "./workbook/workbook.ts";
import { readYaml } from "./yaml.ts";

/** A job as the file says it, or what is wrong with it. */
export interface FileJob {
  readonly line: number;
  readonly job: Readonly<Record<string, unknown>> | string;
  /** As in a table's row; absent: the job itself. */
  readonly content?: (() => unknown) | undefined;
  readonly losses?: Losses;
  /** About as many characters as it takes in the file. */
  readonly chars: number;
  readonly bytesRead: number;
}

/** How a file is read. */
export interface FileOptions extends TableOptions, WorkbookOptions {
  /** Absent: YAML may be as long as any other text. */
  readonly yamlCharsMax?: number;
  /** Told how a table was taken before its first job. */
  readonly table: (table: Omit<JobTable, "rows">) => void;
}

interface Line {
  readonly number: number;
  readonly text: string;
  readonly bytesRead: number;
}

type Item = Pick<FileJob, "line" | "job" | "content" | "losses">;

/** The jobs of a text that is read as a whole. Those of a table are made one at a time, as they are taken. */
interface Items extends Iterable<Item> {
  readonly length: number;
}

/** What must be read as a whole is no longer than this, in characters: half of what a text may have. */
const WHOLE_CHARS_MAX = 256 * 1024 * 1024;

/** How YAML of jobs begins; no row of a table does. */
const YAML = /^(?:\s*(?:#.*)?\n)*(?:---|- +\w+:|(?:name|id|queue|payload):)(?:\s|$)/;

/** The file's jobs (cli.F1). Rejects with a {@link FileError} when it cannot be understood. */
export function jobsOf(input: FileInput, options: FileOptions): AsyncGenerator<FileJob> {
  return "workbook" in input ? workbookJobs(input.workbook, options) : textJobs(input, options);
}

async function* workbookJobs(file: Uint8Array, options: FileOptions): AsyncGenerator<FileJob> {
  const { readWorkbook } = await import("./workbook/workbook.ts");
  const table = await readWorkbook(file, options);
  const items = tableItems(jobTableOf(table, options), options);
  const chars = table.rows.reduce((sum, { cells }) => sum + cells.join().length, 0) / items.length;
  let taken = 0;
  for (const item of items) {
    yield { ...item, chars, bytesRead: file.length * ++taken / items.length };
  }
}

async function* textJobs(input: TextInput, options: FileOptions): AsyncGenerator<FileJob> {
  if (options.sheet !== undefined) {
    throw new FileError("is not a workbook, so --sheet doesn't apply");
  }
  let whole: string[] | null = [];
  let chars = 0;
  let bytesRead = 0;
  for await (const line of linesOf(input)) {
    bytesRead = line.bytesRead;
    if (whole !== null && chars === 0 && isJob(parsed(line.text))) whole = null;
    if (whole === null) {
      if (line.text.trim() !== "") {
        yield { ...jobOfLine(line.text, line.number), chars: line.text.length, bytesRead };
      }
      continue;
    }
    whole.push(line.text);
    chars += line.text.trim().length;
    if (chars > WHOLE_CHARS_MAX) {
      throw new FileError(
        `has more than ${WHOLE_CHARS_MAX} characters: for larger files use one JSON object ` +
          "per line (NDJSON)",
      );
    }
  }
  if (whole === null) return;
  // A pipe may have nothing to pass on, but an empty file is most likely an export that failed.
  if (chars === 0 && input.bytes !== null) throw new FileError("is empty");
  const items = await itemsOf(whole.join("\n"), options);
  for (const item of items) yield { ...item, chars: chars / items.length, bytesRead };
}

/** Lines with their numbers. Parts of a line are joined once, however long it is. */
async function* linesOf({ pieces }: TextInput): AsyncGenerator<Line> {
  let parts: string[] = [];
  let number = 1;
  let bytesRead = 0;
  for await (const piece of pieces) {
    bytesRead = piece.bytesRead;
    const [first = "", ...others] = piece.text.split("\n");
    parts.push(first);
    for (const other of others) {
      yield { number: number++, text: parts.join(""), bytesRead };
      parts = [other];
    }
  }
  yield { number, text: parts.join(""), bytesRead };
}

/** What stands around a text that was copied from a chat or a manual. */
const FENCE = /^(\s*)```\w*([^\S\n]*\n[^]*\n)```\s*$/;

async function itemsOf(whole: string, options: FileOptions): Promise<Items> {
  const text = whole.replace(FENCE, "$1$2");
  refuseOtherYaml(text);
  refuseMarkup(text);
  switch (text.trimStart().charAt(0)) {
    case "":
      return [];
    case "[":
      return arrayItems(text);
    case "{":
      return objectItems(text);
  }
  if (YAML.test(text)) {
    if (text.length > (options.yamlCharsMax ?? Infinity)) {
      throw new FileError(`is YAML of over ${options.yamlCharsMax} characters: use orrery import`);
    }
    const found = (await readYaml(text)).flat().flatMap((value) => itemsOfPage(value, "jobs"));
    return found.map((value, at) => itemOf(value, at + 1));
  }
  try {
    return tableItems(await readJobTable(text, options), options);
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    // Above an array, or the first job, there may be a comment.
    if (/^(?:\s*(?:\/[/*]|#|```).*\n)+\s*\[/.test(text)) return arrayItems(text);
    const lines = jobLines(text);
    if (lines !== null) return lines;
    if (error instanceof NoHeaderError) refuseCrontab(text);
    throw error;
  }
}

function tableItems(table: JobTable, options: FileOptions): Items {
  if (table.rows.length === 0) throw new FileError("has no rows below its header");
  options.table(table);
  return {
    length: table.rows.length,
    *[Symbol.iterator]() {
      for (const { line, job, content } of table.rows) {
        yield typeof job === "string" ? { line, job } : { ...itemOf(job, line), content };
      }
    },
  };
}

function arrayItems(text: string): readonly Item[] {
  const items = attempt(() => parseAsWritten(text));
  if (items instanceof Error) throw new FileError(`is not a JSON array: ${items.message}`);
  return (items as readonly unknown[]).map((item, at) => itemOf(item, at + 1));
}

/** Objects over several lines, as `jq` writes them; or a line each, the first of which is broken. */
function objectItems(text: string): readonly Item[] {
  const objects = attempt(() =>
    objectsIn(text).flatMap(({ line, text }) =>
      itemsOfPage(parseAsWritten(text), "jobs").map((item, at) => itemOf(item, line + at))
    )
  );
  if (!(objects instanceof Error)) return objects;
  const lines = jobLines(text);
  if (lines === null) throw new FileError(`is not JSON: ${objects.message}`);
  return lines;
}

/** A job a line, or what is wrong with the line; null when there is no job. */
function jobLines(text: string): readonly Item[] | null {
  const lines = text.split(LINE_END);
  if (!lines.some((line) => isObject(parsed(line)))) return null;
  return lines.map((line, at) => [line, at + 1] as const).filter(([line]) => line.trim() !== "")
    .map(([line, number]) => jobOfLine(line, number));
}

/** Cuts behind each brace that closes what is outermost. */
function objectsIn(text: string): readonly { readonly line: number; readonly text: string }[] {
  const found: { line: number; text: string }[] = [];
  let [from, line, begun, depth] = [0, 1, 1, 0];
  for (const { 0: part, index } of text.matchAll(/"[^"\\]*(?:\\[^][^"\\]*)*"|[{}\n]/g)) {
    if (part === "\n") line++;
    else if (part === "{" && depth++ === 0) begun = line;
    else if (part === "}" && --depth === 0) {
      found.push({ line: begun, text: text.slice(from, index + 1) });
      from = index + 1;
    }
  }
  const rest = text.slice(from);
  return rest.trim() === "" ? found : [...found, { line: begun, text: rest }];
}

function jobOfLine(text: string, line: number): Item {
  const value = attempt(() => parseAsWritten(text.trim()));
  return value instanceof Error
    ? { line, job: `is not JSON: ${value.message}` }
    : itemOf(value, line);
}

function itemOf(value: unknown, line: number): Item {
  if (!isObject(value)) return { line, job: "is not a JSON object" };
  return { line, job: jobRequestOf(value), losses: lossesOf(value) };
}

/** A page of jobs, as the API lists them, is none. */
function isJob(value: unknown): boolean {
  return isObject(value) && !Array.isArray(value["jobs"]);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function parsed(line: string): unknown {
  // An array on one line may be long: it is parsed once.
  if (!/^\s*\{/.test(line)) return undefined;
  const value = attempt(() => parseAsWritten(line.trim()));
  return value instanceof Error ? undefined : value;
}

function attempt<Value>(read: () => Value): Value | Error {
  try {
    return read();
  } catch (error) {
    return errorOf(error);
  }
}
