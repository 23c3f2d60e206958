/**
 * ProgressChecker: judges a cluster while a partial fault lasts, by what handlers and clients see.
 *
 * Invariants: sim.PF1. Nothing that is awaited takes longer than `PATIENCE_MS`: a ready node, the start of a job, the
 * next start in a limited queue, a schedule's next run, a cancellation. sim.PF2. No job starts early or over its limit.
 * sim.PF3. A job of a healthy worker starts once. sim.PF4. A stray node owns no shard and runs no job. sim.PF5. A node
 * stops being ready at most once for one fault. sim.PF6. A link that half works costs one node, at its end.
 * @module
 */
import type { Failure } from "../run.ts";
import type { VirtualTime } from "../world/virtual_time.ts";

const PATIENCE_MS = 10_000;

/** The limits of the queues whose names begin with these words. */
export const NARROW = { concurrency: 2, rate: null } as const;
export const PACED = { concurrency: null, rate: { limit: 10, perMs: 5_000 } } as const;
/** Its jobs take up to 6 s, so the wait for the next start counts from the last end. */
export const STUBBORN_QUEUE = "narrow-stubborn";
/** A start can be used for a second after it was granted, and then has to be stored and to reach its worker, ms. */
const RATE_SLACK_MS = 2_000;

export interface CheckedJob {
  readonly id: string;
  readonly queue: string;
  readonly dueMs: number;
  readonly isForWorkers: boolean;
}

export class ProgressChecker {
  failure: Failure | null = null;
  /** Since when each thing is awaited, ms. */
  readonly #awaited = new Map<string, number>();
  readonly #jobs = new Map<string, CheckedJob>();
  readonly #unstarted = new Set<CheckedJob>();
  /** The attempts that run, with their queues. */
  readonly #running = new Map<string, string>();
  readonly #startsMs = new Map<string, number[]>();
  #excusedUntilMs = 0;

  constructor(private readonly time: Pick<VirtualTime, "nowMs">) {}

  fail(checker: string, message: string): void {
    this.failure ??= { checker, job: null, message: `at ${this.time.nowMs} ms: ${message}` };
  }

  /** `what` is awaited from now on. */
  expect(what: string): void {
    this.#awaited.set(what, this.time.nowMs);
  }

  happened(what: string): void {
    this.#awaited.delete(what);
  }

  /** The next `ms` don't count as waiting. */
  excuse(ms: number): void {
    this.#excusedUntilMs = this.time.nowMs + ms;
  }

  submitted(job: CheckedJob): void {
    this.#jobs.set(job.id, job);
    if (job.dueMs > this.time.nowMs) return;
    this.#unstarted.add(job);
    if (!this.#awaited.has(startOf(job))) this.expect(startOf(job));
  }

  began(id: string, attempt: string): void {
    const job = this.#jobs.get(id)!;
    const { queue } = job;
    const { nowMs } = this.time;
    if (nowMs < job.dueMs) this.fail("not-early", `${id} began ${job.dueMs - nowMs} ms early`);
    if (!this.#unstarted.delete(job) && job.isForWorkers) this.fail("once", `${id} began again`);
    const what = startOf(job);
    if (this.#unstarted.values().some((other) => startOf(other) === what)) this.expect(what);
    else this.happened(what);
    this.#running.set(attempt, queue);
    const sinceMs = nowMs - PACED.rate.perMs + RATE_SLACK_MS;
    const recent = [...this.#startsMs.get(queue)?.filter((atMs) => atMs > sinceMs) ?? [], nowMs];
    this.#startsMs.set(queue, recent);
    const running = [...this.#running.values()].filter((one) => one === queue);
    if (
      queue.startsWith("narrow") && running.length > NARROW.concurrency ||
      queue.startsWith("paced") && recent.length > PACED.rate.limit
    ) this.fail("limits", `${id} began over the limit of ${queue}`);
  }

  /** Ends the attempts whose names begin like this. */
  ended(prefix: string): void {
    for (const [attempt, queue] of this.#running) {
      if (!attempt.startsWith(prefix)) continue;
      this.#running.delete(attempt);
      const what = startOf({ id: attempt, queue });
      if (queue === STUBBORN_QUEUE && this.#awaited.has(what)) this.expect(what);
    }
  }

  /** (sim.PF1) */
  look(): void {
    for (const [what, sinceMs] of this.#awaited) {
      if (this.time.nowMs - Math.max(sinceMs, this.#excusedUntilMs) <= PATIENCE_MS) continue;
      this.fail("progress", `waited for ${what} since ${sinceMs} ms`);
    }
  }
}

function startOf({ id, queue }: Pick<CheckedJob, "id" | "queue">): string {
  return queue === "default" ? `the start of ${id}` : `a start in ${queue}`;
}
