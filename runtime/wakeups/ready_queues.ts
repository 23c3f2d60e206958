/**
 * ReadyQueues: the due actors in memory, lane by lane, and which lanes must be read.
 *
 * Intuition: a queue has one lane for actors without a key, one for each key, and sub-lanes of these. Only lanes that
 * have changed are looked at, so that tens of thousands of idle ones cost nothing.
 *
 * Invariants: wakeups.R1–wakeups.R4 (ready_lane.ts), and
 *   wakeups.L3. A queue's lanes together hold about `queueReadyMax` entries, whatever their number, and many queues
 *     share `ALL_READY_MAX`.
 *   wakeups.L4. At most `LANE_READS_MAX` lanes without keys are being read at once. Those with keys are read together,
 *     for the queues in turn.
 *   wakeups.L9. A paused lane is neither held nor read, so it takes no memory from the others. When a key's pause
 *     ends, only its lanes are read again. After any other pause, the store's lanes are listed again.
 * Not here: whose turn it is (matcher.ts), and which keys are in memory (held_keys.ts).
 * @module
 */
import {
  KEYED_READS_MAX,
  LANE_READS_MAX,
  LARGE_LANE_GLANCE_MAX,
  LARGE_LANE_READY_MAX,
  RESCAN_KEYS_MAX,
  WINDOW_READ_MAX,
} from "../limits.ts";
import { ChurnMap } from "../memory/churn_map.ts";
import { pushed } from "../memory/short_lists.ts";
import { baseLane, type DueEntry, hasKey, isLargeLane, laneWithoutKey } from "../snapshot.ts";
import { HeldKeys, type HeldKeysOptions } from "./held_keys.ts";
import { type Lanes, Matcher, type Turn } from "./matcher.ts";
import { ReadyLane } from "./ready_lane.ts";
import type { DueActors, Reserved } from "./wake_admission.ts";
import { WantedReads } from "./wanted_reads.ts";
import type { LanePart, WindowBounds, WindowRead } from "./window_events.ts";

export interface ReadyQueuesOptions<Entry> extends Pick<HeldKeysOptions, "tooManyBlocked"> {
  readonly bounds: WindowBounds;
  readonly poolOf: (lane: string) => string;
  readonly isPaused: (lane: string) => boolean;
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

/** Entries that the lanes of all queues hold together, ~25 MB; but each queue may hold `SHARE_MIN`. */
const ALL_READY_MAX = 131_072;
const SHARE_MIN = 128;
/** Entries that a glance reads, and the least that a lane must hold for one (wakeups.R5). */
const GLANCE_ENTRIES = 64;

/** One queue. */
class ReadyQueue {
  lanes = 0;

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
  readonly hasKey: boolean;
  /** With a key: what stands for its queue and pool. */
  owner: unknown;

  constructor(name: string, isLive: (entry: Entry) => boolean, readonly queue: ReadyQueue) {
    const isLarge = isLargeLane(name);
    super(name, isLive, isLarge ? largeBoundsIn(queue) : queue);
    this.hasKey = hasKey(name);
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
  readonly keys: HeldKeys;
  readonly #options: ReadyQueuesOptions<Entry>;
  readonly #queues = new ChurnMap<string, ReadyQueue>();
  readonly #lanes = new ChurnMap<string, QueueLane<Entry>>();
  readonly #matcher: Matcher;
  readonly #due: DueActors;
  /** Of the latest call of `due`. */
  #taking: TakeOptions<Entry> | undefined;
  /** Changed lanes, which may need a read, or be dropped. */
  #changed: QueueLane<Entry>[] = [];
  readonly #wanting = {
    plain: new WantedReads<QueueLane<Entry>>(),
    keyed: new WantedReads<QueueLane<Entry>>(),
  };
  /** The lanes being read, by name. They may have been dropped since. */
  readonly #reading = new Map<string, QueueLane<Entry>>();
  /** The reads under way (wakeups.L4). */
  readonly #calls = { plain: 0, keyed: 0 };
  #mustRegroup = false;
  /** The paused lanes that were left to the store, or their groups if these are paused as a whole. */
  readonly #paused = new Set<string>();
  /** Since limits last changed, a paused lane has found no room in that set. */
  #hasUnnamedPaused = false;

  constructor(options: ReadyQueuesOptions<Entry>) {
    this.#options = options;
    const matcher = this.#matcher = new Matcher(options.poolOf);
    const lanes: Lanes = {
      perSecond: () => this.#taking!.perSecond,
      offer: (name, turn) => this.#take(this.#lanes.get(name)!, turn),
    };
    this.#due = {
      pools: () => matcher.pools(),
      sizeOf: (pool) => matcher.sizeOf(pool),
      frontOf: (pool) => matcher.frontOf(pool),
      match: (consumers) => matcher.match(consumers, lanes),
      take: (demand) => matcher.take(demand, lanes),
    };
    this.keys = new HeldKeys({
      ...options,
      isPaused: (name) => this.#staysInStore(name),
      open: (name, how) => this.#open(name, how),
      close: (name) => {
        const lane = this.#lanes.get(name)!;
        const rank = (lane.peek() ?? lane.unread)?.rank ?? 0;
        this.#letGo(lane);
        return rank;
      },
    });
  }

  /** True when more lanes can be listed: all listed ones without keys are being read. */
  get keepsUp(): boolean {
    return this.#wanting.plain.size === 0;
  }

  holds(name: string): boolean {
    return this.#lanes.has(name);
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

  /** These lanes may have entries that were not announced. `isRoutine`: there is no special reason to think so. */
  lanesFound(lanes: readonly string[], { isRoutine } = { isRoutine: false }): void {
    for (const name of lanes) {
      const lane = this.#lane(name);
      if (lane === undefined) continue;
      if (isRoutine && lane.size > lane.glanceEntries) lane.askForGlance();
      else lane.markStale({ isExpected: !isRoutine });
      this.#touch(lane);
    }
  }

  /** Keeps an entry, or leaves it to the store; `scanned`: it is part of a read of its lane. */
  offer(entry: Entry, options: { scanned: boolean }): void {
    const lane = options.scanned ? this.#beingRead(entry.lane) : this.#lane(entry.lane, entry.rank);
    if (lane === undefined) return this.#options.left(entry);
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
    this.#endRead(name)?.scanDone(last, whole, passedOver);
  }

  /** A read of a lane failed. */
  scanFailed(name: string): void {
    this.#endRead(name)?.scanFailed();
  }

  /** A call for lanes with keys has ended, whatever it brought. */
  keyedReadEnded(): void {
    this.#calls.keyed--;
  }

  /** There may be capacity for the key of this lane, and for its queue. */
  capacityFreed(lane: string): void {
    const base = baseLane(lane);
    this.#matcher.unblock(base);
    if (hasKey(base)) this.keys.freed(base);
  }

  /** Tries some of what is blocked, in turn, so that nothing depends on its being unblocked. */
  retrySome(): void {
    this.#matcher.unblockOldest(RESCAN_KEYS_MAX);
    this.keys.rescan();
  }

  /** Limits have changed: everything that is blocked is tried again. */
  retryAll(): void {
    this.#matcher.unblockOldest(Infinity);
    this.keys.retryAll();
  }

  /** Drops the lanes that are paused now, and reopens those of resumed keys. True: all must be listed again (wakeups.L9). */
  reviewPauses(): boolean {
    const resumed = [...this.#paused].filter((name) => !this.#options.isPaused(name));
    const mustList = this.#hasUnnamedPaused || !resumed.every(hasKey);
    this.#hasUnnamedPaused = false;
    for (const name of resumed) this.#paused.delete(name);
    for (const lane of this.#lanes.values()) if (this.#staysInStore(lane.name)) this.#letGo(lane);
    if (!mustList) this.lanesFound(resumed);
    return mustList;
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
    this.#taking = options;
    const matcher = this.#matcher;
    this.#lookAtChanged();
    if (this.#mustRegroup) {
      matcher.regroup();
      // Blocked keys are refused again, so that they can make room where they are now.
      if (this.keys.regroup()) matcher.unblockOldest(Infinity);
    }
    this.#mustRegroup = false;
    return this.#due;
  }

  /** The reads that must begin now (wakeups.L4). Each lane is to be answered by `scanDone` or `scanFailed`. */
  reads(nowMs: number): WindowRead[] {
    this.#lookAtChanged();
    this.keys.fill(nowMs);
    this.#lookAtChanged();
    const { plain, keyed } = this.#wanting;
    if (plain.size + keyed.size === 0) return this.keys.reads();
    const { pageMax } = this.#options.bounds;
    const reads = this.#beginScans(plain, {
      lanes: LANE_READS_MAX - this.#calls.plain,
      entries: Infinity,
    })
      .map((part): WindowRead => ({ kind: "read-lane", ...part }));
    this.#calls.plain += reads.length;
    // Behind a call, only a full one is worth another.
    while (this.#calls.keyed < (keyed.size < pageMax ? 1 : KEYED_READS_MAX)) {
      const lanes = this.#beginScans(keyed, { lanes: pageMax, entries: WINDOW_READ_MAX });
      if (lanes.length === 0) break;
      this.#calls.keyed++;
      reads.push({ kind: "read-keyed", lanes });
    }
    reads.push(...this.keys.reads());
    return reads;
  }

  #beginScans(
    wanting: WantedReads<QueueLane<Entry>>,
    room: { lanes: number; entries: number },
  ): LanePart[] {
    const begun: LanePart[] = [];
    let entries = 0;
    if (wanting.size === 0 || room.lanes === 0) return begun;
    for (const lane of wanting.take(room.lanes)) {
      if (!lane.wantsScan || this.#reading.has(lane.name)) continue;
      const from = lane.knownTo;
      const most = lane.wantsGlance ? lane.glanceEntries : lane.bounds.readyMax;
      lane.scanSent();
      this.#reading.set(lane.name, lane);
      begun.push({ lane: lane.name, most, ...from && { from } });
      entries += most;
      if (begun.length === room.lanes || entries >= room.entries) break;
    }
    return begun;
  }

  /** Undefined: the lane was dropped since its read began. */
  #beingRead(name: string): QueueLane<Entry> | undefined {
    const lane = this.#lanes.get(name);
    return lane === this.#reading.get(name) ? lane : undefined;
  }

  #endRead(name: string): QueueLane<Entry> | undefined {
    const lane = this.#beingRead(name);
    if (this.#reading.delete(name) && !hasKey(name)) this.#calls.plain--;
    this.touch(name);
    return lane;
  }

  /** 0: the lane's first entry is no longer the one that the matcher knew. */
  #take(lane: QueueLane<Entry>, { demand, most, pool }: Turn): Reserved {
    const options = this.#taking!;
    const first = lane.peek();
    if (first === undefined || first.wakeAtMs > options.untilMs) {
      if (first !== undefined) {
        lane.pop();
        options.early(first);
      }
      this.#lookAt(lane);
      return 0;
    }
    const run = lane.run(most, options.untilMs);
    const count = demand.reserve(run, pool);
    if (count === "no-key" && lane.hasKey) this.keys.refused(lane.name);
    if (typeof count === "string") return count;
    lane.pop(count);
    for (let at = 0; at < count; at++) options.taken(run[at]!);
    this.#lookAt(lane);
    if (lane.hasKey) this.keys.took(lane.name, count);
    return count;
  }

  #touch(lane: QueueLane<Entry>): void {
    if (!lane.isChanged) this.#changed = pushed(this.#changed, lane);
    lane.isChanged = true;
  }

  #lookAtChanged(): void {
    const changed = this.#changed;
    if (changed.length === 0) return;
    this.#changed = [];
    for (const lane of changed) if (lane.isChanged) this.#lookAt(lane);
  }

  /** Drops the lane, or tells the matcher what it has, and notes whether it must be read. */
  #lookAt(lane: QueueLane<Entry>): void {
    lane.isChanged = false;
    if (lane.isSpent) return this.#forget(lane);
    if (lane.wantsScan) this.#wanting[lane.hasKey ? "keyed" : "plain"].add(lane);
    const first = lane.peek();
    const front = first ?? lane.unread;
    const size = Math.max(1, lane.size);
    this.#matcher.set(lane.name, front && { front, size, isUnread: first === undefined });
  }

  /** Tells whether the lane is paused, and notes that (wakeups.L9). */
  #staysInStore(name: string): boolean {
    const { isPaused, bounds } = this.#options;
    if (!isPaused(name)) return false;
    if (this.#paused.has(name)) return true;
    const group = laneWithoutKey(name);
    if (this.#paused.size < bounds.parkedMax) this.#paused.add(isPaused(group) ? group : name);
    else this.#hasUnnamedPaused = true;
    return true;
  }

  /** The lane of this name; undefined when it is paused, or its key has to wait for room. */
  #lane(name: string, rank = 0): QueueLane<Entry> | undefined {
    const known = this.#lanes.get(name);
    if (known || this.#staysInStore(name)) return known;
    if (!hasKey(name)) return this.#add(name);
    if (!this.keys.admits(name, rank)) return undefined;
    const lane = this.#add(name);
    if (this.keys.isInRound(laneWithoutKey(name))) lane.markUnread();
    return lane;
  }

  /** As in `KeysHost`. */
  #open(name: string, { recheck }: { readonly recheck: boolean }): void {
    const known = this.#lanes.get(name);
    if (known ? !recheck : this.#staysInStore(name)) return;
    if (known) known.markStale();
    else this.#add(name).markUnread();
    this.touch(name);
  }

  #add(name: string): QueueLane<Entry> {
    const queue = this.#queue(laneWithoutKey(baseLane(name)));
    const lane = new QueueLane<Entry>(name, this.#options.isLive, queue);
    queue.lanes++;
    this.#lanes.set(name, lane);
    if (lane.hasKey) lane.owner = this.keys.added(name);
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

  /** Leaves all entries of a lane to the store. */
  #letGo(lane: QueueLane<Entry>): void {
    for (const entry of lane.clear()) this.#options.left(entry);
    this.#forget(lane);
  }

  #forget(lane: QueueLane<Entry>): void {
    const { name, queue } = lane;
    lane.isChanged = false;
    this.#wanting[lane.hasKey ? "keyed" : "plain"].delete(lane);
    this.#lanes.delete(name);
    this.#matcher.set(name, undefined);
    if (lane.hasKey) this.keys.removed(name);
    if (--queue.lanes === 0) this.#queues.delete(queue.name);
  }
}
