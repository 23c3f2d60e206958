/**
 * Reads of actors by their ids, and of journals.
 * @module
 */
import type { ActorId } from "../../ids.ts";
import { utf8Bytes } from "../../json/text.ts";
import type { Snapshot } from "../../snapshot.ts";
import type { JournalLine, JournalQuery, LoadOptions } from "../port.ts";
import type { Reader } from "./connection.ts";
import {
  lineId,
  lineNumberOf,
  snapshotOf,
  WITHOUT_LARGE_TEXTS,
  WITHOUT_TEXTS,
} from "./documents.ts";

/** See `Store.load`. */
export async function load(
  { collections, options }: Reader,
  ids: readonly ActorId[],
  { indexOnly, withoutLarge }: LoadOptions,
): Promise<(Snapshot | undefined)[]> {
  const actors = await collections.actors.find({ _id: { $in: ids } }, {
    ...options,
    ...(indexOnly && { projection: WITHOUT_TEXTS }),
    ...(withoutLarge && { projection: WITHOUT_LARGE_TEXTS }),
    batchSize: ids.length + 1,
  }).toArray();
  const byId = new Map(actors.map((actor) => [actor._id, snapshotOf(actor)]));
  return ids.map((id) => byId.get(id));
}

/** See `Store.journal`. */
export async function journal(
  { collections, options }: Reader,
  { id, stream, after, limit, bytesMax = Infinity }: JournalQuery,
): Promise<JournalLine[]> {
  const last = Number.MAX_SAFE_INTEGER;
  const _id = { $gt: lineId(id, stream, Math.min(after, last)), $lte: lineId(id, stream, last) };
  const found = collections.lines
    .find({ _id }, { ...options, sort: { _id: 1 }, limit, batchSize: limit + 1 });
  const lines: JournalLine[] = [];
  let bytes = 0;
  for await (const line of found) {
    lines.push({ n: lineNumberOf(line), text: line.text });
    bytes += utf8Bytes(line.text);
    if (bytes >= bytesMax) break;
  }
  return lines;
}
