/**
 * EmptiedQueues: the queues that have run empty beside weights, so that they can go on where they were (wakeups.L11).
 *
 * A queue with a few ordered keys is empty after each start, however long its backlog. If it began anew each time, it
 * would have extra turns for ever.
 * @module
 */
import { hasWeights, type PoolNode, type QueueNode } from "./turn_order.ts";

/** Queues whose round is over are forgotten only when there are more than so many. */
const SWEPT_MIN = 1_024;

interface Emptied {
  readonly queue: QueueNode;
  /** The number of its last turn, and the pools in which that counted. */
  readonly turn: number;
  readonly pools: readonly PoolNode[];
}

export class EmptiedQueues {
  readonly #queues = new Map<string, Emptied>();
  #sweepAbove = SWEPT_MIN;

  note(emptied: Emptied): void {
    this.#queues.set(emptied.queue.name, emptied);
    if (this.#queues.size <= this.#sweepAbove) return;
    for (const [name, one] of this.#queues) if (!goesOn(one)) this.#queues.delete(name);
    this.#sweepAbove = Math.max(SWEPT_MIN, 2 * this.#queues.size);
  }

  /** For a queue that has actors again. Undefined: every long queue has had a turn meanwhile, or no weight waits. */
  take(name: string): QueueNode | undefined {
    const emptied = this.#queues.size === 0 ? undefined : this.#queues.get(name);
    if (emptied === undefined) return undefined;
    this.#queues.delete(name);
    return goesOn(emptied) ? emptied.queue : undefined;
  }
}

function goesOn({ turn, pools }: Emptied): boolean {
  const isSameRound = pools.some(({ long }) => (long.first?.turn ?? turn) < turn);
  return isSameRound && pools.some(hasWeights);
}
