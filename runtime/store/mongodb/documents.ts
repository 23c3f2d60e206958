/**
 * Documents: the collections of the store, what they hold, and their indexes.
 *
 * An actor is one document, with short field names because every document repeats them. Each line of a journal is a
 * document of its own, so that no journal comes near MongoDB's limit of 16 MiB.
 * @module
 */
import type { ActorId, InstanceId, NodeName, ShardId } from "../../ids.ts";
import {
  type DueEntry,
  hasKey,
  type Indexing,
  LARGE_LABEL,
  type Snapshot,
} from "../../snapshot.ts";
import type { Fence } from "../port.ts";
import type { Collection, Db, IndexDescription, ObjectId } from "./deps.ts";

/** The version of this layout. */
export const FORMAT = 1;

/** Every actor has this label, so that the index of labels also serves searches without any. */
export const ANY_LABEL = 0;

/** An actor's {@link Indexing}. */
export interface IndexFields {
  /** Lane. */
  l: string;
  /** Whether the lane has a key. */
  y: boolean;
  /** Rank. */
  r: number;
  /** Tally. */
  t: string;
  /** Labels, after {@link ANY_LABEL}. */
  a: (string | typeof ANY_LABEL)[];
  /** Wake time; absent if there is none. */
  w?: number;
  /** Expiry time; absent if there is none. */
  x?: number;
}

export interface ActorDocument extends IndexFields {
  _id: ActorId;
  /** Serial (serials.ts). */
  n: number;
  /** Kind. */
  k: string;
  /** Shard. */
  s: ShardId;
  /** Version. */
  v: number;
  /** Creation time. */
  c: number;
  /** Head. */
  h: string;
  /** Body. */
  b: string;
  /** Journals; absent if there are none. */
  j?: JournalEnd[];
}

/** A journal's name, and the number of its last line. */
export type JournalEnd = [stream: string, last: number];

export interface LineDocument {
  /** See {@link lineId}. */
  _id: string;
  text: string;
}

/** The total of a tally or label, without the changes that were not added yet. Never zero. */
export interface CountDocument {
  _id: string;
  count: number;
}

/** What one commit changed in the counts. */
export interface ChangesDocument {
  _id?: ObjectId;
  changes: CountDocument[];
}

export interface FenceDocument extends Omit<Fence, "shard"> {
  _id: ShardId;
  /** Grows with every commit under this epoch (mongodb.W1). */
  commits?: number;
}

export interface SessionDocument {
  _id: NodeName;
  boot: InstanceId;
  leaseUntilMs: number;
  contact?: string;
  /** Set when another node has taken one of its shards (mongodb.O1). */
  ended?: true;
}

/** Written once, when the collections and indexes exist. */
export interface SettingsDocument {
  _id: "store";
  format: number;
  shards: number;
}

/** See serials.ts. */
export interface SerialsDocument {
  _id: "serials";
  last: number;
  /** By how much a creation time was ever ahead of its actor's serial, and behind it, ms. */
  aheadMs: number;
  behindMs: number;
}

export interface Collections {
  readonly actors: Collection<ActorDocument>;
  readonly lines: Collection<LineDocument>;
  readonly counts: Collection<CountDocument>;
  readonly changes: Collection<ChangesDocument>;
  readonly fences: Collection<FenceDocument>;
  readonly sessions: Collection<SessionDocument>;
  readonly settings: Collection<SettingsDocument>;
  readonly serials: Collection<SerialsDocument>;
}

/** The names have a prefix, because the database may also hold an application's collections. */
export function collectionsOf(db: Db): Collections {
  return {
    actors: db.collection("orrery_actors"),
    lines: db.collection("orrery_lines"),
    counts: db.collection("orrery_counts"),
    changes: db.collection("orrery_count_changes"),
    fences: db.collection("orrery_fences"),
    sessions: db.collection("orrery_sessions"),
    settings: db.collection("orrery_settings"),
    serials: db.collection("orrery_serials"),
  };
}

const WAKES = { w: { $exists: true } };

/** The indexes of actors. Queries name theirs, so that no plan depends on what the store held earlier. */
export const ACTOR_INDEXES: IndexDescription[] = [
  { name: "labels", key: { k: 1, a: 1, n: 1 } },
  { name: "lanes", key: { y: 1, l: 1, r: -1, w: 1, n: 1, s: 1 }, partialFilterExpression: WAKES },
  { name: "wakes", key: { y: 1, w: 1, n: 1, s: 1 }, partialFilterExpression: WAKES },
  { name: "expiry", key: { x: 1 }, partialFilterExpression: { x: { $exists: true } } },
];

/** The projection for reads with `indexOnly`. */
export const WITHOUT_TEXTS = { h: 0, b: 0 } as const;

/** The same for `withoutLarge`. */
export const WITHOUT_LARGE_TEXTS = {
  ...{ k: 1, s: 1, v: 1, c: 1, l: 1, r: 1, t: 1, a: 1, w: 1, x: 1 },
  h: { $cond: [{ $in: [LARGE_LABEL, "$a"] }, "", "$h"] },
  b: { $cond: [{ $in: [LARGE_LABEL, "$a"] }, "", "$b"] },
} as const;

export function indexFields(index: Indexing): IndexFields {
  const { lane, rank, tally, labels, wakeAtMs, expireAtMs } = index;
  const fields: IndexFields = {
    l: lane,
    y: hasKey(lane),
    r: rank,
    t: tally,
    a: [ANY_LABEL, ...labels],
  };
  if (wakeAtMs !== null) fields.w = wakeAtMs;
  if (expireAtMs !== null) fields.x = expireAtMs;
  return fields;
}

/** Head and body are empty if they were not read. */
export function snapshotOf(actor: ActorDocument): Snapshot {
  return {
    id: actor._id,
    shard: actor.s,
    kind: actor.k,
    version: actor.v,
    createdAtMs: actor.c,
    head: actor.h ?? "",
    body: actor.b ?? "",
    index: {
      wakeAtMs: actor.w ?? null,
      lane: actor.l,
      rank: actor.r,
      expireAtMs: actor.x ?? null,
      labels: actor.a.slice(1) as string[],
      tally: actor.t,
    },
  };
}

export function dueEntryOf({ _id, w, l, r }: ActorDocument): DueEntry {
  return { id: _id, wakeAtMs: w as number, lane: l, rank: r };
}

const LINE_DIGITS = 16;

/** The id of a journal's line `n`. Ids sort by actor, journal and number; an actor's id has no spaces. */
export function lineId(id: ActorId, stream: string, n: number): string {
  return `${id} ${stream} ${String(n).padStart(LINE_DIGITS, "0")}`;
}

export function lineNumberOf({ _id }: LineDocument): number {
  return Number(_id.slice(-LINE_DIGITS));
}

/** The condition for texts that begin with `prefix`, whose last character is ASCII. */
export function beginningWith(prefix: string): { $gte: string; $lt: string } {
  const next = String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  return { $gte: prefix, $lt: prefix.slice(0, -1) + next };
}
