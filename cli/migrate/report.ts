/**
 * Report: what became of each thing of another scheduler. Jobs are counted; what is skipped is named.
 * @module
 */
import type { Document } from "../../sdk/typescript/client.ts";
import { paragraph, table } from "../table.ts";

/** Things that the text names for one reason or note; JSON names all that are skipped. */
const NAMED_MAX = 5;

/** In a dry run, `imported` is what would be. */
export type Outcome = "imported" | "existing";

/** A schedule, or a queue's settings. */
interface Stored {
  readonly from: string;
  readonly id: string;
  readonly outcome: Outcome;
  /** As it is sent. */
  readonly request: Document;
}

interface JobGroup {
  readonly from: string;
  readonly queue: string;
  readonly name: string;
}

/** Collects outcomes. */
export class Report {
  readonly queues: Stored[] = [];
  readonly schedules: (Stored & { readonly nextAt: unknown })[] = [];
  readonly skipped: { readonly from: string; readonly why: string }[] = [];
  readonly #jobs = new Map<string, JobGroup & Record<Outcome, number>>();
  readonly #notes = new Map<string, { readonly from: string[]; count: number }>();

  constructor(readonly dryRun: boolean) {}

  /** Counts a job. */
  job(group: JobGroup, outcome: Outcome): void {
    const key = JSON.stringify(group);
    const counts = this.#jobs.get(key) ?? { ...group, imported: 0, existing: 0 };
    counts[outcome]++;
    this.#jobs.set(key, counts);
  }

  /** Says `texts` of the thing `from`. */
  note(from: string, texts: readonly string[] = []): void {
    for (const text of texts) {
      const note = this.#notes.get(text) ?? { from: [], count: 0 };
      if (note.count++ < NAMED_MAX) note.from.push(from);
      this.#notes.set(text, note);
    }
  }

  /** The totals in a line. */
  summary(): string {
    const jobs = (outcome: Outcome) =>
      this.#jobs.values().reduce((sum, group) => sum + group[outcome], 0);
    const schedules = this.schedules.filter(({ outcome }) => outcome === "imported").length;
    const existing = jobs("existing") + this.schedules.length - schedules;
    return [
      `${counted(jobs("imported"), "job")} and ${counted(schedules, "schedule")} ` +
      (this.dryRun ? "would be imported" : "imported"),
      ...(existing === 0 ? [] : [`${existing} there already`]),
      `${this.skipped.length} skipped`,
    ].join(", ");
  }

  /** For people. */
  text(): string {
    const jobs = [...this.#jobs.values()].map(({ from, queue, name, imported, existing }) =>
      [from, queue, name, imported, existing].map(String)
    );
    const schedules = this.schedules.map(({ from, id, outcome, request, nextAt }) => {
      const { cron, rrule, every, job } = request;
      const rule = cron ?? rrule ?? `every ${Number(every) / 1_000} s`;
      const next = outcome === "existing" ? "there already" : nextAt ?? "-";
      return [from, (job as Document)["name"], rule, next, id].map(String);
    });
    const queues = this.queues.map(({ from, id, request }) => [from, id, JSON.stringify(request)]);
    const notes = [...this.#notes].map(([text, { from, count }]) => about(from, count, text));
    const skipped = [...Map.groupBy(this.skipped, ({ why }) => why)].map(([why, all]) =>
      about(all.slice(0, NAMED_MAX).map(({ from }) => from), all.length, why)
    );
    return [
      table(jobs, ["JOBS OF", "QUEUE", "HANDLER", "NEW", "THERE"]),
      table(schedules, ["SCHEDULE OF", "HANDLER", "RULE", "NEXT", "ID"]),
      table(queues, ["SETTINGS OF", "QUEUE", "SETTINGS"]),
      section("Notes:", notes),
      section("Skipped (--json lists all):", skipped),
      this.summary(),
    ].filter((part) => part !== "").join("\n\n");
  }

  /** For machines. */
  toJSON(): Document {
    const { dryRun, queues, schedules, skipped } = this;
    const notes = [...this.#notes].map(([text, note]) => ({ text, ...note }));
    return { dryRun, jobs: [...this.#jobs.values()], schedules, queues, notes, skipped };
  }
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function about(from: readonly string[], count: number, text: string): string {
  const more = count > from.length ? ` and ${count - from.length} more` : "";
  return paragraph(`  ${from.join(", ")}${more}: ${text}`, 4);
}

function section(title: string, lines: readonly string[]): string {
  return lines.length === 0 ? "" : [title, ...lines].join("\n");
}
