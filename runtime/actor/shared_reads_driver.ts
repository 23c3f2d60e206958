/**
 * SharedReads: lets the reads that are asked for together, or while others are under way, share one call of the store.
 *
 * A read is never answered by a call that began before it. Its callers bound how much they read at once.
 * @module
 */
import type { ActorId } from "../ids.ts";
import { LOAD_IDS_MAX } from "../limits.ts";
import type { Snapshot } from "../snapshot.ts";

/** Calls under way. With more than one, a call that hangs doesn't hold up all later reads. */
const CALLS_MAX = 2;

type Found = readonly (Snapshot | undefined)[];

interface Read {
  readonly ids: readonly ActorId[];
  readonly resolve: (found: Found) => void;
  readonly reject: (error: unknown) => void;
}

export class SharedReads {
  readonly #waiting: Read[] = [];
  #calls = 0;

  constructor(private readonly load: (ids: readonly ActorId[]) => Promise<Found>) {}

  /** As `load`, for up to `LOAD_IDS_MAX` ids. */
  readAll(ids: readonly ActorId[]): Promise<Found> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.push({ ids, resolve, reject }) === 1) queueMicrotask(() => this.#begin());
    });
  }

  #begin(): void {
    while (this.#calls < CALLS_MAX && this.#waiting.length > 0) {
      let count = 0;
      const end = this.#waiting.findIndex(({ ids }) => (count += ids.length) > LOAD_IDS_MAX);
      void this.#call(this.#waiting.splice(0, end < 0 ? Infinity : Math.max(1, end)));
    }
  }

  async #call(reads: readonly Read[]): Promise<void> {
    this.#calls++;
    try {
      const found = await this.load(reads.flatMap(({ ids }) => ids));
      let at = 0;
      for (const { ids, resolve } of reads) resolve(found.slice(at, at += ids.length));
    } catch (error) {
      for (const { reject } of reads) reject(error);
    }
    this.#calls--;
    this.#begin();
  }
}
