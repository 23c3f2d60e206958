/**
 * Importer: stores the entries of a source through the API, or only checks them.
 *
 * Intuition: nothing is remembered between runs. Ids follow from the source (migrate.M1), so a run that was killed is
 * completed by the same command.
 *
 * Invariants: migrate.M4. No job or schedule that exists is changed. migrate.M5. A paused schedule never fires, wherever
 * the run is killed.
 * @module
 */
import {
  type AnyHandlers,
  type Client,
  type Document,
  RefusedError,
} from "../../sdk/typescript/client.ts";
import { CHUNK_JOBS_MAX } from "../../sdk/typescript/client/bulk.ts";
import { problemText } from "../error_text.ts";
import { storedSchedule } from "../runs/apply.ts";
import { rehearsal } from "../../gateway/jobs/submit/rehearsal.ts";
import type { Entry, JobEntry, QueueEntry, ScheduleEntry } from "./entry.ts";
import type { Outcome, Report } from "./report.ts";

/** A job's id keeps a second run from making it again, so it must outlast a node's short retention. */
const RETENTION = { completed: "14d", failed: "14d" };
/** Where a schedule begins until it is paused (migrate.M5). */
const HELD_UNTIL = "2100-01-01T00:00:00.000Z";

/** One run. Its methods reject as the client does, unless only one job or schedule is refused. */
export class Importer {
  #jobs: JobEntry[] = [];
  /** When each schedule was created here. */
  readonly #createdAtMs = new Map<string, number>();
  readonly #handlers = new Set<string>();

  constructor(
    private readonly client: Client<AnyHandlers>,
    private readonly report: Report,
    private readonly wallMs: () => number,
  ) {}

  /** Takes the next entry; jobs are sent many at a time. */
  async add(entry: Exclude<Entry, { kind: "in-use" }>): Promise<void> {
    switch (entry.kind) {
      case "note":
        return this.report.note(entry.from, [entry.text]);
      case "skipped":
        return this.#skip(entry, entry.why);
      case "queue":
        return await this.#queue(entry);
      case "schedule":
        return await this.#schedule(entry).catch((error) => {
          const isItsOwn = error instanceof RefusedError &&
            [400, 403, 409, 413, 422].includes(error.status);
          if (!isItsOwn) throw error;
          this.#skip(entry, problemText(error.problem));
        });
      case "job":
        if (this.#isOwnJob(entry)) this.#jobs.push(entry);
        if (this.#jobs.length === CHUNK_JOBS_MAX) await this.#flush();
    }
  }

  /** Sends the rest, and notes handlers that are missing. */
  async end(): Promise<void> {
    await this.#flush();
    try {
      const { handlers } = await this.client.handlers.get();
      for (const { name } of handlers) this.#handlers.delete(name);
    } catch (error) {
      // Not every key may see them.
      if (error instanceof RefusedError && error.status === 403) return;
      throw error;
    }
    for (const name of this.#handlers) {
      this.report.note(name, ["the node has no such handler; jobs wait until it is deployed"]);
    }
  }

  /** A fire goes with its schedule, unless it was due before that was created. */
  #isOwnJob({ fire }: JobEntry): boolean {
    return fire === undefined || fire.atMs <= (this.#createdAtMs.get(fire.scheduleId) ?? -Infinity);
  }

  /** A refusal ends the run: without its settings, the queue's jobs would run when they must not. */
  async #queue({ from, id, settings, notes }: QueueEntry): Promise<void> {
    if (!this.report.dryRun) await this.client.queues.put(id, settings);
    this.report.queues.push({ from, id, outcome: "imported", request: settings });
    this.report.note(from, notes);
  }

  async #schedule({ from, id, timing, job, paused = false, notes }: ScheduleEntry): Promise<void> {
    if (this.#createdAtMs.has(id)) {
      return this.#skip({ from }, `an earlier entry has the same id, ${id}`);
    }
    const request = { ...timing, job };
    const before = await storedSchedule(this.client, id);
    const exists = before !== undefined && before["startAt"] !== HELD_UNTIL;
    const { createdAt, nextAt, warnings } = exists
      ? before
      : await this.#create(id, { request, paused });
    this.#createdAtMs.set(id, Date.parse(String(createdAt)));
    this.#handlers.add(job.name);
    const outcome = exists ? "existing" : "imported";
    this.report.schedules.push({ from, id, outcome, request, nextAt });
    this.report.note(from, [...notes ?? [], ...warnings as string[] | undefined ?? []]);
  }

  async #create(
    id: string,
    { request, paused }: { readonly request: Document; readonly paused: boolean },
  ): Promise<Document> {
    const { schedules } = this.client;
    if (this.report.dryRun) {
      const { next, warnings } = await schedules.preview({ id, ...request });
      const first = next.find(({ fires }) => fires && !paused);
      const createdAt = new Date(this.wallMs()).toISOString();
      return { createdAt, nextAt: first?.at ?? null, warnings };
    }
    if (paused) {
      await schedules.put(id, { ...request, startAt: HELD_UNTIL, endAt: HELD_UNTIL });
      await schedules.pause(id, "disabled when it was imported");
    }
    return await schedules.put(id, request);
  }

  async #flush(): Promise<void> {
    const entries = this.#jobs.splice(0);
    if (entries.length === 0) return;
    const jobs = entries.map(({ id, job }) => ({ retention: RETENTION, ...job, id }));
    if (this.report.dryRun) {
      const ask = await rehearsal();
      for (const [at, entry] of entries.entries()) {
        const { problems } = ask(jobs[at]);
        if (problems.length > 0) this.#skip(entry, problems.join("; "));
        else this.#count(entry, "imported");
      }
      return;
    }
    for (const [at, outcome] of (await this.client.submitMany(jobs)).entries()) {
      if (outcome.kind === "unknown") {
        throw new RefusedError({
          ...outcome.problem,
          type: "urn:orrery:problem:unknown-outcome",
          detail: `job ${outcome.id} may or may not have been imported; run the import again`,
        });
      }
      if (outcome.kind === "refused") this.#skip(entries[at]!, problemText(outcome.problem));
      else this.#count(entries[at]!, outcome.kind === "exists" ? "existing" : "imported");
    }
  }

  #count({ from, group, job: { name, queue = "default" }, notes }: JobEntry, outcome: Outcome) {
    this.#handlers.add(name);
    this.report.job({ from: group, queue, name }, outcome);
    this.report.note(from, notes);
  }

  #skip({ from }: { readonly from: string }, why: string): void {
    this.report.skipped.push({ from, why });
  }
}
