/**
 * LanePager: which page of the store's lanes is to be read next.
 *
 * Intuition: there are few lanes without keys: every rescan reads them, those with a backlog in turn. Further pages
 * have the groups of lanes with keys: a rescan reads one, and the next continues; a full round reads all at once.
 *
 * Invariants: wakeups.LR1. One page is read at a time. wakeups.LR2. A requested round starts from the beginning,
 * however far another one is. wakeups.LR3. A rescan reads at most `BACKLOGS_RESCAN_MAX` lanes without keys that have
 * entries in memory: those that were left out longest.
 * @module
 */
import type { LanesPage } from "../store/port.ts";

/** Queues with a backlog in memory that one rescan reads again, in turn: each may have thousands of entries. */
export const BACKLOGS_RESCAN_MAX = 8;

/** A read; null: the lanes without keys. */
export interface LanesRead {
  readonly kind: "read-lanes";
  readonly after: string | null;
}

export class LanePager {
  #plain = true;
  #page = false;
  #round: "none" | "wanted" | "under-way" = "wanted";
  /** The first page of groups; null when there are none. */
  #start: string | null = null;
  /** The page that follows; null: the first. */
  #after: string | null = null;
  #reading = false;
  /** A round was requested since the read under way began, so its answer may be for fewer shards. */
  #isOutdated = false;
  /** Lanes with a backlog, in the order of their turns (wakeups.LR3). */
  #backlogs: readonly string[] = [];

  /** True when the store had lanes with keys at the last read. */
  get hasKeys(): boolean {
    return this.#start !== null;
  }

  /** Requests a full round (wakeups.LR2). */
  wantAll(): void {
    this.#plain = true;
    this.#round = "wanted";
    this.#isOutdated = true;
  }

  /** Requests the lanes without keys, and perhaps one page of the others. */
  wantSome({ withKeys } = { withKeys: true }): void {
    this.#plain = true;
    this.#page ||= withKeys;
  }

  /** The read to begin now (wakeups.LR1). */
  next(): LanesRead | undefined {
    if (this.#reading) return undefined;
    if (this.#plain) {
      this.#plain = false;
      return this.#read(null);
    }
    if (this.#start === null || !(this.#page || this.#round !== "none")) return undefined;
    if (this.#round === "wanted") {
      this.#round = "under-way";
      this.#after = null;
    }
    this.#page = false;
    return this.#read(this.#after ?? this.#start);
  }

  /** Tells whether a page is that of an ordinary rescan, for which a glance at a backlog is enough. Before {@link read}. */
  isRoutine({ after }: Pick<LanesRead, "after">): boolean {
    return after === null ? this.#round !== "wanted" : this.#round === "none";
  }

  /** Which lanes of a page are to be read (wakeups.LR3). Before {@link read}. */
  choose(
    { after, lanes }: Pick<LanesPage, "lanes"> & Pick<LanesRead, "after">,
    hasBacklog: (lane: string) => boolean,
  ): readonly string[] {
    if (after !== null || !this.isRoutine({ after })) return lanes;
    const busy = new Set(lanes.filter(hasBacklog));
    const turns = [...new Set([...this.#backlogs.filter((lane) => busy.has(lane)), ...busy])];
    const chosen = turns.splice(0, BACKLOGS_RESCAN_MAX);
    this.#backlogs = [...turns, ...chosen];
    return [...lanes.filter((lane) => !busy.has(lane)), ...chosen];
  }

  /** A page was read. */
  read({ after, next }: Pick<LanesPage, "next"> & Pick<LanesRead, "after">): void {
    this.#reading = false;
    if (after === null) {
      this.#start = next;
      if (next === null && !this.#isOutdated) this.#round = "none";
      return;
    }
    this.#after = next;
    if (next === null && this.#round === "under-way") this.#round = "none";
  }

  /** It could not be read. */
  failed({ after }: LanesRead): void {
    this.#reading = false;
    if (after === null) this.#plain = true;
    else this.#page = true;
  }

  #read(after: string | null): LanesRead {
    this.#reading = true;
    this.#isOutdated = false;
    return { kind: "read-lanes", after };
  }
}
