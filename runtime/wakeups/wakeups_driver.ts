/**
 * WakeupsDriver: runs the {@link NearWindow} on the real clock and store.
 *
 * Intuition: every cause (a new entry, free capacity, time) leads to one `pump`, at most one per turn of the event
 * loop. A pump takes what may be woken and sets one timer for what comes next.
 *
 * Invariants: wakeups.K1. However a read or a wake-up ends, the next pump is certain: by a timer, a change, or the
 * rescan every `WINDOW_RESCAN_MS`. No due actor waits for another event.
 * wakeups.K2. What failed is not repeated at once: neither a wake-up that reached no actor, nor a read that returned
 *   nothing new.
 * wakeups.K3. A node that is alone hears of every change of the index. While it is idle, only every
 *   `IDLE_RESCANS_PER_READ`th rescan reads the store.
 * wakeups.K4. The same holds on any node for the lanes with keys, while many of their actors are due and none is woken,
 *   as when they are throttled. Those that have just become due are still found by their time.
 * wakeups.K5. A provisional entry that gets capacity is woken by `wakeUnstored`, or keeps it until its write is answered.
 * @module
 */
import { reportIfBug } from "../caught_bug.ts";
import { invariant } from "../fault.ts";
import { ChurnMap } from "../memory/churn_map.ts";
import { filtered } from "../memory/short_lists.ts";
import type { Clock, Timer } from "../clock.ts";
import type { ActorId } from "../ids.ts";
import {
  ARM_AHEAD_MS,
  OVERDUE_AFTER_MS,
  OVERDUE_BATCH_MAX,
  OVERDUE_EVERY_MS,
  STORE_RETRY_MIN_MS,
  WINDOW_RESCAN_MS,
} from "../limits.ts";
import { type DueEntry, hasKey } from "../snapshot.ts";
import { IndexReader, type IndexReaderOptions } from "./index_reader_driver.ts";
import {
  type DueActors,
  type WakeAdmission,
  type WakeDecision,
  WAKES_AT_ONCE_MAX,
} from "./wake_admission.ts";
import { NearWindow } from "./near_window.ts";
import { PassedOver } from "./passed_over_driver.ts";
import {
  type WakeEnd,
  WINDOW_BOUNDS,
  type WindowBounds,
  type WindowEvent,
  type WindowRead,
} from "./window_events.ts";

/** Rescans without a write, a wake-up or an incomplete read after which a node counts as idle. */
const IDLE_AFTER_RESCANS = 3;
const IDLE_RESCANS_PER_READ = 10;
/** Entries that `dueSoon` returns. */
const DUE_SOON_MAX = 1_024;
const TICK: WindowEvent = { kind: "tick" };

export interface WakeupsOptions
  extends Pick<IndexReaderOptions, "store" | "owned" | "isActive" | "activeCount"> {
  readonly clock: Clock;
  readonly admission: WakeAdmission;
  /** False while this node must not start anything: without a valid lease, draining, closed. */
  readonly mayWake: () => boolean;
  /** This node's writes so far; undefined while other nodes write, too: then it is not idle (wakeups.K3). */
  readonly writes: () => number | undefined;
  /** Wakes actors; `ended` is called once for each, when its message was handled or could not be delivered. */
  readonly wake: (
    entries: readonly DueEntry[],
    ended: (entry: DueEntry, end: WakeEnd) => void,
  ) => void;
  /** Notifies an actor that it became due and waits. */
  readonly overdue: (entry: DueEntry) => void;
  /** Called with a queue for each key that is blocked beyond `parkedMax`. */
  readonly tooManyBlocked: (queue: string) => void;
  /** How much the window may hold; by default as in limits.ts. */
  readonly bounds?: WindowBounds | undefined;
}

/** The wake-ups of one node. */
export class WakeupsDriver {
  readonly #options: WakeupsOptions;
  readonly #window: NearWindow;
  readonly #reader: IndexReader;
  readonly #passedOver: PassedOver;
  readonly #timers = new Map<"next" | "rescan" | "overdue", Timer>();
  /** Actors that could not be woken: left alone until the next rescan, which finds them again (wakeups.K2). */
  readonly #unreached = new Set<ActorId>();
  /** Provisional entries that have capacity (wakeups.K5). */
  readonly #admitted = new ChurnMap<ActorId, DueEntry>();
  /** Rescans since the last sign of work, and the writes at the latest of them. */
  #quietRescans = 0;
  #writes = 0;
  /** Rescans until the next one that reads the lanes with keys (wakeups.K4). */
  #keyedPause = 0;
  #nextAtMs = Infinity;
  #pumping = false;
  #closed = false;

  constructor(options: WakeupsOptions) {
    this.#options = options;
    this.#window = new NearWindow(options.clock.wallMs(), options.bounds, {
      poolOf: (lane) => options.admission.poolOf(lane),
      isPaused: (lane) => options.admission.isPaused?.(lane) === true,
      tooManyBlocked: options.tooManyBlocked,
    });
    this.#reader = new IndexReader({
      ...options,
      bounds: options.bounds ?? WINDOW_BOUNDS,
      isWaking: (id) => this.#window.isWaking(id),
      unreached: this.#unreached,
      hasManyKeyed: () => this.#keyedPause > 0,
      passOver: (entry) => this.#passedOver.add(entry),
    });
    this.#passedOver = new PassedOver({
      clock: options.clock,
      isWanted: (id) => this.#reader.isWanted(id),
      readAgain: (lanes) => this.#feed({ kind: "doubted", lanes }),
    });
  }

  /** Entries held in memory. */
  get size(): number {
    return this.#window.size;
  }

  /** True while this node is alone and has had nothing to do for a few seconds. */
  get isIdle(): boolean {
    return this.#quietRescans >= IDLE_AFTER_RESCANS && this.#options.writes() === this.#writes;
  }

  /** The next entries that become due by `untilMs`. */
  dueSoon(untilMs: number): readonly DueEntry[] {
    return this.#window.dueSoon(untilMs, DUE_SOON_MAX);
  }

  /** Those of the first `most` due actors of a lane that are stored, and not in memory. */
  nextInLane(lane: string, most: number): ActorId[] {
    return this.waitingAmong(this.#window.nextInLane(lane, most)).map(({ id }) => id);
  }

  /** Those whose actors are stored, due and not in memory, and only wait for their turn. */
  waitingAmong<Entry extends DueEntry>(entries: readonly Entry[]): Entry[] {
    const { clock, isActive } = this.#options;
    const untilMs = clock.wallMs() + ARM_AHEAD_MS;
    return entries.filter(({ id, wakeAtMs }) =>
      wakeAtMs <= untilMs && this.#window.holdsStored(id) && !isActive(id)
    );
  }

  /** Starts reading the index and waking actors. */
  start(): void {
    this.#every("rescan", WINDOW_RESCAN_MS, () => this.#rescanInTurn());
    this.#every("overdue", OVERDUE_EVERY_MS, () => this.#tellOverdue());
    this.#feed(TICK);
  }

  /** These entries were committed or moved. */
  scheduled(entries: readonly DueEntry[]): void {
    this.#announce(entries.map((entry) => ({ kind: "scheduled", entry })));
  }

  /** These entries came with a commit that inserts them unless their actors exist. */
  inserted(entries: readonly DueEntry[]): void {
    this.#announce(entries.map((entry) => ({ kind: "inserted", entry })));
  }

  /** Lets a due actor take its turn while it is being inserted. Unless this is false, {@link settle} must follow. */
  propose(entry: DueEntry): boolean {
    const { clock, isActive } = this.#options;
    return !this.#closed && !isActive(entry.id) && this.#window.propose(entry, clock.wallMs());
  }

  /** The same for a stored actor, while the change that makes it due is being committed. */
  proposeChange(entry: DueEntry): boolean {
    return !this.#closed && this.#window.proposeChange(entry, this.#options.clock.wallMs());
  }

  /** Matches now, which must not be during a match or a step of a round. Returns the proposed actors that get capacity, in turn. */
  admit(): readonly ActorId[] {
    return filtered(this.#pumpNow().map(({ id }) => id), (id) => this.#admitted.has(id));
  }

  /** Wakes such an actor now. It must be in memory. */
  wakeUnstored(id: ActorId): void {
    const entry = this.#admitted.get(id);
    invariant(entry !== undefined, "an actor is woken only with capacity");
    this.#admitted.delete(id);
    this.#options.wake([entry], this.#ended);
  }

  /** The write of a proposed actor was answered. `isStored`: it was applied, and the actor is this node's. */
  settle(entry: DueEntry, isStored: boolean): void {
    const nowMs = this.#options.clock.wallMs();
    if (isStored) this.#window.confirm(entry, nowMs);
    else this.#window.withdraw(entry.id, nowMs);
    this.pump();
    const admitted = this.#admitted.get(entry.id);
    if (admitted === undefined) return;
    this.#admitted.delete(entry.id);
    this.#follow(admitted, "wake");
  }

  /** These actors no longer wait to be woken. */
  unscheduled(ids: readonly ActorId[]): void {
    this.#passedOver.delete(ids);
    this.#announce(ids.map((id) => ({ kind: "unscheduled", id })));
  }

  /** There may be capacity for the key and the queue of this lane: wakes what can be woken, soon. */
  capacityFreed(lane: string): void {
    this.#feed({ kind: "freed", lane });
  }

  /** The admission control puts lanes into other pools now. */
  regroup(): void {
    this.#feed({ kind: "regrouped" });
  }

  /** The same, and everything that was refused is tried again, or only the keys of these lanes. */
  limitsChanged(keys?: readonly string[]): void {
    this.#feed({ kind: "limits-changed", keys });
  }

  /** There may be capacity, or another reason to check: wakes what can be woken, soon. */
  pump(): void {
    if (this.#pumping || this.#closed) return;
    this.#pumping = true;
    queueMicrotask(this.#pumpAsPlanned);
  }

  /** Reads the index again: it may hold entries that were not announced, or that could not be woken. */
  rescan(): void {
    for (const id of this.#unreached) this.#step({ kind: "woken", id });
    this.#unreached.clear();
    this.#keyedPause = Math.max(0, this.#keyedPause - 1);
    this.#window.markStale({ withKeys: this.#keyedPause === 0 });
    this.#feed(TICK);
  }

  /** This node has gained shards, and wakes their actors, too. */
  gained(): void {
    this.#quietRescans = this.#keyedPause = 0;
    this.#feed({ kind: "gained" });
    this.rescan();
  }

  /** This node no longer wakes these actors. */
  lost(isLost: (id: ActorId) => boolean): void {
    this.#feed({ kind: "lost", isLost });
  }

  /** Stops. Idempotent. */
  close(): void {
    this.#closed = true;
    this.#passedOver.close();
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
  }

  #rescanInTurn(): void {
    const writes = this.#options.writes() ?? 0;
    this.#quietRescans = writes === this.#writes ? this.#quietRescans + 1 : 0;
    this.#writes = writes;
    if (!this.isIdle || this.#quietRescans % IDLE_RESCANS_PER_READ === 0) return this.rescan();
    this.#window.retryRefused(); // (wakeups.K3)
    this.#feed(TICK);
  }

  /** Returns the entries that need not wait for a decision. */
  #pumpNow(): readonly DueEntry[] {
    const { clock, mayWake } = this.#options;
    if (this.#closed || !mayWake()) return [];
    const taken = this.#window.take(clock.wallMs(), this.#match);
    if (taken.length >= WAKES_AT_ONCE_MAX) this.#pumpInNextTurn();
    const now = filtered(taken, this.#wakesNow);
    if (now.length > 0) this.#wake(now);
    this.#step(TICK);
    this.#setNextTimer();
    return now;
  }

  #pumpInNextTurn(): void {
    this.#pumping = true;
    this.#options.clock.after(0, this.#pumpAsPlanned);
  }

  readonly #pumpAsPlanned = (): void => {
    this.#pumping = false;
    this.#pumpNow();
  };

  readonly #match = (due: DueActors): void => this.#options.admission.match(due);

  readonly #wakesNow = (entry: DueEntry): boolean =>
    !this.#isPutOff(entry, this.#options.admission.beforeWake?.(entry));

  readonly #ended = (entry: DueEntry, end: WakeEnd): void => {
    const next = end === "handled" ? this.#options.admission.afterWake?.(entry) : undefined;
    if (!this.#isPutOff(entry, next)) this.#woken(entry, end);
  };

  /** If the admission control has yet to decide about a held entry, follows that decision when it comes. */
  #isPutOff(entry: DueEntry, decided: Promise<WakeDecision> | undefined): boolean {
    if (decided === undefined) return false;
    void decided.then((decision) => this.#follow(entry, decision));
    return true;
  }

  #follow(entry: DueEntry, decision: WakeDecision): void {
    const { admission, mayWake } = this.#options;
    if (decision === "drop" || this.#window.isWithdrawn(entry.id)) {
      return this.#woken(entry, "handled");
    }
    if (decision === "wake" && !this.#closed && mayWake()) return this.#wake([entry]);
    admission.wakeEnded(entry);
    this.#feed({ kind: "woken", id: entry.id, taken: entry, again: true });
  }

  /** (wakeups.K5) */
  #wake(entries: readonly DueEntry[]): void {
    const stored = filtered(entries, (entry) => {
      if (!this.#window.isProvisional(entry.id)) return true;
      this.#admitted.set(entry.id, entry);
      return false;
    });
    if (stored.length > 0) this.#options.wake(stored, this.#ended);
  }

  #woken(entry: DueEntry, end: WakeEnd): void {
    this.#quietRescans = 0; // The actor may still be due.
    if (this.#keyedPause > 0 && hasKey(entry.lane)) this.#keyedPause = 0;
    this.#options.admission.wakeEnded(entry);
    if (end === "handled") return this.#feed({ kind: "woken", id: entry.id, taken: entry });
    this.#unreached.add(entry.id);
    this.#passedOver.add(entry);
  }

  /** Announcements need no reads before the next tick. */
  #announce(events: readonly WindowEvent[]): void {
    if (this.#closed || events.length === 0) return;
    const nowMs = this.#options.clock.wallMs();
    for (const event of events) this.#window.step(event, nowMs);
    this.pump();
  }

  #feed(event: WindowEvent): void {
    this.#step(event);
    this.pump();
  }

  /** Passes an event to the window, and begins the reads that it requires. */
  #step(event: WindowEvent): void {
    if (this.#closed) return;
    const reads = this.#window.step(event, this.#options.clock.wallMs());
    if (reads.length === 0) return;
    for (const read of reads) void this.#read(read);
  }

  async #read(read: WindowRead): Promise<void> {
    try {
      const event = await this.#reader.answer(read);
      if (event === null) return this.#readAgain(read);
      this.#note(event);
      this.#feed(event);
    } catch (error) {
      reportIfBug(error);
      // The store's health is checked by the session; here the read only has to be repeated (wakeups.K1).
      this.#readAgain(read);
    }
  }

  #readAgain(read: WindowRead): void {
    this.#quietRescans = 0;
    this.#options.clock.after(
      STORE_RETRY_MIN_MS,
      () => this.#feed({ kind: "read-failed", read }),
    );
  }

  /** What an answer says about being idle (wakeups.K2, wakeups.K3, wakeups.K4). */
  #note(event: WindowEvent): void {
    if (event.kind === "lanes-read" && event.next !== null) {
      this.#quietRescans = 0;
      if (event.after === null) this.#keyedPause ||= IDLE_RESCANS_PER_READ;
    }
    if (event.kind === "lane-read" && event.passedOver) this.#quietRescans = 0;
    if (event.kind !== "keyed-read") return;
    for (const part of event.stuck) this.#readAgain({ kind: "read-lane", ...part });
  }

  #tellOverdue(): void {
    const dueBeforeMs = this.#options.clock.wallMs() - OVERDUE_AFTER_MS;
    const overdue = this.#window.overdue({ dueBeforeMs, limit: OVERDUE_BATCH_MAX });
    for (const entry of overdue) this.#options.overdue(entry);
  }

  #setNextTimer(): void {
    const atMs = this.#window.nextTakeAtMs() ?? Infinity;
    if (atMs === this.#nextAtMs && this.#timers.has("next")) return;
    this.#timers.get("next")?.cancel();
    this.#timers.delete("next");
    this.#nextAtMs = atMs;
    if (atMs === Infinity) return;
    const delayMs = atMs - this.#options.clock.wallMs();
    this.#timers.set(
      "next",
      this.#options.clock.after(delayMs, () => {
        this.#timers.delete("next");
        this.pump();
      }),
    );
  }

  #every(name: "rescan" | "overdue", everyMs: number, act: () => void): void {
    const again = () => {
      if (this.#closed) return;
      this.#timers.set(name, this.#options.clock.after(everyMs, again));
      act();
    };
    this.#timers.set(name, this.#options.clock.after(everyMs, again));
  }
}
