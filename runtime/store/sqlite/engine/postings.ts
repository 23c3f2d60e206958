/**
 * Postings: which actors carry which label, as bit sets.
 *
 * Intuition: serials are dense and labels are shared (every pending job carries `state=pending`),
 * so the serials of a label are kept as chunks of 32 bits. A million jobs with three labels cost
 * ~1.5 MB instead of ~33, a batch of inserts touches a few chunks instead of a thousand rows, and an
 * intersection compares 32 actors at a time.
 *
 * Invariants: sqlite.P1. Bit `seq mod 32` of chunk `seq div 32` of a label is set exactly when that actor carries it
 * (store.S6), once {@link Postings.flush} has run. sqlite.P2. No empty chunk is stored. sqlite.P3. {@link eitherOf}
 * returns the nearest chunk of all its lists, with the combined bits of all lists that have it.
 * @module
 */
import type { Database, Statement } from "./database.ts";

/** Serials in one chunk: as many as JavaScript's bit operators take. */
export const CHUNK = 32;

/** Bits to set and to clear in one chunk; disjoint. */
interface Change {
  set: number;
  clear: number;
}

/** Gathers changes of postings during a transaction and writes them at its end. */
export class Postings {
  readonly #changes = new Map<number, Map<number, Change>>();
  readonly #write: Statement;
  readonly #drop: Statement;

  constructor(database: Database) {
    this.#write = database.prepare(
      `INSERT INTO posting VALUES(?1, ?2, ?3)
       ON CONFLICT DO UPDATE SET bits = (bits | ?3) & ~?4`,
    );
    this.#drop = database.prepare("DELETE FROM posting WHERE label = ? AND chunk = ? AND bits = 0");
  }

  /** Actor `seq` gets `label`. */
  add(label: number, seq: number): void {
    const change = this.#change(label, seq);
    const bit = 1 << seq % CHUNK;
    change.set |= bit;
    change.clear &= ~bit;
  }

  /** Actor `seq` loses `label`. */
  remove(label: number, seq: number): void {
    const change = this.#change(label, seq);
    const bit = 1 << seq % CHUNK;
    change.clear |= bit;
    change.set &= ~bit;
  }

  /** Writes the gathered changes (sqlite.P1, sqlite.P2). Cost: one or two statements per touched chunk. */
  flush(): void {
    for (const [label, chunks] of this.#changes) {
      for (const [chunk, { set, clear }] of chunks) {
        this.#write.run(label, chunk, set >>> 0, clear >>> 0);
        if (set === 0) this.#drop.run(label, chunk);
      }
    }
    this.#changes.clear();
  }

  /** Drops the gathered changes, after a rollback. */
  reload(): void {
    this.#changes.clear();
  }

  #change(label: number, seq: number): Change {
    let chunks = this.#changes.get(label);
    if (chunks === undefined) this.#changes.set(label, chunks = new Map());
    const at = Math.floor(seq / CHUNK);
    let change = chunks.get(at);
    if (change === undefined) chunks.set(at, change = { set: 0, clear: 0 });
    return change;
  }
}

/** A chunk's number, and its bits. */
export type Landing = readonly [chunk: number, bits: number];

/** A list of postings, as a function that returns the first chunk at or beyond a given one, in the direction of reading. */
export type Jump = (chunk: number) => Landing | undefined;

/** The present chunk of a list. */
interface Head {
  readonly list: Jump;
  readonly chunk: number;
  readonly bits: number;
}

/**
 * The union of several lists (sqlite.P3). It is only read forwards.
 * Cost: a jump of each list at first, then of those that the reader has passed.
 */
export function eitherOf(lists: readonly Jump[], { newest }: { readonly newest: boolean }): Jump {
  const isBefore = (one: number, other: number) => newest ? one > other : one < other;
  const headsAt = (list: Jump, from: number): Head[] => {
    const landing = list(from);
    return landing === undefined ? [] : [{ list, chunk: landing[0], bits: landing[1] }];
  };
  /** The present chunk of each list, the nearest last. */
  let heads: Head[] | undefined;
  return (from) => {
    heads ??= lists.flatMap((list) => headsAt(list, from))
      .sort((one, other) => isBefore(one.chunk, other.chunk) ? 1 : -1);
    for (let last = heads.at(-1); last && isBefore(last.chunk, from); last = heads.at(-1)) {
      heads.pop();
      for (const head of headsAt(last.list, from)) {
        const farther = heads.findLastIndex(({ chunk }) => !isBefore(chunk, head.chunk));
        heads.splice(farther + 1, 0, head);
      }
    }
    const nearest = heads.at(-1)?.chunk;
    if (nearest === undefined) return undefined;
    const here = heads.slice(heads.findLastIndex(({ chunk }) => chunk !== nearest) + 1);
    return [nearest, here.reduce((all, { bits }) => all | bits, 0)];
  };
}

/** The first serial in `bits` of `walk.at`'s chunk, from `walk.at` on in the walk's direction. */
export function nextSerial(
  bits: number,
  walk: { readonly newest: boolean; readonly at: number },
): number | undefined {
  const base = walk.at - walk.at % CHUNK;
  const bit = walk.at % CHUNK;
  if (walk.newest) {
    const below = bits & (0xffffffff >>> (CHUNK - 1 - bit));
    return below === 0 ? undefined : base + CHUNK - 1 - Math.clz32(below);
  }
  const above = bits & (0xffffffff << bit);
  return above === 0 ? undefined : base + CHUNK - 1 - Math.clz32(above & -above);
}
