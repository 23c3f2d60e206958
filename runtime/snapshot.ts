/**
 * Snapshot: what the store keeps of one actor, and how it is indexed.
 *
 * Intuition: the small `head` is rewritten at every transition, the large `body` is written once.
 * The {@link Indexing} says when the actor must be woken, in which order, until when it is kept
 * and by which labels it is found. The runtime and the stores never look inside head or body.
 * @module
 */
import type { ActorId, ShardId } from "./ids.ts";

/** The highest rank; the lowest is 0. */
export const RANK_MAX = 9;

/** How an actor is found: rewritten as a whole with every transition. */
export interface Indexing {
  /** When the actor must be activated (whole ms, wall clock); null: only by a message. */
  readonly wakeAtMs: number | null;
  /**
   * The lane in which a due actor waits for capacity: its kind and a queue's name, e.g. `job/default`; queues with keys
   * have a lane for each key, e.g. `job/default/tenant-9`, and keys take turns.
   */
  readonly lane: string;
  /** Order within the lane among due actors: 9 first, 0 last; equal ranks by `wakeAtMs`. */
  readonly rank: number;
  /** When the store may delete the actor (whole ms, wall clock); null: never. */
  readonly expireAtMs: number | null;
  /** What it is searched by, e.g. `state=failed`: at most 40, each at most 300 characters, no repeats. */
  readonly labels: readonly string[];
  /** The group that it is counted in, e.g. `default/pending`. */
  readonly tally: string;
}

/** One actor as committed. */
export interface Snapshot {
  readonly id: ActorId;
  readonly shard: ShardId;
  /** The kind of actor, which selects its behaviour, e.g. `job`. */
  readonly kind: string;
  /** 1 when inserted, one more with every transition. */
  readonly version: number;
  /** When it was inserted (ms, wall clock of the node that accepted it). Never changes. */
  readonly createdAtMs: number;
  /** The small mutable part, JSON text. */
  readonly head: string;
  /** The large immutable part, JSON text. */
  readonly body: string;
  readonly index: Indexing;
}

/** A snapshot about to be inserted: its version will be 1. */
export type Draft = Omit<Snapshot, "version">;

/** An actor in the due index: enough to order it and to wake it. */
export interface DueEntry {
  readonly id: ActorId;
  readonly wakeAtMs: number;
  readonly lane: string;
  readonly rank: number;
  /** Only in the announcement of an insert: the actor was not due yet when it was created. */
  readonly delayed?: true;
}

/** The entry to announce for an actor that was just inserted, and wakes at `wakeAtMs`. */
export function insertedEntry(
  { id, createdAtMs, index: { lane, rank } }: Pick<Snapshot, "id" | "createdAtMs" | "index">,
  wakeAtMs: number,
): DueEntry {
  return wakeAtMs > createdAtMs
    ? { id, wakeAtMs, lane, rank, delayed: true }
    : { id, wakeAtMs, lane, rank };
}

/** The kind of the actors in `lane`. */
export function kindOfLane(lane: string): string {
  return lane.slice(0, lane.indexOf("/"));
}

/** The queue that `lane` belongs to: the part before its second slash; a lane without a key is its own. */
export function laneWithoutKey(lane: string): string {
  const slash = lane.indexOf("/", lane.indexOf("/") + 1);
  return slash < 0 ? lane : lane.slice(0, slash);
}

/** Tells whether `lane` is for one of many keys of a queue. */
export function hasKey(lane: string): boolean {
  return lane.indexOf("/", lane.indexOf("/") + 1) >= 0;
}

/** Separates a sub-lane's name from its queue's. The names of queues are escaped, so that none contains it. */
const SUB_LANE = "%40";

/**
 * A sub-lane of `lane`, e.g. `job/default%40resize/tenant-9`. Its actors share the lane's turn and order, but while
 * they are refused, the others go on. `name` has no slash.
 */
export function subLane(lane: string, name: string): string {
  const queue = laneWithoutKey(lane);
  return `${queue}${SUB_LANE}${name}${lane.slice(queue.length)}`;
}

/** Of the latest sub-lane: the same one is asked about several times for every actor that is woken. */
let latest: { lane: string; name: string | undefined; base: string } = {
  lane: "",
  name: undefined,
  base: "",
};

/** Undefined: it is no sub-lane. */
function partsOf(lane: string): typeof latest | undefined {
  if (lane === latest.lane) return latest;
  const queue = laneWithoutKey(lane);
  const at = queue.indexOf(SUB_LANE);
  if (at < 0) return undefined;
  const base = queue.slice(0, at) + lane.slice(queue.length);
  return latest = { lane, name: queue.slice(at + SUB_LANE.length), base };
}

/** The name of a sub-lane; undefined for any other lane. */
export function subLaneName(lane: string): string | undefined {
  return partsOf(lane)?.name;
}

/** In a sub-lane's name, it tells that each of its actors may take megabytes, before any is read. */
export const LARGE_MARK = "%2Blarge";

/** The label of actors that may take megabytes, for stores that can't tell without reading them. */
export const LARGE_LABEL = "size=large";

export function isLarge({ index }: Pick<Snapshot, "index">): boolean {
  return index.labels.includes(LARGE_LABEL);
}

export function isLargeLane(lane: string): boolean {
  return subLaneName(lane)?.includes(LARGE_MARK) === true;
}

/** The lane that a sub-lane belongs to; any other lane is its own. */
export function baseLane(lane: string): string {
  return partsOf(lane)?.base ?? lane;
}

/** One commit of an actor. Its id may have belonged to an earlier actor, with versions of its own. */
export type Revision = Pick<Snapshot, "createdAtMs" | "version">;

/** Tells whether `one` was committed after `known`, or nothing is known. */
export function isNewer(one: Revision, known: Revision | undefined): boolean {
  return known === undefined ||
    (one.createdAtMs - known.createdAtMs || one.version - known.version) > 0;
}

/** The indexing of an actor of `kind` that never wakes; by default without labels, and kept for ever. */
export function passiveIndexing(
  kind: string,
  { expireAtMs = null, labels = [] }: Partial<Pick<Indexing, "expireAtMs" | "labels">> = {},
): Indexing {
  return { wakeAtMs: null, lane: kind, rank: 0, expireAtMs, labels, tally: kind };
}
