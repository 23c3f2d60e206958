/**
 * Fetcher: `getNextJob`, on a worker that has a free slot only for each call that waits.
 *
 * Intuition: a fetched job has a processor too, which hands it out and then waits until the program moves it.
 * @module
 */
import type { Worker as OrreryWorker } from "../worker.ts";
import { missingLockError } from "./coded_errors.ts";
import type { Job } from "./job.ts";
import type { Link } from "./link.ts";
import type { WorkerOptions } from "./options.ts";
import type { Run } from "./run.ts";
import { slotsOf } from "./worker_options.ts";

const DRAIN_DELAY_S = 5;
/** How long a call that doesn't block waits for a job that is there, but may be delayed or held back. */
const DUE_WITHIN_MS = 1_000;
const LOOK_EVERY_MS = 50;
/** How long after the end of an attempt its worker has heard of it. */
const HEARD_WITHIN_MS = 5_000;

interface Taker {
  readonly token: string;
  readonly take: (job: Job | undefined) => void;
}

export class Fetcher {
  /** As in BullMQ, locks end only after `startStalledCheckTimer`. */
  endsLocks: boolean = false;
  readonly #takers = new Set<Taker>();
  /** Each puts a fetched job back. */
  readonly #held = new Set<() => void>();
  #isDrained = false;

  constructor(
    private readonly worker: OrreryWorker,
    private readonly owner: {
      readonly link: Link;
      readonly opts: WorkerOptions;
      readonly closing: unknown;
    },
  ) {}

  /** As in BullMQ, a call blocks only if the one before has found nothing. */
  async next(token: string, block: boolean): Promise<Job | undefined> {
    const { link: { client, queue }, opts } = this.owner;
    const has = async (state: "pending" | "retrying" | "scheduled") =>
      (await client.jobs({ queue, state, limit: 1 })).jobs.length > 0;
    if (this.owner.link.database.isInDoubt) await this.owner.link.checkDatabase();
    this.#resize();
    await this.worker.start();
    const waitMs = block && this.#isDrained
      ? (opts.drainDelay || DRAIN_DELAY_S) * 1_000
      : await has("pending") || await has("retrying") || await has("scheduled")
      ? DUE_WITHIN_MS
      : 0;
    const job = waitMs > 0 && !this.owner.closing ? await this.#take(token, waitMs) : undefined;
    this.#isDrained = job === undefined;
    return job;
  }

  /** Resolves when the job was moved. */
  process(job: Job, run: Run): Promise<void> {
    return new Promise((resolve) => {
      let timer: ReturnType<typeof setTimeout> | undefined;
      const release = () => {
        clearTimeout(timer);
        run.isOver = true;
        this.#held.delete(putBack);
        this.#resize();
        resolve();
      };
      const putBack = () => {
        if (!run.isOver) run.movedToMs = Date.now();
        release();
      };
      const extend = (ms: number) => {
        clearTimeout(timer);
        timer = setTimeout(() => this.endsLocks && putBack(), Math.min(ms, 2 ** 31 - 1));
      };
      const [taker] = this.#takers;
      if (taker === undefined) return putBack();
      job.token = taker.token;
      run.lock = { extend, release: () => (release(), this.#untilStored(job, run)) };
      run.ctx.signal.addEventListener("abort", putBack);
      extend(this.owner.opts.lockDuration!);
      this.#held.add(putBack);
      taker.take(job);
    });
  }

  /** Ends the calls that wait, and puts the fetched jobs back. */
  close(): void {
    for (const { take } of this.#takers) take(undefined);
    for (const putBack of this.#held) putBack();
  }

  #take(token: string, waitMs: number): Promise<Job | undefined> {
    return new Promise((resolve) => {
      const take = (job?: Job) => {
        clearTimeout(timer);
        this.#takers.delete(taker);
        this.#resize();
        resolve(job);
      };
      const taker = { token, take };
      const timer = setTimeout(take, waitMs);
      this.#takers.add(taker);
      this.#resize();
    });
  }

  #resize(): void {
    if (this.#takers.size === 0) return this.worker.pause();
    this.worker.setConcurrency(slotsOf(this.#held.size + this.#takers.size));
    this.worker.resume();
  }

  /** A worker hears nothing of a postponement, or of an end that came too late, so this also reads the job. */
  async #untilStored(job: Job, run: Run): Promise<void> {
    const heard = new Promise<void>((resolve) => run.onStored = resolve);
    const isHeardIn = (ms: number) =>
      new Promise<boolean>((resolve) => {
        const timer = setTimeout(resolve, ms, false);
        void heard.then(() => (clearTimeout(timer), resolve(true)));
      });
    while (!await isHeardIn(LOOK_EVERY_MS)) {
      const stored = await this.owner.link.read(run.ctx.jobId);
      if (stored?.state === "running") continue;
      if (run.movedToMs !== undefined || await isHeardIn(HEARD_WITHIN_MS)) return;
      throw missingLockError(job.id);
    }
  }
}
