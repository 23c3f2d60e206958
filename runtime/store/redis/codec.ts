/**
 * Codec: the format between the driver and its scripts: MessagePack arrays, whose positions the scripts in lua/ know.
 * @module
 */
import { Packr, Unpackr } from "../../deps.ts";
import { invariant, unreachable } from "../../fault.ts";
import type { ActorId, InstanceId, NodeName, ShardId } from "../../ids.ts";
import { JOURNAL_LINES_MAX } from "../../limits.ts";
import { pushed } from "../../memory/short_lists.ts";
import type { Draft, Indexing, Snapshot } from "../../snapshot.ts";
import { claimOf, haveSameShape, insertedBy, needsRoom } from "../batch.ts";
import type {
  AcquireOutcome,
  Fence,
  Renewal,
  Transition,
  TransitionWrites,
  Write,
  WriteOutcome,
} from "../port.ts";

const PACKR = new Packr({ useRecords: false, variableMapSize: true });
const UNPACKR = new Unpackr({ useRecords: false, int64AsType: "number" });

const TEXT = new TextDecoder();

/** Stands for "never" in place of a time: Lua's tables end at the first nil. */
const NEVER = -1;

/** Packs `value` for the scripts. */
export function pack(value: unknown): Uint8Array {
  return PACKR.pack(value);
}

/** Unpacks what a script packed. */
function unpack(bytes: Uint8Array): unknown {
  return UNPACKR.unpack(bytes);
}

/** The part of an indexing that many actors share: stored once by the scripts, with its number of uses in a batch. */
type ShapeParts = [lane: string, rank: number, tally: string, labels: readonly string[]];

/** A stored shape, which is for actors of one kind. */
export type KeptShape = [...ShapeParts, kind: string];

/** A write, and the lowest serial that an insert may get: higher than any that its group has given. */
export interface NumberedWrite {
  readonly write: Write;
  readonly serial: number;
}

/** A batch as `apply.lua` takes it. */
export function packWrites(batch: readonly NumberedWrite[]): Uint8Array {
  const shapes = new Shapes();
  const writes = new WriteList(shapes);
  for (const { write, serial } of batch) writes.add(write, serial);
  const mayBeRefused = batch.some(({ write }) => needsRoom(write));
  const fenced = writes.fenced.map(String);
  return pack([shapes.list, writes.ids, writes.fields, mayBeRefused, fenced]);
}

/** So many shapes of a batch are found by comparing them, which is cheaper than making a key. */
const COMPARED_SHAPES_MAX = 8;

/** The distinct shapes of one batch. */
class Shapes {
  list: [...ShapeParts, uses: number][] = [];
  /** An indexing for each of the first shapes, and the places of the others. */
  #first: Indexing[] = [];
  #others: Map<string, number> | undefined;
  #last: Indexing | undefined;
  #lastPlace = 0;

  /** The index of an indexing's shape, from 1 as in Lua. */
  placeOf(index: Indexing): number {
    if (this.#last === undefined || !haveSameShape(index, this.#last)) {
      this.#lastPlace = this.#findOrAdd(this.#last = index);
    }
    (this.list[this.#lastPlace - 1] as [...ShapeParts, number])[4]++;
    return this.#lastPlace;
  }

  #findOrAdd(index: Indexing): number {
    for (let at = 0; at < this.#first.length; at++) {
      if (haveSameShape(index, this.#first[at]!)) return at + 1;
    }
    const { lane, rank, tally, labels } = index;
    if (this.#first.length < COMPARED_SHAPES_MAX) this.#first = pushed(this.#first, index);
    else {
      const key = JSON.stringify([lane, rank, tally, labels]);
      const place = (this.#others ??= new Map<string, number>()).get(key);
      if (place !== undefined) return place;
      this.#others.set(key, this.list.length + 1);
    }
    this.list = pushed(this.list, [lane, rank, tally, labels, 0]);
    return this.list.length;
  }
}

/** Writes as an id and ten fields each: the number of a function of `apply.lua`, and its arguments. */
class WriteList {
  ids: ActorId[] = [];
  readonly fields: unknown[] = [];
  /** The shards whose epochs are checked. */
  fenced: ShardId[] = [];

  constructor(private readonly shapes: Shapes) {}

  add(write: Write, serial: number): void {
    const claim = claimOf(write);
    if (claim !== undefined && !this.fenced.includes(claim.shard)) {
      this.fenced = pushed(this.fenced, claim.shard);
    }
    switch (write.kind) {
      case "insert":
        return this.#insert(insertedBy(write), serial, claim?.epoch);
      case "transition": {
        const carried = write.carries !== undefined && this.#carried(write.carries, serial);
        this.#begin(2, write);
        return void this.fields.push(
          write.epoch,
          write.expectedVersion,
          carried,
          write.skippedVersions ?? 0,
        );
      }
      case "append": {
        const { id, shard, epoch, stream, lines } = write;
        this.ids = pushed(this.ids, id);
        return void this.fields.push(
          3,
          shard,
          epoch,
          stream,
          lines,
          JOURNAL_LINES_MAX,
          0,
          0,
          0,
          0,
        );
      }
      default:
        return unreachable(write);
    }
  }

  #insert(
    { draft, version }: { draft: Draft; version?: number },
    serial: number,
    epoch?: number,
  ): void {
    this.#begin(1, draft);
    const numbers = version === undefined ? serial : [serial, version, epoch ?? false];
    this.fields.push(draft.kind, draft.createdAtMs, draft.body, numbers);
  }

  #begin(kind: number, { id, shard, head, index }: Draft | Transition): void {
    const { wakeAtMs, expireAtMs } = index;
    const shape = this.shapes.placeOf(index);
    this.ids = pushed(this.ids, id);
    this.fields.push(kind, shard, head, wakeAtMs ?? NEVER, expireAtMs ?? NEVER, shape);
  }

  #carried(carries: TransitionWrites, serial: number): unknown[] {
    const { body, inserts = [], lines, droppedJournals = [] } = carries;
    const list = new WriteList(this.shapes);
    for (const draft of inserts) list.#insert({ draft }, serial);
    const journal = [lines?.stream ?? false, lines?.texts ?? [], JOURNAL_LINES_MAX];
    return [body ?? false, list.ids, list.fields, ...journal, droppedJournals];
  }
}

const APPLIED: WriteOutcome = { kind: "applied" };

/** What `apply.lua` answered to so many `writes`; `newest` is the group's highest serial. */
export function outcomesOf(
  numbers: readonly number[],
  writes: number,
): { readonly outcomes: readonly WriteOutcome[]; readonly newest: number } {
  const outcomes = new Array<WriteOutcome>(writes).fill(APPLIED);
  for (let at = 1; at < numbers.length; at += 3) {
    const [place, kind, detail] = numbers.slice(at, at + 3) as [number, number, number];
    outcomes[place] = refusalOf(kind, detail);
  }
  return { outcomes, newest: numbers[0] ?? 0 };
}

function refusalOf(kind: number, detail: number): WriteOutcome {
  switch (kind) {
    case 2:
      return { kind: "exists" };
    case 3:
      return { kind: "fenced", epoch: detail };
    case 4:
      return { kind: "conflict", version: detail };
    default:
      invariant(kind === 5, `no outcome ${kind}`);
      return { kind: "missing" };
  }
}

/** The parts of a record behind its header. */
type RecordParts = [
  version: number,
  wakeAfterMs: number | false,
  expire: number,
  shape: number | KeptShape,
  head: string,
  body: string | false,
];

/** A record's header: five bytes of the serial number, six of the creation time, two of the shard. */
const CREATED_AT = 5;
const SHARD_AT = 11;
const HEADER_BYTES = 13;

/** The serial number in a record. */
export function serialOf(packed: Uint8Array): number {
  return numberIn(packed, 0, CREATED_AT);
}

/** A big-endian number. */
function numberIn(bytes: Uint8Array, start: number, end: number): number {
  let number = 0;
  for (let at = start; at < end; at++) number = number * 256 + (bytes[at] as number);
  return number;
}

/** Parts of a record that are stored separately. */
export interface SeparateParts {
  readonly body: Uint8Array | null | undefined;
  readonly shape: (number: number) => KeptShape | undefined;
}

/** A shape that is stored under a number. */
export function shapeOf(packed: Uint8Array): KeptShape {
  return unpack(packed) as KeptShape;
}

/** The parts of a record. If its head or body is damaged, all its text comes as a head that no decoder accepts. */
function partsOf(bytes: Uint8Array): RecordParts {
  try {
    const parts = unpack(bytes) as RecordParts;
    const { 4: head, 5: body } = parts;
    if (typeof head === "string" && (body === false || typeof body === "string")) return parts;
  } catch {
    // The scripts have checked the four values before the head.
  }
  const index: unknown[] = [];
  UNPACKR.unpackMultiple(bytes.subarray(1), (value: unknown) => index.push(value) < 4);
  return [...index, `damaged: ${TEXT.decode(bytes)}`, false] as RecordParts;
}

/** The snapshot of `id` from its record and its separate parts. */
export function snapshotOf(id: ActorId, packed: Uint8Array, apart: SeparateParts): Snapshot {
  const createdAtMs = numberIn(packed, CREATED_AT, SHARD_AT);
  const shard = numberIn(packed, SHARD_AT, HEADER_BYTES) as ShardId;
  const [version, wakeAfterMs, expire, shape, head, inline] = partsOf(
    packed.subarray(HEADER_BYTES),
  );
  const kept = typeof shape === "number" ? apart.shape(shape) : shape;
  invariant(kept !== undefined, "the scripts answer a stand-in for a record without its shape");
  const [lane, rank, tally, labels, kind] = kept;
  const index = {
    lane,
    rank,
    tally,
    // An empty table is an empty map to Lua.
    labels: Array.isArray(labels) ? labels : [],
    wakeAtMs: wakeAfterMs === false ? null : createdAtMs + wakeAfterMs,
    expireAtMs: expire === NEVER ? null : expire,
  };
  const body = inline === false ? TEXT.decode(apart.body ?? new Uint8Array(0)) : inline;
  return { id, shard, kind, version, createdAtMs, index, head, body };
}

type FenceParts = [
  epoch: number,
  node: NodeName | false,
  boot: InstanceId | false,
  reservedFor: NodeName | false,
  reservedUntil: number,
];

/** The answer of `sessions.lua` to a renewal. */
export function renewalOf(kind: number): Renewal["kind"] {
  invariant(kind >= 0 && kind <= 2, `no renewal ${kind}`);
  return (["lapsed", "live", "replaced"] as const)[kind] as Renewal["kind"];
}

/** A fence as `sessions.lua` stores it. */
export function fenceOf(shard: ShardId, packed: Uint8Array): Fence {
  return fenceFrom(shard, unpack(packed) as FenceParts);
}

/** One outcome of an acquisition. */
export function acquiredOf(shard: ShardId, packed: Uint8Array): AcquireOutcome {
  const [taken, ...parts] = unpack(packed) as [taken: number, ...FenceParts];
  if (taken === 1) return { kind: "acquired", shard, epoch: parts[0] };
  return { kind: "held", shard, fence: fenceFrom(shard, parts) };
}

function fenceFrom(shard: ShardId, parts: FenceParts): Fence {
  const [epoch, node, boot, reservedFor, untilMs] = parts;
  const owner = node === false || boot === false ? null : { node, boot };
  if (!reservedFor) return { shard, epoch, owner };
  return { shard, epoch, owner, reservation: { for: reservedFor, untilMs } };
}
