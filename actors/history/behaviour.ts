/**
 * History: the actors that hold what happened to jobs. They never wake and have no effects.
 *
 * Intuition: each node inserts what it has counted as a *delta*, which needs no owner. All these actors share one
 * shard, whose owner adds deltas to *records*, one for each step of each range, and then deletes them. So the size of
 * the history does not depend on the number of nodes.
 *
 * Invariant: history.H2. A delta counts once. An instance numbers its deltas and inserts them in order, and a record
 * keeps the last number that it has of each instance.
 * @module
 */
import type { Behaviour, Step } from "../../runtime/actor/behaviour.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import {
  type Draft,
  type Indexing,
  passiveIndexing,
  type Snapshot,
} from "../../runtime/snapshot.ts";
import type { FindQuery } from "../../runtime/store/port.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import { type RangeName, stepExpiryMs, stepStartMs } from "./ranges.ts";
import { readSeries, SeriesTable } from "./series_table.ts";

/** `Snapshot.kind` of records and deltas. */
export const HISTORY_KIND = "history";
const LABEL_DELTA = "kept=history-delta";
/** Finds the deltas that wait, in their order, so many that adding them holds up the node for some ms only. */
export const DELTAS: FindQuery = {
  kind: HISTORY_KIND,
  labels: [LABEL_DELTA],
  order: "oldest",
  limit: 12,
};

/** What one instance has counted in one minute, or in a part of it. */
export interface Delta {
  readonly boot: string;
  readonly sequence: number;
  readonly minuteMs: number;
  /** The text of a `SeriesTable`. */
  readonly table: string;
}

/** What all nodes have counted in one step. */
export interface HistoryRecord {
  /** By instance, the last delta that is part of it (history.H2). */
  readonly sequences: Readonly<Record<string, number>>;
  readonly table: string;
  readonly expireAtMs: number | null;
}

/** `add` is for records, `delete` for deltas. */
export type HistoryMessage =
  | { readonly kind: "add"; readonly deltas: readonly Delta[] }
  | { readonly kind: "delete" };

/** No job's id ends so, as for API keys. */
function idOf(name: string): ActorId {
  return actorId(`history/${name}@calendar`);
}

/** The id of the record of the step that contains `atMs`. */
export function recordId(range: RangeName, atMs: number): ActorId {
  return idOf(`${range}-${stepStartMs(range, atMs)}`);
}

/** The id of a delta. */
export function deltaId({ boot, sequence }: Pick<Delta, "boot" | "sequence">): ActorId {
  return idOf(`delta-${boot}-${sequence}`);
}

/** The empty record of the step that contains `atMs`. */
export function draftOfRecord(range: RangeName, atMs: number): Omit<Draft, "shard"> {
  return {
    id: recordId(range, atMs),
    kind: HISTORY_KIND,
    createdAtMs: atMs,
    head: "{}",
    body: new SeriesTable().encode(),
    index: indexingOf(stepExpiryMs(range, atMs)),
  };
}

/** A delta as it is inserted. It waits for as long as any range can use it. */
export function draftOfDelta({ table, ...head }: Delta, createdAtMs: number): Omit<Draft, "shard"> {
  return {
    id: deltaId(head),
    kind: HISTORY_KIND,
    createdAtMs,
    head: JSON.stringify(head),
    body: table,
    index: { ...indexingOf(stepExpiryMs("week", head.minuteMs)), labels: [LABEL_DELTA] },
  };
}

/** Reads what {@link DELTAS} found. */
export function decodeDelta({ id, head, body }: Snapshot): Delta {
  return decoded(id, "a part of the history", () => {
    const fields = { boot: "string", sequence: "number", minuteMs: "number" } as const;
    return { ...withFields(JSON.parse(head), fields), table: checkedTable(body) };
  });
}

/** Reads a record. */
export function decodeRecord({ id, head, body, index }: Snapshot): HistoryRecord {
  return decoded(id, "a part of the history", () => {
    const { sequences = {} } = withFields(JSON.parse(head), { sequences: "object?" });
    return { sequences, table: checkedTable(body), expireAtMs: index.expireAtMs };
  });
}

/** Reads a delta or a record. */
export function decodeHistory(snapshot: Snapshot): Delta | HistoryRecord {
  const isDelta = snapshot.index.labels.includes(LABEL_DELTA);
  return isDelta ? decodeDelta(snapshot) : decodeRecord(snapshot);
}

function checkedTable(table: string): string {
  readSeries(table, () => {});
  return table;
}

/** Tells whether `delta` is not part of `record` yet (history.H2). */
export function lacks(record: HistoryRecord | undefined, { boot, sequence }: Delta): boolean {
  return sequence > (record?.sequences[boot] ?? 0);
}

/** The behaviour of records, and of deltas, which only get deleted. */
export const historyBehaviour: Behaviour<HistoryRecord, HistoryMessage, never, never> = {
  kind: HISTORY_KIND,
  decode: decodeRecord,
  encode: ({ sequences, expireAtMs }) => ({
    head: JSON.stringify({ sequences }),
    index: indexingOf(expireAtMs),
  }),
  receive: (state, message) =>
    message.kind === "add"
      ? add(state, message.deltas.filter((delta) => lacks(state, delta)))
      : { state: { ...state, expireAtMs: 0 }, effects: [] },
};

function add(record: HistoryRecord, deltas: readonly Delta[]): Step<HistoryRecord, never, never> {
  if (deltas.length === 0) return { state: record, effects: [] };
  const sum = new SeriesTable();
  for (const { table } of [record, ...deltas]) sum.add(table);
  const sequences = { ...record.sequences };
  for (const { boot, sequence } of deltas) sequences[boot] = sequence;
  const table = sum.encode();
  return { state: { ...record, sequences, table }, effects: [], carries: { body: table } };
}

function indexingOf(expireAtMs: number | null): Indexing {
  return passiveIndexing(HISTORY_KIND, { expireAtMs });
}
