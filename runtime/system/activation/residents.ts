/**
 * Residents: the room of actors that stay in memory between their messages only to save reads.
 *
 * Invariant: system.Y6. They never fill the directory, and the sizeable ones have `RESIDENT_CHARS_MAX` together. One
 * that finds no room leaves, and is read for each message.
 * @module
 */
import { ACTORS_ACTIVE_MAX } from "../../limits.ts";
import type { Snapshot } from "../../snapshot.ts";
import { charsOf } from "./snapshot_cache.ts";

/** With more actors in memory, none of these stays. */
export const RESIDENT_ACTORS_MAX = ACTORS_ACTIVE_MAX / 2;
export const RESIDENT_CHARS_MAX = 32 * 1024 * 1024;
/** Actors up to this size are bounded by their number. */
const UNCOUNTED_CHARS = 2_048;

export class Residents {
  readonly #sizes = new Map<object, number>();
  #chars = 0;

  /** `actors`: how many are in memory. After true, {@link left} must follow. */
  admits(cell: object, snapshot: Snapshot, actors: number): boolean {
    this.left(cell);
    if (actors > RESIDENT_ACTORS_MAX) return false;
    const chars = charsOf(snapshot);
    if (chars <= UNCOUNTED_CHARS) return true;
    if (this.#chars + chars > RESIDENT_CHARS_MAX) return false;
    this.#sizes.set(cell, chars);
    this.#chars += chars;
    return true;
  }

  left(cell: object): void {
    if (this.#chars === 0) return;
    this.#chars -= this.#sizes.get(cell) ?? 0;
    this.#sizes.delete(cell);
  }
}
