/**
 * ImportPlan: decides for each row whether it is submitted, and under which id. A dry run and an import go by the same plan.
 *
 * Intuition: asking about a row costs the node almost as much as submitting it. So after a new row, an import takes the
 * next ones of its handler and queue for new too. Their ids keep them from running twice, and it asks only about those
 * that the node then doesn't accept.
 *
 * Not here: what makes two rows the same (import/row_identity.ts).
 * @module
 */
import type { FileJob } from "../../services/import/job_file.ts";
import { rowIdOf, RowKeys, sharesKey } from "../../services/import/row_identity.ts";
import type { Preview, PreviewRow, Previews } from "./import_preview.ts";

type Job = PreviewRow["job"];

/** A row that has a job. */
export type JobRow = Omit<FileJob, "job"> & { readonly job: Job };

/** What becomes of a row. `isByContent`: only its content says that it exists. */
export type Step =
  | {
    readonly kind: "submit";
    readonly job: Job;
    readonly isByContent: boolean;
    readonly warnings: readonly string[];
    /** The row, if it is taken for new without asking. */
    readonly presumed?: Named;
  }
  | { readonly kind: "exists"; readonly isByContent: boolean; readonly repeats?: number }
  | { readonly kind: "refused"; readonly status: number | null; readonly why: string };

/** The options that concern the plan. */
export interface PlanTerms {
  readonly prefix: string | undefined;
  readonly again: boolean;
  readonly isDryRun: boolean;
}

/** A row with what names it: its own id, the prefix and its line, its content, or the key of an option. */
interface Named extends PreviewRow {
  readonly line: number;
  readonly by: "id" | "line" | "content" | "option";
}

export class ImportPlan {
  readonly #keys = new RowKeys();
  /** The rows with an id of their own that are to be submitted, and that the node doesn't have yet. */
  readonly #ids = new Map<unknown, Named>();
  /** The first line whose numbered id belongs to a different job. */
  #movedLine: number | undefined;
  /** The handlers, each with a queue, whose last row was new, and got the id from the node that it would get here. */
  readonly #fresh = new Set<string>();

  constructor(private readonly previews: Previews, private readonly terms: PlanTerms) {}

  /** The steps of the next rows of the file. Those before them have been carried out, unless this is a dry run. */
  async next(rows: readonly JobRow[]): Promise<Step[]> {
    if (!this.terms.isDryRun) this.#ids.clear();
    const named = rows.map((row) => this.#named(row));
    const asked = await this.#ask(named.filter((row) => !this.#isPresumedNew(row)));
    return named.map((row) =>
      asked.get(row) ?? { ...this.#stepOf(row, { status: 202 }), presumed: row }
    );
  }

  /** `steps`, with what the node says about those `unaccepted` ones that were taken for new. */
  async revised(steps: readonly Step[], unaccepted: readonly Step[]): Promise<Step[]> {
    const rowOf = (step: Step) => step.kind === "submit" ? step.presumed : undefined;
    const asked = await this.#ask(unaccepted.flatMap((step) => rowOf(step) ?? []));
    return steps.map((step) => asked.get(rowOf(step)) ?? step);
  }

  async #ask(rows: readonly Named[]): Promise<ReadonlyMap<Named | undefined, Step>> {
    const previews = await this.previews.of(rows);
    this.#movedLine ??= rows.find(({ by }, at) => by === "line" && differs(previews[at]!))?.line;
    for (const [at, { by, job, rowKey }] of rows.entries()) {
      if (by !== "content" || this.terms.isDryRun || this.terms.again) continue;
      const { status, id } = previews[at]!;
      if (status === 202 && id === rowIdOf(rowKey!, job["queue"])) this.#fresh.add(placeOf(job));
      else this.#fresh.delete(placeOf(job));
    }
    return new Map(rows.map((row, at) => [row, this.#stepOf(row, previews[at]!)]));
  }

  #isPresumedNew({ by, job }: Named): boolean {
    return by === "content" && this.#fresh.has(placeOf(job));
  }

  #named({ line, job: written, content }: JobRow): Named {
    const { prefix } = this.terms;
    const job = written["id"] === null ? { ...written, id: undefined } : written;
    if (job["id"] === undefined && sharesKey(job)) return { line, job, by: "option" };
    if (job["id"] === undefined && prefix !== undefined) {
      return { line, job: { ...job, id: `${prefix}${line}` }, by: "line" };
    }
    const rowKey = this.#keys.next(written, content);
    return { line, job, rowKey, by: job["id"] === undefined ? "content" : "id" };
  }

  #stepOf(row: Named, preview: Preview): Step {
    const { job, by, rowKey } = row;
    const { status, why = "", warnings = [] } = preview;
    const { again, isDryRun } = this.terms;
    const isByContent = by === "content";
    const mayExist = status === 200 || differs(preview) || this.previews.unasked !== undefined;
    // The client accepts a few forms that the API doesn't, so the submission has the last word on those.
    const isNew = status === 202 || status === 400 && !isDryRun;
    if (isByContent && again && mayExist && (isNew || status !== 400)) {
      return { kind: "submit", job, isByContent, warnings };
    }
    if (status === 200) return { kind: "exists", isByContent };
    if (!isNew) {
      const advice = isByContent && differs(preview) ? ". To run it anyway, add --again" : "";
      return { kind: "refused", status, why: why + advice };
    }
    if (by === "line" && this.#movedLine !== undefined) {
      return {
        kind: "refused",
        status: null,
        why: `may have moved and have a job already, because line ${this.#movedLine} has changed ` +
          "since the import with this prefix: import the new rows from a file of their own",
      };
    }
    const earlier = by === "id" ? this.#ids.get(job["id"]) : undefined;
    if (earlier !== undefined) {
      return earlier.rowKey === rowKey ? { kind: "exists", isByContent, repeats: earlier.line } : {
        kind: "refused",
        status: null,
        why: `id: ${job["id"]} belongs to the different row in line ${earlier.line}`,
      };
    }
    if (by === "id" && status === 202) this.#ids.set(job["id"], { ...row, job: {} });
    const id = isByContent ? preview.id ?? rowIdOf(rowKey!, job["queue"]) : job["id"];
    return { kind: "submit", job: { ...job, id }, isByContent, warnings };
  }
}

function placeOf({ name, queue }: Job): string {
  return JSON.stringify([name, queue]);
}

function differs({ status, id }: Preview): boolean {
  return status === 409 && id !== undefined;
}
