/**
 * NearWindow: which actors this node must wake next, out of a due index that may hold millions.
 *
 * Intuition: the store's index is authoritative. Memory holds its next minute: entries not yet due in one heap by time,
 * due ones in their lanes by rank. The time beyond the horizon is read before it comes. Entries that do not fit stay in
 * the store and are read when there is room, so that a backlog of any size costs the same, and a closed lane (paused,
 * full) delays no other.
 *
 * Entries: unknown → future (read or announced) → ready (its time came) → taken (its wake-up begins).
 * Invariants:
 *   wakeups.W1. Every entry of the index that wakes before the horizon is held, taken, or in a lane that is cut or
 *     waits for room (wakeups.QK1).
 *   wakeups.W2. No entry is taken before its wake time less the arming span, however the clock jumps.
 *   wakeups.W3. An entry is taken at most once until its wake-up has ended and it is announced or read again.
 *   wakeups.W4. Memory is bounded: the future (twice its bound for a moment), wakeups.R3 for each lane.
 *   wakeups.W6. An announced change of an actor wins over a read that was under way meanwhile. A lane's read never
 *     changes an entry that is held.
 *   wakeups.W7. A provisional entry, whose write is under way, takes its turn like any other. If it is withdrawn, it
 *     never comes back, and what was announced or read of its id meanwhile takes its place.
 * Not here: reading the store and timers (wakeups_driver.ts), capacity (the admission control).
 * @module
 */
import { ChurnMap } from "../memory/churn_map.ts";
import { pushed } from "../memory/short_lists.ts";
import {
  ARM_AHEAD_MS,
  OVERDUE_EVERY_MS,
  OVERDUE_LARGE_MAX,
  RESCAN_KEYS_MAX,
  WINDOW_AHEAD_MS,
  WINDOW_RECENT_MS,
} from "../limits.ts";
import { invariant, unreachable } from "../fault.ts";
import type { ActorId } from "../ids.ts";
import { type DueEntry, isLargeLane, laneWithoutKey } from "../snapshot.ts";
import { Heap } from "./heap.ts";
import type { LanesPage } from "../store/port.ts";
import type { DueActors } from "./wake_admission.ts";
import { KeyAudit } from "./key_audit.ts";
import { LanePace } from "./lane_pace.ts";
import { LanePager } from "./lane_pager.ts";
import { ReadyQueues, type ReadyQueuesOptions } from "./ready_queues.ts";
import type { OrderedEntry } from "./ready_lane.ts";
import { ReadsUnderWay } from "./reads_under_way.ts";
import {
  type LaneAnswer,
  WINDOW_BOUNDS,
  type WindowBounds,
  type WindowEvent,
  type WindowRead,
} from "./window_events.ts";

/** An entry in memory, in the future or in its lane. */
interface Held extends DueEntry {
  readonly arrival: number;
  /** Since when it waits for room, if its actor may not know yet that it is due (see `overdue`); otherwise Infinity. */
  waitsSinceMs: number;
  /** False once it was moved, removed or taken: heaps drop it when they reach it. */
  live: boolean;
}

/** A read of the time ahead that is under way. */
interface ReadingAhead {
  readonly fromMs: number;
  /** Less than requested when the window was cut meanwhile. */
  readonly untilMs: number;
}

/** The event that answers a read. */
type AnswerTo<Kind> = Extract<WindowEvent, { readonly kind: Kind }>;

/** An overdue entry with a key is looked at again after this long, ms, if its queue is being emptied fast. */
const BUSY_KEYS_PAUSE_MS = 10_000;
const ROUTINE = { isRoutine: true };
const NO_READS: readonly WindowRead[] = [];

/** One per node. */
export class NearWindow {
  readonly #held = new ChurnMap<ActorId, Held>();
  readonly #future = new Heap<Held>((left, right) =>
    (left.wakeAtMs - right.wakeAtMs || left.arrival - right.arrival) < 0
  );
  readonly #queues: ReadyQueues<Held>;
  /** Wake-ups under way, each with its actor's latest announced entry since it was taken (wakeups.W3). */
  readonly #waking = new ChurnMap<ActorId, DueEntry | null>();
  /** The ids of provisional entries, each with what was last announced or read of it (wakeups.W7). */
  readonly #provisional = new ChurnMap<ActorId, DueEntry | null>();
  /** Those that were withdrawn during their wake-up. */
  readonly #withdrawn = new Set<ActorId>();
  /** Announced entries from here on are left to the store (wakeups.W1). */
  #horizonMs: number;
  #readingAhead: ReadingAhead | null = null;
  /** The horizon cannot move beyond this: more entries wake at that moment than one read returns. */
  #blockedAtMs: number | null = null;
  readonly #rounds = new LanePager();
  readonly #audit: KeyAudit;
  readonly #pace = new LanePace();
  readonly #underWay = new ReadsUnderWay();
  #recent: "none" | "wanted" | "under-way" = "none";
  #arrivals = 0;
  /** By the match under way. */
  #taken: Held[] = [];
  /** Entries that wake before this may have become due while no window held them. */
  #unwatchedUntilMs: number;

  constructor(
    nowMs: number,
    private readonly bounds: WindowBounds = WINDOW_BOUNDS,
    lanes: Pick<ReadyQueuesOptions<Held>, "poolOf" | "isPaused" | "tooManyBlocked">,
  ) {
    this.#horizonMs = this.#unwatchedUntilMs = nowMs;
    this.#audit = new KeyAudit(Math.min(RESCAN_KEYS_MAX, bounds.pageMax));
    this.#queues = new ReadyQueues({ bounds, ...lanes, isLive, left: ({ id }) => this.#drop(id) });
  }

  /** Entries held: future and ready. */
  get size(): number {
    return this.#held.size;
  }

  /** Handles one event; returns the reads that it requires. An announcement is cheap: its reads come with the next tick. */
  step(event: WindowEvent, nowMs: number): readonly WindowRead[] {
    switch (event.kind) {
      case "scheduled":
        if (this.#putAside(event.entry)) this.#underWay.announce(event.entry.id);
        else this.#schedule(event.entry, nowMs);
        return NO_READS;
      case "inserted":
        if (this.#putAside(event.entry) || this.#has(event.entry.id)) return NO_READS;
        this.#schedule(event.entry, nowMs);
        return NO_READS;
      case "unscheduled":
        this.#unschedule(event.id);
        return NO_READS;
      case "woken":
        this.#woken(event, nowMs);
        return NO_READS;
      case "lanes-read":
        return [...this.#lanesRead(event), ...this.step({ kind: "tick" }, nowMs)];
      case "group-read":
        if (this.#audit.ended(event.read, event.next)) this.#audited(event.lanes);
        else this.#queues.keys.answered(event.read, event);
        break;
      case "keyed-read":
        this.#queues.keyedReadEnded();
        for (const answer of event.answers) this.#laneRead(answer, nowMs);
        break;
      case "lane-read":
        this.#laneRead(event, nowMs);
        break;
      case "recent-read":
        this.#recentRead(event, nowMs);
        break;
      case "ahead-read":
        this.#aheadRead(event, nowMs);
        break;
      case "read-failed":
        this.#readFailed(event.read);
        break;
      case "doubted":
        this.#queues.lanesFound(event.lanes, ROUTINE);
        break;
      case "freed":
        this.#queues.capacityFreed(event.lane);
        return NO_READS;
      case "limits-changed":
        if (this.#queues.reviewPauses()) this.#rounds.wantAll();
        if (event.keys === undefined) this.#queues.retryAll();
        else for (const lane of event.keys) this.#queues.capacityFreed(lane);
        this.#queues.regroup();
        return NO_READS;
      case "regrouped":
        this.#queues.regroup();
        return NO_READS;
      case "gained":
        this.#rounds.wantAll();
        this.#blockedAtMs = null;
        this.#unwatchedUntilMs = nowMs;
        this.#cutHorizon(nowMs);
        break;
      case "lost":
        for (const id of this.#held.keys()) if (event.isLost(id)) this.#drop(id);
        break;
      case "tick":
        break;
      default:
        unreachable(event);
    }
    this.#advance(nowMs);
    return this.#reads(nowMs);
  }

  /** Holds a due entry provisionally, until `confirm` or `withdraw` (wakeups.W7); false: its id is in use. */
  propose(entry: DueEntry, nowMs: number): boolean {
    if (this.#has(entry.id) || this.isProvisional(entry.id)) return false;
    this.#provisional.set(entry.id, null);
    this.#hold(entry, nowMs);
    return true;
  }

  /** The same for a stored actor. An entry that it has is put aside. */
  proposeChange(entry: DueEntry, nowMs: number): boolean {
    if (this.#waking.has(entry.id) || this.isProvisional(entry.id)) return false;
    this.#provisional.set(entry.id, this.#held.get(entry.id) ?? null);
    this.#hold(entry, nowMs);
    return true;
  }

  /** The actor of a provisional entry is stored. */
  confirm(entry: DueEntry, nowMs: number): void {
    const latest = this.#endProvisional(entry.id) ?? entry;
    if (this.#has(entry.id) && sameEntry(latest, entry)) return;
    // If it was left to the store, a read may have come too early for it.
    this.#schedule(latest, nowMs);
  }

  /** The actor of a provisional entry is not known to be stored (wakeups.W7). */
  withdraw(id: ActorId, nowMs: number): void {
    const stored = this.#endProvisional(id);
    if (this.#waking.has(id)) this.#withdrawn.add(id);
    else this.#drop(id);
    if (stored !== null) this.#schedule(stored, nowMs);
  }

  /** True while a stored entry of `id` is held, and not taken. */
  holdsStored(id: ActorId): boolean {
    return this.#held.has(id) && !this.isProvisional(id);
  }

  isProvisional(id: ActorId): boolean {
    return this.#provisional.has(id);
  }

  /** True if the entry that was taken for `id` must wake nobody: an actor of that id is another one. */
  isWithdrawn(id: ActorId): boolean {
    return this.#withdrawn.has(id);
  }

  isWaking(id: ActorId): boolean {
    return this.#waking.has(id);
  }

  /** Makes the window read the index again, for entries that were not announced. */
  markStale({ withKeys } = { withKeys: true }): void {
    this.#rounds.wantSome({ withKeys });
    if (this.#rounds.hasKeys && this.#recent === "none") this.#recent = "wanted";
    this.retryRefused();
  }

  /** Tries some of the lanes again that had no capacity. */
  retryRefused(): void {
    this.#queues.retrySome();
  }

  /**
   * Lets `match` take entries whose time has come, and returns them (wakeups.W2, wakeups.W3). Each must be followed by a
   * `woken`.
   */
  take(nowMs: number, match: (due: DueActors) => void): DueEntry[] {
    this.#advance(nowMs);
    this.#taken = [];
    match(this.#queues.due({
      untilMs: nowMs + ARM_AHEAD_MS,
      early: this.#early,
      taken: this.#took,
      perSecond: this.#pace.total * 1_000 / OVERDUE_EVERY_MS,
    }));
    const taken = this.#taken;
    for (const held of taken) {
      const { id, lane } = held;
      held.live = false;
      this.#held.delete(id);
      this.#waking.set(id, null);
      this.#pace.taken(lane);
    }
    return taken;
  }

  readonly #early = (entry: Held): void => this.#future.push(entry);

  readonly #took = (entry: Held): void => {
    this.#taken = pushed(this.#taken, entry);
  };

  /** When the next future entry can be taken (ms), or undefined when none is held. */
  nextTakeAtMs(): number | undefined {
    const next = this.#peekFuture();
    return next && next.wakeAtMs - ARM_AHEAD_MS;
  }

  /**
   * Up to `limit` entries that were stored before they were due, and have waited for room since before `dueBeforeMs`.
   * Leaves out lanes, and queues' keys, of which more than `limit` were taken since the last call: their entries leave
   * before they could all be told.
   */
  overdue(options: { dueBeforeMs: number; limit: number }): DueEntry[] {
    const found: DueEntry[] = [];
    let large = 0;
    for (const held of this.#held.eachValue()) {
      if (found.length === options.limit) break;
      if (held.waitsSinceMs >= options.dueBeforeMs) continue;
      if (this.#pace.of(held.lane) > options.limit) continue;
      if (this.#pace.ofKeys(held.lane) > options.limit) {
        held.waitsSinceMs = options.dueBeforeMs + BUSY_KEYS_PAUSE_MS;
        continue;
      }
      if (isLargeLane(held.lane) && ++large > OVERDUE_LARGE_MAX) continue;
      held.waitsSinceMs = Infinity;
      found.push(held);
    }
    this.#pace.tick();
    return found;
  }

  #has(id: ActorId): boolean {
    return this.#held.has(id) || this.#waking.has(id);
  }

  /** Keeps a stored entry for later if a provisional one has its id (wakeups.W7). */
  #putAside(entry: DueEntry): boolean {
    if (!this.isProvisional(entry.id)) return false;
    this.#provisional.set(entry.id, entry);
    return true;
  }

  /** Returns what was put aside. */
  #endProvisional(id: ActorId): DueEntry | null {
    const stored = this.#provisional.get(id);
    invariant(stored !== undefined, "only a provisional entry is confirmed or withdrawn");
    this.#provisional.delete(id);
    return stored;
  }

  #schedule(entry: DueEntry, nowMs: number, before?: OrderedEntry): void {
    this.#underWay.announce(entry.id);
    if (this.#waking.has(entry.id)) return void this.#waking.set(entry.id, entry);
    const readToMs = this.#readingAhead?.untilMs ?? -Infinity;
    const knownToMs = Math.max(this.#horizonMs, readToMs, nowMs + ARM_AHEAD_MS);
    if (entry.wakeAtMs < knownToMs) this.#hold(entry, nowMs, before);
    else this.#drop(entry.id);
  }

  #unschedule(id: ActorId): void {
    this.#underWay.announce(id);
    if (this.isProvisional(id)) this.#provisional.set(id, null);
    const announced = this.#waking.get(id);
    if (announced === undefined) this.#drop(id);
    else if (announced !== null) this.#waking.set(id, null);
  }

  #woken({ id, taken, again }: AnswerTo<"woken">, nowMs: number): void {
    const isWithdrawn = this.#withdrawn.delete(id);
    const announced = this.#waking.get(id) ?? (again && !isWithdrawn ? taken : null);
    this.#waking.delete(id);
    if (announced) this.#schedule(announced, nowMs, taken);
    if (announced && again) this.#queues.returnTurn(announced.lane);
  }

  /** `before`: the actor's entry that was taken. An actor whose wake time stays keeps its place among equals. */
  #hold(entry: DueEntry, nowMs: number, before?: OrderedEntry): void {
    const known = this.#held.get(entry.id);
    if (known && sameEntry(known, entry)) {
      if (entry.delayed) known.waitsSinceMs = entry.wakeAtMs;
      return;
    }
    const earlier = known ?? before;
    const arrival = earlier?.wakeAtMs === entry.wakeAtMs ? earlier.arrival : undefined;
    const wasEarly = entry.delayed || entry.wakeAtMs > nowMs;
    if (known) this.#drop(entry.id);
    const held = this.#put(entry, wasEarly ? entry.wakeAtMs : Infinity, arrival);
    if (held.wakeAtMs <= nowMs + ARM_AHEAD_MS) return this.#queues.offer(held, { scanned: false });
    this.#future.push(held);
    if (this.#future.size > 2 * this.bounds.futureMax) this.#cutFuture();
  }

  /** The actor has no entry yet. */
  #put(
    { id, wakeAtMs, lane, rank }: DueEntry,
    waitsSinceMs: number,
    arrival = ++this.#arrivals,
  ): Held {
    const held: Held = {
      id,
      wakeAtMs,
      lane,
      rank,
      arrival,
      waitsSinceMs,
      live: true,
    };
    this.#held.set(id, held);
    return held;
  }

  /** Holds a due entry that a read has found. */
  #putFound(entry: DueEntry, nowMs: number): Held {
    return this.#put(entry, entry.wakeAtMs < this.#unwatchedUntilMs ? nowMs : Infinity);
  }

  #drop(id: ActorId): void {
    const held = this.#held.get(id);
    if (!held) return;
    held.live = false;
    this.#held.delete(id);
    this.#queues.touch(held.lane);
  }

  /** Leaves the later half of the future to the store, and moves the horizon to the cut (wakeups.W1, wakeups.W4). */
  #cutFuture(): void {
    const left = this.#future.truncate(this.bounds.futureMax, isLive);
    if (!left[0]) return;
    const cutMs = left[0].wakeAtMs;
    for (const { id } of left) this.#drop(id);
    this.#cutHorizon(cutMs);
  }

  /** From `cutMs` on the store must be read again, and the read under way is not complete (wakeups.W1). */
  #cutHorizon(cutMs: number): void {
    this.#horizonMs = Math.min(this.#horizonMs, cutMs);
    if (this.#readingAhead && this.#readingAhead.untilMs > cutMs) {
      this.#readingAhead = { ...this.#readingAhead, untilMs: cutMs };
    }
  }

  /**
   * Ends a read; its entries without those that are being woken or that were announced since it was sent (wakeups.W6).
   */
  #news(read: string, entries: readonly DueEntry[]): DueEntry[] {
    const news = entries.filter((entry) =>
      !this.#underWay.hasAnnounced(read, entry.id) && !this.#putAside(entry) &&
      !this.#waking.has(entry.id)
    );
    this.#underWay.end(read);
    return news;
  }

  #aheadRead(event: AnswerTo<"ahead-read">, nowMs: number): void {
    for (const entry of this.#news("read-ahead", event.entries)) this.#hold(entry, nowMs);
    const { fromMs, untilMs } = this.#readingAhead ?? { fromMs: nowMs, untilMs: nowMs };
    this.#readingAhead = null;
    if (event.completeToMs <= fromMs) this.#blockedAtMs = fromMs;
    this.#horizonMs = Math.max(this.#horizonMs, Math.min(event.completeToMs, untilMs));
  }

  #laneRead(event: LaneAnswer, nowMs: number): void {
    for (const entry of this.#news(event.lane, event.entries)) {
      if (this.#held.has(entry.id)) continue;
      if (this.#audit.wasMissed(entry, nowMs)) {
        this.#queues.keys.recheck(laneWithoutKey(entry.lane));
      }
      this.#queues.offer(this.#putFound(entry, nowMs), { scanned: true });
    }
    const { lane, entries, whole, passedOver } = event;
    const end = entries.at(-1);
    const last = end && { ...end, arrival: ++this.#arrivals };
    this.#queues.scanDone(lane, { last, whole, passedOver });
  }

  #audited(lanes: readonly string[]): void {
    const unknown = lanes.filter((lane) => !this.#queues.holds(lane));
    this.#queues.lanesFound(lanes, ROUTINE);
    this.#audit.suspect(unknown.filter((lane) => this.#queues.holds(lane)));
  }

  /** Returns the reads of an audit. */
  #lanesRead(page: LanesPage & { readonly after: string | null }): readonly WindowRead[] {
    const { keys } = this.#queues;
    const names = this.#rounds.choose(page, (lane) => this.#queues.hasEntries(lane));
    const isRoutine = this.#rounds.isRoutine(page);
    this.#rounds.read(page);
    if (page.after === null) this.#queues.lanesFound(names, { isRoutine });
    else if (isRoutine) return this.#audit.reads(names.filter((group) => !keys.isInRound(group)));
    else for (const group of names) keys.recheck(group);
    return NO_READS;
  }

  #recentRead({ entries }: AnswerTo<"recent-read">, nowMs: number): void {
    this.#recent = "none";
    for (const entry of this.#news("read-recent", entries)) {
      if (this.#held.has(entry.id)) continue;
      this.#queues.offer(this.#putFound(entry, nowMs), { scanned: false });
    }
  }

  /** Entries that are not due yet but will be by `untilMs`, out of the next `limit`. */
  dueSoon(untilMs: number, limit: number): DueEntry[] {
    if ((this.#peekFuture()?.wakeAtMs ?? Infinity) > untilMs) return [];
    return this.#future.least(limit).filter(({ live, wakeAtMs }) => live && wakeAtMs <= untilMs);
  }

  /** The first due entries of a lane. */
  nextInLane(lane: string, most: number): readonly DueEntry[] {
    return this.#queues.nextIn(lane, most);
  }

  /** Moves entries that have become due to their lanes. */
  #advance(nowMs: number): void {
    const untilMs = nowMs + ARM_AHEAD_MS;
    for (
      let next = this.#peekFuture();
      next && next.wakeAtMs <= untilMs;
      next = this.#peekFuture()
    ) {
      this.#future.pop();
      this.#queues.offer(next, { scanned: false });
    }
    const overtaken = this.#horizonMs < nowMs;
    const blocked = this.#horizonMs === this.#blockedAtMs && this.#horizonMs <= untilMs;
    if (overtaken || blocked) this.#fallBehind(nowMs);
  }

  /** Time has reached the horizon: entries there are due, and only the lanes' reads can find them (wakeups.W1). */
  #fallBehind(nowMs: number): void {
    if (this.#readingAhead !== null) return;
    this.#horizonMs = Math.max(nowMs, this.#horizonMs + 1);
    this.#rounds.wantAll();
  }

  #reads(nowMs: number): readonly WindowRead[] {
    const reads: WindowRead[] = [];
    const lanes = this.#queues.reads(nowMs);
    // Lanes are listed no faster than they can be read.
    const page = this.#queues.keepsUp &&
      this.#rounds.next();
    if (page) reads.push(page);
    if (this.#recent === "wanted") {
      this.#recent = "under-way";
      reads.push({ kind: "read-recent", fromMs: nowMs - WINDOW_RECENT_MS });
    }
    if (this.#wantsAhead(nowMs)) {
      const fromMs = this.#horizonMs;
      const untilMs = nowMs + WINDOW_AHEAD_MS;
      this.#readingAhead = { fromMs, untilMs };
      reads.push({ kind: "read-ahead", fromMs, untilMs });
    }
    reads.push(...lanes);
    if (reads.length === 0) return NO_READS;
    for (const read of reads) for (const name of namesOf(read)) this.#underWay.begin(name);
    return reads;
  }

  #wantsAhead(nowMs: number): boolean {
    if (this.#readingAhead !== null || this.#horizonMs === this.#blockedAtMs) return false;
    // A horizon that time has reached must move on, however many entries beyond it are held (announced during a read
    // that was cut short); otherwise the lanes would be read instead, again and again.
    if (this.#horizonMs <= nowMs + ARM_AHEAD_MS) return true;
    return this.#horizonMs < nowMs + WINDOW_AHEAD_MS / 2 &&
      this.#future.size < this.bounds.futureMax / 2;
  }

  #readFailed(read: WindowRead): void {
    for (const name of namesOf(read)) this.#underWay.end(name);
    switch (read.kind) {
      case "read-ahead":
        this.#readingAhead = null;
        return;
      case "read-lane":
        return this.#queues.scanFailed(read.lane);
      case "read-keyed":
        for (const { lane } of read.lanes) this.#queues.scanFailed(lane);
        return this.#queues.keyedReadEnded();
      case "read-group":
        if (!this.#audit.ended(read, read.after)) this.#queues.keys.answered(read);
        return;
      case "read-lanes":
        return this.#rounds.failed(read);
      case "read-recent":
        this.#recent = "wanted";
        return;
      default:
        unreachable(read);
    }
  }

  #peekFuture(): Held | undefined {
    for (let next = this.#future.peek(); next; next = this.#future.peek()) {
      if (next.live) return next;
      this.#future.pop();
    }
    return undefined;
  }
}

/** The read's names in {@link ReadsUnderWay}: there may be one for each lane, and one of each other kind. */
function namesOf(read: WindowRead): string[] {
  if (read.kind === "read-lanes" || read.kind === "read-group") return [];
  if (read.kind === "read-keyed") return read.lanes.map(({ lane }) => lane);
  return [read.kind === "read-lane" ? read.lane : read.kind];
}

function isLive(held: Held): boolean {
  return held.live;
}

function sameEntry(left: DueEntry, right: DueEntry): boolean {
  return left.wakeAtMs === right.wakeAtMs && left.lane === right.lane && left.rank === right.rank;
}
