/**
 * Batch: the checks of all drivers on their calls, and the size of a write.
 *
 * A call that breaks these rules is a bug of the runtime: it throws before anything is written.
 * @module
 */
import { invariant, InvariantError } from "../fault.ts";
import { type ShardId, shardOf } from "../ids.ts";
import { utf8Bytes } from "../json/text.ts";
import {
  BATCH_WRITES_MAX,
  CARRIED_INSERTS_MAX,
  FIND_ANY_MAX,
  FIND_LIMIT_MAX,
  LABELS_MAX,
  LOAD_IDS_MAX,
} from "../limits.ts";
import { type Draft, type Indexing, isLarge, type Snapshot } from "../snapshot.ts";
import type {
  FindQuery,
  Insert,
  JournalLine,
  LabelsQuery,
  LoadOptions,
  Transition,
  TransitionWrites,
  Write,
} from "./port.ts";

/** Longest label, characters. */
const LABEL_CHARS_MAX = 300;

/** Throws `InvariantError` unless `batch` keeps to its bounds and every write names its id's own shard. */
export function checkBatch(batch: readonly Write[], shards: number): void {
  invariant(batch.length <= BATCH_WRITES_MAX, `a batch of ${batch.length} writes`);
  // Neighbours mostly share their list of labels.
  let checked: readonly string[] | undefined;
  for (const write of batch) {
    const { id, shard } = write.kind === "insert" ? write.draft : write;
    if (shardOf(id, shards) !== shard) {
      throw new InvariantError(`${id} does not live in shard ${shard} of ${shards}`);
    }
    if (write.kind === "append") continue;
    const { index } = write.kind === "insert" ? write.transition ?? write.draft : write;
    checkTimes(index);
    if (index.labels !== checked) checkLabels(checked = index.labels);
    if (write.kind === "transition" && write.carries !== undefined) {
      checkAtomicWrites(write, shards);
    }
  }
}

function checkAtomicWrites({ shard, carries }: Transition, shards: number): void {
  const inserts = carries?.inserts ?? [];
  invariant(inserts.length <= CARRIED_INSERTS_MAX, `a transition with ${inserts.length} inserts`);
  for (const draft of inserts) {
    const own = shardOf(draft.id, shards);
    invariant(own === shard && draft.shard === shard, `${draft.id} is not of shard ${shard}`);
    checkTimes(draft.index);
    checkLabels(draft.index.labels);
  }
}

/** Throws `InvariantError` when one load has too many ids. */
export function checkLoad(ids: readonly unknown[]): void {
  invariant(ids.length <= LOAD_IDS_MAX, `a load of ${ids.length} ids`);
}

/** Throws `InvariantError` unless a search keeps to its bounds. */
export function checkFind({ limit, anyOf = [], text, indexOnly }: FindQuery): void {
  invariant(!indexOnly || text === undefined, "a search for a text needs heads and bodies");
  checkLimit(limit, FIND_LIMIT_MAX);
  invariant(anyOf.length <= FIND_ANY_MAX, `a search for any of ${anyOf.length} labels`);
}

/** Throws `InvariantError` unless `limit` is a whole number from 1 to `max`. */
export function checkLimit(limit: number, max: number): void {
  invariant(Number.isInteger(limit) && limit >= 1 && limit <= max, `limit ${limit}, max ${max}`);
}

/** Tells whether two indexings differ in their times at most, as those of most neighbours in a batch do. */
export function haveSameShape(one: Indexing, other: Indexing): boolean {
  if (one.tally !== other.tally || one.lane !== other.lane || one.rank !== other.rank) return false;
  if (one.labels === other.labels) return true;
  if (one.labels.length !== other.labels.length) return false;
  for (let at = 0; at < one.labels.length; at++) {
    if (one.labels[at] !== other.labels[at]) return false;
  }
  return true;
}

/** The shard and the epoch that `write` must own (store.S1); undefined: none. */
export function claimOf(
  write: Write,
): { readonly shard: ShardId; readonly epoch: number } | undefined {
  if (write.kind !== "insert") return write;
  return write.transition && { shard: write.draft.shard, epoch: write.transition.epoch };
}

/** What an insert stores. */
export function insertedBy(insert: Insert): Pick<Insert, "draft" | "version"> {
  if (insert.transition === undefined) return insert;
  const { head, index } = insert.transition;
  return { draft: { ...insert.draft, head, index }, version: 2 };
}

/** Tells whether a store whose memory is full refuses `write` (store.S9). */
export function needsRoom(write: Write): boolean {
  return write.kind !== "append" && (write.needsRoom ?? write.kind === "insert");
}

/** Actors that `write` may insert. */
export function insertsOf(write: Write): number {
  if (write.kind === "insert") return 1;
  return write.kind === "transition" ? write.carries?.inserts?.length ?? 0 : 0;
}

/** What `write` counts for against `BATCH_WRITES_MAX`, with everything that a transition carries. */
export function writesOf(write: Write): number {
  return write.kind === "insert" ? 1 : 1 + insertsOf(write);
}

/** What `write` counts for against `BATCH_BYTES_MAX`: its texts, without those that are always small. */
export function bytesOf(write: Write): number {
  switch (write.kind) {
    case "insert":
      return utf8Bytes((write.transition ?? write.draft).head) + utf8Bytes(write.draft.body);
    case "transition":
      return Math.max(utf8Bytes(write.head), write.replacedBytes ?? 0) +
        (write.carries === undefined ? 0 : bytesOfAtomicWrites(write.carries));
    case "append":
      return bytesOfLines(write.lines);
  }
}

/** The bytes of an actor's head and body. */
export function bytesOfDraft({ head, body }: Draft): number {
  return utf8Bytes(head) + utf8Bytes(body);
}

function bytesOfAtomicWrites({ body = "", inserts = [], lines }: TransitionWrites): number {
  return inserts.reduce((sum, draft) => sum + bytesOfDraft(draft), utf8Bytes(body)) +
    bytesOfLines(lines?.texts ?? []);
}

function bytesOfLines(lines: readonly string[]): number {
  return lines.reduce((sum, line) => sum + utf8Bytes(line), 0);
}

/** Called for every write: says what is wrong only when something is. */
function checkLabels(labels: readonly string[]): void {
  if (labels.length > LABELS_MAX) throw new InvariantError(`${labels.length} labels on one actor`);
  for (let at = 0; at < labels.length; at++) {
    const label = labels[at] as string;
    if (label.length > LABEL_CHARS_MAX) {
      throw new InvariantError(`a label of ${label.length} characters`);
    }
    if (labels.indexOf(label) !== at) {
      throw new InvariantError(`the label ${label} is given twice`);
    }
  }
}

function checkTimes({ wakeAtMs, expireAtMs }: Indexing): void {
  checkTime(wakeAtMs);
  checkTime(expireAtMs);
}

function checkTime(timeMs: number | null): void {
  if (timeMs === null || (Number.isSafeInteger(timeMs) && timeMs >= 0)) return;
  throw new InvariantError(`a time ${timeMs}`);
}

/** Those of `counts` that are within the limit of `query`, in its order. */
export function limitedCounts(
  counts: ReadonlyMap<string, number>,
  { limit, descending = false }: LabelsQuery,
): ReadonlyMap<string, number> {
  return new Map([...counts].sort(([a], [b]) => (a < b) === descending ? 1 : -1).slice(0, limit));
}

/** `snapshot` as a read with these options returns it. */
export function asRead(snapshot: Snapshot, { indexOnly, withoutLarge }: LoadOptions): Snapshot {
  return indexOnly || withoutLarge && isLarge(snapshot)
    ? { ...snapshot, head: "", body: "" }
    : snapshot;
}

/** The first of `lines`, up to the one that brings them to `bytesMax`. Takes no more of them than that. */
export function linesWithin(lines: Iterable<JournalLine>, bytesMax = Infinity): JournalLine[] {
  const taken: JournalLine[] = [];
  let bytes = 0;
  for (const line of lines) {
    taken.push(line);
    bytes += utf8Bytes(line.text);
    if (bytes >= bytesMax) break;
  }
  return taken;
}
