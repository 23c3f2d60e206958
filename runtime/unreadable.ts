/**
 * Unreadable records: the error for a stored record that can't be decoded, and the checks that decoders share.
 *
 * Such a record is damaged, or was written by another version. It must affect only itself: see
 * `system/unreadable_records.ts`.
 * @module
 */
import { Fault } from "./fault.ts";
import type { ActorId } from "./ids.ts";
import type { Snapshot } from "./snapshot.ts";
import type { FoundPage } from "./store/port.ts";

/** The parts of a snapshot that a transition can replace. */
export type Content = Pick<Snapshot, "head" | "body" | "index">;

/** The kind of a record that is so damaged that the store can't tell its kind. */
export const UNKNOWN_KIND = "";

/** Thrown by decoders. Its message quotes nothing of the record, which may hold secrets. */
export class UnreadableRecord extends Fault {
  /** `what`: what it should hold, such as "a calendar". */
  constructor(readonly id: ActorId, what: string, cause?: unknown) {
    const detail = cause instanceof Fault ? ` (${cause.message})` : "";
    super("record.decode", "corrupt", { message: `${id} does not hold ${what}${detail}` });
  }
}

/** A page of a search, with the records that can't be read apart from the others. */
export interface ReadablePage extends FoundPage {
  readonly unreadable?: readonly Snapshot[];
}

/** The result of `decode`; whatever that throws becomes an {@link UnreadableRecord}. */
export function decoded<State>(id: ActorId, what: string, decode: () => State): State {
  try {
    return decode();
  } catch (error) {
    throw new UnreadableRecord(id, what, error);
  }
}

/** The result of `decode`; undefined if it finds the data corrupt. */
export function ifReadable<State>(decode: () => State): State | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof Fault && error.code === "corrupt") return undefined;
    throw error;
  }
}

type JsonType = "string" | "number" | "boolean" | "array" | "object";

/** The types of an object's fields. One with a question mark may also be null or absent. */
export type FieldTypes = Readonly<Record<string, JsonType | `${JsonType}?`>>;

/** Returns `value`; throws unless it is an object with fields of these types. Other fields are ignored. */
export function withFields<Value>(value: Value, types: FieldTypes): Value {
  if (typeOf(value) !== "object") throw new TypeError("it is not an object");
  for (const name in types) {
    const [wanted, found] = [types[name]!, typeOf((value as Record<string, unknown>)[name])];
    const fits = found === undefined ? wanted.endsWith("?") : wanted.startsWith(found);
    if (!fits) throw new TypeError(`${name} is not of type ${wanted}`);
  }
  return value;
}

function typeOf(value: unknown): string | undefined {
  if (value === null || value === undefined) return undefined;
  return Array.isArray(value) ? "array" : typeof value;
}

/** What the runtime must know of a kind of record, whether or not it has a behaviour. */
export interface StoredKind {
  /** Reads all of a record; throws if any part of it can't be read. */
  readonly read: (snapshot: Snapshot) => unknown;
  /** It is written so often that records are not read back before their commit. */
  readonly busy?: true;
  /** The nodes make such records anew when they are missing, so an unreadable one is deleted when it is found. */
  readonly disposable?: true;
  /** What takes the place of an unreadable record that is deleted; absent: nothing. */
  readonly deleted?: (snapshot: Snapshot, nowMs: number) => Content;
  /** The journals that a record may have, because stores don't list them; absent: none. */
  readonly journals?: (snapshot: Snapshot) => readonly string[];
}

/** By `Snapshot.kind`. */
export type StoredKinds = Readonly<Record<string, StoredKind>>;

/** Why a record can't be read; null if it can, or if its kind is not in `kinds`. */
export function faultOf(kinds: StoredKinds, snapshot: Snapshot): UnreadableRecord | null {
  if (snapshot.kind === UNKNOWN_KIND) return new UnreadableRecord(snapshot.id, "a valid record");
  try {
    kinds[snapshot.kind]?.read(snapshot);
    return null;
  } catch (error) {
    if (error instanceof UnreadableRecord) return error;
    return new UnreadableRecord(snapshot.id, `a valid ${snapshot.kind}`, error);
  }
}
