/**
 * ReadPace: how many actors to read at once, when their sizes are known only afterwards.
 *
 * It begins with a few, doubles while they are small, and goes back at once when they are large.
 * @module
 */
import type { Snapshot } from "../snapshot.ts";

/** What a read should come to, characters. */
const READ_CHARS = 8 * 1024 * 1024;
/** Actors of the first read. */
const FIRST_READ_MAX = 8;

export class ReadPace {
  #count = FIRST_READ_MAX;

  constructor(private readonly countMax: number) {}

  /** Of the next read; at least 1. */
  get count(): number {
    return this.#count;
  }

  /** So many actors had so many characters together. */
  measured(count: number, chars: number): void {
    const fitting = Math.ceil(READ_CHARS * count / Math.max(1, chars));
    if (count > 0) this.#count = Math.min(fitting, 2 * this.#count, this.countMax);
  }

  /** The same for the answer to a load. */
  loaded(snapshots: readonly (Snapshot | undefined)[]): void {
    const chars = snapshots.reduce(
      (sum, one) => one ? sum + one.head.length + one.body.length : sum,
      0,
    );
    this.measured(snapshots.length, chars);
  }
}
