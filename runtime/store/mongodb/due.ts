/**
 * Due: the reads of actors that have a wake time, by lane and by time.
 *
 * The indexes have no ids, so the server reads the whole actor of each entry, which may have megabytes.
 * @module
 */
import type { ShardId } from "../../ids.ts";
import { type DueEntry, hasKey, isLargeLane, LARGE_LABEL } from "../../snapshot.ts";
import type { DueRange, LaneQuery, LanesPage, LanesQuery, RangeQuery } from "../port.ts";
import type { Reader } from "./connection.ts";
import type { Document } from "./deps.ts";
import { dueEntryOf } from "./documents.ts";
import { laneGroups } from "./keyed.ts";
import { DUE_VISITS_MAX, LANE_ENTRIES_MAX } from "./limits.ts";

const ORDERS = { lanes: { r: -1, w: 1, n: 1 }, wakes: { w: 1, n: 1 } } as const;

/** See `Store.dueInLane`. */
export async function dueInLane(reader: Reader, query: LaneQuery): Promise<DueEntry[]> {
  const { lane, from, untilMs, limit, shards } = query;
  const inLane = { y: hasKey(lane), l: lane, w: { $lte: untilMs }, ...ofShards(shards) };
  if (from === undefined) return await entries(reader, inLane, { index: "lanes", limit });
  const sameRank = { ...inLane, r: from.rank, w: { $gte: from.wakeAtMs, $lte: untilMs } };
  const first = await entries(reader, sameRank, { index: "lanes", limit });
  const lowerRanks = { ...inLane, r: { $lt: from.rank } };
  const rest = await entries(reader, lowerRanks, { index: "lanes", limit: limit - first.length });
  // An actor whose rank was lowered between the two reads is in both.
  const seen = new Set(first.map(({ id }) => id));
  return rest.some(({ id }) => seen.has(id)) ? dueInLane(reader, query) : [...first, ...rest];
}

/** See `Store.dueBetween`. */
export async function dueBetween(reader: Reader, query: RangeQuery): Promise<DueRange> {
  const { keyed, fromMs, untilMs, limit, shards } = query;
  const filter = {
    y: { $in: keyed ? [true] : [false, true] },
    w: { $gte: fromMs, $lt: untilMs },
    ...ofShards(shards),
  };
  const first = async (most: number) =>
    cutAt(most, await entries(reader, filter, { index: "wakes", limit: most + 1 }), untilMs);
  const front = await first(Math.min(limit, DUE_VISITS_MAX.large));
  if (front.completeToMs === untilMs || front.entries.length === limit) return front;
  if (!await hasManyLarge(reader)) return await first(limit);

  const most = Math.min(limit, DUE_VISITS_MAX.all);
  const cursor = find(reader, filter, { index: "wakes", limit: most + 1 });
  const found: DueEntry[] = [];
  let large = 0;
  for await (const actor of cursor.batchSize(DUE_VISITS_MAX.batch)) {
    if (isLargeLane(actor.l) && ++large > DUE_VISITS_MAX.large) {
      return { entries: found, completeToMs: dueEntryOf(actor).wakeAtMs };
    }
    found.push(dueEntryOf(actor));
  }
  return cutAt(most, found, untilMs);
}

function cutAt(limit: number, found: readonly DueEntry[], untilMs: number): DueRange {
  return { entries: found.slice(0, limit), completeToMs: found[limit]?.wakeAtMs ?? untilMs };
}

/** It reads only the index. */
async function hasManyLarge({ collections, options }: Reader): Promise<boolean> {
  const found = await collections.actors.findOne({ k: { $gte: "" }, a: LARGE_LABEL }, {
    ...options,
    hint: "labels",
    projection: { _id: 0, n: 1 },
    skip: DUE_VISITS_MAX.large,
  });
  return found !== null;
}

/** See `Store.lanes`. */
export async function lanes(reader: Reader, { after, limit, due }: LanesQuery): Promise<LanesPage> {
  if (after !== null) return await laneGroups(reader, after, limit);
  const untilMs = due?.untilMs ?? Infinity;
  const names = await laneNames(reader, untilMs);
  const keyed = await entries(reader, { y: true, w: { $lte: untilMs } }, {
    index: "wakes",
    limit: 1,
  });
  return { lanes: names, next: keyed.length > 0 ? "" : null };
}

/** The lanes without keys. Reads a few entries at a time, and skips the rest of the last lane among them. */
async function laneNames(
  { collections, options }: Reader,
  untilMs: number,
): Promise<string[]> {
  const names: string[] = [];
  for (;;) {
    const filter = { y: false, l: { $gt: names.at(-1) ?? "" }, w: { $lte: untilMs } };
    const found = await collections.actors.find(filter, {
      ...options,
      hint: "lanes",
      sort: { l: 1 },
      projection: { _id: 0, l: 1 },
      limit: LANE_ENTRIES_MAX,
    }).toArray();
    names.push(...new Set(found.map(({ l }) => l)));
    if (found.length < LANE_ENTRIES_MAX) return names;
  }
}

function ofShards(shards: readonly ShardId[] | undefined): Document {
  return shards === undefined ? {} : { s: { $in: shards } };
}

interface Scan {
  readonly index: keyof typeof ORDERS;
  readonly limit: number;
}

async function entries(reader: Reader, filter: Document, scan: Scan): Promise<DueEntry[]> {
  if (scan.limit === 0) return []; // To MongoDB, 0 means no limit.
  return (await find(reader, filter, scan).toArray()).map(dueEntryOf);
}

function find({ collections, options }: Reader, filter: Document, { index, limit }: Scan) {
  return collections.actors.find(filter, {
    ...options,
    hint: index,
    sort: ORDERS[index],
    projection: { w: 1, l: 1, r: 1 },
    limit,
    batchSize: limit + 1,
  });
}
