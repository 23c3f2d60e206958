/**
 * Matcher: pairs due actors with the consumers that wait for them: free slots, and the polls of workers.
 *
 * Intuition: lanes that the same consumers can take form a pool, and a consumer has few pools. Its next
 * actor is found in three steps: the queue whose last turn is longest ago; in it, the key of which the same is true; and
 * of that key's lanes, one for each handler, the one whose first actor has the highest rank and has been due longest.
 *
 * Invariants:
 *   wakeups.L1. Between two actors of one key, each other key of its queue that has one and is not blocked gives one; the
 *     same holds between two turns of one long queue. A turn counts in all pools of whoever asked, and in no others: a
 *     key that keeps fast runners busy doesn't lose its turns at slow ones.
 *   wakeups.L2. A queue or key that a limit has refused is blocked: it costs nothing, and keeps its place, until it is
 *     unblocked.
 *   wakeups.L5. After each turn of a long queue of weight 1, the next short one has a turn: a few jobs don't wait for a
 *     round of all backlogs, which keep at least half of their turns.
 *   wakeups.L6. A key's turn goes to the best actor of all its lanes. If that may be in the store, the key waits for the
 *     read.
 *   wakeups.L7. A turn is one actor, or as many as are wanted if no other lane waits. Where many queues take turns, and
 *     fast, a queue's turn is up to `TURN_MAX`, so that one of each takes a second at most: every queue in a commit
 *     costs the store more than a job does.
 *   wakeups.L8. Room under a limit goes to the actor that is next among all pools for which a consumer waits.
 *     Otherwise the consumer whose actor has just freed the room would keep it for ever.
 *   wakeups.L10. A queue has as many turns in a row as its weight, and the other rules count these as one. It saves none
 *     up while it is empty or blocked.
 *   wakeups.L11. While a queue with a weight waits in the same pools, queues get their turns: a short one has extra turns
 *     only for its first `SHORT_QUEUE_MAX` actors since it was empty for a round, its other turns are as long as others',
 *     and an actor that comes back costs no turn.
 *   wakeups.L12. A key gives its turn to the first of its rivals that isn't blocked, and for which a consumer waits.
 * Cost: O(the consumer's pools + log of queues, keys and lanes) for each actor; O(queues) under a limit of several.
 * Not here: the actors themselves, and their reads (ready_queues.ts).
 * @module
 */
import { invariant } from "../fault.ts";
import { ChurnMap, ChurnSet } from "../memory/churn_map.ts";
import { filtered, pushed } from "../memory/short_lists.ts";
import { baseLane, laneWithoutKey } from "../snapshot.ts";
import { EmptiedQueues } from "./emptied_queues.ts";
import type { OrderedEntry } from "./ready_lane.ts";
import {
  hasBetterFront,
  hasWaitedLonger,
  hasWeights,
  KeyNode,
  LaneNode,
  PoolNode,
  QueueNode,
  SHORT_QUEUE_MAX,
} from "./turn_order.ts";
import { OpenDemand, WaitingDemands } from "./waiting_demands.ts";
import type { Consumers, Demand, LimitScope, PoolFront, Reserved } from "./wake_admission.ts";

/** Actors of one turn, and the queues from which on it may be more than one (wakeups.L7). */
const TURN_MAX = 8;
const MANY_QUEUES_MIN = 16;
/** Lanes that one demand may pass over, and limits whose room one match keeps for expected consumers. */
const PASSES_MAX = 16;
/** Of so many unused turns, a queue loses one: the others don't wait while it tries thousands of keys. */
const RETURNS_MAX = 8;
/** Actors that a queue can be owed: about those that come back at once. It saves up no more while it is at its limits. */
const OWED_MAX = 64;

const NONE: readonly never[] = [];

/** What the matcher knows of a lane. */
export interface LaneState {
  readonly front: OrderedEntry;
  /** At least 1. */
  readonly size: number;
  /** `front` is only a bound: the lane is being read. */
  readonly isUnread: boolean;
}

/** Up to `most` actors of a lane in this pool, for this demand. */
export interface Turn {
  readonly demand: Demand;
  readonly most: number;
  readonly pool: string;
}

/** The actors themselves. */
export interface Lanes {
  /** Offers actors of the lane to the demand, and tells the matcher what is left. */
  readonly offer: (lane: string, turn: Turn) => Reserved;
  /** Actors that were lately taken in a second (wakeups.L7). */
  readonly perSecond: () => number;
}

/** The lane that is next for a consumer (`own`), and the one that is next under its limit among these pools. */
interface Choice {
  readonly own: LaneNode;
  readonly lane: LaneNode;
  readonly scope: LimitScope | undefined;
  readonly pools: readonly PoolNode[];
}

/** One per node. */
export class Matcher {
  readonly #pools = new ChurnMap<string, PoolNode>();
  /** By name: a node for each pool in which the queue has lanes. */
  readonly #queues = new ChurnMap<string, QueueNode[]>();
  readonly #lanes = new ChurnMap<string, LaneNode>();
  /** Those that limits have blocked, the longest blocked first. */
  readonly #blockedKeys = new ChurnSet<KeyNode>();
  readonly #blockedQueues = new ChurnSet<QueueNode>();
  /** Those that are set aside until the end of this match, because a consumer is expected (wakeups.L8). */
  readonly #deferred: (KeyNode | QueueNode)[] = [];
  readonly #emptied = new EmptiedQueues();
  #turns = 0;

  constructor(private readonly poolOf: (lane: string) => string) {}

  /** The pools that have actors which are not blocked. */
  pools(): readonly string[] {
    if (this.#pools.size === 0) return NONE;
    let names: string[] = [];
    for (const { name, size } of this.#pools.eachValue()) if (size > 0) names = pushed(names, name);
    return names;
  }

  sizeOf(pool: string): number {
    return this.#pools.get(pool)?.size ?? 0;
  }

  frontOf(name: string): PoolFront | undefined {
    const pool = this.#pools.get(name);
    const key = (pool?.long.first ?? pool?.short.first)?.ready.first;
    if (key === undefined || key.size < pool!.size) return undefined;
    const { front, isUnread } = key.lanes.first!;
    return isUnread ? undefined : { key: key.name, rank: front.rank };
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
    for (const lane of this.#lanes.values()) {
      const pool = this.poolOf(lane.name);
      if (pool !== lane.key.queue.pool.name) this.#restore(this.#remove(lane), pool);
    }
  }

  /** The limits of the key of this base lane, and of its queue, may have room (wakeups.L2). */
  unblock(name: string): void {
    if (this.#queues.size === 0) return;
    for (const queue of this.#queues.get(laneWithoutKey(name)) ?? NONE) {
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

  /** An actor of this lane has come back without using its turn: its key is the next again, and its queue gets the turn back. */
  returnTurn(lane: string): void {
    const key = this.#lanes.get(lane)?.key;
    if (key === undefined) return;
    key.turn = Number.MIN_SAFE_INTEGER + ++this.#turns;
    const { queue } = key;
    if (queue.goesByWeight) queue.owed = Math.min(OWED_MAX, queue.owed + 1); // (wakeups.L11)
    else if (++queue.returned % RETURNS_MAX !== 0) queue.turn = key.turn;
    key.settle();
  }

  /** Serves the consumers of each pool in their order, as long as it has actors. */
  match(consumers: Consumers, lanes: Lanes): void {
    invariant(this.#deferred.length === 0, "matches don't overlap");
    if (this.#pools.size === 0) return;
    const waiting = new WaitingDemands(consumers);
    for (const pool of this.pools()) {
      while (this.sizeOf(pool) > 0) {
        const open = waiting.firstFor(pool);
        if (open === undefined || this.#serve(open, lanes, waiting) === "expected") break;
        open.left = 0;
      }
    }
    if (this.#deferred.length === 0) return;
    for (const node of this.#deferred.splice(0)) {
      if (node instanceof KeyNode || !this.#blockedQueues.has(node)) this.#unblock(node);
    }
  }

  /** Serves one consumer that shares no limit with others. */
  take(demand: Demand, lanes: Lanes): void {
    this.#serve(new OpenDemand(demand), lanes);
  }

  /** Offers it the next actors until it wants no more. Others that are before it under a limit are served on the way. */
  #serve(open: OpenDemand, lanes: Lanes, waiting?: WaitingDemands): "expected" | undefined {
    const passed: LaneNode[] = [];
    let end: "expected" | undefined;
    while (open.left > 0 && passed.length < PASSES_MAX && end === undefined) {
      const next = this.#choose(open, waiting);
      if (next === undefined) break;
      const choice = (waiting && this.#rivalOf(next, open, waiting)) ?? next;
      const { lane, own, scope, pools } = choice;
      const { key, key: { queue, queue: { pool } } } = lane;
      if (lane.isUnread) {
        for (const one of pools) setAside(keyIn(one, key)); // (wakeups.L6)
        continue;
      }
      const taker = open.pools.includes(pool.name) ? open : waiting?.firstFor(pool.name);
      invariant(taker !== undefined, "only pools with a consumer are chosen");
      const answer = this.#offer(choice, taker, lanes);
      if (typeof answer === "number") taker.took(answer);
      else if (answer === "no-key") this.#blockedKeys.add(setAside(key));
      else if (answer === "no-queue") this.#blockQueue(queue, waiting?.consumers);
      else if (taker === open && answer === "pass") passed.push(this.#remove(lane));
      else if (taker === open && answer === "expected") end = answer;
      else if (answer === "expected" && this.#deferred.length < PASSES_MAX) {
        this.#deferred.push(setAside(scope === "key" ? own.key : own.key.queue));
      } else taker.drop(pool.name);
    }
    for (const lane of passed) this.#restore(lane, lane.key.queue.pool.name);
    return end;
  }

  #choose(open: OpenDemand, waiting: WaitingDemands | undefined): Choice | undefined {
    const pools = this.#poolsNamed(open.pools);
    const next = nextQueue(pools);
    if (next === undefined) return undefined;
    const own = bestLane(pools, nextKey(pools, next));
    const hasOthers = this.#pools.size > pools.length;
    const scope = hasOthers ? waiting?.consumers.limitOf(own.name) : undefined;
    if (scope === undefined) return { lane: own, own, scope, pools };
    const all = [...pools];
    for (const pool of this.#pools.eachValue()) {
      if (pool.size > 0 && !pools.includes(pool) && waiting?.firstFor(pool.name)) all.push(pool);
    }
    const lane = all.length > pools.length ? winnerOf(all, own, scope) : own; // (wakeups.L8)
    return { lane, own, scope, pools: all };
  }

  /** (wakeups.L12) */
  #rivalOf(choice: Choice, open: OpenDemand, waiting: WaitingDemands): Choice | undefined {
    for (const name of waiting.consumers.rivalsOf?.(choice.lane.key.name) ?? NONE) {
      for (const { keys, pool, isBlocked } of this.#queues.get(laneWithoutKey(name)) ?? NONE) {
        const key = keys.get(name);
        if (key === undefined || key.isBlocked || isBlocked) continue;
        if (!open.pools.includes(pool.name) && !waiting.firstFor(pool.name)) continue;
        const pools = choice.pools.includes(pool) ? choice.pools : [...choice.pools, pool];
        return { own: choice.own, lane: bestLane(pools, key), scope: "key", pools };
      }
    }
    return undefined;
  }

  /** Gives the chosen lane its turn (wakeups.L7). */
  #offer({ lane, pools }: Choice, { demand, left }: OpenDemand, lanes: Lanes): Reserved {
    const { key, key: { queue } } = lane;
    const weight = demand.weightOf?.(queue.name) ?? 1;
    const isOwed = queue.owed > 0 && queue.repaid < (RETURNS_MAX - 1) * weight;
    const turn = isOwed ? 1 : this.#leftInTurn(queue, lanes.perSecond());
    const isAlone = pools.reduce((sum, { size }) => sum + size, 0) === lane.size;
    const isOnlyLaneOfQueue = pools.length === 1 && queue.size === lane.size;
    const most = isAlone ? left : isOnlyLaneOfQueue ? Math.min(left, turn) : 1;
    const taken = lanes.offer(lane.name, { demand, most, pool: queue.pool.name });
    if (typeof taken !== "number" || taken === 0) return taken;
    invariant(taken <= most, "a consumer takes no more than it is offered");
    if (isOwed) {
      queue.owed = Math.max(0, queue.owed - taken);
      queue.repaid += taken;
    } else queue.taken += taken;
    this.#endTurn(key, { pools, weight, ofQueue: !isOwed && taken >= turn });
    if (pools.some(hasWeights)) this.#countServed(queue, { pools, weight, taken });
    return taken;
  }

  /** (wakeups.L11) */
  #countServed(
    queue: QueueNode,
    { pools, weight, taken }: Pick<Choice, "pools"> & Readonly<Record<"weight" | "taken", number>>,
  ): void {
    const served = queue.served += taken;
    for (const same of this.#queues.get(queue.name) ?? NONE) {
      same.served = served;
      same.settle();
    }
    if (this.#queues.has(queue.name)) return;
    const turn = this.#turns;
    queue.turnsLeft = turnsLeftOf(queue, { pools, weight }) - 1;
    if (queue.turnsLeft === 0) endRow(queue, { turn, pools });
    this.#emptied.note({ queue, turn, pools });
  }

  /** How many more actors the queue has in its present turn (wakeups.L7). */
  #leftInTurn(queue: QueueNode, perSecond: number): number {
    const { size, taken, goesByWeight, pool } = queue;
    const queues = this.#queues.size;
    if (queues < MANY_QUEUES_MIN) return 1;
    const whole = Math.min(TURN_MAX, Math.floor(perSecond / queues));
    const isWhole = goesByWeight && !(pool.owesExtraTurn && queue.isShort);
    return Math.max(1, Math.min(whole - taken, isWhole ? whole : size - SHORT_QUEUE_MAX));
  }

  /** (wakeups.L1, wakeups.L5, wakeups.L10, wakeups.L11) */
  #endTurn(
    taken: KeyNode,
    { pools, weight, ofQueue }: {
      readonly pools: readonly PoolNode[];
      readonly weight: number;
      readonly ofQueue: boolean;
    },
  ): void {
    const turnsLeft = weight === 1 ? 0 : turnsLeftOf(taken.queue, { pools, weight }) - 1;
    const turn = ++this.#turns;
    let size = 0;
    for (const pool of pools) {
      const queue = pool.queues.get(taken.queue.name);
      if (queue === undefined) continue;
      size += queue.size;
      queue.noteWeight(weight);
      if (ofQueue) {
        if (turnsLeft === 0) endRow(queue, { turn, pools });
        queue.turnsLeft = turnsLeft;
        queue.taken = 0;
      }
      const key = queue.keys.get(taken.name);
      if (key !== undefined) key.turn = turn;
      (key ?? queue).settle();
    }
    // A short queue finishes a row that it has begun with an extra turn.
    if (turnsLeft > 0 && size > 0 && size <= SHORT_QUEUE_MAX) return;
    for (const pool of pools) {
      pool.owesExtraTurn = ofQueue && weight === 1 && size > SHORT_QUEUE_MAX;
    }
  }

  /** In other pools too: one that stayed open would get the next room out of turn. */
  #blockQueue(refused: QueueNode, consumers: Consumers | undefined): void {
    for (const queue of this.#queues.get(refused.name)!) {
      if (queue === refused || consumers?.sharesLimits(queue.pool.name)) {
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

  #poolsNamed(names: readonly string[]): readonly PoolNode[] {
    return filtered(names.map((name) => this.#pools.get(name)), (pool) => pool !== undefined);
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
      const former = like?.queue ?? this.#emptied.take(queueName);
      const same = former ?? this.#queues.get(queueName)?.[0];
      queue = new QueueNode(queueName, pool, former?.turn ?? ++this.#turns);
      queue.turnsLeft = former?.turnsLeft ?? 0;
      queue.goesByWeight = same?.goesByWeight ?? false;
      queue.served = same?.served ?? 0;
      pool.queues.set(queueName, queue);
      this.#queues.set(queueName, this.#queues.get(queueName)?.concat(queue) ?? [queue]);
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
    queue.noteWeight(1);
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
  let size = 0;
  for (const { queues } of pools) size += queues.get(short.name)?.size ?? 0;
  return size <= SHORT_QUEUE_MAX ? short : earlier(short, long);
}

/** The turns that are left of a queue's row, with the present one. It may have begun the row in any of the pools. */
function turnsLeftOf(
  queue: QueueNode,
  { pools, weight }: Pick<Choice, "pools"> & { readonly weight: number },
): number {
  let left = Math.min(weight, queue.turnsLeft || weight);
  for (const { queues } of pools) left = Math.min(left, queues.get(queue.name)?.turnsLeft || left);
  return left;
}

/** The queue goes to the back. */
function endRow(
  queue: QueueNode,
  { turn, pools }: Pick<Choice, "pools"> & { readonly turn: number },
): void {
  queue.turn = turn;
  queue.repaid = 0;
  queue.goesByWeight = pools.some(hasWeights);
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
function winnerOf(pools: readonly PoolNode[], own: LaneNode, scope: LimitScope): LaneNode {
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
