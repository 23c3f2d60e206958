/**
 * Protocol: the arguments, results and errors of the calls that Comlink carries between the driver and its thread.
 *
 * A request is answered exactly once; requests are served in the order in which they were sent.
 * Batches and snapshots travel as one flat array of texts and numbers: structured clone copies that
 * two to three times faster than nested objects or JSON text (256 inserts: 0.35 ms there and back
 * against 0.9 and 0.9; half of that time is spent on the main thread).
 * @module
 */
import { Fault, type FaultCode, invariant, InvariantError, unreachable } from "../../fault.ts";
import type { ActorId, ShardId } from "../../ids.ts";
import type { Draft, Indexing, Snapshot } from "../../snapshot.ts";
import { haveSameShape } from "../batch.ts";
import type { TransitionWrites, Write, WriteOutcome } from "../port.ts";
import type { Engine } from "./engine/engine.ts";

/** Calls of an open engine. */
export type EngineOp = Exclude<keyof Engine, "broken" | "ownership" | "close">;
/** Every call: `open` comes first and takes `DatabaseOptions`, `close` comes last. */
export type Op = EngineOp | "open" | "close";

/** The function that the thread exposes. It throws what {@link packError} returns. */
export type ThreadCall = (op: Op, argument: unknown) => unknown;

/** A fault as a message between threads. */
export interface FaultRecord {
  readonly op: string;
  readonly code: FaultCode;
  readonly message: string;
}

/** Texts and numbers in one array. */
export type Flat = (string | number | null)[];

/** An error as plain data, because Comlink drops the class and the fields of errors: a fault, or a bug's message. */
export function packError(error: unknown): FaultRecord | string {
  if (error instanceof Fault) {
    return { op: error.op, code: error.code, message: error.message.slice(error.op.length + 2) };
  }
  return error instanceof Error ? error.message : String(error);
}

/** Reverses {@link packError}. Comlink's own errors, such as for a value that can't be cloned, stay as they are. */
export function unpackError(thrown: FaultRecord | string | Error): Error {
  if (thrown instanceof Error) return thrown;
  if (typeof thrown === "string") return new InvariantError(thrown);
  return new Fault(thrown.op, thrown.code, { message: thrown.message });
}

/** A batch, flat. */
export function packWrites(batch: readonly Write[]): Flat {
  const writer = new Writer();
  const { flat } = writer;
  for (const write of batch) {
    switch (write.kind) {
      case "insert":
        if (write.transition !== undefined) {
          flat.push("m", write.transition.epoch, write.transition.head);
          writer.indexing(write.transition.index);
        } else if (write.version === undefined) flat.push("i");
        else flat.push("v", write.version);
        packDraft(writer, write.draft);
        break;
      case "transition":
        flat.push(write.carries === undefined ? "t" : "c", write.id, write.shard, write.epoch);
        flat.push(write.expectedVersion, write.skippedVersions ?? 0, write.head);
        writer.indexing(write.index);
        if (write.carries !== undefined) packAtomicWrites(writer, write.carries);
        break;
      case "append":
        flat.push("a", write.id, write.shard, write.epoch, write.stream, write.lines.length);
        flat.push(...write.lines);
        break;
      default:
        unreachable(write);
    }
  }
  return flat;
}

/** The batch that {@link packWrites} packed. */
export function unpackWrites(flat: Flat): Write[] {
  const reader = new Reader(flat);
  const batch: Write[] = [];
  while (reader.more) batch.push(unpackWrite(reader));
  return batch;
}

function unpackWrite(reader: Reader): Write {
  const kind = reader.text();
  if (kind === "i") return { kind: "insert", draft: unpackDraft(reader) };
  if (kind === "m") {
    const transition = { epoch: reader.number(), head: reader.text(), index: reader.indexing() };
    return { kind: "insert", transition, draft: unpackDraft(reader) };
  }
  if (kind === "v") return { kind: "insert", version: reader.number(), draft: unpackDraft(reader) };
  const id = reader.text() as ActorId;
  const shard = reader.number() as ShardId;
  const epoch = reader.number();
  if (kind === "t" || kind === "c") {
    const [expectedVersion, skippedVersions, head] = [
      reader.number(),
      reader.number(),
      reader.text(),
    ];
    const index = reader.indexing();
    const next = { kind: "transition", id, shard, epoch, expectedVersion, head, index } as const;
    const write = skippedVersions === 0 ? next : { ...next, skippedVersions };
    return kind === "t" ? write : { ...write, carries: unpackAtomicWrites(reader) };
  }
  invariant(kind === "a", `no write of kind ${kind}`);
  return { kind: "append", id, shard, epoch, stream: reader.text(), lines: reader.texts() };
}

function packDraft(
  writer: Writer,
  { id, shard, kind, createdAtMs, head, body, index }: Draft,
): void {
  writer.flat.push(id, shard, kind, createdAtMs, head, body);
  writer.indexing(index);
}

function unpackDraft(reader: Reader): Draft {
  const [id, shard] = [reader.text() as ActorId, reader.number() as ShardId];
  const [kind, createdAtMs] = [reader.text(), reader.number()];
  const [head, body] = [reader.text(), reader.text()];
  return { id, shard, kind, createdAtMs, head, body, index: reader.indexing() };
}

function packAtomicWrites(writer: Writer, carries: TransitionWrites): void {
  const { body, inserts = [], lines, droppedJournals = [] } = carries;
  const { flat } = writer;
  flat.push(droppedJournals.length, ...droppedJournals);
  flat.push(body ?? null, inserts.length);
  for (const draft of inserts) packDraft(writer, draft);
  flat.push(lines?.stream ?? null);
  if (lines !== undefined) flat.push(lines.texts.length, ...lines.texts);
}

function unpackAtomicWrites(reader: Reader): TransitionWrites {
  const droppedJournals = reader.texts();
  const body = reader.maybe() as string | null;
  const inserts = Array.from({ length: reader.number() }, () => unpackDraft(reader));
  const stream = reader.maybe() as string | null;
  return {
    ...(body !== null && { body }),
    inserts,
    ...(stream !== null && { lines: { stream, texts: reader.texts() } }),
    ...(droppedJournals.length > 0 && { droppedJournals }),
  };
}

/** Outcomes as pairs of numbers: the kind, and the epoch or version that goes with it. */
export function packOutcomes(outcomes: readonly WriteOutcome[]): number[] {
  const flat: number[] = [];
  for (const outcome of outcomes) {
    const detail = outcome.kind === "fenced"
      ? outcome.epoch
      : outcome.kind === "conflict"
      ? outcome.version
      : 0;
    flat.push(OUTCOMES.indexOf(outcome.kind), detail);
  }
  return flat;
}

/** The outcomes that {@link packOutcomes} packed. */
export function unpackOutcomes(flat: readonly number[]): WriteOutcome[] {
  const outcomes: WriteOutcome[] = [];
  for (let at = 0; at < flat.length; at += 2) {
    const kind = OUTCOMES[flat[at] as number] as WriteOutcome["kind"];
    const detail = flat[at + 1] as number;
    if (kind === "fenced") outcomes.push({ kind, epoch: detail });
    else if (kind === "conflict") outcomes.push({ kind, version: detail });
    else outcomes.push({ kind });
  }
  return outcomes;
}

const OUTCOMES: readonly WriteOutcome["kind"][] = [
  "applied",
  "exists",
  "fenced",
  "conflict",
  "missing",
];

/** Snapshots, flat; null where there is none. */
export function packSnapshots(snapshots: readonly (Snapshot | undefined)[]): Flat {
  const writer = new Writer();
  const { flat } = writer;
  for (const snapshot of snapshots) {
    if (snapshot === undefined) {
      flat.push(null);
      continue;
    }
    const { id, shard, kind, version, createdAtMs, head, body, index } = snapshot;
    flat.push(id, shard, kind, version, createdAtMs, head, body);
    writer.indexing(index);
  }
  return flat;
}

/** The snapshots that {@link packSnapshots} packed. */
export function unpackSnapshots(flat: Flat): (Snapshot | undefined)[] {
  const reader = new Reader(flat);
  const snapshots: (Snapshot | undefined)[] = [];
  while (reader.more) {
    const id = reader.maybe() as ActorId | null;
    if (id === null) snapshots.push(undefined);
    else snapshots.push(unpackSnapshot(id, reader));
  }
  return snapshots;
}

function unpackSnapshot(id: ActorId, reader: Reader): Snapshot {
  const [shard, kind] = [reader.number() as ShardId, reader.text()];
  const [version, createdAtMs] = [reader.number(), reader.number()];
  const [head, body] = [reader.text(), reader.text()];
  return { id, shard, kind, version, createdAtMs, head, body, index: reader.indexing() };
}

/** Fills a flat array. */
class Writer {
  readonly flat: Flat = [];
  #last: Indexing | undefined;

  /** Its times, and then the rest, or null where that is as in the one before. */
  indexing(index: Indexing): void {
    const { wakeAtMs, expireAtMs, lane, rank, tally, labels } = index;
    if (this.#last && haveSameShape(index, this.#last)) this.flat.push(wakeAtMs, expireAtMs, null);
    else this.flat.push(wakeAtMs, expireAtMs, lane, rank, tally, labels.length, ...labels);
    this.#last = index;
  }
}

/** Reads a flat array from its start to its end. */
class Reader {
  #at = 0;
  #shape: Omit<Indexing, "wakeAtMs" | "expireAtMs"> | undefined;

  constructor(private readonly flat: Flat) {}

  get more(): boolean {
    return this.#at < this.flat.length;
  }

  maybe(): string | number | null {
    return this.flat[this.#at++] as string | number | null;
  }

  text(): string {
    return this.maybe() as string;
  }

  number(): number {
    return this.maybe() as number;
  }

  indexing(): Indexing {
    const wakeAtMs = this.maybe() as number | null;
    const expireAtMs = this.maybe() as number | null;
    const given = this.maybe() as string | null;
    if (given !== null) {
      this.#shape = { lane: given, rank: this.number(), tally: this.text(), labels: this.texts() };
    }
    const { lane, rank, tally, labels } = this.#shape!;
    return { wakeAtMs, lane, rank, expireAtMs, labels, tally };
  }

  /** Reads a count, and then that many texts. */
  texts(): string[] {
    const count = this.number();
    const texts = this.flat.slice(this.#at, this.#at + count) as string[];
    this.#at += count;
    return texts;
  }
}
