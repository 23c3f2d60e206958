/**
 * TurnOrder: the tree in which the matcher keeps due actors: pool → queue → key → lane.
 *
 * Each level has those of its children in a heap that have something to take and are not blocked: queues and keys by
 * their last turn, lanes by their first actors. After a change, `settle` puts a node and its ancestors in their places.
 * @module
 */
import { IndexedHeap } from "../memory/indexed_heap.ts";
import { goesBefore, type OrderedEntry } from "./ready_lane.ts";

/** Due actors of a queue that counts as short. */
export const SHORT_QUEUE_MAX = 32;

export function hasWaitedLonger(one: { turn: number }, other: { turn: number }): boolean {
  return one.turn < other.turn;
}

export function hasBetterFront(one: LaneNode, other: LaneNode): boolean {
  return goesBefore(one.front, other.front);
}

export function hasWeights(pool: PoolNode): boolean {
  return pool.weighted > 0;
}

export class PoolNode {
  readonly queues = new Map<string, QueueNode>();
  readonly short = new IndexedHeap<QueueNode>(hasWaitedLonger);
  readonly long = new IndexedHeap<QueueNode>(hasWaitedLonger);
  /** Its actors that are not blocked. */
  size = 0;
  /** Its last turn was a long queue's. */
  owesExtraTurn = false;
  /** Its queues that had a weight other than 1 at their last turn. */
  weighted = 0;

  constructor(readonly name: string) {}
}

export class QueueNode {
  readonly keys = new Map<string, KeyNode>();
  readonly ready = new IndexedHeap<KeyNode>(hasWaitedLonger);
  place = 0;
  /** The actors of its keys that are not blocked. */
  size = 0;
  isBlocked = false;
  /** Actors that it has had in its present turn. */
  taken = 0;
  /** The turns that it still has in a row; 0: its next turn begins a row (wakeups.L10). */
  turnsLeft = 0;
  /** Its last row ended among queues with weights (wakeups.L11). */
  goesByWeight = false;
  /** Actors that it has had beside weights since it was last empty for a round. */
  served = 0;
  /** How often it has given a turn back. */
  returned = 0;
  /** Actors that it gets without a turn for those that came back, and how many it has got in this row (wakeups.L11). */
  owed = 0;
  repaid = 0;
  #isWeighted = false;
  /** Its part of the pool's size. */
  #counted = 0;

  /** `turn`: the number of its last turn, or of its arrival. */
  constructor(readonly name: string, readonly pool: PoolNode, public turn: number) {}

  get isReady(): boolean {
    return !this.isBlocked && this.size > 0;
  }

  get isShort(): boolean {
    return this.size <= SHORT_QUEUE_MAX && !(this.goesByWeight && this.served > SHORT_QUEUE_MAX);
  }

  noteWeight(weight: number): void {
    const isWeighted = weight !== 1;
    this.pool.weighted += Number(isWeighted) - Number(this.#isWeighted);
    this.#isWeighted = isWeighted;
  }

  settle(): void {
    const { pool, isReady, isShort } = this;
    const size = isReady ? this.size : 0;
    pool.size += size - this.#counted;
    this.#counted = size;
    if (!isReady || isShort) pool.long.delete(this);
    if (!isReady || !isShort) pool.short.delete(this);
    if (isReady) (isShort ? pool.short : pool.long).put(this);
  }
}

/** Its name is that of its lanes' base lane. The actors of a queue that have no key count as one key. */
export class KeyNode {
  readonly lanes = new IndexedHeap<LaneNode>(hasBetterFront);
  place = 0;
  size = 0;
  isBlocked = false;
  /** Its part of the queue's size. */
  #counted = 0;

  constructor(readonly name: string, readonly queue: QueueNode, public turn: number) {}

  settle(): void {
    const { queue } = this;
    const size = this.isBlocked ? 0 : this.size;
    queue.size += size - this.#counted;
    this.#counted = size;
    if (size > 0) queue.ready.put(this);
    else queue.ready.delete(this);
    queue.settle();
  }
}

export class LaneNode {
  place = 0;
  size = 0;
  /** `front` is only a bound: the store may have an actor that is as good, and the lane is being read. */
  isUnread = false;

  constructor(readonly name: string, readonly key: KeyNode, public front: OrderedEntry) {}

  settle(size: number): void {
    const { key } = this;
    key.size += size - this.size;
    this.size = size;
    key.lanes.put(this);
    key.settle();
  }

  leave(): void {
    const { key } = this;
    key.size -= this.size;
    key.lanes.delete(this);
    key.settle();
  }
}
