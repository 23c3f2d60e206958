/**
 * Announcer: remembers which nodes have been told that a pool of this node has jobs for workers.
 *
 * Invariant: worker.AN1. A node is told when a pool gets jobs, after each of its takes that leaves some, and from time to
 * time, because announcements can be lost.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import { YIELD_MS } from "./limits.ts";
import type { WorkerPool } from "./worker_pools.ts";

/** An announcement is repeated at the first match after this long, ms: there is one every second. */
const REPEAT_AFTER_MS = 500;
/** Workers that have not followed an announcement count as busy for this long, ms. */
const BUSY_MS = 1_000;

/** One per node. Times are of the monotonic clock. */
export class Announcer {
  readonly #toldAtMs = new Map<WorkerPool, Map<InstanceId, number>>();
  /** The first announcement of each pool that no take has followed. */
  readonly #calledAtMs = new Map<WorkerPool, number>();

  /** Only these pools have jobs now. The workers of another are not busy if they had no time to answer. */
  keepOnly(pools: readonly WorkerPool[], nowMs: number): void {
    if (this.#toldAtMs.size === 0) return;
    const kept = new Set(pools);
    for (const pool of this.#toldAtMs.keys()) {
      if (kept.has(pool)) continue;
      this.#toldAtMs.delete(pool);
      if (this.mayAnswer(pool, nowMs)) this.#calledAtMs.delete(pool);
    }
  }

  isDue(pool: WorkerPool, { node, nowMs }: { node: InstanceId; nowMs: number }): boolean {
    return nowMs - (this.#toldAtMs.get(pool)?.get(node) ?? -Infinity) >= REPEAT_AFTER_MS;
  }

  told(pool: WorkerPool, { node, nowMs }: { node: InstanceId; nowMs: number }): void {
    this.#toldAtMs.set(pool, (this.#toldAtMs.get(pool) ?? new Map()).set(node, nowMs));
    if (!this.isCalled(pool, nowMs)) this.#calledAtMs.set(pool, nowMs);
  }

  /** A take from that node has followed the pool's announcement. */
  followed(pool: WorkerPool, node: InstanceId): void {
    this.#toldAtMs.get(pool)?.delete(node);
  }

  /** A worker of the pools for which `isOwn` is true has shown that it has a free slot. */
  answered(isOwn: (pool: WorkerPool) => boolean, nowMs: number): void {
    for (const [pool, atMs] of this.#calledAtMs) {
      if (isOwn(pool) || nowMs - atMs >= BUSY_MS) this.#calledAtMs.delete(pool);
    }
  }

  /** Tells whether the pool's workers were called lately, and none has answered. */
  isCalled(pool: WorkerPool, nowMs: number): boolean {
    return nowMs - (this.#calledAtMs.get(pool) ?? -Infinity) < BUSY_MS;
  }

  /** Tells whether an answer to that call may be on its way. */
  mayAnswer(pool: WorkerPool, nowMs: number): boolean {
    return nowMs - (this.#calledAtMs.get(pool) ?? -Infinity) < YIELD_MS;
  }
}
