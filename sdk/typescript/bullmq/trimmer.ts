/**
 * Trimmer: deletes a queue's finished jobs by count, which the node can't, and by a worker's own `age`.
 *
 * Intuition: the last `count` jobs of this worker ended after the first of them began. So whatever had ended by then
 * is surplus, whichever worker ran it, and no job has to be read.
 * @module
 */
import type { Link } from "./link.ts";
import type { FinishedStatus, KeepJobs } from "./options.ts";

const TRIM_AFTER_MS = 2_000;

export class Trimmer {
  /** When the latest jobs began, in the order of their ends. */
  readonly #startsMs: number[] = [];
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
    this.#timer ??= setTimeout(() => void this.flush(), TRIM_AFTER_MS);
  }

  /** Trims now, if a job has ended since the last time. Never rejects. */
  flush(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    return this.#trimming = this.#trimming.then(() => this.#trim()).catch(this.onError);
  }

  async #trim(): Promise<void> {
    if (this.#keep === undefined) return;
    const { count, age } = this.#keep;
    this.#keep = undefined;
    const starts = this.#startsMs;
    if (count) starts.splice(0, starts.length - count);
    const byCountMs = count === 0 ? Date.now() : starts.length === count ? starts[0]! : 0;
    const untilMs = Math.max(byCountMs, age === undefined ? 0 : Date.now() - age * 1_000);
    if (untilMs <= 0) return;
    const { link: { client, queue }, state } = this;
    await client.matching({ queue, state, finishedTo: new Date(untilMs + 1).toISOString() })
      .apply("purge");
  }
}
