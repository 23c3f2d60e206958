/**
 * Search: actors that carry all of some labels, in the order of their serials, page by page.
 *
 * Intuition: a label's postings are a sorted list of chunks, 32 serials each. Several lists are intersected by
 * leapfrog: each in turn jumps to the first chunk at or beyond the others' latest; when all have reached the same one,
 * their common bits are hits. Long ranges without hits cost nothing. Labels of which any suffices are one such list,
 * merged on the way.
 *
 * Times and texts have no postings: SQLite compares them in the rows of a chunk, before any is read whole.
 *
 * Every jump is counted; a page that has used up its visits ends early with a cursor (store.S7).
 * A search without labels visits all actors of all kinds: a rare kind should carry a label.
 * @module
 */
import { invariant } from "../../../fault.ts";
import { FIND_VISITS_MAX, PAGE_BYTES_MAX } from "../../../limits.ts";
import type { Snapshot } from "../../../snapshot.ts";
import { bytesOfDraft, checkFind } from "../../batch.ts";
import { decodeCursor, encodeCursor } from "../../cursor.ts";
import type { FindQuery, FoundPage } from "../../port.ts";
import type { Database, Statement } from "./database.ts";
import type { TimeIndex } from "./time_index.ts";
import { CHUNK, eitherOf, type Jump, type Landing, nextSerial } from "./postings.ts";
import { INDEX_COLUMNS, readSnapshot, SNAPSHOT_COLUMNS } from "./snapshots.ts";
import { SPACE, type Terms } from "./terms.ts";

/** A jump in an index costs as much as reading this many neighbouring entries. */
const JUMP_VISITS = 4;
/** Rows read at once by a search without labels. */
const SCAN_ROWS = 500;

/** The cost of comparing a chunk's times, and its texts: a search for a text pauses every few ms, for commits. */
const TIMES_VISITS = 8;
const TEXTS_VISITS = 160;
/** Characters of a row that count as one visit in a search for a text. */
const VISIT_CHARS = 16;
/** Longer heads, like bodies that are stored apart, are compared one at a time, so that their size is counted. */
const HEAD_BYTES_MAX = 4_096;

const EMPTY: FoundPage = { snapshots: [], cursor: null };

/** A search under way: `at` is the next serial to check, going towards `end`. */
interface Walk {
  readonly newest: boolean;
  readonly end: number;
  at: number;
  visits: number;
}

/** Clears the bits of those actors of a chunk that are not wanted. */
type Narrow = (chunk: number, bits: number) => number;

/** Searches of one database. */
export class Search {
  readonly #jump: { readonly newest: Statement; readonly oldest: Statement };
  readonly #scan: { readonly newest: Statement; readonly oldest: Statement };
  readonly #snapshot: Statement;
  readonly #index: Statement;
  readonly #next: { readonly newest: Statement; readonly oldest: Statement };
  readonly #matching: Statement;

  constructor(
    database: Database,
    private readonly context: { terms: Terms; marks: TimeIndex; shards: number },
  ) {
    const jump = (compare: string, order: string) =>
      database.prepare(
        `SELECT chunk, bits FROM posting WHERE label = ? AND chunk ${compare} ?
         ORDER BY chunk ${order} LIMIT 1`,
      );
    this.#jump = { newest: jump("<=", "DESC"), oldest: jump(">=", "ASC") };
    const scan = (compare: string, order: string) =>
      database.prepare(
        `SELECT seq, kind FROM actor WHERE seq ${compare} ?
         ORDER BY seq ${order} LIMIT ${SCAN_ROWS}`,
      );
    this.#scan = { newest: scan("<=", "DESC"), oldest: scan(">=", "ASC") };
    this.#next = {
      newest: database.prepare("SELECT max(seq) FROM actor WHERE seq <= ?"),
      oldest: database.prepare("SELECT min(seq) FROM actor WHERE seq >= ?"),
    };
    this.#matching = database.prepare(
      `SELECT sum(1 << (seq % ${CHUNK})) FROM actor
       WHERE seq BETWEEN ?1 AND ?1 + ${CHUNK - 1} AND (?2 >> (seq % ${CHUNK})) & 1
       AND kind = ?3 AND created >= ?4 AND created < ?5
       AND (?6 = '' OR octet_length(head) > ${HEAD_BYTES_MAX} OR body IS NULL
            OR body LIKE ?6 OR head LIKE ?6 OR id LIKE ?6)`,
    );
    this.#index = database.prepare(`SELECT ${INDEX_COLUMNS} FROM actor WHERE seq = ?`);
    this.#snapshot = database.prepare(
      `SELECT ${SNAPSHOT_COLUMNS} FROM actor WHERE seq = ?`,
    );
  }

  /** See `Store.find`. */
  find(query: FindQuery): FoundPage {
    checkFind(query);
    const walk = this.#start(query);
    const kind = this.context.terms.find(query.kind, { space: SPACE.kind, scope: 0 });
    if (kind === undefined) return EMPTY;
    const lists = this.#lists(query, { kind, walk });
    if (lists === undefined) return EMPTY;
    const narrow = this.#narrowing(query, { kind, walk });
    if (lists.length === 0 && narrow !== undefined) lists.push(this.#everyChunk(walk));
    const hits = lists.length > 0 ? this.#leapfrog(lists, { walk, narrow }) : this.#all(kind, walk);
    const wanted = query.anyOf && new Set(query.anyOf);
    const snapshots: Snapshot[] = [];
    let bytes = 0;
    let read = 0;
    let skipped = 0;
    for (const seq of hits) {
      if (snapshots.length === query.limit || bytes >= PAGE_BYTES_MAX) break;
      if (read > FIND_VISITS_MAX * VISIT_CHARS || skipped >= PAGE_BYTES_MAX) break;
      const row = (query.indexOnly ? this.#index : this.#snapshot).get(seq);
      invariant(row !== undefined, `a posting of ${seq}, which is gone`); // (store.S6)
      const snapshot = readSnapshot(row, this.context);
      walk.visits += JUMP_VISITS;
      walk.at = walk.newest ? seq - 1 : seq + 1;
      const isMeant = wanted === undefined || snapshot.index.labels.some((one) => wanted.has(one));
      if (!isMeant) {
        skipped += snapshot.head.length + snapshot.body.length;
        continue;
      }
      if (query.text !== undefined) {
        const text = snapshot.id + snapshot.head + snapshot.body;
        read += text.length;
        if (!text.toLowerCase().includes(query.text)) continue;
      }
      snapshots.push(snapshot);
      bytes += bytesOfDraft(snapshot);
    }
    if (isOver(walk)) return { snapshots, cursor: null };
    return { snapshots, cursor: encodeCursor(walk.newest ? walk.at + 1 : walk.at - 1) };
  }

  /** The range of the search: from the cursor, within the requested time. */
  #start(query: FindQuery): Walk {
    const { low, high } = this.context.marks.range(query.fromMs, query.toMs);
    const newest = query.order === "newest";
    const last = query.cursor === undefined ? undefined : decodeCursor(query.cursor);
    const at = newest
      ? Math.min(high, (last ?? Infinity) - 1)
      : Math.max(low, (last ?? -Infinity) + 1);
    return { newest, end: newest ? low : high, at, visits: 0 };
  }

  /**
   * The postings that an actor must be in, the rarest first; undefined when no actor can be in all. A long union is
   * left out where another list is shorter: checking the hits of that costs less than reading the union.
   */
  #lists(
    { labels, anyOf }: FindQuery,
    { kind, walk }: { readonly kind: number; readonly walk: Walk },
  ): Jump[] | undefined {
    const found = [...new Set(labels)].map((label) => this.#list(label, { kind, walk }));
    if (anyOf !== undefined) {
      const either = anyOf.map((label) => this.#list(label, { kind, walk }))
        .filter(({ uses }) => uses > 0);
      const uses = either.reduce((sum, one) => sum + one.uses, 0);
      const isLeftOut = either.length > CHUNK && found.some((one) => one.uses < uses);
      if (!isLeftOut) found.push({ uses, jump: eitherOf(either.map(({ jump }) => jump), walk) });
    }
    if (found.some(({ uses }) => uses === 0)) return undefined;
    return found.sort((a, b) => a.uses - b.uses).map(({ jump }) => jump);
  }

  /** The postings of one label, and how many actors have it. */
  #list(
    label: string,
    { kind, walk }: { readonly kind: number; readonly walk: Walk },
  ): { readonly uses: number; readonly jump: Jump } {
    const { terms } = this.context;
    const term = terms.find(label, { space: SPACE.label, scope: kind });
    const statement = walk.newest ? this.#jump.newest : this.#jump.oldest;
    const jump: Jump = (chunk) => {
      walk.visits += JUMP_VISITS;
      return term === undefined ? undefined : statement.get(term, chunk) as Landing | undefined;
    };
    return { uses: term === undefined ? 0 : terms.uses(term), jump };
  }

  /** Like the postings of a label that all actors have. */
  #everyChunk(walk: Walk): Jump {
    const next = walk.newest ? this.#next.newest : this.#next.oldest;
    return () => {
      const seq = next.get(walk.at)?.[0] ?? null;
      return seq === null ? undefined : [chunkOf(seq as number), -1];
    };
  }

  /** Applies the query's times and text; undefined: it has none. */
  #narrowing(
    { fromMs, toMs, text }: FindQuery,
    { kind, walk }: { readonly kind: number; readonly walk: Walk },
  ): Narrow | undefined {
    if ((fromMs ?? toMs ?? text) === undefined) return undefined;
    // A wildcard in the text only lets more rows through.
    const terms = [
      kind,
      fromMs ?? -Number.MAX_SAFE_INTEGER,
      toMs ?? Number.MAX_SAFE_INTEGER,
      text === undefined ? "" : `%${text}%`,
    ];
    return (chunk, bits) => {
      walk.visits += text === undefined ? TIMES_VISITS : TEXTS_VISITS;
      return Number(this.#matching.get(chunk * CHUNK, bits, ...terms)?.[0] ?? 0) | 0;
    };
  }

  /** Serials in all `lists`, from `walk.at` on. Leaves `walk.at` where it stopped. */
  *#leapfrog(
    lists: readonly Jump[],
    { walk, narrow }: { readonly walk: Walk; readonly narrow: Narrow | undefined },
  ): Generator<number> {
    let bits = -1;
    let agreed = 0;
    for (let turn = 0; !isOver(walk); turn = (turn + 1) % lists.length) {
      if (walk.visits > FIND_VISITS_MAX) return;
      const landed = lists[turn]?.(chunkOf(walk.at));
      if (landed === undefined) return void finish(walk);
      const [chunk, own] = landed;
      if (chunk !== chunkOf(walk.at)) {
        walk.at = walk.newest ? chunk * CHUNK + CHUNK - 1 : chunk * CHUNK;
        bits = -1;
        agreed = 0;
      }
      bits &= own;
      if (++agreed < lists.length) continue;
      yield* hitsIn(bits === 0 || narrow === undefined ? bits : narrow(chunk, bits), walk);
      bits = -1;
      agreed = 0;
    }
  }

  /** Serials of all actors of `kind`, from `walk.at` on. */
  *#all(kind: number, walk: Walk): Generator<number> {
    const scan = walk.newest ? this.#scan.newest : this.#scan.oldest;
    while (!isOver(walk) && walk.visits <= FIND_VISITS_MAX) {
      const rows = scan.all(walk.at);
      for (const [seq, rowKind] of rows) {
        walk.visits++;
        walk.at = seq as number;
        if (isOver(walk)) return;
        if (rowKind === kind) yield walk.at;
        else walk.at += walk.newest ? -1 : 1;
      }
      if (rows.length < SCAN_ROWS) return void finish(walk);
    }
  }
}

function isOver(walk: Walk): boolean {
  return walk.newest ? walk.at < walk.end : walk.at > walk.end;
}

function chunkOf(seq: number): number {
  return Math.floor(seq / CHUNK);
}

/** The hits in the chunk of `walk.at`; then moves the walk out of it. The caller moves `walk.at` past each hit. */
function* hitsIn(bits: number, walk: Walk): Generator<number> {
  const chunk = chunkOf(walk.at);
  while (chunkOf(walk.at) === chunk) {
    const seq = nextSerial(bits, walk);
    if (seq === undefined) break;
    walk.at = seq;
    if (isOver(walk)) return;
    yield seq;
  }
  if (chunkOf(walk.at) === chunk) {
    walk.at = walk.newest ? chunk * CHUNK - 1 : (chunk + 1) * CHUNK;
  }
}

/** Nothing is left: moves the walk beyond its end. */
function finish(walk: Walk): void {
  walk.at = walk.newest ? walk.end - 1 : walk.end + 1;
}
