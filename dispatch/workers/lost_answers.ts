/**
 * LostAnswers: tells which node's large answers don't reach the workers, as on a link with a wrong MTU.
 *
 * Intuition: a worker also loses answers while it is blocked, or if its own link is bad. So a loss counts against a node
 * only once the same worker has got a large answer through another one.
 *
 * Invariants: worker.LA1. A worker that loses answers of several nodes has no say for a while.
 * worker.LA2. One large answer that arrives clears its node. worker.LA3. At most `WORKERS_MAX` workers are remembered.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";

/** How long a worker's latest loss is remembered, ms. */
const KEPT_MS = 120_000;
const WORKERS_MAX = 1_000;

/** What has become of the answer to a poll. */
export interface AnswerFate {
  readonly workerId: string;
  /** The poll's number. */
  readonly poll: number;
  /** The node that the worker had called. */
  readonly via: InstanceId;
  /** Only large answers are told to have arrived. */
  readonly hasArrived: boolean;
}

interface Losses {
  /** Undefined: the fault is the worker's (worker.LA1). */
  readonly via: InstanceId | undefined;
  readonly count: number;
  readonly poll: number;
  readonly atMs: number;
  isConfirmed: boolean;
}

/** One per node; all hear the same news. Times are monotonic, ms. */
export class LostAnswers {
  /** By worker, the oldest first. */
  readonly #losses = new Map<string, Losses>();

  /** Tells whether this changes anything, so that the other nodes need to hear it. Nearly all arrivals don't. */
  isNews({ workerId, via, hasArrived }: AnswerFate): boolean {
    if (!hasArrived) return true;
    if (this.#losses.size === 0) return false;
    const own = this.#losses.get(workerId);
    return own?.via !== undefined && !own.isConfirmed ||
      [...this.#losses.values()].some((losses) => losses.via === via);
  }

  note({ workerId, poll, via, hasArrived }: AnswerFate, nowMs: number): void {
    for (const [id, losses] of this.#losses) {
      const isOver = nowMs - losses.atMs > KEPT_MS || this.#losses.size >= WORKERS_MAX; // (worker.LA3)
      if (isOver || hasArrived && losses.via === via) this.#losses.delete(id); // (worker.LA2)
    }
    const before = this.#losses.get(workerId);
    if (hasArrived) return void (before && (before.isConfirmed = true));
    // An answer may have several attempts.
    if (before?.poll === poll) return;
    this.#losses.delete(workerId);
    this.#losses.set(workerId, {
      via: before === undefined || before.via === via ? via : undefined,
      count: (before?.count ?? 0) + 1,
      poll,
      atMs: nowMs,
      isConfirmed: before?.isConfirmed ?? false,
    });
  }

  /** How many answers of that node were lost on the way to workers that get large ones from others. */
  countOf(node: InstanceId): number {
    return [...this.#losses.values()].filter(({ via, isConfirmed }) => via === node && isConfirmed)
      .reduce((sum, { count }) => sum + count, 0);
  }
}
