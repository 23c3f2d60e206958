/**
 * Waits: each time that a job has waited in a queue, as the writes to the store show it. Nothing is taken from the
 * job's own idea of its place: a pending job is due since the write that made it so.
 * @module
 */
import type { Indexing } from "../../runtime/snapshot.ts";

export interface Wait {
  readonly job: string;
  readonly queue: string;
  /** Its queue with its key. */
  readonly lane: string;
  readonly priority: number;
  /** It follows a failed attempt. */
  readonly isRetry: boolean;
  /** Its job has been suspended before. */
  readonly hasWaited: boolean;
  /** For how long it has waited for a time or a signal before. */
  readonly pausedMs: number;
  readonly dueMs: number;
  /** Later than `dueMs` if its ordered key has held it. */
  readyMs: number;
  /** Infinity: not yet. */
  startMs: number;
  endMs: number;
}

interface Job {
  state: string;
  sinceMs: number;
  wait: Wait | undefined;
  /** Its handler has begun to wait for something other than children. */
  pauses?: boolean;
  hasWaited?: boolean;
  /** Its last attempt has failed. */
  hasFailed?: boolean;
}

export class Waits {
  readonly #waits = new Set<Wait>();
  readonly #jobs = new Map<string, Job>();

  get all(): readonly Wait[] {
    return [...this.#waits];
  }

  /** The jobs that have not ended. */
  get open(): readonly string[] {
    return [...this.#jobs].filter(([, { state }]) => !ENDS.includes(state)).map(([id]) => id);
  }

  /** The job's handler is about to pause. */
  pauses(id: string): void {
    this.#jobs.get(id)!.pauses = true;
  }

  written(id: string, index: Indexing, nowMs: number): void {
    const state = valueOf(index, "state=");
    const job: Job = this.#jobs.getOrInsertComputed(
      id,
      () => ({ state: "new", sinceMs: nowMs, wait: undefined }),
    );
    if (job.state === "running" && state !== "running") {
      job.wait!.endMs = job.sinceMs = nowMs;
      job.hasFailed = state === "retrying";
      job.hasWaited ||= !job.hasFailed;
      job.wait = undefined;
    }
    const isTimed = state === "scheduled" || state === "retrying";
    const dueMs = isTimed ? index.wakeAtMs ?? Infinity : nowMs;
    // A signal or a child has come before its time. The same commit may start the job.
    if (job.wait && job.wait.dueMs > dueMs || ENDS.includes(state)) {
      this.#waits.delete(job.wait!);
      job.wait = undefined;
    }
    if (!ENDS.includes(state)) {
      const wait = job.wait ??= {
        job: id,
        queue: valueOf(index, "queue="),
        lane: index.lane,
        priority: index.rank,
        isRetry: job.hasFailed === true,
        hasWaited: job.hasWaited === true,
        pausedMs: job.pauses ? dueMs - job.sinceMs : 0,
        dueMs,
        readyMs: Infinity,
        startMs: Infinity,
        endMs: Infinity,
      };
      this.#waits.add(wait);
      if (state === "running") wait.startMs = Math.min(wait.startMs, nowMs);
      if (index.wakeAtMs !== null || state === "running") {
        wait.readyMs = Math.min(wait.readyMs, dueMs);
      }
    }
    if (job.state !== "running" && state === "running") job.pauses = false;
    job.state = state;
  }
}

const ENDS = ["completed", "failed", "cancelled"];

function valueOf({ labels }: Indexing, prefix: string): string {
  return labels.find((one) => one.startsWith(prefix))!.slice(prefix.length);
}
