/**
 * ReadyQueues: the due actors in memory, lane by lane, and the order of turns.
 *
 * Intuition: a queue has one lane for actors without a key, and one for each key. Queues take turns, one entry each,
 * and so do the lanes within a queue: neither a long queue nor a busy key delays the others. Only lanes that have
 * changed are checked, so that tens of thousands of idle ones cost nothing.
 *
 * A lane: in turn (it may have something to take) → shut (it had no capacity of its own) → in turn (opened), or idle
 * (nothing to take until an entry comes).
 * Invariants: wakeups.R1–wakeups.R4 (ready_lane.ts), and
 *   wakeups.L1. Between two entries of one lane, each other lane of its queue that has an entry and capacity gives one;
 *     the same holds between two turns of one long queue.
 *   wakeups.L2. A shut lane is not tried again before it is opened.
 *   wakeups.L3. At most `lanesMax` lanes are held, besides those without a key; a queue's lanes together hold about
 *     `queueReadyMax` entries, whatever their number, and many queues share `ALL_READY_MAX`.
 *     Lanes that find no room in memory get their turn, too: while
 *     there are any, a lane is dropped after its turn, and shut ones at each rescan.
 *   wakeups.L4. At most `LANE_READS_MAX` lanes are being read at once.
 *   wakeups.L5. After each turn of a long queue, the next short one with capacity has a turn: a few jobs don't wait for
 *     a round of all backlogs, which keep at least half of their turns.
 *   wakeups.L6. A lane and its sub-lanes have one turn together, which goes to the best entry that has capacity.
 *   wakeups.L7. A turn is one entry, or as many as have capacity if no other lane waits for one. Where many queues take
 *     turns, and fast, it is a run of up to `RUN_MAX`, so that a round still takes a second at most: every queue in a
 *     commit costs the store more than a job does.
 * @module
 */
import { LANE_READS_MAX, LANES_PAGE_MAX } from "../limits.ts";
import { baseLane, type DueEntry, hasKey, laneWithoutKey } from "../snapshot.ts";
import type { NoRoom, Run } from "./wake_admission.ts";
import { goesBefore, ReadyLane } from "./ready_lane.ts";
import type { LaneRead, WindowBounds } from "./window_events.ts";

export interface ReadyQueuesOptions<Entry> {
  readonly bounds: WindowBounds;
  /** Whether an entry is still valid. */
  readonly isLive: (entry: Entry) => boolean;
  /** Called with every entry that is left to the store (wakeups.R4). */
  readonly left: (entry: Entry) => void;
}

/** How entries are taken. */
export interface TakeOptions<Entry> {
  readonly count: number;
  /** The lane's best entry that can be taken now. */
  readonly best: (lane: ReadyLane<Entry & DueEntry>) => Entry | undefined;
  /** The latest wake time of the entries that follow it in a run; absent: any. */
  readonly untilMs?: number;
  readonly reserve: (run: Run<Entry>) => number | NoRoom;
  /** Entries that were lately taken in a second (wakeups.L7); absent: none. */
  readonly perSecond?: number;
}

/** The entries that were taken so far, and their number at the end of the present turn. */
interface Taken<Entry> {
  readonly taken: Entry[];
  readonly end: number;
}

/** Why a queue gives no entry. */
type Stop = "no-queue" | "no-slot" | "nothing";

/** Due entries of a queue that counts as short. */
const SHORT_QUEUE_MAX = 32;
/** Entries of one turn, and the queues from which on it may be more than one (wakeups.L7). */
const RUN_MAX = 8;
const MANY_QUEUES_MIN = 16;
/** Entries that the lanes of all queues hold together, ~25 MB; but each queue may hold `SHARE_MIN`. */
const ALL_READY_MAX = 131_072;
const SHARE_MIN = 128;
/** Entries that a glance reads, and the least that a lane must hold for one (wakeups.R5). */
const GLANCE_ENTRIES = 64;

/** One queue. */
class ReadyQueue<Entry extends DueEntry> {
  readonly lanes = new Set<QueueLane<Entry>>();
  /** Lanes that may have something to take, in the order of their turns. */
  readonly turns = new Set<QueueLane<Entry>>();
  readonly shut = new Set<QueueLane<Entry>>();
  readonly subLanes = new Set<QueueLane<Entry>>();
  /** It was refused for lack of the slots that queues share, so it is one of them. */
  sharesSlots = false;

  /** `queues`: all that are held. */
  constructor(
    private readonly bounds: WindowBounds,
    private readonly queues: { readonly size: number },
  ) {}

  /** True while it has no backlog. */
  get isShort(): boolean {
    return this.backlog <= 0;
  }

  /** True while it has nothing to take without such a slot. The actors of a sub-lane may need none. */
  get needsSlot(): boolean {
    if (!this.sharesSlots) return false;
    for (const lane of this.subLanes) if (!lane.needsSlot && this.turns.has(lane)) return false;
    return true;
  }

  /** Its entries beyond those of a short queue. */
  get backlog(): number {
    if (this.lanes.size > SHORT_QUEUE_MAX) return Infinity;
    let entries = 0;
    for (const lane of this.lanes) entries += lane.size;
    return entries - SHORT_QUEUE_MAX;
  }

  /** Entries that each lane may hold (wakeups.L3). */
  get readyMax(): number {
    const { laneReadyMax, queueReadyMax } = this.bounds;
    const share = Math.max(SHARE_MIN, ALL_READY_MAX / this.queues.size);
    const lineReadyMax = Math.min(queueReadyMax, share);
    return Math.max(2, Math.min(laneReadyMax, Math.floor(lineReadyMax / this.lanes.size)));
  }
}

/** A lane, and its queue. */
class QueueLane<Entry extends DueEntry> extends ReadyLane<Entry> {
  /** The lane that it is a sub-lane of, or else its own name. */
  readonly base: string;
  /** It was refused for lack of a slot, since all lanes were last opened. */
  needsSlot = false;

  constructor(name: string, isLive: (entry: Entry) => boolean, readonly line: ReadyQueue<Entry>) {
    super(name, isLive, line);
    this.base = baseLane(name);
  }
}

/** One per window. */
export class ReadyQueues<Entry extends DueEntry> {
  readonly #options: ReadyQueuesOptions<Entry>;
  readonly #lines = new Map<string, ReadyQueue<Entry>>();
  readonly #lanes = new Map<string, QueueLane<Entry>>();
  /** The sub-lanes among them, by their base lane. */
  readonly #subLanes = new Map<string, Set<QueueLane<Entry>>>();
  /** Queues that may have something to take, in the order of their turns. */
  readonly #turns = new Set<ReadyQueue<Entry>>();
  /** Those of them that were short when last seen, in the order of their extra turns (wakeups.L5). */
  readonly #short = new Set<ReadyQueue<Entry>>();
  /** Those of them that may have something to take while there is no slot. */
  readonly #withoutSlots = new Set<ReadyQueue<Entry>>();
  /** The last turn was a long queue's. */
  #hasExtraTurn = false;
  /** Changed lanes, which may need a read, or be dropped. */
  readonly #touched = new Set<QueueLane<Entry>>();
  /** Lanes to be read, first come first served. */
  readonly #wanting = new Set<QueueLane<Entry>>();
  /** Names of the lanes being read. */
  readonly #reading = new Set<string>();
  /** Lanes that the store has, until there is room to read them. */
  readonly #named = new Set<string>();
  #crowded = false;
  #madePlace = false;

  constructor(options: ReadyQueuesOptions<Entry>) {
    this.#options = options;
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
      if (isRoutine && lane !== undefined && lane.size > GLANCE_ENTRIES) {
        lane.askForGlance();
        this.#touched.add(lane);
      } else this.#named.add(name);
    }
  }

  /** Keeps an entry, or leaves it to the store; `scanned`: it is part of a read of its lane. */
  offer(entry: Entry, options: { scanned: boolean }): void {
    const lane = this.#lane(entry.lane);
    if (lane === undefined) {
      this.#crowded = true;
      return this.#options.left(entry);
    }
    for (const left of lane.offer(entry, options)) this.#options.left(left);
    this.#touched.add(lane);
    this.#rouse(lane);
  }

  /** An entry of this lane is no longer valid. */
  touch(name: string): void {
    const lane = this.#lanes.get(name);
    if (lane) this.#touched.add(lane);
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
    this.#touched.add(lane);
    this.#rouse(lane);
  }

  /** A read of a lane failed. */
  scanFailed(name: string): void {
    this.#reading.delete(name);
    const lane = this.#lane(name);
    if (lane === undefined) return;
    lane.scanFailed();
    this.#touched.add(lane);
  }

  /** There may be capacity in this lane, or in all lanes of the queue of this name. */
  capacityFreed(name: string): void {
    const lane = this.#lanes.get(name);
    if (lane) this.#rouse(lane, { shut: false });
    else if (this.#crowded && hasKey(name)) this.#named.add(name);
    for (const sub of this.#subLanes.get(name) ?? []) this.#rouse(sub, { shut: false });
    for (const shut of this.#lines.get(name)?.shut ?? []) this.#rouse(shut, { shut: false });
  }

  /** There may be capacity in every lane; some that had none are dropped for others (wakeups.L3). */
  capacityFreedInAll(): void {
    let places = this.#isFull ? LANES_PAGE_MAX : 0;
    for (const line of this.#lines.values()) {
      for (const lane of line.subLanes) lane.needsSlot = false;
      if (this.#turns.has(line)) this.#enqueue(line);
      for (const lane of line.shut) {
        if (places-- > 0) this.#letGo(lane);
        else this.#rouse(lane, { shut: false });
      }
    }
  }

  /** Takes up to `count` entries by turns, as long as there is capacity for them (wakeups.L1, wakeups.L2). */
  take(options: TakeOptions<Entry>): Entry[] {
    const taken: Entry[] = [];
    // Both iterators also reach the queues that go to the back meanwhile; one without capacity keeps its place.
    const [turns, short] = [this.#turns.values(), this.#short.values()];
    const run = this.#runFor(options);
    let hasSlots = true;
    while (taken.length < options.count && (hasSlots || this.#withoutSlots.size > 0)) {
      const extra = this.#hasExtraTurn ? short.next().value : undefined;
      if (extra?.isShort === false) {
        this.#short.delete(extra);
        continue;
      }
      const line = extra ?? turns.next().value;
      if (line === undefined) break;
      if (!hasSlots && !this.#withoutSlots.has(line)) continue;
      const before = taken.length;
      const most = this.#turns.size === 1 ? Infinity : Math.max(1, Math.min(run, line.backlog));
      const end = Math.min(options.count, before + most);
      let refusal: Stop | undefined;
      while (refusal === undefined && taken.length < end) {
        refusal = this.#takeFrom(line, options, { taken, end });
      }
      const isRefused = refusal !== "nothing" && taken.length === before;
      if (refusal === "no-slot") [hasSlots, line.sharesSlots] = [false, true];
      if (isRefused && line.needsSlot) this.#withoutSlots.delete(line);
      if (isRefused) continue;
      this.#dequeue(line);
      if (taken.length === before) continue;
      this.#enqueue(line);
      this.#hasExtraTurn = !line.isShort; // (wakeups.L5)
    }
    return taken;
  }

  /** The entries of one turn (wakeups.L7). */
  #runFor({ perSecond = 0 }: TakeOptions<Entry>): number {
    const queues = this.#lines.size;
    return queues < MANY_QUEUES_MIN ? 1 : Math.min(RUN_MAX, Math.floor(perSecond / queues));
  }

  /** The lanes whose reads must begin now (wakeups.L4); each is to be answered by `scanDone` or `scanFailed`. */
  reads(): Omit<LaneRead, "kind">[] {
    this.#lookAtNamed();
    for (const lane of this.#touched) {
      if (lane.isSpent) this.#forget(lane);
      else if (lane.wantsScan) this.#wanting.add(lane);
    }
    this.#touched.clear();
    const begun: Omit<LaneRead, "kind">[] = [];
    for (const lane of this.#wanting) {
      if (this.#reading.size >= LANE_READS_MAX) break;
      this.#wanting.delete(lane);
      if (!lane.wantsScan || this.#reading.has(lane.name)) continue;
      const from = lane.knownTo;
      const most = lane.wantsGlance ? GLANCE_ENTRIES : lane.line.readyMax;
      lane.scanSent();
      this.#reading.add(lane.name);
      begun.push({ lane: lane.name, most, ...from && { from } });
    }
    return begun;
  }

  /** One turn of the queue's next lane; undefined: it has added entries to `into`. */
  #takeFrom(
    line: ReadyQueue<Entry>,
    options: TakeOptions<Entry>,
    into: Taken<Entry>,
  ): Stop | undefined {
    for (let lane = firstOf(line.turns); lane; lane = firstOf(line.turns)) {
      if (this.#hasSiblings(lane)) {
        const stop = this.#takeFromSiblings(lane, options, into);
        if (stop === "nothing") continue;
        return stop;
      }
      if (options.best(lane) === undefined) {
        line.turns.delete(lane);
        this.#touched.add(lane);
        continue;
      }
      const refusal = this.#takeRun(lane, options, into, line.turns.size === 1);
      if (refusal === "no-queue" || refusal === "no-slot") return refusal;
      if (refusal === "no-lane" || line.turns.size > 1) line.turns.delete(lane);
      if (refusal === "no-lane") {
        line.shut.add(lane);
        continue;
      }
      line.turns.add(lane);
      this.#touched.add(lane);
      if (this.#isFull && hasKey(lane.name)) this.#letGo(lane);
      return undefined;
    }
    return "nothing";
  }

  /** Takes the lane's best entry, and if no other lane waits, those behind it (wakeups.L7). */
  #takeRun(
    lane: QueueLane<Entry>,
    { reserve, untilMs = Infinity }: TakeOptions<Entry>,
    { taken, end }: Taken<Entry>,
    isAlone: boolean,
  ): NoRoom | undefined {
    const run = lane.run(isAlone && !this.#isFull ? end - taken.length : 1, untilMs);
    const held = reserve(run);
    if (held === "no-slot") lane.needsSlot = true;
    if (typeof held === "string") return held;
    for (let at = 0; at < held; at++) taken.push(run[at]!);
    lane.pop(held);
  }

  #hasSiblings({ base }: QueueLane<Entry>): boolean {
    if (this.#subLanes.size === 0) return false;
    return (this.#subLanes.get(base)?.size ?? 0) + (this.#lanes.has(base) ? 1 : 0) > 1;
  }

  /** The turn of a lane that has sub-lanes (wakeups.L6). If they have nothing to take, they leave the turns. */
  #takeFromSiblings(
    { line, base }: QueueLane<Entry>,
    options: TakeOptions<Entry>,
    into: Taken<Entry>,
  ): Stop | undefined {
    const own = this.#lanes.get(base);
    const open = own === undefined || line.shut.has(own) ? [] : [own];
    for (const sub of this.#subLanes.get(base) ?? []) if (!line.shut.has(sub)) open.push(sub);
    const heads: { lane: QueueLane<Entry>; entry: Entry }[] = [];
    let isUnsure = false;
    for (const lane of open) {
      this.#touched.add(lane);
      const entry = options.best(lane);
      if (entry !== undefined) heads.push({ lane, entry });
      // The store may have a better entry. The end of that read gives them all another turn.
      else isUnsure ||= !lane.isSpent;
    }
    heads.sort((one, other) => goesBefore(one.entry, other.entry) ? -1 : 1);
    const isAlone = heads.length === 1 && !hasOthers(line.turns, open);
    let stop: Stop = "nothing";
    for (const { lane } of isUnsure ? [] : heads) {
      const refusal = this.#takeRun(lane, options, into, isAlone);
      if (refusal === "no-slot" || refusal === "no-queue") {
        stop = stop === "no-slot" ? stop : refusal;
      } else if (refusal === "no-lane") {
        line.turns.delete(lane);
        line.shut.add(lane);
      } else {
        for (const sibling of open) line.turns.delete(sibling);
        for (const sibling of open) if (!line.shut.has(sibling)) line.turns.add(sibling);
        if (this.#isFull && hasKey(lane.name)) this.#letGo(lane);
        return undefined;
      }
    }
    if (stop === "nothing") { for (const lane of open) line.turns.delete(lane); }
    return stop;
  }

  /** Puts a lane in turn, unless it is shut and stays so. */
  #rouse(lane: QueueLane<Entry>, { shut = true } = {}): void {
    const { line } = lane;
    if (shut && line.shut.has(lane)) return;
    line.shut.delete(lane);
    line.turns.add(lane);
    this.#enqueue(line);
  }

  #enqueue(line: ReadyQueue<Entry>): void {
    this.#turns.add(line);
    if (line.isShort) this.#short.add(line);
    if (!line.needsSlot) this.#withoutSlots.add(line);
  }

  #dequeue(line: ReadyQueue<Entry>): void {
    this.#turns.delete(line);
    this.#short.delete(line);
    this.#withoutSlots.delete(line);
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
    for (const name of this.#named) {
      const lane = this.#lane(name);
      if (lane === undefined) return;
      this.#named.delete(name);
      lane.markStale();
      this.#touched.add(lane);
    }
  }

  /** The lane of this name; undefined when there is no room for it (wakeups.L3). */
  #lane(name: string): QueueLane<Entry> | undefined {
    const known = this.#lanes.get(name);
    if (known) return known;
    if (!this.#hasPlace && hasKey(name)) return undefined;
    const base = baseLane(name);
    const line = this.#line(laneWithoutKey(base));
    const lane = new QueueLane<Entry>(name, this.#options.isLive, line);
    // Entries that it had to drop or refuse before are in the store.
    if (this.#crowded) lane.markStale();
    line.lanes.add(lane);
    this.#lanes.set(name, lane);
    if (base === name) return lane;
    line.subLanes.add(lane);
    this.#subLanes.set(base, (this.#subLanes.get(base) ?? new Set()).add(lane));
    return lane;
  }

  #line(name: string): ReadyQueue<Entry> {
    let line = this.#lines.get(name);
    if (line === undefined) {
      line = new ReadyQueue(this.#options.bounds, this.#lines);
      this.#lines.set(name, line);
    }
    return line;
  }

  /** Leaves all entries of a lane to the store. */
  #letGo(lane: QueueLane<Entry>): void {
    for (const entry of lane.clear()) this.#options.left(entry);
    this.#crowded = true;
    this.#madePlace = true;
    this.#forget(lane);
  }

  #forget(lane: QueueLane<Entry>): void {
    const { base } = lane;
    const name = laneWithoutKey(base);
    const line = this.#line(name);
    for (
      const set of [line.lanes, line.subLanes, line.turns, line.shut, this.#touched, this.#wanting]
    ) {
      set.delete(lane);
    }
    this.#lanes.delete(lane.name);
    const subLanes = this.#subLanes.get(base);
    if (subLanes !== undefined) {
      subLanes.delete(lane);
      if (subLanes.size === 0) this.#subLanes.delete(base);
      // Its siblings may have waited for its read (wakeups.L6).
      for (const sibling of [this.#lanes.get(base), ...subLanes]) if (sibling) this.#rouse(sibling);
    }
    if (line.lanes.size > 0) return;
    this.#lines.delete(name);
    this.#dequeue(line);
  }
}

function firstOf<Item>(items: ReadonlySet<Item>): Item | undefined {
  for (const item of items) return item;
  return undefined;
}

/** Node.js 20, where the test node runs, has no `isSubsetOf`. */
function hasOthers<Item>(items: ReadonlySet<Item>, known: readonly Item[]): boolean {
  return known.filter((item) => items.has(item)).length < items.size;
}
