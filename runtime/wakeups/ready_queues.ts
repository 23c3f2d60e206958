/**
 * ReadyQueues: the due actors in memory, lane by lane, and which lanes must be read.
 *
 * Intuition: a queue has one lane for actors without a key, one for each key, and sub-lanes of these. Only lanes that
 * have changed are looked at, so that tens of thousands of idle ones cost nothing.
 *
 * Invariants: wakeups.R1–wakeups.R4 (ready_lane.ts), and
 *   wakeups.L3. At most `lanesMax` lanes are held, besides those without a key; a queue's lanes together hold about
 *     `queueReadyMax` entries, whatever their number, and many queues share `ALL_READY_MAX`. Lanes that find no room in
 *     memory get their turn, too: those of blocked keys make room, and are read again when they are unblocked. If that
 *     is not enough, the queues with the most lanes give way: to other queues, after each turn, and at each rescan.
 *   wakeups.L4. At most `LANE_READS_MAX` lanes are being read at once.
 *   wakeups.L9. A paused lane is neither held nor read, so it takes no memory from the others. When limits change,
 *     the store's lanes are listed again.
 * Not here: whose turn it is (matcher.ts).
 * @module
 */
import {
  LANE_READS_MAX,
  LANES_PAGE_MAX,
  LARGE_LANE_GLANCE_MAX,
  LARGE_LANE_READY_MAX,
} from "../limits.ts";
import { baseLane, type DueEntry, hasKey, isLargeLane, laneWithoutKey } from "../snapshot.ts";
import { type Lanes, Matcher } from "./matcher.ts";
import { ReadyLane } from "./ready_lane.ts";
import type { DueActors, Reserved, Run } from "./wake_admission.ts";
import type { LaneRead, WindowBounds } from "./window_events.ts";

export interface ReadyQueuesOptions<Entry> {
  readonly bounds: WindowBounds;
  readonly poolOf: (lane: string) => string;
  /** Absent: no lane is. */
  readonly isPaused?: (lane: string) => boolean;
  /** Whether an entry is still valid. */
  readonly isLive: (entry: Entry) => boolean;
  /** Called with every entry that is left to the store (wakeups.R4). */
  readonly left: (entry: Entry) => void;
}

/** How entries are taken. */
export interface TakeOptions<Entry> {
  /** The latest wake time of the entries that can be taken. */
  readonly untilMs: number;
  /** Called with each entry that leaves its lane because it is later than that: the clock has gone back. */
  readonly early: (entry: Entry) => void;
  /** Called with each entry that is taken. */
  readonly taken: (entry: Entry) => void;
  /** Entries that were lately taken in a second (wakeups.L7). */
  readonly perSecond: number;
}

/** Blocked keys whose lanes are remembered by name, ~40 MB. Those of further ones are found by the pages of lanes. */
const EVICTED_KEYS_MAX = 262_144;
/** Entries that the lanes of all queues hold together, ~25 MB; but each queue may hold `SHARE_MIN`. */
const ALL_READY_MAX = 131_072;
const SHARE_MIN = 128;
/** Entries that a glance reads, and the least that a lane must hold for one (wakeups.R5). */
const GLANCE_ENTRIES = 64;

/** One queue. */
class ReadyQueue {
  lanes = 0;
  /** The names of those with keys, the oldest first. */
  readonly keyed = new Set<string>();

  /** `queues`: all that are held. */
  constructor(
    readonly name: string,
    private readonly bounds: WindowBounds,
    private readonly queues: { readonly size: number },
  ) {}

  /** Entries that each lane may hold (wakeups.L3). */
  get readyMax(): number {
    const { laneReadyMax, queueReadyMax } = this.bounds;
    const share = Math.max(SHARE_MIN, ALL_READY_MAX / this.queues.size);
    const ownReadyMax = Math.min(queueReadyMax, share);
    return Math.max(2, Math.min(laneReadyMax, Math.floor(ownReadyMax / this.lanes)));
  }
}

/** A lane, and its queue. */
class QueueLane<Entry extends DueEntry> extends ReadyLane<Entry> {
  /** The matcher doesn't know of its latest change. */
  isChanged = false;
  readonly glanceEntries: number;

  constructor(name: string, isLive: (entry: Entry) => boolean, readonly queue: ReadyQueue) {
    const isLarge = isLargeLane(name);
    super(name, isLive, isLarge ? largeBoundsIn(queue) : queue);
    this.glanceEntries = isLarge ? LARGE_LANE_GLANCE_MAX : GLANCE_ENTRIES;
  }
}

function largeBoundsIn(queue: ReadyQueue): Pick<ReadyQueue, "readyMax"> {
  return {
    get readyMax() {
      return Math.min(queue.readyMax, LARGE_LANE_READY_MAX);
    },
  };
}

/** One per window. */
export class ReadyQueues<Entry extends DueEntry> {
  readonly #options: ReadyQueuesOptions<Entry>;
  readonly #queues = new Map<string, ReadyQueue>();
  readonly #lanes = new Map<string, QueueLane<Entry>>();
  readonly #matcher: Matcher;
  /** Changed lanes, which may need a read, or be dropped. */
  #changed: QueueLane<Entry>[] = [];
  /** Lanes to be read, first come first served. */
  readonly #wanting = new Set<QueueLane<Entry>>();
  /** Names of the lanes being read. */
  readonly #reading = new Set<string>();
  /** Lanes that the store has, until there is room to read them; true: they are expected to have due entries. */
  readonly #named = new Map<string, boolean>();
  /** The lanes that blocked keys had in memory, by their base lane (wakeups.L3). */
  readonly #evicted = new Map<string, readonly string[]>();
  /** The queue with the most keys, once it was needed since the last rescan. */
  #largest: ReadyQueue | undefined;
  #mustRegroup = false;
  #crowded = false;
  #madePlace = false;
  /** A paused lane was left to the store since limits last changed. */
  #hasLeftPaused = false;

  constructor(options: ReadyQueuesOptions<Entry>) {
    this.#options = options;
    this.#matcher = new Matcher(options.poolOf);
  }

  /** True when more lanes can be listed: all listed ones are being read, and there is reason to look for more. */
  get keepsUp(): boolean {
    return this.#named.size === 0 && this.#wanting.size === 0;
  }

  /** True when lanes that found no room can be listed again. */
  get hasPlaceForOthers(): boolean {
    return this.#crowded && this.#madePlace && this.#hasPlace;
  }

  /** True when a lane has an entry that waits for its turn. */
  hasEntries(name: string): boolean {
    return this.#lanes.get(name)?.peek() !== undefined;
  }

  /** The first entries of a lane, which stay in place. */
  nextIn(name: string, most: number): readonly Entry[] {
    const lane = this.#lanes.get(name);
    return most > 0 && lane?.peek() !== undefined ? lane.run(most, Infinity) : [];
  }

  /**
   * The store has these lanes: each may have entries that were not announced. `first`: the first page of all.
   * `isRoutine`: there is no special reason to think so.
   */
  lanesFound(
    lanes: readonly string[],
    { first, isRoutine = false }: { first: boolean; isRoutine?: boolean },
  ): void {
    if (first) this.#crowded = false;
    this.#madePlace = false;
    for (const name of lanes) {
      const lane = this.#lanes.get(name);
      if (this.#evicted.get(baseLane(name))?.includes(name)) continue;
      if (isRoutine && lane !== undefined && lane.size > lane.glanceEntries) {
        lane.askForGlance();
        this.#touch(lane);
      } else this.#named.set(name, !isRoutine || this.#named.get(name) === true);
    }
  }

  /** Keeps an entry, or leaves it to the store; `scanned`: it is part of a read of its lane. */
  offer(entry: Entry, options: { scanned: boolean }): void {
    const lane = this.#lane(entry.lane);
    if (lane === undefined) {
      this.#crowded ||= !this.#staysInStore(entry.lane);
      return this.#options.left(entry);
    }
    for (const left of lane.offer(entry, options)) this.#options.left(left);
    this.#touch(lane);
  }

  /** An entry of this lane is no longer valid. */
  touch(name: string): void {
    const lane = this.#lanes.get(name);
    if (lane) this.#touch(lane);
  }

  /** A read of a lane, already offered, ended with `last`; `whole`: there was no more. */
  scanDone(
    name: string,
    { last, whole, passedOver }: {
      readonly last: DueEntry | undefined;
      readonly whole: boolean;
      readonly passedOver?: DueEntry | undefined;
    },
  ): void {
    this.#reading.delete(name);
    const lane = this.#lane(name);
    if (lane === undefined) return;
    lane.scanDone(last, whole, passedOver);
    this.#touch(lane);
  }

  /** A read of a lane failed. */
  scanFailed(name: string): void {
    this.#reading.delete(name);
    const lane = this.#lane(name);
    if (lane === undefined) return;
    lane.scanFailed();
    this.#touch(lane);
  }

  /** There may be capacity for the key of this lane, and for its queue. */
  capacityFreed(lane: string): void {
    const base = baseLane(lane);
    this.#matcher.unblock(base);
    if (this.#evicted.size > 0) this.#recall(base);
  }

  /** Tries some of what is blocked, in turn, so that nothing depends on its being unblocked. */
  retrySome(): void {
    this.#matcher.unblockOldest(LANES_PAGE_MAX);
    this.#largest = undefined;
    let places = this.#isFull ? LANES_PAGE_MAX : 0;
    for (const lane of this.#lanes.values()) {
      if (places === 0) break;
      if (!this.#isEvictable(lane.name)) continue;
      this.#makePlace(lane); // Nobody may want it (wakeups.L3).
      places--;
    }
    const [oldest] = this.#evicted.keys();
    if (oldest !== undefined) this.#recall(oldest);
  }

  /** Limits have changed: everything that is blocked is tried again. */
  retryAll(): void {
    this.#matcher.unblockOldest(Infinity);
    for (const base of this.#evicted.keys()) this.#recall(base);
  }

  /** Drops the lanes that are paused now. True: others may no longer be, and must be listed again (wakeups.L9). */
  reviewPauses(): boolean {
    const hadLeft = this.#hasLeftPaused;
    this.#hasLeftPaused = false;
    for (const lane of this.#lanes.values()) if (this.#staysInStore(lane.name)) this.#letGo(lane);
    return hadLeft;
  }

  /** Lanes may belong to other pools now. */
  regroup(): void {
    this.#mustRegroup = true;
  }

  /** An entry of this lane was taken, and is back. */
  returnTurn(lane: string): void {
    this.#lookAtChanged();
    this.#matcher.returnTurn(lane);
  }

  /** The entries, for those who take some now. */
  due(options: TakeOptions<Entry>): DueActors {
    const lanes: Lanes = {
      perSecond: options.perSecond,
      offer: (name, { demand, most, pool }) =>
        this.#take(this.#lanes.get(name)!, { most, options }, (run) => demand.reserve(run, pool)),
    };
    const matcher = this.#matcher;
    this.#lookAtChanged();
    if (this.#mustRegroup) matcher.regroup();
    this.#mustRegroup = false;
    return {
      pools: () => matcher.pools(),
      sizeOf: (pool) => matcher.sizeOf(pool),
      frontOf: (pool) => matcher.frontOf(pool),
      match: (consumers) => matcher.match(consumers, lanes),
      take: (demand) => matcher.take(demand, lanes),
    };
  }

  /** The lanes whose reads must begin now (wakeups.L4); each is to be answered by `scanDone` or `scanFailed`. */
  reads(): Omit<LaneRead, "kind">[] {
    this.#lookAtNamed();
    this.#lookAtChanged();
    const begun: Omit<LaneRead, "kind">[] = [];
    for (const lane of this.#wanting) {
      if (this.#reading.size >= LANE_READS_MAX) break;
      this.#wanting.delete(lane);
      if (!lane.wantsScan || this.#reading.has(lane.name)) continue;
      const from = lane.knownTo;
      const most = lane.wantsGlance ? lane.glanceEntries : lane.bounds.readyMax;
      lane.scanSent();
      this.#reading.add(lane.name);
      begun.push({ lane: lane.name, most, ...from && { from } });
    }
    return begun;
  }

  /** 0: the lane's first entry is no longer the one that the matcher knew. */
  #take(
    lane: QueueLane<Entry>,
    { most, options }: { readonly most: number; readonly options: TakeOptions<Entry> },
    reserve: (run: Run) => Reserved,
  ): Reserved {
    const first = lane.peek();
    if (first === undefined || first.wakeAtMs > options.untilMs) {
      if (first !== undefined) {
        lane.pop();
        options.early(first);
      }
      this.#lookAt(lane);
      return 0;
    }
    const mustLeave = this.#isFull && this.#isEvictable(lane.name);
    const run = lane.run(mustLeave ? 1 : most, options.untilMs);
    const count = reserve(run);
    if (typeof count === "string") return count;
    lane.pop(count);
    for (let at = 0; at < count; at++) options.taken(run[at]!);
    if (mustLeave) this.#makePlace(lane);
    else this.#lookAt(lane);
    return count;
  }

  #touch(lane: QueueLane<Entry>): void {
    if (!lane.isChanged) this.#changed.push(lane);
    lane.isChanged = true;
  }

  #lookAtChanged(): void {
    if (this.#changed.length === 0) return;
    for (const lane of this.#changed.splice(0)) if (lane.isChanged) this.#lookAt(lane);
  }

  /** Drops the lane, or tells the matcher what it has, and notes whether it must be read. */
  #lookAt(lane: QueueLane<Entry>): void {
    lane.isChanged = false;
    if (lane.isSpent) return this.#forget(lane);
    if (lane.wantsScan) this.#wanting.add(lane);
    const first = lane.peek();
    const front = first ?? lane.unread;
    const size = Math.max(1, lane.size);
    this.#matcher.set(lane.name, front && { front, size, isUnread: first === undefined });
  }

  get #hasPlace(): boolean {
    return this.#lanes.size < this.#options.bounds.lanesMax;
  }

  /** True while lanes find no room. */
  get #isFull(): boolean {
    return !this.#hasPlace && (this.#crowded || this.#named.size > 0);
  }

  /** Adds listed lanes, as long as there is room. */
  #lookAtNamed(): void {
    for (const [name, isExpected] of this.#named) {
      const lane = this.#lane(name);
      if (lane === undefined && !this.#staysInStore(name)) return;
      this.#named.delete(name);
      if (lane === undefined) continue;
      lane.markStale({ isExpected });
      this.#touch(lane);
    }
  }

  /** Tells whether the lane is paused, and notes that (wakeups.L9). */
  #staysInStore(name: string): boolean {
    const isPaused = this.#options.isPaused?.(name) === true;
    this.#hasLeftPaused ||= isPaused;
    return isPaused;
  }

  /** The lane of this name; undefined when it is paused, or there is no room for it (wakeups.L3). */
  #lane(name: string): QueueLane<Entry> | undefined {
    const known = this.#lanes.get(name);
    if (known) return known;
    if (this.#staysInStore(name)) return undefined;
    if (!this.#hasPlace && hasKey(name) && !this.#evict()) {
      if (this.#isEvictable(name)) return undefined;
      const [oldest] = this.#largestQueue()?.keyed ?? [];
      if (oldest !== undefined) this.#makePlace(this.#lanes.get(oldest)!);
    }
    const base = baseLane(name);
    const queue = this.#queue(laneWithoutKey(base));
    const lane = new QueueLane<Entry>(name, this.#options.isLive, queue);
    // Entries that it had to drop or refuse before are in the store.
    if (this.#crowded || this.#evicted.has(base)) lane.markStale({ isExpected: false });
    queue.lanes++;
    if (hasKey(name)) queue.keyed.add(name);
    this.#lanes.set(name, lane);
    return lane;
  }

  #queue(name: string): ReadyQueue {
    let queue = this.#queues.get(name);
    if (queue === undefined) {
      queue = new ReadyQueue(name, this.#options.bounds, this.#queues);
      this.#queues.set(name, queue);
    }
    return queue;
  }

  /** Drops the lanes of the key that has been blocked longest; false: there is none (wakeups.L3). */
  #evict(): boolean {
    const names = this.#matcher.longestBlocked();
    if (names[0] === undefined) return false;
    const base = baseLane(names[0]);
    if (this.#evicted.size >= EVICTED_KEYS_MAX) this.#crowded = true;
    else this.#evicted.set(base, [...new Set([...this.#evicted.get(base) ?? [], ...names])]);
    for (const name of names) this.#letGo(this.#lanes.get(name)!);
    return true;
  }

  #recall(base: string): void {
    for (const name of this.#evicted.get(base) ?? []) this.#named.set(name, true);
    this.#evicted.delete(base);
  }

  /** Tells whether the lane has a key, and its queue at least half as many as any other (wakeups.L3). */
  #isEvictable(name: string): boolean {
    if (!hasKey(name)) return false;
    const most = this.#largestQueue()?.keyed.size ?? 0;
    const own = this.#queues.get(laneWithoutKey(baseLane(name)))?.keyed.size ?? 0;
    return own > 0 && 2 * own >= most;
  }

  #largestQueue(): ReadyQueue | undefined {
    if (this.#largest?.keyed.size) return this.#largest;
    for (const queue of this.#queues.values()) {
      if (queue.keyed.size > (this.#largest?.keyed.size ?? 0)) this.#largest = queue;
    }
    return this.#largest;
  }

  #makePlace(lane: QueueLane<Entry>): void {
    this.#letGo(lane);
    this.#crowded = this.#madePlace = true;
  }

  /** Leaves all entries of a lane to the store. */
  #letGo(lane: QueueLane<Entry>): void {
    for (const entry of lane.clear()) this.#options.left(entry);
    this.#forget(lane);
  }

  #forget(lane: QueueLane<Entry>): void {
    const { name, queue } = lane;
    lane.isChanged = false;
    this.#wanting.delete(lane);
    this.#lanes.delete(name);
    this.#matcher.set(name, undefined);
    queue.keyed.delete(name);
    if (--queue.lanes === 0) this.#queues.delete(queue.name);
  }
}
