/**
 * Matcher: decides which due actor goes next, for whoever has a free slot.
 *
 * Intuition: lanes that the same runners can take form a pool, and a runner asks with its pools, which are few. The
 * answer is found in three steps: the queue whose last turn is longest ago; in it, the key of which the same is true; and
 * of that key's lanes, one for each handler, the one whose first actor has the highest rank and has been due longest.
 *
 * Invariants:
 *   wakeups.L1. Between two actors of one key, each other key of its queue that has one and is not blocked gives one; the
 *     same holds between two turns of one long queue. A turn counts in all pools of whoever asked, and in no others: a
 *     key that keeps fast runners busy doesn't lose its turns at slow ones.
 *   wakeups.L2. A queue or key that a limit has refused is blocked: it costs nothing, and keeps its place, until it is
 *     unblocked.
 *   wakeups.L5. After each turn of a long queue, the next short one has a turn: a few jobs don't wait for a round of all
 *     backlogs, which keep at least half of their turns.
 *   wakeups.L6. A key's turn goes to the best actor of all its lanes. If that may be in the store, the key waits for the
 *     read.
 *   wakeups.L7. A turn is one actor, or as many as are wanted if no other lane waits. Where many queues take turns, and
 *     fast, a queue's turn is up to `TURN_MAX`, so that a round still takes a second at most: every queue in a commit
 *     costs the store more than a job does.
 *   wakeups.L8. Room under a contested limit goes to the actor that is next among the asker's pools and their rivals
 *     together.
 * Cost: O(the asker's pools + log of queues, keys and lanes) for each actor; O(queues) under a contested limit of several.
 * Not here: the actors themselves, and their reads (ready_queues.ts).
 * @module
 */
import { baseLane, laneWithoutKey } from "../snapshot.ts";
import type { OrderedEntry } from "./ready_lane.ts";
import {
  hasBetterFront,
  hasWaitedLonger,
  KeyNode,
  LaneNode,
  PoolNode,
  QueueNode,
  SHORT_QUEUE_MAX,
} from "./turn_order.ts";
import type { Contest, Demand, NoRoom } from "./wake_admission.ts";

/** Actors of one turn, and the queues from which on it may be more than one (wakeups.L7). */
const TURN_MAX = 8;
const MANY_QUEUES_MIN = 16;
/** Lanes that one demand may pass over. */
const PASSES_MAX = 16;
/** Of so many unused turns, a queue loses one: the others don't wait while it tries thousands of keys. */
const RETURNS_MAX = 8;

/** What the matcher knows of a lane. */
export interface LaneState {
  readonly front: OrderedEntry;
  /** At least 1. */
  readonly size: number;
  /** `front` is only a bound: the lane is being read. */
  readonly isUnread: boolean;
}

export interface MatchRequest extends Omit<Demand, "reserve"> {
  /** Takes up to `most` actors of the lane, tells the matcher what is left, and returns how many it took. */
  readonly take: (lane: string, turn: { most: number; pool: string }) => number | NoRoom;
  /** Actors that were lately taken in a second (wakeups.L7). */
  readonly perSecond: number;
}

/** One per node. */
export class Matcher {
  readonly #pools = new Map<string, PoolNode>();
  /** By name: a node for each pool in which the queue has lanes. */
  readonly #queues = new Map<string, QueueNode[]>();
  readonly #lanes = new Map<string, LaneNode>();
  /** Those that limits have blocked, the longest blocked first. */
  readonly #blockedKeys = new Set<KeyNode>();
  readonly #blockedQueues = new Set<QueueNode>();
  readonly #yielded: (KeyNode | QueueNode)[] = [];
  #turns = 0;

  constructor(private readonly poolOf: (lane: string) => string) {}

  /** The pools that have actors which are not blocked. */
  pools(): string[] {
    const names: string[] = [];
    for (const { name, size } of this.#pools.values()) if (size > 0) names.push(name);
    return names;
  }

  sizeOf(pool: string): number {
    return this.#pools.get(pool)?.size ?? 0;
  }

  /** The lanes of the key that has been blocked longest; none if no key is. */
  longestBlocked(): string[] {
    for (const { name, queue, lanes } of this.#blockedKeys) {
      if (name !== queue.name) return lanes.items.map(({ name }) => name);
    }
    return [];
  }

  /** A lane has changed; without a state, it has nothing. */
  set(name: string, state: LaneState | undefined): void {
    const known = this.#lanes.get(name);
    if (known?.isUnread && (!state?.isUnread || known.front !== state.front)) {
      this.unblock(known.key.name); // (wakeups.L6)
    }
    if (state === undefined) return void (known && this.#remove(known));
    const lane = known ?? this.#add(name, { front: state.front, pool: this.poolOf(name) });
    // Its key may wait for another lane's read, which this actor need not.
    if (lane.key.lanes.first?.isUnread && !state.isUnread) this.#unblock(lane.key);
    lane.front = state.front;
    lane.isUnread = state.isUnread;
    lane.settle(state.size);
  }

  /** `poolOf` has other answers now. Queues and keys keep their places. */
  regroup(): void {
    for (const lane of [...this.#lanes.values()]) {
      const pool = this.poolOf(lane.name);
      if (pool !== lane.key.queue.pool.name) this.#restore(this.#remove(lane), pool);
    }
  }

  /** The limits of the key of this base lane, and of its queue, may have room (wakeups.L2). */
  unblock(name: string): void {
    for (const queue of this.#queues.get(laneWithoutKey(name)) ?? []) {
      const key = queue.keys.get(name);
      if (key !== undefined) this.#unblock(key);
      this.#unblock(queue);
    }
  }

  /** Unblocks all queues, and the keys that have been blocked longest: `keysMax` of them. */
  unblockOldest(keysMax: number): void {
    for (const queue of this.#blockedQueues) this.#unblock(queue);
    let left = keysMax;
    for (const key of this.#blockedKeys) {
      if (left-- === 0) break;
      this.#unblock(key);
    }
  }

  /** Unblocks the queues and keys that yielded in a contest; false: there are none. */
  reconsider(): boolean {
    if (this.#yielded.length === 0) return false;
    for (const node of this.#yielded.splice(0)) {
      if (node instanceof KeyNode || !this.#blockedQueues.has(node)) this.#unblock(node);
    }
    return true;
  }

  /** An actor of this lane has come back without using its turn: its key and its queue are the next again. */
  returnTurn(lane: string): void {
    const key = this.#lanes.get(lane)?.key;
    if (key === undefined) return;
    key.turn = Number.MIN_SAFE_INTEGER + ++this.#turns;
    if (++key.queue.returned % RETURNS_MAX !== 0) key.queue.turn = key.turn;
    key.settle();
  }

  /** Offers the next actors to `take`, until it has `count` or there are no more. */
  match({ pools: names, count, take, contestOf, sharesLimits, perSecond }: MatchRequest): void {
    let pools = this.#poolsNamed(names);
    const passed: LaneNode[] = [];
    for (let left = count; left > 0 && passed.length < PASSES_MAX;) {
      const next = nextQueue(pools);
      if (next === undefined) break;
      const own = bestLane(pools, nextKey(pools, next));
      const contest = contestOf?.(own.name);
      const all = contest === undefined ? pools : [...pools, ...this.#poolsNamed(contest.rivals)];
      const lane = contest === undefined ? own : winnerOf(all, own, contest); // (wakeups.L8)
      const { key, key: { queue, queue: { pool } } } = lane;
      if (lane.isUnread) {
        for (const one of all) setAside(keyIn(one, key)); // (wakeups.L6)
        continue;
      }
      if (!pools.includes(pool)) {
        this.#yield(own, contest!);
        continue;
      }
      const turn = this.#leftInTurn(queue, perSecond);
      const isAlone = all.reduce((sum, { size }) => sum + size, 0) === lane.size;
      const isOnlyLaneOfQueue = all.length === 1 && queue.size === lane.size;
      const most = isAlone ? left : isOnlyLaneOfQueue ? Math.min(left, turn) : 1; // (wakeups.L7)
      const taken = take(lane.name, { most, pool: pool.name });
      if (typeof taken === "number") {
        left -= taken;
        queue.taken += taken;
        if (taken > 0) this.#endTurn(key, { pools: all, ofQueue: taken >= turn });
      } else if (taken === "no-slot") pools = pools.filter((other) => other !== pool);
      else if (taken === "pass") passed.push(this.#remove(lane));
      else if (taken === "no-key") this.#blockedKeys.add(setAside(key));
      else this.#blockQueue(queue, sharesLimits);
    }
    for (const lane of passed) this.#restore(lane, lane.key.queue.pool.name);
  }

  /** How many more actors the queue has in its present turn (wakeups.L7). */
  #leftInTurn({ size, taken }: QueueNode, perSecond: number): number {
    const queues = this.#queues.size;
    if (queues < MANY_QUEUES_MIN) return 1;
    const whole = Math.min(TURN_MAX, Math.floor(perSecond / queues));
    return Math.max(1, Math.min(whole - taken, size - SHORT_QUEUE_MAX));
  }

  /** (wakeups.L1, wakeups.L5) */
  #endTurn(
    taken: KeyNode,
    { pools, ofQueue }: { readonly pools: readonly PoolNode[]; readonly ofQueue: boolean },
  ): void {
    const turn = ++this.#turns;
    let size = 0;
    for (const pool of pools) {
      const queue = pool.queues.get(taken.queue.name);
      if (queue === undefined) continue;
      size += queue.size;
      if (ofQueue) [queue.turn, queue.taken] = [turn, 0];
      const key = queue.keys.get(taken.name);
      if (key !== undefined) key.turn = turn;
      (key ?? queue).settle();
    }
    for (const pool of pools) pool.owesExtraTurn = ofQueue && size > SHORT_QUEUE_MAX;
  }

  #yield({ key }: LaneNode, { scope, yielded }: Contest): void {
    this.#yielded.push(setAside(scope === "key" ? key : key.queue));
    yielded();
  }

  /** In other pools too: one that stayed open would get the next room without a contest. */
  #blockQueue(refused: QueueNode, sharesLimits: Demand["sharesLimits"]): void {
    for (const queue of this.#queues.get(refused.name)!) {
      if (queue === refused || sharesLimits?.(queue.pool.name)) {
        this.#blockedQueues.add(setAside(queue));
      }
    }
  }

  #unblock(node: KeyNode | QueueNode): void {
    if (!node.isBlocked) return;
    node.isBlocked = false;
    if (node instanceof KeyNode) this.#blockedKeys.delete(node);
    else this.#blockedQueues.delete(node);
    node.settle();
  }

  #poolsNamed(names: readonly string[]): PoolNode[] {
    return names.map((name) => this.#pools.get(name)).filter((pool) => pool !== undefined);
  }

  /** A new queue or key goes to the back, or takes the place that `like` had. */
  #add(
    name: string,
    { front, pool: poolName, like }: { front: OrderedEntry; pool: string; like?: KeyNode },
  ): LaneNode {
    const keyName = baseLane(name);
    const queueName = laneWithoutKey(keyName);
    let pool = this.#pools.get(poolName);
    if (pool === undefined) this.#pools.set(poolName, pool = new PoolNode(poolName));
    let queue = pool.queues.get(queueName);
    if (queue === undefined) {
      queue = new QueueNode(queueName, pool, like?.queue.turn ?? ++this.#turns);
      pool.queues.set(queueName, queue);
      this.#queues.set(queueName, [...this.#queues.get(queueName) ?? [], queue]);
    }
    let key = queue.keys.get(keyName);
    if (key === undefined) {
      queue.keys.set(keyName, key = new KeyNode(keyName, queue, like?.turn ?? ++this.#turns));
    }
    const lane = new LaneNode(name, key, front);
    this.#lanes.set(name, lane);
    return lane;
  }

  /** Puts a lane that was removed into this pool. */
  #restore({ name, front, size, key, isUnread }: LaneNode, pool: string): void {
    const lane = this.#add(name, { front, pool, like: key });
    lane.isUnread = isUnread;
    lane.settle(size);
  }

  #remove(lane: LaneNode): LaneNode {
    this.#lanes.delete(lane.name);
    lane.leave();
    if (lane.key.size === 0) this.#removeKey(lane.key);
    return lane;
  }

  #removeKey(key: KeyNode): void {
    const { queue, queue: { pool } } = key;
    this.#unblock(key);
    queue.keys.delete(key.name);
    if (queue.keys.size > 0) return;
    this.#unblock(queue);
    pool.queues.delete(queue.name);
    const others = this.#queues.get(queue.name)!.filter((other) => other !== queue);
    if (others.length > 0) this.#queues.set(queue.name, others);
    else this.#queues.delete(queue.name);
    if (pool.queues.size === 0) this.#pools.delete(pool.name);
  }
}

/** (wakeups.L1, wakeups.L5) */
function nextQueue(pools: readonly PoolNode[]): QueueNode | undefined {
  let short: QueueNode | undefined;
  let long: QueueNode | undefined;
  for (const pool of pools) {
    short = earlier(short, pool.short.first);
    long = earlier(long, pool.long.first);
  }
  if (!short?.pool.owesExtraTurn) return earlier(short, long);
  const { name } = short;
  const size = pools.reduce((sum, { queues }) => sum + (queues.get(name)?.size ?? 0), 0);
  return size <= SHORT_QUEUE_MAX ? short : earlier(short, long);
}

/** The queue must be ready in one of the pools. */
function nextKey(pools: readonly PoolNode[], { name }: QueueNode): KeyNode {
  let next: KeyNode | undefined;
  for (const pool of pools) {
    const queue = pool.queues.get(name);
    if (queue?.isReady) next = earlier(next, queue.ready.first);
  }
  return next!;
}

/** (wakeups.L6) */
function bestLane(pools: readonly PoolNode[], key: KeyNode): LaneNode {
  let best = key.lanes.first!;
  for (const pool of pools) {
    const other = pool === key.queue.pool ? undefined : keyIn(pool, key);
    if (other === undefined) continue;
    const lane = other.lanes.first!;
    const counts = lane.isUnread || !other.isBlocked && !other.queue.isBlocked;
    if (counts && hasBetterFront(lane, best)) best = lane;
  }
  return best;
}

/** The lane that is next within the scope of a limit, to which `own` belongs (wakeups.L8). */
function winnerOf(pools: readonly PoolNode[], own: LaneNode, { scope }: Contest): LaneNode {
  if (scope === "key") return bestLane(pools, own.key);
  let next = own.key.queue;
  if (scope !== "queue") {
    for (const queue of pools.flatMap(({ short, long }) => [...short.items, ...long.items])) {
      if (hasWaitedLonger(queue, next) && scope(queue.name)) next = queue;
    }
  }
  return bestLane(pools, nextKey(pools, next));
}

/** Blocks a node; the caller sees to its being unblocked. */
function setAside<Node extends KeyNode | QueueNode | undefined>(node: Node): Node {
  if (node === undefined) return node;
  node.isBlocked = true;
  node.settle();
  return node;
}

function keyIn(pool: PoolNode, { name, queue }: KeyNode): KeyNode | undefined {
  return pool.queues.get(queue.name)?.keys.get(name);
}

function earlier<Node extends { turn: number }>(one?: Node, other?: Node): Node | undefined {
  return one === undefined || other !== undefined && hasWaitedLonger(other, one) ? other : one;
}
