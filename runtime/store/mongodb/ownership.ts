/**
 * Ownership: sessions and fences. Each call reads them with the server's time, lets a `FenceTable` decide, and writes
 * what changed, in one transaction.
 *
 * Invariant: mongodb.O1. Taking a shard from a lapsed session marks that session as ended. So a renewal that began just
 * in time conflicts with the takeover, and only one of them succeeds (store.O1).
 * @module
 */
import { Fault } from "../../fault.ts";
import type { ShardId } from "../../ids.ts";
import type { DigestCache, DigestedRow } from "../digest_cache_driver.ts";
import { FenceTable, reservedFrom, SESSION_LISTED_MS } from "../fence_table.ts";
import type {
  AcquireOutcome,
  Claimant,
  Fence,
  Renewal,
  RenewOptions,
  Reservation,
  Session,
} from "../port.ts";
import type { Reader, Transaction } from "./connection.ts";
import type { Document } from "./deps.ts";
import type { SessionDocument } from "./documents.ts";

/** See `Store.renew`. */
export async function renew(
  transaction: Transaction,
  claimant: Claimant,
  { ttlMs, opening, contact }: RenewOptions,
): Promise<Renewal> {
  const { collections: { sessions }, options } = transaction;
  const { table, nowMs, stored } = await readSessions(transaction);
  const kind = table.renew(claimant, { ttlMs, opening, nowMs });
  if (kind === "live") {
    const session = {
      boot: claimant.boot,
      leaseUntilMs: nowMs + ttlMs,
      ...(contact && { contact }),
    };
    await sessions.replaceOne({ _id: claimant.node }, session, { ...options, upsert: true });
  }
  const forgottenMs = nowMs - SESSION_LISTED_MS;
  if (opening && stored.some(({ leaseUntilMs }) => leaseUntilMs <= forgottenMs)) {
    await sessions.deleteMany({ leaseUntilMs: { $lte: forgottenMs } }, options);
  }
  return { kind, storeNowMs: nowMs };
}

/** See `Store.sessions`. */
export async function sessions(
  reader: Reader,
  contacts: DigestCache<string>,
): Promise<readonly Session[]> {
  const rows = await contacts.read(async (known) => {
    const stages = unlessKnown({ $ifNull: ["$contact", ""] }, known);
    const { table, nowMs, stored } = await readSessions<DigestedRow<string>>(reader, stages);
    const byNode = new Map(stored.map((row) => [row._id, row]));
    return table.sessions(nowMs).map((session) => ({ ...byNode.get(session.node)!, session }));
  });
  return rows.map(({ session, value: contact }) => contact ? { ...session, contact } : session);
}

/** See `Store.fences`. */
export async function allFences(
  { collections, options }: Reader,
  cache: DigestCache<readonly Fence[]>,
): Promise<readonly Fence[]> {
  const fence = { shard: "$_id", epoch: "$epoch", owner: "$owner", reservation: "$reservation" };
  const rows = await cache.read((known) =>
    collections.fences.aggregate<DigestedRow<readonly Fence[]>>([
      { $sort: { _id: 1 } },
      { $group: { _id: null, value: { $push: fence } } },
      ...unlessKnown("$value", known),
    ], options).toArray()
  );
  return rows.flatMap(({ value }) => value);
}

/** The stages that make each document a `DigestedRow` of the expression `value`. */
function unlessKnown(value: Document | string, known: readonly string[]): Document[] {
  return [
    { $set: { digest: { $toString: { $toHashedIndexKey: value } } } },
    { $set: { value: { $cond: [{ $in: ["$digest", known] }, null, value] } } },
  ];
}

/** See `Store.acquire`. */
export async function acquire(
  transaction: Transaction,
  claimant: Claimant,
  shards: readonly ShardId[],
): Promise<readonly AcquireOutcome[]> {
  const { table, nowMs } = await readSessions(transaction);
  const before = await fences(transaction, shards);
  table.restore(before);
  const outcomes = table.acquire(claimant, { shards, nowMs });
  const taken = new Set(
    outcomes.filter(({ kind }) => kind === "acquired").map(({ shard }) => shard),
  );
  await writeFences(transaction, table.fences().filter(({ shard }) => taken.has(shard)));
  const losers = before.flatMap(({ shard, owner }) =>
    taken.has(shard) && owner !== null && owner.boot !== claimant.boot ? [owner.boot] : []
  );
  if (losers.length > 0) {
    await transaction.collections.sessions.updateMany( // (mongodb.O1)
      { boot: { $in: [...new Set(losers)] } },
      { $set: { ended: true }, $min: { leaseUntilMs: nowMs } },
      transaction.options,
    );
  }
  return outcomes;
}

/** See `Store.release`. */
export async function release(
  transaction: Transaction,
  claimant: Claimant,
  { shards, reservation }: { shards: readonly ShardId[]; reservation: Reservation | undefined },
): Promise<void> {
  const { table, nowMs } = await readSessions(transaction);
  table.restore(await fences(transaction, shards));
  await writeFences(transaction, table.release(claimant, shards, reservedFrom(nowMs, reservation)));
}

/** See `Store.leave`. */
export async function leave(
  { collections, options }: Transaction,
  { node, boot }: Claimant,
): Promise<void> {
  await collections.sessions.deleteOne({ _id: node, boot }, options);
  const owned = { "owner.node": node, "owner.boot": boot };
  await collections.fences.updateMany(owned, { $set: { owner: null } }, options);
}

/** The fences of `shards`, in their order. */
async function fences(
  { collections, options }: Reader,
  shards: readonly ShardId[],
): Promise<Fence[]> {
  const stored = await collections.fences.find({ _id: { $in: shards } }, {
    ...options,
    sort: { _id: 1 },
    batchSize: ALL_AT_ONCE,
  }).toArray();
  return stored.map(({ _id, epoch, owner, reservation }) => (
    { shard: _id, epoch, owner, ...(reservation && { reservation }) }
  ));
}

/** More than a store has shards. */
const ALL_AT_ONCE = 100_000;

async function writeFences(
  { collections, options }: Transaction,
  changed: readonly Fence[],
): Promise<void> {
  if (changed.length === 0) return;
  await collections.fences.bulkWrite(
    changed.map(({ shard, ...replacement }) => ({
      replaceOne: { filter: { _id: shard }, replacement, upsert: true },
    })),
    options,
  );
}

/** The server's time, and a table with the stored sessions, without contacts or fences. `stages` add fields. */
async function readSessions<Added>(
  { collections, options }: Reader,
  stages: readonly Document[] = [],
) {
  const pipeline = [...stages, { $unset: "contact" }];
  const [found] = await collections.settings.aggregate<
    { nowMs: number; stored: (SessionDocument & Added)[] }
  >([
    { $lookup: { from: collections.sessions.collectionName, pipeline, as: "stored" } },
    { $project: { stored: 1, nowMs: { $toDouble: "$$NOW" } } },
  ], options).toArray();
  if (found === undefined) {
    const message = "Orrery's collections in MongoDB were dropped: restore them from a backup, " +
      "or restart the node to begin with an empty store";
    throw new Fault("store.sessions", "mismatch", { message });
  }
  const { nowMs, stored } = found;
  const table = new FenceTable();
  for (const { _id: node, boot, leaseUntilMs, ended } of stored) {
    // After a failover, the new primary's clock may be behind the one by which the session ended.
    const ttlMs = ended ? Math.min(0, leaseUntilMs - nowMs) : leaseUntilMs - nowMs;
    table.renew({ node, boot }, { ttlMs, opening: true, nowMs });
  }
  return { table, nowMs, stored };
}
