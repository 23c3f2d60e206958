/**
 * TimeIndex: the position of a time in the order of serials, so that a search by time needs no index over all actors.
 *
 * Intuition: actors are inserted roughly in the order of their creation times. An entry, about one a second, says:
 * every actor up to serial `seq` was created at or before `at`. It bounds a search from below. From above it needs one
 * more number: the longest time by which an actor was inserted after a younger one (`lateMs`). A clock that jumps makes
 * `lateMs` large, and searches slower but never wrong.
 *
 * Invariants: sqlite.M1. Actors with a serial ≤ an entry's `seq` were created at or before its `at`.
 * sqlite.M2. No actor was created more than `lateMs` before an actor that was inserted earlier.
 * @module
 */
import type { Database, Statement } from "./database.ts";

/** A new entry is added when the newest creation time has advanced by this much, ms. */
const ENTRY_EVERY_MS = 1_000;
/** Entries checked by one run of expiry, beside one for each actor that it deletes. */
const ENTRIES_CHECKED_MIN = 64;
const BEFORE_ALL = { at: Number.MIN_SAFE_INTEGER, seq: 0 };

export class TimeIndex {
  readonly #before: Statement;
  readonly #after: Statement;
  readonly #put: Statement;
  readonly #last: Statement;
  readonly #drop: Statement;
  readonly #following: Statement;
  readonly #actorBetween: Statement;
  readonly #late: Statement;
  readonly #putLate: Statement;
  #newestMs = -Infinity;
  #markedMs = -Infinity;
  #lateMs = 0;
  #lateStoredMs = 0;
  /** The last entry that {@link sweep} has checked. */
  #checked = BEFORE_ALL;

  constructor(database: Database) {
    this.#before = database.prepare(
      "SELECT seq FROM mark WHERE at < ? ORDER BY at DESC LIMIT 1",
    );
    this.#after = database.prepare("SELECT seq FROM mark WHERE at >= ? ORDER BY at LIMIT 1");
    this.#put = database.prepare("INSERT INTO mark VALUES(?, ?) ON CONFLICT DO NOTHING");
    this.#last = database.prepare("SELECT max(at) FROM mark");
    this.#late = database.prepare("SELECT value FROM meta WHERE key = 'lateMs'");
    this.#putLate = database.prepare(
      "INSERT INTO meta VALUES('lateMs', ?) ON CONFLICT DO UPDATE SET value = excluded.value",
    );
    this.#drop = database.prepare("DELETE FROM mark WHERE at = ?");
    this.#following = database.prepare(
      "SELECT at, seq FROM mark WHERE at > ? AND at < (SELECT max(at) FROM mark) ORDER BY at LIMIT ?",
    );
    this.#actorBetween = database.prepare("SELECT 1 FROM actor WHERE seq > ? AND seq <= ? LIMIT 1");
    this.reload();
  }

  /** Reads the values in memory again. The newest time may be too low by one entry's distance. */
  reload(): void {
    this.#markedMs = this.#newestMs = Number(this.#last.get()?.[0] ?? -Infinity);
    this.#lateMs = this.#lateStoredMs = Number(this.#late.get()?.[0] ?? 0);
  }

  /** Takes an insert into account. */
  note(createdAtMs: number): void {
    if (createdAtMs > this.#newestMs) this.#newestMs = createdAtMs;
    else this.#lateMs = Math.max(this.#lateMs, Math.ceil(this.#newestMs - createdAtMs));
  }

  /** Writes the changes, `lastSeq` being the serial of the last insert: the end of a commit with inserts. */
  flush(lastSeq: number): void {
    if (this.#lateMs > this.#lateStoredMs) {
      this.#putLate.run(this.#lateMs);
      this.#lateStoredMs = this.#lateMs;
    }
    if (!(this.#newestMs >= this.#markedMs + ENTRY_EVERY_MS)) return;
    this.#put.run(Math.ceil(this.#newestMs), lastSeq);
    this.#markedMs = Math.ceil(this.#newestMs);
  }

  /** The range of serials that contains all actors created in `[fromMs, toMs)` (sqlite.M1, sqlite.M2). */
  range(fromMs = -Infinity, toMs = Infinity): { low: number; high: number } {
    const low = Number.isFinite(fromMs) ? this.#before.get(fromMs)?.[0] : undefined;
    // The last second before a restart may be missing from `newestMs`, and so from `lateMs`.
    const slackMs = this.#lateMs + ENTRY_EVERY_MS + 1;
    const high = Number.isFinite(toMs) ? this.#after.get(toMs + slackMs)?.[0] : undefined;
    return {
      low: low === undefined ? 0 : Number(low) + 1,
      high: high === undefined ? Number.MAX_SAFE_INTEGER : Number(high),
    };
  }

  /** Checks the next entries in turn, and deletes those whose actors are gone. The last one stays for {@link reload}. */
  sweep(deletedActors: number): void {
    const limit = ENTRIES_CHECKED_MIN + deletedActors;
    const entries = this.#following.all(this.#checked.at, limit) as [number, number][];
    for (const [at, seq] of entries) {
      if (this.#actorBetween.get(this.#checked.seq, seq) === undefined) this.#drop.run(at);
      this.#checked = { at, seq };
    }
    if (entries.length < limit) this.#checked = BEFORE_ALL;
  }
}
