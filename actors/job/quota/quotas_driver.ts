/**
 * Quotas: runs the {@link QuotaCounter} with the store's counts, at most one per {@link COUNT_MS}.
 *
 * Invariant: quota.QD1. There are no counts while no jobs with quotas are submitted. So each node may exceed a quota by
 * the jobs of one second.
 * @module
 */
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import type { Clock } from "../../../runtime/clock.ts";
import {
  type FanOutQuotas,
  type QuotaAccount,
  QuotaCounter,
  type QuotaExceeded,
  type RequestedJob,
  type SizedJob,
  type StorageQuota,
} from "./quota_counter.ts";

/** How long a count is used, ms. */
const COUNT_MS = 1_000;

export interface QuotasOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly storage: readonly StorageQuota[];
  /** How many jobs are in each tally. Rejects with a `Fault`. */
  readonly tallies: () => Promise<ReadonlyMap<string, number>>;
}

export class Quotas implements QuotaAccount, FanOutQuotas {
  readonly #options: QuotasOptions;
  readonly #counter: QuotaCounter;
  #counting: Promise<void> = Promise.resolve();
  #countedMs = -Infinity;

  constructor(options: QuotasOptions) {
    this.#options = options;
    this.#counter = new QuotaCounter(options.storage);
  }

  holds(job: Omit<RequestedJob, "payload">): boolean {
    return this.#counter.holds(job);
  }

  count(): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#countedMs < COUNT_MS) return this.#counting;
    this.#countedMs = nowMs;
    this.#counter.begin();
    this.#counting = this.#options.tallies().then((tallies) => this.#counter.counted(tallies));
    // A failed count does not count.
    this.#counting.catch(() => void (this.#countedMs = -Infinity));
    return this.#counting;
  }

  take(jobs: readonly RequestedJob[]): QuotaExceeded | null {
    // A handler's submission can't wait for a count, but the next one must see the room that was freed.
    if (jobs.some((job) => this.holds(job))) void this.count().catch(reportIfBug);
    return this.#counter.take(jobs);
  }

  takeItems(queue: string, bytes: number): QuotaExceeded | null {
    return this.#counter.takeItems(queue, bytes);
  }

  takeOnlyChild(job: SizedJob): QuotaExceeded | null {
    return this.#counter.takeOnlyChild(job);
  }

  giveBack(jobs: readonly RequestedJob[]): void {
    this.#counter.giveBack(jobs);
  }

  change(before: SizedJob, after: SizedJob): QuotaExceeded | null {
    return this.#counter.change(before, after);
  }
}
