/**
 * HeldKeys: divides the memory for lanes with keys among the queues, and lists their keys in turn.
 *
 * Intuition: the lanes of one queue that the same runners take are kept apart from all others (queue_keys.ts). So keys
 * that nobody takes stay where they are, and cost nothing.
 *
 * Invariants: wakeups.HK1. A queue may use what is free of `lanesMax`, and always its equal share of it. When all
 * together hold twice that, the next rescan cuts each to its share.
 * wakeups.HK2. At most `LANE_READS_MAX` groups are being listed, for the queues in turn.
 * @module
 */
import { LANE_READS_MAX } from "../limits.ts";
import { baseLane, laneWithoutKey } from "../snapshot.ts";
import type { LanesPage } from "../store/port.ts";
import type { GroupRead } from "./key_round.ts";
import { type KeysHost, QueueKeys } from "./queue_keys.ts";
import type { WindowBounds } from "./window_events.ts";

/** The smallest share, and the smallest page of a group. */
const LANES_MIN = 4;

export interface HeldKeysOptions extends Pick<KeysHost, "open" | "close"> {
  readonly bounds: WindowBounds;
  readonly poolOf: (lane: string) => string;
  readonly isPaused: (lane: string) => boolean;
  /** Called with a queue of which a blocked key can't be parked. */
  readonly tooManyBlocked: (queue: string) => void;
}

/** One per window. */
export class HeldKeys {
  readonly #options: HeldKeysOptions;
  readonly #host: KeysHost;
  readonly #all = new Set<QueueKeys>();
  readonly #byGroup = new Map<string, QueueKeys>();
  /** One for each pool. */
  readonly #byQueue = new Map<string, QueueKeys[]>();
  /** Those that may let keys in, and those that may have to list some. */
  readonly #toFill = new Set<QueueKeys>();
  readonly #toList = new Set<QueueKeys>();
  #lanes = 0;
  /** At the last rescan, and since. */
  #parked = 0;
  #listings = 0;

  constructor(options: HeldKeysOptions) {
    const { bounds, open, close, tooManyBlocked } = this.#options = options;
    this.#host = {
      open,
      close,
      hasRoom: ({ lanes }) => this.#lanes < bounds.lanesMax || lanes < this.#share,
      mayPark: ({ name, parked }) => {
        if (this.#parked++ < bounds.parkedMax || parked < bounds.parkedMax / this.#all.size) {
          return true;
        }
        tooManyBlocked(name);
        return false;
      },
      pageMax: (groups) =>
        Math.min(bounds.pageMax, Math.max(LANES_MIN, Math.floor(this.#share / groups / 2))),
    };
  }

  /** True when the store may have due lanes of this group that are not in memory. */
  isInRound(group: string): boolean {
    return this.#byGroup.get(group)?.round.groups.has(group) === true;
  }

  /** These are as in {@link QueueKeys}. */
  admits(lane: string, rank: number): boolean {
    return this.#change(lane).admits(lane, rank);
  }

  added(lane: string): QueueKeys {
    const queue = this.#of(lane);
    this.#lanes++;
    queue.added(lane);
    return queue;
  }

  removed(lane: string): void {
    this.#lanes--;
    this.#change(lane).removed(lane);
  }

  took(lane: string, count: number): void {
    this.#change(lane).took(lane, count);
  }

  refused(lane: string): void {
    this.#change(lane).refused(lane);
  }

  freed(base: string): void {
    for (const queue of this.#byQueue.get(laneWithoutKey(base)) ?? []) {
      queue.freed(base);
      this.#toFill.add(queue);
    }
  }

  recheck(group: string): void {
    if (!this.#options.isPaused(group)) this.#change(group).recheck(group);
  }

  /** Limits or pauses have changed. */
  retryAll(): void {
    for (const queue of this.#all) {
      for (const group of queue.round.groups.keys()) {
        if (this.#options.isPaused(group)) queue.round.deleteGroup(group);
      }
      queue.freeAll();
      this.#toFill.add(queue);
    }
  }

  /** (wakeups.HK1) */
  rescan(): void {
    const lanesMax = this.#lanes > 2 * this.#options.bounds.lanesMax ? this.#share : Infinity;
    this.#parked = 0;
    for (const queue of this.#all) {
      queue.rescan(lanesMax);
      this.#parked += queue.parked;
      if (queue.isEmpty) this.#delete(queue);
      else this.#toFill.add(queue);
    }
  }

  /** `poolOf` has other answers now. False: the groups of every queue have stayed together, and nothing else changes. */
  regroup(): boolean {
    let isRebuilt = false;
    for (const queues of [...this.#byQueue.values()]) {
      const pools = queues.flatMap((
        { groups },
      ) => [...new Set([...groups].map((group) => this.#options.poolOf(group)))]);
      if (pools.length > queues.length || new Set(pools).size < pools.length) {
        this.#rebuild(queues);
        isRebuilt = true;
      } else queues.forEach((queue, at) => queue.pool = pools[at]!);
    }
    return isRebuilt;
  }

  /** Lets keys in where there is room. */
  fill(nowMs: number): void {
    if (this.#toFill.size === 0) return;
    for (const queue of this.#toFill) {
      queue.fill(nowMs);
      if (queue.round.isUnderWay) this.#toList.add(queue);
    }
    this.#toFill.clear();
  }

  /** The listings that must begin now (wakeups.HK2); each is to be {@link answered}. */
  reads(): GroupRead[] {
    const reads: GroupRead[] = [];
    if (this.#toList.size === 0) return reads;
    for (const queue of this.#toList) {
      const count = LANE_READS_MAX - this.#listings - reads.length;
      if (count === 0) break;
      this.#toList.delete(queue);
      reads.push(...queue.round.reads(count));
    }
    this.#listings += reads.length;
    return reads;
  }

  /** Without a page, the read has failed. */
  answered(read: GroupRead, page?: LanesPage): void {
    this.#listings--;
    this.#change(read.group).round.answered(read, page);
  }

  get #share(): number {
    return Math.max(LANES_MIN, this.#options.bounds.lanesMax / this.#all.size);
  }

  #change(lane: string): QueueKeys {
    const queue = this.#of(lane);
    this.#toFill.add(queue);
    return queue;
  }

  #of(lane: string): QueueKeys {
    const group = laneWithoutKey(lane);
    const known = this.#byGroup.get(group);
    if (known !== undefined) return known;
    const [name, pool] = [baseLane(group), this.#options.poolOf(group)];
    const others = this.#byQueue.get(name) ?? [];
    let queue = others.find((other) => other.pool === pool);
    if (queue === undefined) {
      this.#all.add(queue = new QueueKeys(name, pool, this.#host));
      this.#byQueue.set(name, [...others, queue]);
    }
    queue.groups.add(group);
    this.#byGroup.set(group, queue);
    return queue;
  }

  /** Sorts the lanes of a queue anew. What is not held is found by a round. */
  #rebuild(queues: readonly QueueKeys[]): void {
    for (const queue of queues) this.#delete(queue);
    for (const queue of queues) {
      const { held, named } = queue.names();
      for (const lane of held) this.#change(lane).added(lane);
      for (const group of new Set([...queue.round.groups.keys(), ...named.map(laneWithoutKey)])) {
        this.recheck(group);
      }
    }
  }

  #delete(queue: QueueKeys): void {
    for (const set of [this.#all, this.#toFill, this.#toList]) set.delete(queue);
    for (const group of queue.groups) this.#byGroup.delete(group);
    const others = this.#byQueue.get(queue.name)!.filter((other) => other !== queue);
    if (others.length > 0) this.#byQueue.set(queue.name, others);
    else this.#byQueue.delete(queue.name);
  }
}
