/**
 * KeyedLanes: lists the lanes with keys, in the order of their terms' words. "0" follows "/", so the lanes of a group
 * are one range of texts. Those with a NUL are bytes (terms.ts), and a second range behind all texts.
 * @module
 */
import { KEYED_VISITS_MAX } from "../../../limits.ts";
import { hasKey, laneWithoutKey, RANK_MAX } from "../../../snapshot.ts";
import type { KeyedLanesQuery, LanesPage } from "../../port.ts";
import type { Database, Statement } from "./database.ts";
import { fromColumn, SPACE } from "./terms.ts";

const LANES = `FROM term WHERE space = ${SPACE.lane} AND scope = 0`;
const ENTRIES = "SELECT 1 FROM actor INDEXED BY due WHERE wake IS NOT NULL AND lane = -term.n";
const RANKS = Array.from({ length: RANK_MAX + 1 }, (_, rank) => rank);
const encoder = new TextEncoder();

export class KeyedLanes {
  readonly #first: Statement;
  readonly #farthest: Statement;
  readonly #due: Statement;

  constructor(database: Database) {
    this.#first = database.prepare(`SELECT min(word) ${LANES} AND word >= ?`);
    this.#farthest = database.prepare(
      `SELECT word ${LANES} AND word >= ? AND word < ? ORDER BY word LIMIT 1 OFFSET ?`,
    );
    // The first test is one seek, and enough for the lanes of finished actors.
    this.#due = database.prepare(
      `SELECT word ${LANES} AND word >= ? AND word < ? AND EXISTS(${ENTRIES})
       AND EXISTS(${ENTRIES} AND rank IN (${RANKS}) AND wake <= ?) ORDER BY word LIMIT ?`,
    );
  }

  /** A page of the groups, also of those whose actors have all finished; `after` is the last lane passed, or empty. */
  groups(after: string, limit: number): LanesPage {
    const groups = new Set<string>();
    for (let left = KEYED_VISITS_MAX; left > 0 && groups.size < limit; left--) {
      const from = hasKey(after) ? like(after, `${laneWithoutKey(after)}0`) : behind(after);
      const word = this.#first.get(from)?.[0] ?? null;
      if (word === null) return { lanes: [...groups], next: null };
      after = fromColumn(word);
      if (hasKey(after)) groups.add(laneWithoutKey(after));
    }
    return { lanes: [...groups], next: after };
  }

  /** See `Store.keyedLanes`. */
  of(query: KeyedLanesQuery): LanesPage {
    const { group, after } = query;
    const first = this.#from(after === null ? like(group, `${group}/`) : behind(after), query);
    if (first.next !== null || (after ?? group).includes("\0")) return first;
    const { lanes, next } = this.#from(encoder.encode(`${group}/`), query);
    return { lanes: [...first.lanes, ...lanes], next };
  }

  /** In a backlog, the nearest lanes are enough. */
  #from(from: string | Uint8Array, query: KeyedLanesQuery): LanesPage {
    const near = this.#within(Math.min(2 * query.limit, KEYED_VISITS_MAX), from, query);
    const isEnough = near.next === null || near.lanes.length === query.limit;
    return isEnough ? near : this.#within(KEYED_VISITS_MAX, from, query);
  }

  #within(
    visits: number,
    from: string | Uint8Array,
    { group, untilMs, limit }: KeyedLanesQuery,
  ): LanesPage {
    const end = typeof from === "string" ? `${group}0` : encoder.encode(`${group}0`);
    const farthest = this.#farthest.get(from, end, visits);
    const last = farthest === undefined ? null : fromColumn(farthest[0]);
    const lanes = this.#due.all(from, last === null ? end : behind(last), untilMs, limit)
      .map(([word]) => fromColumn(word));
    return { lanes, next: lanes.length === limit ? lanes.at(-1)! : last };
  }
}

/** `text` as a value of the range in which `word` lies. */
function like(word: string, text: string): string | Uint8Array {
  return word.includes("\0") ? encoder.encode(text) : text;
}

/** The least value that follows `word`. */
function behind(word: string): string | Uint8Array {
  return word.includes("\0") ? encoder.encode(`${word}\0`) : `${word}\x01`;
}
