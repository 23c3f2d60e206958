/**
 * Keyed: lists the lanes with keys, and reads many of them at once. "0" follows "/", so the lanes of a group are one
 * range of the index.
 * @module
 */
import { Buffer } from "node:buffer";
import { type DueEntry, isLargeLane, laneWithoutKey } from "../../snapshot.ts";
import type { KeyedLanesQuery, LanesPage, ManyLanesQuery } from "../port.ts";
import type { Reader } from "./connection.ts";
import type { Document } from "./deps.ts";
import { dueEntryOf } from "./documents.ts";
import { LANE_ENTRIES_MAX, LISTING_QUERIES_MAX, SHORT_LANE_MAX } from "./limits.ts";

/** A page of the groups of lanes; `after` is empty for the first. */
export async function laneGroups(reader: Reader, after: string, limit: number): Promise<LanesPage> {
  const groups = new Set<string>();
  for (let left = LISTING_QUERIES_MAX; left > 0 && groups.size < limit; left--) {
    const found = await firstIn(reader, { l: { $gte: after && `${after}0` } }, LANE_ENTRIES_MAX);
    for (const { l } of found) groups.add(after = laneWithoutKey(l));
    if (found.length < LANE_ENTRIES_MAX) return { lanes: [...groups], next: null };
  }
  return { lanes: [...groups], next: after };
}

/** See `Store.keyedLanes`. It skips the rest of the last lane of each query. */
export async function keyedLanes(reader: Reader, query: KeyedLanesQuery): Promise<LanesPage> {
  const { group, limit, untilMs, shards } = query;
  const [lanes, mine] = [new Set<string>(), shards && new Set(shards)];
  let [after, most] = [query.after, limit + 1];
  for (let left = LISTING_QUERIES_MAX; left > 0 && lanes.size < limit; left--) {
    const from = after === null ? { $gte: `${group}/` } : { $gt: after };
    const found = await firstIn(reader, { l: { ...from, $lt: `${group}0` } }, most);
    for (const { l, w, s } of found) if (w! <= untilMs && mine?.has(s) !== false) lanes.add(l);
    if (found.length < most) return { lanes: [...lanes], next: null };
    after = found.at(-1)!.l;
    if (
      !lanes.has(after) && (await firstIn(reader, { l: after, w: { $lte: untilMs } }, 1)).length > 0
    ) lanes.add(after);
    most = found[0]!.l === after ? Math.min(most, LANE_ENTRIES_MAX) : limit + 1;
  }
  return { lanes: [...lanes], next: after };
}

/** Like `Store.dueInLanes`, with one query. Undefined for the lanes that it leaves to a query of their own. */
export async function dueInShortLanes(
  { collections, options }: Reader,
  { lanes, untilMs, shards }: ManyLanesQuery,
): Promise<(DueEntry[] | undefined)[]> {
  const names = new Set(lanes.filter(({ lane }) => !isLargeLane(lane)).map(({ lane }) => lane));
  if (names.size < 2) return lanes.map(() => undefined);
  const limit = SHORT_LANE_MAX * names.size;
  const found = await collections.actors.find(
    { y: true, l: { $in: [...names] }, w: { $lte: untilMs }, ...shards && { s: { $in: shards } } },
    {
      ...options,
      hint: "lanes",
      sort: { l: 1, r: -1, w: 1, n: 1 },
      projection: { w: 1, l: 1, r: 1 },
      limit,
      batchSize: limit + 1,
    },
  ).toArray();
  const cut = found.length === limit && Buffer.from(found.at(-1)!.l);
  const byLane = Map.groupBy(found.map(dueEntryOf), ({ lane }) => lane);
  return lanes.map(({ lane, from, limit }) => {
    if (!names.has(lane) || cut && Buffer.compare(Buffer.from(lane), cut) >= 0) return undefined;
    return (byLane.get(lane.toWellFormed()) ?? [])
      .filter(({ rank, wakeAtMs }) => !from || (from.rank - rank || wakeAtMs - from.wakeAtMs) >= 0)
      .slice(0, limit);
  });
}

/** It reads only the index. */
function firstIn({ collections, options }: Reader, filter: Document, limit: number) {
  return collections.actors.find({ y: true, w: { $lte: Infinity }, ...filter }, {
    ...options,
    hint: "lanes",
    sort: { l: 1 },
    projection: { _id: 0, l: 1, w: 1, s: 1 },
    limit,
    batchSize: limit + 1,
  }).toArray();
}
