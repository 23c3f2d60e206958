/**
 * LaneReader: reads the first due actors of a lane, whose entries lie in many places of the due index: one for each
 * shard and rank.
 *
 * Intuition: Redis runs one script at a time for all nodes. So scripts return the entries of each place as they are
 * stored, and the node sorts them. It reads a little more of each place than an even distribution needs. If a place may
 * have further entries, those behind its last one are uncertain. Where entries come in runs that share a shard
 * (id_runs.ts, a flow's jobs), it reads more of those places whose turn is first. A short lane has nothing in most
 * places, and Redis merges it faster than a script can visit them.
 * @module
 */
import { ID_RUN_MAX } from "../id_runs.ts";
import type { ActorId, ShardId } from "../../ids.ts";
import {
  REDIS_ENTRIES_MAX,
  REDIS_IDS_MAX,
  REDIS_PLACES_MAX,
  REDIS_SHORT_LANE_MAX,
  REDIS_SHORT_LANE_SHARDS_MAX,
} from "../../limits.ts";
import type { DueEntry } from "../../snapshot.ts";
import type { LaneQuery } from "../port.ts";
import type { GroupPart } from "./group_mapping.ts";

/** Orders the entries of one rank: by time, then by age. */
export interface Position {
  readonly timeMs: number;
  readonly serial: number;
}

/** Selects the entries of one rank behind a position. */
export interface PlacesQuery {
  readonly lane: string;
  readonly rank: number;
  readonly behind: Position;
  readonly untilMs: number;
  /** For each place. */
  readonly most: number;
}

/** Reads a lane in one storage group. */
export interface LaneSource {
  /** The ranks of its due actors, in any order, and how many have each. */
  ranks(lane: string): Promise<readonly (readonly [rank: number, count: number])[]>;
  /** All entries of one rank in `shards`, for {@link entriesIn}; null: they must be read place by place. */
  whole(
    query: Pick<PlacesQuery, "lane" | "rank">,
    shards: readonly ShardId[],
  ): Promise<Uint8Array | null>;
  /** The first entries in each shard's place, for {@link entriesIn}. */
  places(query: PlacesQuery, shards: readonly ShardId[]): Promise<readonly Uint8Array[]>;
  /** The ids for serials, in their order; undefined for deleted actors. */
  names(serials: readonly number[]): Promise<readonly (ActorId | undefined)[]>;
}

interface Entry extends Position {
  readonly group: number;
}

/** The first entries of a place, of which at most `most` were read. */
interface PlaceRead<Item> {
  entries: readonly Item[];
  most: number;
}

interface Place extends PlaceRead<Entry> {
  readonly group: number;
  readonly shard: ShardId;
}

/** Where entries are read, and how many at most. */
interface Extent {
  readonly shards: readonly GroupPart<ShardId>[];
  readonly room: number;
}

/** Entries in their order; `more`: others may follow. */
interface Page {
  readonly entries: readonly Entry[];
  readonly more: boolean;
}

const SERIAL_BYTES = 5;
const [SPACE, ZERO] = [0x20, 0x30];

export class LaneReader {
  /** The lane that was last seen to have long runs: the first entry of each place tells which are worth reading. */
  #inRuns: string | undefined;

  constructor(private readonly groups: readonly LaneSource[]) {}

  /** See `Store.dueInLane`. Changes between two of its scripts may be missed. */
  async first(query: LaneQuery, shards: readonly GroupPart<ShardId>[]): Promise<DueEntry[]> {
    const { lane, untilMs, limit, from } = query;
    const found: DueEntry[] = [];
    for (const [rank, count] of await this.#ranks(lane, shards)) {
      if (from !== undefined && rank > from.rank) continue;
      const timeMs = rank === from?.rank ? from.wakeAtMs : 0;
      let behind: Position | undefined = { timeMs, serial: -1 };
      while (behind !== undefined && found.length < limit) {
        const room = limit - found.length;
        const next: Omit<PlacesQuery, "most"> = { lane, rank, behind, untilMs };
        const whole = count <= REDIS_SHORT_LANE_MAX &&
          await this.#readWhole(next, { shards, room });
        const read = whole || await this.#read(next, { shards, room });
        const ids = await this.#idsOf(read.entries);
        read.entries.forEach(({ timeMs: wakeAtMs }, at) => {
          const id = ids[at];
          if (id !== undefined) found.push({ id, wakeAtMs, lane, rank });
        });
        behind = read.more ? read.entries.at(-1) : undefined;
      }
      if (found.length === limit) break;
    }
    return found;
  }

  /** The highest first, each with the number of its entries. */
  async #ranks(lane: string, shards: readonly GroupPart<ShardId>[]): Promise<[number, number][]> {
    const ranks = await Promise.all(shards.map(({ group }) => this.#group(group).ranks(lane)));
    const counts = new Map<number, number>();
    for (const [rank, count] of ranks.flat()) counts.set(rank, (counts.get(rank) ?? 0) + count);
    return [...counts].sort(([one], [other]) => other - one);
  }

  /** Like `#read`, for a rank with few entries; null: they can't be read at once. */
  async #readWhole(
    query: Omit<PlacesQuery, "most">,
    { shards, room }: Extent,
  ): Promise<Page | null> {
    const isWanted = (entry: Entry) =>
      entry.timeMs <= query.untilMs && inOrder(entry, query.behind) > 0;
    const parts = await Promise.all(shards.flatMap(({ group, items }) => {
      return inParts(items, REDIS_SHORT_LANE_SHARDS_MAX).map(async (some) => {
        const text = await this.#group(group).whole(query, some);
        return text && { entries: entriesIn(text, group).filter(isWanted), most: Infinity };
      });
    }));
    return parts.every((part) => part !== null) ? firstOf(parts, room) : null;
  }

  /** The next entries of one rank, at most `room`. */
  async #read(query: Omit<PlacesQuery, "most">, { shards, room }: Extent): Promise<Page> {
    const places = shards.flatMap(({ group, items }) => {
      return items.map((shard): Place => ({ group, shard, entries: [], most: 0 }));
    });
    const first = query.lane === this.#inRuns ? 1 : mostOf(room, places.length);
    await this.#fill(places, { ...query, most: first });
    let page = firstOf(places, room);
    for (let boost = 1; page.more && page.entries.length < room; boost *= 2) {
      const missing = room - page.entries.length;
      const next = places.filter(isCut)
        .sort((one, other) => inOrder(one.entries.at(-1)!, other.entries.at(-1)!))
        .slice(0, boost * (Math.ceil(missing / ID_RUN_MAX) + 1));
      const most = next[0]!.most + Math.max(boost * ID_RUN_MAX, Math.ceil(missing / next.length));
      if (most > REDIS_ENTRIES_MAX) break;
      await this.#fill(next.filter((place) => place.most < most), { ...query, most });
      page = firstOf(places, room);
    }
    if (hasLongRuns(places, page.entries)) this.#inRuns = query.lane;
    else if (query.lane === this.#inRuns) this.#inRuns = undefined;
    return page;
  }

  /** Reads the first entries of `places`, in place of those that they have. */
  async #fill(places: readonly Place[], query: PlacesQuery): Promise<void> {
    const { most } = query;
    const each = Math.min(REDIS_PLACES_MAX, Math.ceil(REDIS_ENTRIES_MAX / most));
    const reads = [...placesBy(places, ({ group }) => group)].flatMap(([group, all]) => {
      return inParts(all.map((at) => places[at]!), each).map(async (some) => {
        const texts = await this.#group(group).places(query, some.map(({ shard }) => shard));
        some.forEach((place, at) => {
          place.entries = entriesIn(texts[at]!, group);
          place.most = most;
        });
      });
    });
    await Promise.all(reads);
  }

  async #idsOf(entries: readonly Entry[]): Promise<(ActorId | undefined)[]> {
    const ids: (ActorId | undefined)[] = [];
    const parts = [...placesBy(entries, ({ group }) => group)].flatMap(([group, all]) => {
      return inParts(all, REDIS_IDS_MAX).map((places) => ({ group, places }));
    });
    await Promise.all(parts.map(async ({ group, places }) => {
      const serials = places.map((at) => (entries[at] as Entry).serial);
      const names = await this.#group(group).names(serials);
      places.forEach((place, at) => ids[place] = names[at]);
    }));
    return ids;
  }

  #group(at: number): LaneSource {
    return this.groups[at] as LaneSource;
  }
}

function inParts<Item>(items: readonly Item[], most: number): Item[][] {
  const parts: Item[][] = [];
  for (let at = 0; at < items.length; at += most) parts.push(items.slice(at, at + most));
  return parts;
}

/** The places of `items`, grouped by the number that `numberOf` returns. */
export function placesBy<Item>(
  items: readonly Item[],
  numberOf: (item: Item) => number,
): Map<number, number[]> {
  const all = new Map<number, number[]>();
  items.forEach((item, at) => {
    const number = numberOf(item);
    const places = all.get(number);
    if (places === undefined) all.set(number, [at]);
    else places.push(at);
  });
  return all;
}

/** Entries to read of each place, so that they most likely include the first `room` of all. */
function mostOf(room: number, places: number): number {
  const mean = room / places;
  const likely = Math.ceil(mean + 3 * Math.sqrt(mean)) + 1;
  return Math.min(likely, Math.ceil(REDIS_ENTRIES_MAX / Math.min(places, REDIS_PLACES_MAX)));
}

/** Tells whether a place may have more entries than were read. */
function isCut({ entries, most }: PlaceRead<unknown>): boolean {
  return entries.length >= most;
}

/** Tells whether a page came from only some of the places, with many entries of each. */
function hasLongRuns(places: readonly Place[], page: readonly Entry[]): boolean {
  const last = page.at(-1);
  if (last === undefined) return false;
  const used = places.filter(({ entries }) => entries[0] && inOrder(entries[0], last) <= 0).length;
  return used < places.length && page.length > used * ID_RUN_MAX / 2;
}

/**
 * The first `room` entries of all places; `more`: others may follow. Nothing is returned from behind the last entry of
 * a place that may have further ones.
 */
export function firstOf<Item extends Position>(
  places: readonly PlaceRead<Item>[],
  room: number,
): { readonly entries: readonly Item[]; readonly more: boolean } {
  let end: Item | undefined;
  for (const place of places) {
    const last = isCut(place) ? place.entries.at(-1) : undefined;
    if (last !== undefined && (end === undefined || inOrder(last, end) < 0)) end = last;
  }
  const entries: Item[] = [];
  for (const place of places) {
    for (const entry of place.entries) {
      if (end !== undefined && inOrder(entry, end) > 0) break;
      entries.push(entry);
    }
  }
  entries.sort(inOrder);
  return { entries: entries.slice(0, room), more: end !== undefined || entries.length > room };
}

function inOrder(one: Position, other: Position): number {
  return one.timeMs - other.timeMs || one.serial - other.serial;
}

/** Decodes a place from `lane.lua`: five bytes of a serial and the digits of a time for each entry, separated by spaces. */
export function entriesIn(text: Uint8Array, group: number): Entry[] {
  const entries: Entry[] = [];
  for (let at = 0; at < text.length; at++) {
    let serial = 0;
    for (const end = at + SERIAL_BYTES; at < end; at++) {
      serial = serial * 256 + (text[at] as number);
    }
    let timeMs = 0;
    for (at++; at < text.length && text[at] !== SPACE; at++) {
      timeMs = timeMs * 10 + (text[at] as number) - ZERO;
    }
    entries.push({ timeMs, serial, group });
  }
  return entries;
}
