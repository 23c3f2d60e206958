/**
 * Trimmer: deletes a queue's finished jobs by count, which the node can't, and by a worker's own `age`.
 *
 * Intuition: the last `count` jobs of this worker ended after the first of them began. So whatever had ended by then
 * is surplus, whichever worker ran it, and no job has to be read. Only if that leaves far too many, as with many
 * workers, the jobs are listed.
 * @module
 */
import { holdsParent } from "./flow_submission.ts";
import { keepOf } from "./job_fields.ts";
import { isKept, type Link } from "./link.ts";
import { mapSome } from "./map_some.ts";
import type { FinishedStatus, KeepJobs, WorkerOptions } from "./options.ts";
import { applySilently, BATCH_JOBS, choose, removeFinished } from "./removal.ts";
import { unless } from "./unless.ts";

const TRIM_AFTER_MS = 2_000;
/** So much of `count` may be surplus before the jobs are listed: then at most six are read for each that has ended. */
const SLACK = 0.2;
/** Of one listing. */
const SURPLUS_MAX = 10_000;

/**
 * The retention for a job whose worker keeps none; undefined: trimming will do. A `jobId` must be free at the job's end,
 * or the next job with it would be dropped. But a failed child that holds its parent is left to the trimming, which
 * releases that parent.
 */
export function retentionBy(
  worker: WorkerOptions,
  job: Parameters<typeof holdsParent>[0],
): { completed?: 0; failed?: 0 } | undefined {
  if (!job.opts.jobId) return undefined;
  const keepsNone = (option: "removeOnComplete" | "removeOnFail") =>
    job.opts[option] == null && keepOf(worker[option]).count === 0;
  const completed = keepsNone("removeOnComplete");
  const failed = keepsNone("removeOnFail") && !holdsParent(job);
  if (!completed && !failed) return undefined;
  return { ...(completed && { completed: 0 }), ...(failed && { failed: 0 }) };
}

export class Trimmer {
  /** When the latest jobs began, in the order of their ends. */
  readonly #startsMs: number[] = [];
  readonly #dropped: { readonly id: string; readonly atMs: number }[] = [];
  /** Those of the dropped jobs that parents wait for. */
  readonly #children = new Set<string>();
  #keep: KeepJobs | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #trimming: Promise<void> = Promise.resolve();

  constructor(
    private readonly link: Link,
    private readonly state: FinishedStatus,
    private readonly onError: (error: unknown) => void,
  ) {}

  /** A job that began at `startMs` has ended in this state. */
  ended(startMs: number, keep: KeepJobs): void {
    if (keep.count) this.#startsMs.push(startMs);
    this.#keep = keep;
    this.#flushSoon();
  }

  /** The same for a count of 0, which means only the job itself. It stays for a moment, so that its result can be read. */
  drop(id: string, { isAwaited }: { readonly isAwaited: boolean }): void {
    if (isAwaited) this.#children.add(id);
    this.#dropped.push({ id, atMs: Date.now() });
    this.#flushSoon();
  }

  /** Trims now, if a job has ended since the last time. Never rejects. */
  flush(graceMs: number = 0): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const untilMs = Date.now() - graceMs;
    const due = this.#dropped.splice(
      0,
      this.#dropped.findLastIndex(({ atMs }) => atMs <= untilMs) + 1,
    );
    if (this.#dropped.length > 0) this.#flushSoon();
    return this.#trimming = this.#trimming.then(() => this.#purge(due.map(({ id }) => id)))
      .then(() => this.#trim()).catch(this.onError);
  }

  #flushSoon(): void {
    this.#timer ??= setTimeout(() => void this.flush(TRIM_AFTER_MS), TRIM_AFTER_MS);
  }

  async #purge(ids: string[]): Promise<void> {
    const { link: { client, queue }, state } = this;
    while (ids.length > 0) {
      const batch = ids.splice(0, BATCH_JOBS);
      const children = await mapSome(
        batch.filter((id) => this.#children.delete(id)),
        (id) => unless(403, this.link.read(id)),
      );
      await this.link.releaseParents(children.flatMap((job) => job?.state === state ? job : []));
      await applySilently(client, "purge", { queue, state, ids: batch });
    }
  }

  async #releaseParentsUpTo(finishedTo: string): Promise<void> {
    for await (const jobs of this.link.pages({ state: "failed", finishedTo }, BATCH_JOBS)) {
      await this.link.releaseParents(jobs);
    }
  }

  async #trim(): Promise<void> {
    if (this.#keep === undefined) return;
    const { count, age } = this.#keep;
    this.#keep = undefined;
    const starts = this.#startsMs;
    if (count) starts.splice(0, starts.length - count);
    const byCountMs = starts.length === count ? starts[0]! : 0;
    const untilMs = Math.max(byCountMs, age === undefined ? 0 : Date.now() - age * 1_000);
    const { link, link: { client, queue }, state } = this;
    if (untilMs > 0) {
      const finishedTo = new Date(untilMs + 1).toISOString();
      if (state === "failed") await unless(403, this.#releaseParentsUpTo(finishedTo));
      await applySilently(client, "purge", { queue, state, finishedTo });
    }
    if (!count) return;
    // A worker's key may lack the scope `read`.
    const kept = (await unless(403, client.counts({ queue })))?.states[state] ?? 0;
    if (kept <= count * (1 + SLACK)) return;
    const jobs = await choose(link, {
      filter: { state },
      isMeant: isKept,
      most: count + SURPLUS_MAX,
    });
    await removeFinished(link, jobs.sort((a, b) => a.changedMs - b.changedMs).slice(0, -count));
  }
}
