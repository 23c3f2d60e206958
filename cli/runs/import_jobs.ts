/**
 * ImportJobs: `import FILE`: a file of jobs, as JSON or as a table.
 *
 * Intuition: what a node refuses is told with its line, and the rest goes on. A table says nothing of fields: how its
 * columns were taken is always told, and `--dry-run` tells it before anything is sent.
 *
 * Invariants: cli.I1. A lost answer makes no job twice: each has an id that only this run knows. cli.I2. With
 * `--id-prefix`, or ids in the file, the same holds for a second run of the same file. cli.I3. A job that has
 * started is imported only if the caller says so; without a choice, no exported job is.
 *
 * Not here: what the file says (import/job_file.ts).
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import { TextError } from "../../runtime/files/text.ts";
import type { AnyHandlers, BulkJob } from "../../sdk/typescript/client.ts";
import { CHUNK_CHARS_MAX, CHUNK_JOBS_MAX } from "../../sdk/typescript/client/bulk.ts";
import { Requester } from "../../sdk/typescript/client/requester.ts";
import { EXIT, readCount, type RunProgram, type Values } from "../command.ts";
import { clientOptions, connect } from "../connection.ts";
import { problemText } from "../error_text.ts";
import { FileError, NoHeaderError } from "../../services/import/file_error.ts";
import type { FileJob, FileOptions } from "../../services/import/job_file.ts";
import type { JobTable, TableOptions } from "../../services/import/job_table.ts";
import { Progress } from "../progress.ts";
import { table } from "../table.ts";
import type { World } from "../world.ts";
import { isItemWithId, ItemOrder, type LineOutcome, submitItems } from "./import_items.ts";
import { openJobs, startedChoiceOf } from "./import_started.ts";
import { rehearsal } from "../../gateway/jobs/submit/rehearsal.ts";

/** Refused lines that are told one by one, and warnings; the rest are counted. */
const ERRORS_TOLD_MAX = 20;

/** A job of the file, and the line it is from. */
interface ImportItem {
  readonly line: number;
  readonly job: BulkJob<AnyHandlers>;
  /** To be told if it is accepted. */
  readonly warnings: readonly string[];
}

/** What came of the file. */
interface ImportReport {
  accepted: number;
  /** Jobs of ours have their ids: most likely from an earlier run. Those whose ids others have are refused. */
  existing: number;
  refused: number;
  /** Jobs that may have been accepted; absent: none. `errors` has their lines and ids. */
  unknown?: number;
  readonly errors: {
    readonly line: number;
    readonly status: number | null;
    readonly why: string;
  }[];
  /** How the columns of a table were taken. */
  columns?: JobTable["columns"];
  /** What may surprise whoever wrote the file, with its lines. */
  warnings?: string[];
}

/** Submits the jobs of the file that the operand names. */
export const importJobs: RunProgram = async (plan, world) => {
  const { operands: [path = "-"], values, json } = plan;
  const batch = readCount("batch", values.batch, { fallback: 500, max: CHUNK_JOBS_MAX });
  const report: ImportReport = { accepted: 0, existing: 0, refused: 0, errors: [] };
  let lacksZone = false;
  /** Accepted jobs that another run would submit again. */
  let repeatable = 0;
  const options: FileOptions = {
    ...tableOptions(values),
    sheet: values.sheet,
    table: (table) => {
      lacksZone = table.lacksZone;
      tellTable(table, report, { json, world });
    },
  };
  const submit = values["dry-run"] === true ? null : submitter(plan, world);
  const progress = new Progress(world);
  const startedMs = world.nowMs();
  const choice = startedChoiceOf(values);
  const terms = { batch, prefix: values["id-prefix"], report };
  try {
    const { jobs, bytes } = await openJobs(() => world.openFile(path), { choice, options });
    for await (const { items, bytesRead } of batches(jobs, terms)) {
      if (lacksZone) continue;
      if (submit === null) await rehearse(report, items);
      else {
        const outcomes = await submit(items.map(({ job }) => job));
        for (const [at, outcome] of outcomes.entries()) count(report, items[at]!, outcome);
        repeatable += items.filter(({ job }, at) =>
          outcomes[at]!.kind === "accepted" && job.id === undefined && !sharesKey(job)
        ).length;
      }
      progress.show({ done: bytesRead, total: bytes, note: summary(report) });
    }
  } catch (error) {
    if (!(error instanceof FileError || error instanceof TextError)) throw error;
    const before = report.accepted === 0 ? "" : `; before that, ${summary(report)}`;
    const excel = /\.csv$/i.test(path) && error instanceof TextError
      ? " (in Excel: CSV UTF-8)"
      : "";
    const other = /cron|schedul|sidekiq|recurring|^-$/i.test(path) && before === "" &&
        error instanceof NoHeaderError
      ? "\nFor schedules, add --source crontab, sidekiq or solid-queue."
      : "";
    throw new Error(`${path}: ${error.message}${excel}${before}${other}`);
  } finally {
    progress.end();
  }
  if (report.refused > 0 && repeatable > 0) {
    (report.warnings ??= []).push(
      `${repeatable} of the accepted jobs had no id, so importing the whole file again would ` +
        "repeat them: import only the refused lines, and use --id-prefix for future files",
    );
  }
  tell(report, { json, world });
  const ms = world.nowMs() - startedMs;
  const done = submit === null
    ? `${report.accepted} jobs would be submitted  ${report.refused} refused`
    : `${summary(report)}  ${pace(report, ms)}`;
  world.print(json ? JSON.stringify(report) : done);
  if (report.unknown !== undefined) return EXIT.unreachable;
  return report.refused === 0 ? EXIT.done : EXIT.refused;
};

/** Submits jobs, and then those of them that have turned out to be items. */
function submitter(
  plan: Parameters<RunProgram>[0],
  world: World,
): (jobs: readonly BulkJob<AnyHandlers>[]) => Promise<LineOutcome[]> {
  const [client, requester] = [connect(plan, world), new Requester(clientOptions(plan, world))];
  const order = new ItemOrder();
  const submit = async (jobs: readonly BulkJob<AnyHandlers>[]) => {
    const outcomes = await client.submitMany(jobs);
    order.learn(jobs, outcomes);
    const items = jobs.filter((_, at) => isItemWithId(outcomes[at]!));
    const ofItems = (await submitItems(requester, items)).values();
    return outcomes.map((outcome) =>
      isItemWithId(outcome) ? ofItems.next().value! : outcome as LineOutcome
    );
  };
  return async (jobs) => {
    const outcomes: LineOutcome[] = [];
    while (outcomes.length < jobs.length) {
      outcomes.push(...await submit(order.firstOf(jobs.slice(outcomes.length))));
    }
    return outcomes;
  };
}

/** Counts what would be submitted, and what the API would refuse. */
async function rehearse(report: ImportReport, items: readonly ImportItem[]): Promise<void> {
  const ask = await rehearsal();
  for (const { line, job, warnings: own } of items) {
    const { problems, warnings } = ask(job);
    if (problems.length > 0) refuse(report, line, { status: null, why: problems.join("; ") });
    else {
      report.accepted++;
      warn(report, line, [...own, ...warnings]);
    }
  }
}

function tableOptions({ name, decimal, text, timezone, column = [] }: Values): TableOptions {
  if (decimal !== undefined && decimal !== "point" && decimal !== "comma") {
    throw new Error("--decimal takes point or comma");
  }
  const mark = decimal === undefined ? undefined : decimal === "point" ? "." : ",";
  const fields = column.map((pair) => {
    const [, title, field] = /^(.+)=([^=]+)$/.exec(pair) ?? [];
    if (field === undefined) {
      throw new Error("--column takes TITLE=FIELD, as in tenant=concurrencyKey");
    }
    return [title, field];
  });
  return { name, decimal: mark, texts: text, timezone, fields: Object.fromEntries(fields) };
}

interface Telling {
  readonly json: boolean;
  readonly world: World;
}

function tellTable(
  { columns, warnings, lacksZone }: Omit<JobTable, "rows">,
  report: ImportReport,
  { json, world }: Telling,
): void {
  report.columns = columns;
  const all = [
    ...warnings,
    ...lacksZone ? ["no row is submitted while a time lacks its zone: add --timezone"] : [],
  ];
  if (all.length > 0) report.warnings = all;
  if (json) return;
  const rows = columns.map(({ column, field, type, first }) => {
    return [column, field, type, first === undefined ? "" : firstChars(JSON.stringify(first), 40)];
  });
  world.complain(table(rows, ["COLUMN", "FIELD", "TAKEN AS", "FIRST"]));
}

function tell(report: ImportReport, { json, world }: Telling): void {
  if (json) return;
  const { accepted, existing, refused, unknown = 0, errors, warnings = [] } = report;
  const failed = refused + unknown;
  if (accepted + existing + failed === 0) world.complain("contains no jobs");
  for (const warning of warnings) world.complain(warning);
  for (const { line, why } of errors) world.complain(`line ${line}: ${why}`);
  if (failed > errors.length) world.complain(`and ${failed - errors.length} more`);
}

interface BatchTerms {
  readonly batch: number;
  readonly prefix: string | undefined;
  readonly report: ImportReport;
}

/** The file's jobs, so many at a time; what is none is counted as refused. */
async function* batches(
  jobs: AsyncIterable<FileJob>,
  { batch, prefix, report }: BatchTerms,
): AsyncGenerator<{ readonly items: readonly ImportItem[]; readonly bytesRead: number }> {
  let items: ImportItem[] = [];
  let chars = 0;
  let bytesRead = 0;
  for await (const found of jobs) {
    bytesRead = found.bytesRead;
    const { line, job, losses } = found;
    if (typeof job === "string") {
      refuse(report, line, { status: null, why: job });
      continue;
    }
    items.push({
      line,
      job: withId(job, prefix === undefined ? undefined : `${prefix}${line}`),
      warnings: losses?.warnings ?? [],
    });
    chars += found.chars;
    if (items.length < batch && chars < CHUNK_CHARS_MAX) continue;
    yield { items, bytesRead };
    [items, chars] = [[], 0];
  }
  if (items.length > 0) yield { items, bytesRead };
}

/** Jobs that share a key have no id of their own. */
function withId(
  found: Exclude<FileJob["job"], string>,
  id: string | undefined,
): BulkJob<AnyHandlers> {
  const job = found as BulkJob<AnyHandlers>;
  return id === undefined || job.id !== undefined || sharesKey(job) ? job : { ...job, id };
}

function sharesKey({ unique, debounce, throttle }: BulkJob<AnyHandlers>): boolean {
  return (unique ?? debounce ?? throttle) !== undefined;
}

function count(report: ImportReport, { line, warnings }: ImportItem, outcome: LineOutcome): void {
  if (outcome.kind === "accepted") {
    report.accepted++;
    warn(report, line, [...warnings, ...outcome.job.warnings ?? []]);
  } else if (outcome.kind === "exists") report.existing++;
  else if (outcome.kind === "unknown") {
    report.unknown = (report.unknown ?? 0) + 1;
    const why = `it may have been accepted${outcome.id === null ? "" : ` as job ${outcome.id}`}`;
    if (report.errors.length < ERRORS_TOLD_MAX) report.errors.push({ line, status: 504, why });
  } else {refuse(report, line, {
      status: outcome.problem.status,
      why: problemText(outcome.problem),
    });}
}

function warn(report: ImportReport, line: number, warnings: readonly string[]): void {
  for (const warning of warnings) {
    const told = report.warnings ??= [];
    if (told.length < ERRORS_TOLD_MAX) told.push(`line ${line}: ${warning}`);
    else if (told.length === ERRORS_TOLD_MAX) told.push("and more like these");
  }
}

function refuse(
  report: ImportReport,
  line: number,
  why: { readonly status: number | null; readonly why: string },
): void {
  report.refused++;
  if (report.errors.length < ERRORS_TOLD_MAX) report.errors.push({ line, ...why });
}

function summary({ accepted, existing, refused, unknown }: ImportReport): string {
  const there = existing === 0 ? "" : `  ${existing} there already`;
  return `${accepted} accepted${there}  ${refused} refused${unknown ? `  ${unknown} unknown` : ""}`;
}

function pace({ accepted }: ImportReport, ms: number): string {
  return `in ${(ms / 1_000).toFixed(1)} s, ${Math.round(accepted / Math.max(ms, 1) * 1_000)}/s`;
}
