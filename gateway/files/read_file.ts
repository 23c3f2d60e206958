/**
 * ReadFile: what a sent file holds, by the readers of the command line.
 * @module
 */
import { listEvents, readCalendar } from "../../actors/calendar/file.ts";
import type { z } from "../../deps.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { firstChars } from "../../runtime/cut.ts";
import { isWorkbook, LINE_END, TextError, textOf } from "../../runtime/files/text.ts";
import { FileError, orFileError, SheetChoiceError } from "../../services/import/file_error.ts";
import { type FileOptions, jobsOf } from "../../services/import/job_file.ts";
import type { JobTable } from "../../services/import/job_table.ts";
import { RowKeys } from "../../services/import/row_identity.ts";
import { asChosen, type StartedChoice } from "../../services/import/started_jobs.ts";
import { rehearsal } from "../jobs/submit/rehearsal.ts";
import type { FileInput } from "../../services/import/file_input.ts";
import { writeJson } from "../../sdk/typescript/client/json_text.ts";
import {
  FILE_LINES_MAX,
  type FileOutcome,
  type FileRequest,
  type jobFileResponseSchema,
  LARGER_FILES,
} from "./file_request.ts";

/** Characters of all jobs: each row repeats the titles, so they may be many more than the file's. */
const JOBS_CHARS_MAX = 32 * 1024 * 1024;
/** Its parser takes up to 800 bytes for each. */
const YAML_CHARS_MAX = 256 * 1024;
/** Of a workbook: as much as 50,000 rows of a dozen columns take. */
const UNPACKED_BYTES_MAX = 32 * 1024 * 1024;
const TOO_MANY = `has more than ${FILE_LINES_MAX} lines or jobs: ${LARGER_FILES}`;
const WARNINGS_MAX = 20;
const WHY_CHARS_MAX = 300;

type JobFileRead = z.output<typeof jobFileResponseSchema>;

/** Reads it. Cost: up to seconds without a pause. */
export async function readFile(request: FileRequest): Promise<FileOutcome> {
  try {
    const bytes = orFileError("is not base64", () => Uint8Array.fromBase64(request.content));
    if (request.kind === "jobs") return { json: await readJobs(bytes, request) };
    const { fileName, preview } = request;
    const text = textOf(bytes);
    const read = readCalendar(fileName, text, request);
    const { ok: _, ...found } = read;
    if (!preview) return read.ok ? { json: JSON.stringify(found) } : { problem: read.problem };
    const events = listEvents(fileName, text, request);
    return { json: JSON.stringify({ dates: [], ...found, events }) };
  } catch (error) {
    if (error instanceof SheetChoiceError) return { problem: error.message, sheets: error.sheets };
    if (error instanceof FileError || error instanceof TextError) return { problem: error.message };
    return { problem: `can't be read: ${error instanceof Error ? error.message : error}` };
  }
}

/** A {@link JobFileRead} as JSON. Jobs are kept as text, which takes a fraction of the memory of their objects. */
async function readJobs(
  bytes: Uint8Array,
  { started, ...options }: Omit<FileOptions, "table"> & {
    readonly started?: StartedChoice | undefined;
  },
): Promise<string> {
  const tooLarge = new FileError(`expands to over 32 MiB of jobs: ${LARGER_FILES}`);
  const input = inputOf(bytes);
  const read: Omit<JobFileRead, "jobs"> = { columns: [], errors: [], warnings: [] };
  const jobs: string[] = [];
  const table = ({ columns, warnings, titleChars, sheets }: Omit<JobTable, "rows">) => {
    if (titleChars > JOBS_CHARS_MAX) throw tooLarge;
    read.columns = [...columns];
    read.warnings = [...warnings];
    if (sheets !== undefined) read.sheets = [...sheets];
  };
  const check = await rehearsal();
  const limits = { yamlCharsMax: YAML_CHARS_MAX, unpackedBytesMax: UNPACKED_BYTES_MAX };
  const seen = new Map<string, number>();
  const keys = new RowKeys();
  let chars = 0;
  for await (const found of jobsOf(input, { ...options, ...limits, table })) {
    const { line, job, content, losses } = asChosen(found, started);
    if (jobs.length + read.errors.length === FILE_LINES_MAX) throw new FileError(TOO_MANY);
    const json = writeJson(job);
    chars += json.length;
    if (chars > JOBS_CHARS_MAX) throw tooLarge;
    const { problems, warnings } = typeof job === "string"
      ? { problems: [job], warnings: [] }
      : check(job);
    if (typeof job !== "string" && problems.length === 0) {
      const names = `"rowKey":"${keys.next(job, content)}","digest":"${digestOf(json, seen)}"`;
      jobs.push(`{"line":${line},"job":${json},${names}}`);
    } else read.errors.push({ line, why: firstChars(problems.join("; "), WHY_CHARS_MAX) });
    if (read.warnings.length >= WARNINGS_MAX) continue;
    const lost = typeof job === "string" ? [] : losses?.warnings ?? [];
    read.warnings.push(...[...lost, ...warnings].map((warning) => `line ${line}: ${warning}`));
  }
  return `{"jobs":[${jobs.join()}],${writeJson(read).slice(1)}`;
}

function inputOf(bytes: Uint8Array): FileInput {
  if (isWorkbook(bytes)) return { bytes: bytes.length, workbook: bytes };
  const text = textOf(bytes);
  // One more for a header.
  if (text.trimEnd().split(LINE_END, FILE_LINES_MAX + 2).length > FILE_LINES_MAX + 1) {
    throw new FileError(TOO_MANY);
  }
  return { bytes: bytes.length, pieces: ReadableStream.from([{ text, bytesRead: 0 }]) };
}

/** Equal jobs are counted in `seen`, and differ by that. */
function digestOf(json: string, seen: Map<string, number>): string {
  const digest = sha256(json).slice(0, 16);
  const before = seen.get(digest) ?? 0;
  seen.set(digest, before + 1);
  return before === 0 ? digest : `${digest}-${before}`;
}
