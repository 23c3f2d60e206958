/**
 * ImportReport: what came of each row of a file, for people or as JSON.
 *
 * Invariant: cli.I4. Every row that makes no job is named, with its line and the reason.
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import type { JobTable } from "../../services/import/job_table.ts";
import { table } from "../table.ts";
import type { World } from "../world.ts";

/** Warnings of single lines; the others are left out. */
const WARNINGS_TOLD_MAX = 20;

/** What `--json` prints. */
interface Counts {
  accepted: number;
  /** Rows whose jobs or items exist. A row whose id belongs to something else is refused. */
  existing: number;
  refused: number;
  /** Jobs that may have been accepted; absent: none. `errors` has their lines and ids. */
  unknown?: number;
  readonly errors: LineError[];
  /** The rows that need no job of their own, in runs of lines with the same reason; absent: none. */
  skipped?: { readonly line: number; lastLine: number; readonly why: string }[];
  /** How the columns of a table were taken. */
  columns?: JobTable["columns"];
  /** What may surprise whoever wrote the file, with its lines. */
  warnings?: string[];
}

interface LineError {
  readonly line: number;
  readonly status: number | null;
  readonly why: string;
}

export class ImportReport {
  readonly counts: Counts = { accepted: 0, existing: 0, refused: 0, errors: [] };
  #lineWarnings = 0;

  constructor(private readonly world: World, private readonly json: boolean) {}

  table({ columns, warnings }: Pick<JobTable, "columns" | "warnings">): void {
    this.counts.columns = columns;
    warnings.forEach((warning) => this.warn(warning));
    if (this.json) return;
    const rows = columns.map(({ column, field, type, first }) => {
      return [
        column,
        field,
        type,
        first === undefined ? "" : firstChars(JSON.stringify(first), 40),
      ];
    });
    this.world.complain(table(rows, ["COLUMN", "FIELD", "TAKEN AS", "FIRST"]));
  }

  warn(warning: string): void {
    (this.counts.warnings ??= []).push(warning);
  }

  accept(line: number, warnings: readonly string[]): void {
    this.counts.accepted++;
    for (const warning of warnings) {
      const before = this.#lineWarnings++;
      if (before < WARNINGS_TOLD_MAX) this.warn(`line ${line}: ${warning}`);
      else if (before === WARNINGS_TOLD_MAX) this.warn("and more like these");
    }
  }

  /** Names the line, and counts nothing. */
  skip(line: number, why: string): void {
    const last = (this.counts.skipped ??= []).at(-1);
    if (last?.why === why && last.lastLine === line - 1) last.lastLine = line;
    else this.counts.skipped.push({ line, lastLine: line, why });
  }

  exists(line: number, why: string): void {
    this.counts.existing++;
    this.skip(line, why);
  }

  refuse(error: LineError): void {
    this.counts.refused++;
    this.counts.errors.push(error);
  }

  doubt(line: number, id: string | null): void {
    this.counts.unknown = (this.counts.unknown ?? 0) + 1;
    const why = `it may have been accepted${id === null ? "" : ` as job ${id}`}`;
    this.counts.errors.push({ line, status: 504, why });
  }

  /** Tells people what is known, and forgets it: a file may be larger than memory. A run of lines may go on, unless `isEnd`. */
  tell({ isEnd }: { readonly isEnd: boolean }): void {
    if (this.json) return;
    const { errors, skipped = [], warnings = [] } = this.counts;
    const lines = [
      ...warnings.splice(0),
      ...skipped.splice(0, skipped.length - (isEnd ? 0 : 1)).map(({ line, lastLine, why }) =>
        `${line === lastLine ? `line ${line}` : `lines ${line}–${lastLine}`}: ${why}`
      ),
      ...errors.splice(0).sort((a, b) => a.line - b.line).map(({ line, why }) =>
        `line ${line}: ${why}`
      ),
    ];
    if (lines.length > 0) this.world.status?.("");
    for (const line of lines) this.world.complain(line);
  }

  /** `verb`: what is said of the new rows. */
  summary(verb: string): string {
    const { accepted, existing, refused, unknown } = this.counts;
    const there = existing === 0 ? "" : `  ${existing} there already`;
    return `${accepted} ${verb}${there}  ${refused} refused${
      unknown ? `  ${unknown} unknown` : ""
    }`;
  }
}
