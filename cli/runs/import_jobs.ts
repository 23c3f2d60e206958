/**
 * ImportJobs: `import FILE`: a file of jobs, as JSON or as a table.
 *
 * Intuition: what a node refuses is told with its line, and the rest goes on. A table says nothing of fields: how its
 * columns were taken is always told, and `--dry-run` tells it before anything is sent.
 *
 * Invariants: cli.I1. A lost answer makes no job twice: each has an id. cli.I2. The same holds for a second import of the
 * same rows, unless the caller asks for them again. cli.I3. A job that has
 * started is imported only if the caller says so; without a choice, no exported job is.
 *
 * Not here: what the file says (import/job_file.ts), and which rows are submitted (import_plan.ts).
 * @module
 */
import { TextError } from "../../runtime/files/text.ts";
import { isDeeper } from "../../runtime/json/text.ts";
import type { AnyHandlers, BulkJob } from "../../sdk/typescript/client.ts";
import { CHUNK_CHARS_MAX, CHUNK_JOBS_MAX } from "../../sdk/typescript/client/bulk.ts";
import { Requester } from "../../sdk/typescript/client/requester.ts";
import { EXIT, readCount, type RunProgram, type Values } from "../command.ts";
import { clientOptions, connect } from "../connection.ts";
import { problemText } from "../error_text.ts";
import { FileError, NoHeaderError } from "../../services/import/file_error.ts";
import type { FileJob, FileOptions } from "../../services/import/job_file.ts";
import type { TableOptions } from "../../services/import/job_table.ts";
import { sharesKey } from "../../services/import/row_identity.ts";
import { JSON_DEPTH_MAX } from "../../services/limits.ts";
import { Progress } from "../progress.ts";
import type { World } from "../world.ts";
import { isItemWithId, ItemOrder, type LineOutcome, submitItems } from "./import_items.ts";
import { ImportPlan, type JobRow, type Step } from "./import_plan.ts";
import { Previews } from "./import_preview.ts";
import { ImportReport } from "./import_report.ts";
import { openJobs, startedChoiceOf } from "./import_started.ts";

type Submit = (jobs: readonly BulkJob<AnyHandlers>[]) => Promise<LineOutcome[]>;

/** Submits the jobs of the file that the operand names. */
export const importJobs: RunProgram = async (plan, world) => {
  const { operands: [path = "-"], values, json } = plan;
  const batch = readCount("batch", values.batch, { fallback: 500, max: CHUNK_JOBS_MAX });
  const { "id-prefix": prefix, again = false, "skip-imported": skips = false } = values;
  if (again && (skips || prefix !== undefined)) {
    throw new Error(
      skips
        ? "use either --again or --skip-imported"
        : "--again can't be used with --id-prefix: to run the rows again, choose another prefix",
    );
  }
  const isDryRun = values["dry-run"] === true;
  const report = new ImportReport(world, json);
  let lacksZone = false;
  const options: FileOptions = {
    ...tableOptions(values),
    sheet: values.sheet,
    table: (table) => {
      report.table(table);
      lacksZone = table.lacksZone;
      if (lacksZone) report.warn("no row is submitted while a time lacks its zone: add --timezone");
    },
  };
  const previews = new Previews(new Requester(clientOptions(plan, world)), isDryRun);
  const steps = new ImportPlan(previews, { prefix, again, isDryRun });
  const run = new ImportRun(report, { submit: isDryRun ? null : submitter(plan, world), skips });
  const verb = isDryRun ? "jobs would be submitted" : "accepted";
  const progress = new Progress(world);
  const startedMs = world.nowMs();
  const choice = startedChoiceOf(values);
  try {
    const { jobs, bytes } = await openJobs(() => world.openFile(path), { choice, options });
    for await (const { rows, bytesRead } of batches(jobs, { batch, report })) {
      if (!lacksZone) await run.carryOut(rows, steps);
      report.tell({ isEnd: false });
      progress.show({ done: bytesRead, total: bytes, note: report.summary(verb) });
    }
  } catch (error) {
    report.tell({ isEnd: true });
    if (!(error instanceof FileError || error instanceof TextError)) throw error;
    const before = report.counts.accepted === 0 ? "" : `; before that, ${report.summary(verb)}`;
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
  const { accepted, existing, refused, unknown } = report.counts;
  if (isDryRun && previews.unasked !== undefined) {
    report.warn(`only the rows' fields were checked, not which jobs exist: ${previews.unasked}`);
  }
  if (run.withSharedKeys > 0 && (isDryRun || refused > 0)) {
    report.warn(
      `${run.withSharedKeys} jobs have unique, debounce or throttle and no id: each import submits ` +
        "them again, and that option decides whether they run",
    );
  }
  report.tell({ isEnd: true });
  if (!json && accepted + existing + refused === 0 && !unknown) world.complain("contains no jobs");
  const done = report.summary(verb) +
    (isDryRun ? "" : `  ${pace(accepted, world.nowMs() - startedMs)}`);
  world.print(json ? JSON.stringify(report.counts) : done);
  if (unknown !== undefined) return EXIT.unreachable;
  return refused === 0 && !run.hasSkippedUnasked ? EXIT.done : EXIT.refused;
};

/** Carries out the steps of a plan, and reports on each row. */
class ImportRun {
  /** A row was left out for its content alone, which a program that repeats a file on purpose must notice. */
  hasSkippedUnasked = false;
  /** Accepted jobs that another import would submit again. */
  withSharedKeys = 0;

  /** `submit` is null in a dry run. */
  constructor(
    private readonly report: ImportReport,
    private readonly terms: { readonly submit: Submit | null; readonly skips: boolean },
  ) {}

  async carryOut(rows: readonly JobRow[], plan: ImportPlan): Promise<void> {
    const steps = await plan.next(rows);
    const jobs = steps.flatMap((step) => step.kind === "submit" ? [step.job] : []);
    const answers = (await this.terms.submit?.(jobs as BulkJob<AnyHandlers>[]))?.values();
    const outcomes = steps.map(({ kind }) => kind === "submit" ? answers?.next().value : undefined);
    const unaccepted = steps.filter((_, at) =>
      outcomes[at]?.kind === "exists" || outcomes[at]?.kind === "refused"
    );
    for (const [at, step] of (await plan.revised(steps, unaccepted)).entries()) {
      const { line } = rows[at]!;
      if (step.kind === "refused") this.report.refuse({ line, status: step.status, why: step.why });
      else if (step.kind === "exists") this.#exists(line, step);
      else {
        const planned = { kind: "accepted", job: { warnings: step.warnings } } as const;
        this.#count(rows[at]!, step, outcomes[at] ?? planned);
      }
    }
  }

  #count(
    { line, losses }: JobRow,
    step: Extract<Step, { kind: "submit" }>,
    outcome: LineOutcome,
  ): void {
    const { report } = this;
    switch (outcome.kind) {
      case "exists":
        return this.#exists(line, step);
      case "unknown":
        return report.doubt(line, outcome.id);
      case "refused":
        return report.refuse({
          line,
          status: outcome.problem.status,
          why: problemText(outcome.problem),
        });
      case "accepted": {
        const { id, deduplicated, warnings = [] } = outcome.job;
        report.accept(line, [...losses?.warnings ?? [], ...warnings]);
        if (!sharesKey(step.job)) return;
        if (step.job["id"] === undefined) this.withSharedKeys++;
        if (!deduplicated) return;
        report.skip(line, `makes no job of its own: the job ${id} has its key (${deduplicated})`);
      }
    }
  }

  #exists(line: number, { isByContent, repeats }: { isByContent: boolean; repeats?: number }) {
    const isUnasked = isByContent && !this.terms.skips;
    this.hasSkippedUnasked ||= isUnasked;
    const advice = ". To run such rows again, add --again; if this is intended, --skip-imported";
    const why = repeats !== undefined
      ? `repeats line ${repeats}`
      : isByContent
      ? "imported before"
      : "a job with the same id exists";
    this.report.exists(line, isUnasked ? why + advice : why);
  }
}

/** Submits jobs, and then those of them that have turned out to be items. */
function submitter(plan: Parameters<RunProgram>[0], world: World): Submit {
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

/** The file's jobs, so many at a time; what is none is refused. */
async function* batches(
  jobs: AsyncIterable<FileJob>,
  { batch, report }: { readonly batch: number; readonly report: ImportReport },
): AsyncGenerator<{ readonly rows: readonly JobRow[]; readonly bytesRead: number }> {
  let rows: JobRow[] = [];
  let [lines, chars, bytesRead] = [0, 0, 0];
  for await (const found of jobs) {
    bytesRead = found.bytesRead;
    const { line, job } = found;
    if (typeof job === "string") report.refuse({ line, status: null, why: job });
    else if (isDeeper(job, JSON_DEPTH_MAX)) {
      const why = `must be nested at most ${JSON_DEPTH_MAX} levels deep`;
      report.refuse({ line, status: null, why });
    } else rows.push({ ...found, job });
    chars += found.chars;
    if (++lines < batch && chars < CHUNK_CHARS_MAX) continue;
    yield { rows, bytesRead };
    [rows, lines, chars] = [[], 0, 0];
  }
  if (rows.length > 0) yield { rows, bytesRead };
}

function pace(accepted: number, ms: number): string {
  return `in ${(ms / 1_000).toFixed(1)} s, ${Math.round(accepted / Math.max(ms, 1) * 1_000)}/s`;
}
