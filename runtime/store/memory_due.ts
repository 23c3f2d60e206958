/**
 * DueIndex: the due index of the memory store: per lane and rank, actors in the order of their wake times.
 *
 * Invariant: every list is sorted by wake time, then serial; empty lists and lanes are removed.
 * Cost: O(log n) to find a place, O(n) of a memory move to make room in it.
 * @module
 */
import { hasKey, laneWithoutKey } from "../snapshot.ts";
import type { KeyedLanesQuery, LaneQuery, LanesPage, LanesQuery, RangeQuery } from "./port.ts";

/** The index's entry of one actor. */
export interface DueKey {
  readonly lane: string;
  readonly rank: number;
  readonly wakeAtMs: number;
  readonly serial: number;
}

/** Selects entries. */
export type IsMine = (key: DueKey) => boolean;

/** Actors that have a wake time, by lane and rank. */
export class DueIndex {
  readonly #lanes = new Map<string, Map<number, DueKey[]>>();

  add(key: DueKey): void {
    let ranks = this.#lanes.get(key.lane);
    if (ranks === undefined) this.#lanes.set(key.lane, ranks = new Map());
    const list = ranks.get(key.rank);
    if (list === undefined) ranks.set(key.rank, [key]);
    else list.splice(placeOf(list, key), 0, key);
  }

  remove(key: DueKey): void {
    const ranks = this.#lanes.get(key.lane);
    const list = ranks?.get(key.rank);
    if (ranks === undefined || list === undefined) return;
    const at = placeOf(list, key);
    if (list[at]?.serial === key.serial) list.splice(at, 1);
    if (list.length === 0) ranks.delete(key.rank);
    if (ranks.size === 0) this.#lanes.delete(key.lane);
  }

  /** See `Store.lanes`. Cost: O(lanes). */
  lanes({ after, limit, due }: LanesQuery): LanesPage {
    const untilMs = after === null ? due?.untilMs ?? Infinity : Infinity;
    const all = [...this.#lanes]
      .filter(([, ranks]) => [...ranks.values()].some(([first]) => first!.wakeAtMs <= untilMs))
      .map(([lane]) => lane);
    const keyed = all.filter(hasKey);
    if (after === null) {
      return { lanes: all.filter((lane) => !hasKey(lane)), next: keyed.length > 0 ? "" : null };
    }
    return pageOf([...new Set(keyed.map(laneWithoutKey))].filter((group) => group > after), limit);
  }

  /** See `Store.keyedLanes`. Cost: O(lanes). */
  keyedLanes({ group, after, limit, untilMs }: KeyedLanesQuery, mine: IsMine): LanesPage {
    const prefix = `${group}/`;
    const rest = [...this.#lanes.keys()].filter((lane) =>
      lane.startsWith(prefix) && lane > (after ?? "")
    );
    const due: string[] = [];
    for (const lane of rest.sort()) {
      if (this.inLane({ lane, untilMs, limit: 1 }, mine).length > 0) due.push(lane);
      if (due.length > limit) break;
    }
    return pageOf(due, limit);
  }

  /** The first `limit` of `lane` up to and including `untilMs`: highest rank first, then by wake time. */
  inLane(query: Omit<LaneQuery, "shards">, mine: IsMine): DueKey[] {
    const { from } = query;
    const found: DueKey[] = [];
    const ranks = this.#lanes.get(query.lane) ?? new Map<number, DueKey[]>();
    for (const rank of [...ranks.keys()].sort((a, b) => b - a)) {
      if (from !== undefined && rank > from.rank) continue;
      const list = ranks.get(rank) ?? [];
      const fromMs = rank === from?.rank ? from.wakeAtMs : 0;
      for (let at = placeOf(list, { wakeAtMs: fromMs, serial: -1 }); at < list.length; at++) {
        const key = list[at] as DueKey;
        if (key.wakeAtMs > query.untilMs) break;
        if (found.length === query.limit) return found;
        if (mine(key)) found.push(key);
      }
    }
    return found;
  }

  /** The first `limit` of all lanes in `[fromMs, untilMs)` by wake time, then serial. */
  between(query: RangeQuery, mine: IsMine): DueKey[] {
    const found: DueKey[] = [];
    for (const [lane, ranks] of this.#lanes) {
      if (query.keyed && !hasKey(lane)) continue;
      for (const list of ranks.values()) {
        const start = placeOf(list, { wakeAtMs: query.fromMs, serial: -1 });
        let room = query.limit;
        for (let at = start; room > 0; at++) {
          const key = list[at];
          if (key === undefined || key.wakeAtMs >= query.untilMs) break;
          if (!mine(key)) continue;
          found.push(key);
          room--;
        }
      }
    }
    return found.sort(byWake).slice(0, query.limit);
  }
}

function pageOf(names: string[], limit: number): LanesPage {
  const lanes = names.sort().slice(0, limit);
  return { lanes, next: names.length > limit ? lanes.at(-1) ?? null : null };
}

type Place = Pick<DueKey, "wakeAtMs" | "serial">;

function byWake(a: Place, b: Place): number {
  return a.wakeAtMs - b.wakeAtMs || a.serial - b.serial;
}

/** The index of `key` in the sorted `list`, or where it belongs. */
function placeOf(list: readonly DueKey[], key: Place): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (byWake(list[middle] as DueKey, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
