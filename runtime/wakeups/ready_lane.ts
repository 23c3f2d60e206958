/**
 * ReadyLane: the due actors of one lane that are held in memory, best first.
 *
 * Intuition: a backlog may hold millions; memory holds the best few thousand. Once entries had to be left to the store,
 * the lane remembers the best of them (its cutoff): every better entry is surely in memory, and the lane asks for more
 * when it runs low.
 *
 * States: whole (everything due is here) → cut (something was left out) or unsure (some entries were not announced) →
 * whole (a scan reached the end).
 * Invariants:
 *   wakeups.R1. Entries leave by rank, highest first, then by wake time, then in the order of their arrival.
 *   wakeups.R2. While sure, every due entry of the lane before the cutoff is in memory, being handled, or in a scan
 *       under way.
 *   wakeups.R3. At most twice the bound is held.
 *   wakeups.R4. Every entry that is offered and not kept is returned: none is dropped silently.
 *   wakeups.R5. A glance reads only the first entries of a long lane. If one of them was not held, a full scan follows;
 *       otherwise it changes nothing.
 * @module
 */
import type { ActorId } from "../ids.ts";
import type { DueEntry } from "../snapshot.ts";
import { SortedList } from "./sorted_list.ts";
import type { Run } from "./wake_admission.ts";

/** An entry with its place among those of equal rank and wake time. */
export interface OrderedEntry extends DueEntry {
  /** Counts up as entries reach memory. Commits and reads both bring them in the order of their inserts. */
  readonly arrival?: number;
}

/** The order of due entries: wakeups.R1. */
export function goesBefore(left: OrderedEntry, right: OrderedEntry): boolean {
  if (left.rank !== right.rank) return left.rank > right.rank;
  if (left.wakeAtMs !== right.wakeAtMs) return left.wakeAtMs < right.wakeAtMs;
  if (left.arrival !== right.arrival) return (left.arrival ?? 0) < (right.arrival ?? 0);
  return left.id < right.id;
}

const NONE: readonly never[] = [];
/** Goes before every entry. */
const BEST: DueEntry = { id: "" as ActorId, wakeAtMs: 0, lane: "", rank: Infinity };

/** One lane's due entries. `isLive` tells whether an entry is still valid (its actor may have moved since). */
export class ReadyLane<Entry extends DueEntry = DueEntry> {
  readonly #entries = new SortedList<Entry>(goesBefore);
  /** No entry before this one was left to the store; null: none was left at all. */
  #cutoff: DueEntry | null = null;
  /** The store may hold entries before the cutoff that were not announced: a scan must find them. */
  #unsure = false;
  /** Such entries are likely, until a scan has ended. */
  #expectsUnknown = false;
  #scanning = false;
  #glance: "none" | "wanted" | "under-way" = "none";
  /** The best entry that the last scan left out. */
  #passedOver: DueEntry | null = null;
  /** The best entry that was left to the store since the scan under way was sent. */
  #leftMeanwhile: DueEntry | null = null;

  constructor(
    readonly name: string,
    private readonly isLive: (entry: Entry) => boolean,
    /** How much it may hold; may change. */
    readonly bounds: { readonly readyMax: number },
  ) {}

  /** Entries held, invalid ones included. */
  get size(): number {
    return this.#entries.size;
  }

  /**
   * True when no scan is under way and the store may hold better entries than memory does, or only more while few are
   * left here (a scan returns those in memory again). Better ones are read however many are held, because they go first
   * (wakeups.R1).
   */
  get wantsScan(): boolean {
    return !this.#scanning && (this.#glance === "wanted" || this.#needsScan);
  }

  /** True when the wanted scan is only a glance (wakeups.R5). */
  get wantsGlance(): boolean {
    return this.#glance === "wanted" && !this.#needsScan;
  }

  get #needsScan(): boolean {
    if (this.#unsure) return true;
    if (this.#cutoff === null) return false;
    // First, because this drops invalid entries in front, of which a lane may be full.
    const best = this.#best();
    return this.#entries.size < this.bounds.readyMax / 4 || this.#isBeyondCutoff(best);
  }

  /** True when the lane is whole and empty: it can be dropped. */
  get isSpent(): boolean {
    if (this.#cutoff !== null || this.#unsure || this.#scanning) return false;
    return this.#best() === undefined;
  }

  /** While `peek` has none: the best entry that a scan is expected to bring, if any. */
  get unread(): DueEntry | undefined {
    return this.#expectsUnknown ? BEST : this.#cutoff ?? undefined;
  }

  /** There may be entries that were not announced. `isExpected`: there is a reason to think so. */
  markStale({ isExpected } = { isExpected: true }): void {
    this.#unsure = true;
    this.#expectsUnknown ||= isExpected;
  }

  /** Nothing is known of it: what is announced waits for a scan, too. */
  markUnread(): void {
    this.markStale();
    this.#cutoff = BEST;
  }

  /** Its first entries are to be compared with the store's (wakeups.R5). */
  askForGlance(): void {
    if (this.#glance === "none") this.#glance = "wanted";
  }

  /** Every entry before this one is held or was handled, so a scan can begin here; null: it must begin at the start. */
  get knownTo(): DueEntry | null {
    return this.#unsure || this.#glance === "wanted"
      ? null
      : better(this.#cutoff, this.#passedOver);
  }

  /** A scan for the best entries was sent. */
  scanSent(): void {
    this.#glance = this.wantsGlance ? "under-way" : "none";
    this.#scanning = true;
    this.#unsure = false;
    this.#leftMeanwhile = null;
  }

  /**
   * The scan's answer, already offered entry by entry, ended with `last`; `whole`: there was no more (wakeups.R2).
   * `passedOver`: the best entry that it left out, which may be due again when its actor has left memory.
   */
  scanDone(last: DueEntry | undefined, whole: boolean, passedOver: DueEntry | null = null): void {
    this.#scanning = this.#expectsUnknown = false;
    const wasGlance = this.#glance === "under-way";
    if (wasGlance) this.#glance = "none";
    this.#passedOver = wasGlance ? better(this.#passedOver, passedOver) : passedOver;
    if (wasGlance && !whole) return;
    const end = whole ? null : last ?? null;
    this.#cutoff = better(end, this.#leftMeanwhile);
    if (!whole && end === null) this.#unsure = true;
  }

  /** The scan failed: its range is still unknown. */
  scanFailed(): void {
    this.#glance = "none";
    this.#scanning = false;
    this.#unsure = true;
  }

  /**
   * Keeps an entry, or leaves it to the store when it lies beyond the cutoff (wakeups.R2); too many are cut to the best
   * (wakeups.R3). Returns the entries left to the store (wakeups.R4). `scanned`: it is part of a scan's answer.
   */
  offer(entry: Entry, options: { scanned: boolean }): readonly Entry[] {
    if (!options.scanned && this.#isBeyondCutoff(entry)) {
      this.#leave(entry);
      return [entry];
    }
    if (options.scanned && this.#glance === "under-way") this.#unsure = true; // (wakeups.R5)
    this.#entries.add(entry);
    const { readyMax } = this.bounds;
    if (this.#entries.size <= 2 * readyMax) return NONE;
    const left = this.#entries.truncate(readyMax, this.isLive);
    if (left[0]) this.#leave(left[0]);
    return left;
  }

  /**
   * The best valid entry, left in place; invalid ones before it are dropped. None while the best one here lies beyond
   * the cutoff: the store may hold a better one, and a scan is wanted or under way (wakeups.R1).
   */
  peek(): Entry | undefined {
    const best = this.#best();
    return this.#isBeyondCutoff(best) ? undefined : best;
  }

  /** The entry that `peek` returned, and those right behind it that could be taken by `untilMs`: `most` in all. */
  run(most: number, untilMs: number): Run<Entry> {
    const run: [Entry, ...Entry[]] = [this.#entries.at(0)!];
    while (run.length < most) {
      const entry = this.#entries.at(run.length);
      if (entry === undefined || !this.isLive(entry)) break;
      if (entry.wakeAtMs > untilMs || this.#isBeyondCutoff(entry)) break;
      run.push(entry);
    }
    return run;
  }

  #isBeyondCutoff(entry: Entry | undefined): boolean {
    return this.#cutoff !== null && entry !== undefined && goesBefore(this.#cutoff, entry);
  }

  #best(): Entry | undefined {
    for (let entry = this.#entries.at(0); entry; entry = this.#entries.at(0)) {
      if (this.isLive(entry)) return entry;
      this.#entries.shift();
    }
    return undefined;
  }

  /** Returns all valid entries, and empties the lane, which is read again later (wakeups.R4). */
  clear(): readonly Entry[] {
    return this.#entries.truncate(0, this.isLive);
  }

  /** Removes the entry that `peek` returned, or the first `count` of a run. */
  pop(count = 1): void {
    for (let left = count; left > 0; left--) this.#entries.shift();
  }

  #leave(entry: DueEntry): void {
    this.#cutoff = better(this.#cutoff, entry);
    // The scan under way may have read the lane before it had this entry.
    if (this.#scanning) this.#leftMeanwhile = better(this.#leftMeanwhile, entry);
  }
}

function better(left: DueEntry | null, right: DueEntry | null): DueEntry | null {
  if (left === null || right === null) return left ?? right;
  return goesBefore(right, left) ? right : left;
}
