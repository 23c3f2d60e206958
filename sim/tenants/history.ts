/**
 * History: what happened in a run of tenants. Handlers tell when they work, and the store shows when jobs are due, when
 * they start, and whose sessions last. It knows nothing of permits.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { RunningAttempt } from "../../actors/job/state.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { idsOf } from "../repeats/checker.ts";
import type { VirtualTime } from "../world/virtual_time.ts";
import { RUN_BEGAN_MS } from "../world/wall_clock.ts";

export interface Span {
  readonly fromMs: number;
  toMs: number;
}

export interface JobHistory {
  readonly id: string;
  readonly queue: string;
  readonly tenant: string | null;
  readonly isRemote: boolean;
  state: string;
  running: RunningAttempt | null;
  /** It has lost an attempt, which may have run on without a permit. */
  hasLoss: boolean;
  /** When its attempts were started, ms. */
  readonly starts: number[];
  /** While it was due, and not behind another job of an ordered key. */
  readonly waits: Span[];
}

/** A handler was at work. */
export interface Work extends Span {
  readonly job: JobHistory;
  /** The same object for all work of one node or worker. */
  readonly process: object;
  /** The node that runs it; undefined: a worker does. */
  readonly boot: string | undefined;
}

export class History {
  /** The store for the nodes. */
  readonly store: Store;
  commits = 0;
  readonly jobs = new Map<string, JobHistory>();
  readonly works: Work[] = [];
  /** The unbroken sessions of each instance. */
  readonly #sessions = new Map<string, Span[]>();

  constructor(inner: Store, private readonly time: Pick<VirtualTime, "nowMs">) {
    this.store = {
      ...wrapStore(inner, (_op, work) => work()),
      apply: async (batch) => {
        const outcomes = await inner.apply(batch);
        this.commits += batch.length;
        for (const stored of await inner.load(batch.flatMap(idsOf))) {
          if (stored?.kind === JOB_KIND) this.#read(stored);
        }
        return outcomes;
      },
      renew: async (claimant, options) => {
        const renewal = await inner.renew(claimant, options);
        if (renewal.kind === "live") this.#renewed(claimant.boot, options.ttlMs);
        return renewal;
      },
    };
  }

  get unfinished(): JobHistory | undefined {
    return this.jobs.values().find(({ state }) => state !== "completed" && state !== "failed");
  }

  /** See `HandlerOptions.onWork`. */
  work(jobId: string, process: object): () => void {
    const { nowMs } = this.time;
    const job = this.jobs.get(jobId)!;
    const boot = job.isRemote ? undefined : job.running?.boot;
    const work = { job, process, boot, fromMs: nowMs, toMs: nowMs };
    this.works.push(work);
    return () => work.toMs = this.time.nowMs;
  }

  /** Until when some work must have had its permits: a node loses them with its session, but a worker doesn't. */
  permittedToMs({ job, boot, fromMs, toMs }: Work): number {
    if (job.hasLoss) return fromMs;
    if (boot === undefined) return toMs;
    const startMs = job.starts.findLast((atMs) => atMs <= fromMs)!;
    const session = this.#sessions.get(boot)?.findLast((one) => one.fromMs <= startMs);
    return Math.min(toMs, session?.toMs ?? fromMs);
  }

  #renewed(boot: string, ttlMs: number): void {
    const { nowMs } = this.time;
    const sessions = this.#sessions.getOrInsertComputed(boot, () => []);
    if ((sessions.at(-1)?.toMs ?? 0) <= nowMs) sessions.push({ fromMs: nowMs, toMs: nowMs });
    sessions.at(-1)!.toMs = nowMs + ttlMs;
  }

  #read(stored: Snapshot): void {
    const { nowMs } = this.time;
    const { spec, state, running, attempts, returns = 0 } = decodeJob(stored);
    const job = this.jobs.getOrInsertComputed(stored.id, (id) => ({
      id,
      queue: spec.queue,
      tenant: spec.concurrencyKey,
      isRemote: spec.name === "remote",
      state,
      running: null,
      hasLoss: false,
      starts: [],
      waits: [],
    }));
    if (running !== null && running.token !== job.running?.token) {
      job.starts.push(running.startedAtMs - RUN_BEGAN_MS);
    }
    job.hasLoss ||= returns > 0 || attempts.some(({ outcome }) => outcome === "lost");
    Object.assign(job, { state, running });
    const { wakeAtMs } = stored.index;
    const dueMs = running !== null || wakeAtMs === null ? Infinity : wakeAtMs - RUN_BEGAN_MS;
    const last = job.waits.at(-1);
    if (last?.toMs === Infinity) {
      if (last.fromMs <= nowMs && dueMs <= nowMs) return;
      last.toMs = nowMs;
    }
    if (dueMs < Infinity) job.waits.push({ fromMs: Math.max(nowMs, dueMs), toMs: Infinity });
  }
}
