/**
 * Writes: a batch, and the deletion of expired actors, each as one transaction.
 *
 * Invariant: mongodb.W1. A batch changes the fence of every shard under whose epoch it writes, so it conflicts with a
 * takeover of that shard, and one of the two is repeated. Reading the fence would not do: the batch could commit after
 * the new owner has read the shard. Nor would setting a field to the value that it has, which MongoDB skips.
 * @module
 */
import { claimOf } from "../batch.ts";
import type { ActorId, ShardId } from "../../ids.ts";
import { JOURNAL_LINES_MAX } from "../../limits.ts";
import type { Write, WriteOutcome } from "../port.ts";
import { BatchPlan, KNOWN_FIELDS, type KnownActor } from "./batch_plan.ts";
import type { Reader, Transaction } from "./connection.ts";
import { CountChanges, recordChanges } from "./counts.ts";
import { beginningWith } from "./documents.ts";
import { SWEEP_LINES_MAX } from "./limits.ts";
import { drawSerials } from "./serials.ts";

/** See `Store.apply`. `ids` are those of all actors that the batch names. */
export async function applyBatch(
  transaction: Transaction,
  batch: readonly Write[],
  ids: readonly ActorId[],
): Promise<readonly WriteOutcome[]> {
  const { collections, options } = transaction;
  const epochs = await lockFences(transaction, batch);
  // Read first: a duplicate key would abort the whole transaction.
  const actors = await collections.actors.find<KnownActor>({ _id: { $in: ids } }, {
    ...options,
    projection: KNOWN_FIELDS,
    batchSize: ids.length + 1,
  }).toArray();
  const plan = new BatchPlan(batch, { actors, epochOf: (shard) => epochs.get(shard) ?? 0 });

  const inserts = plan.inserts();
  if (inserts.length > 0) {
    const first = await drawSerials(collections, inserts.map(({ c }) => c));
    inserts.forEach((actor, at) => actor.n = first + at);
    await collections.actors.insertMany(inserts, options);
  }
  const updates = plan.updates().map(({ id, update }) => ({
    updateOne: { filter: { _id: id }, update },
  }));
  if (updates.length > 0) await collections.actors.bulkWrite(updates, options);
  await deleteLines(transaction, Array.from(plan.drops, ([$gt, $lte]) => ({ $gt, $lte })));
  if (plan.lines.length > 0) await collections.lines.insertMany(plan.lines, options);
  await deleteLines(transaction, Array.from(plan.trims, ([$gt, $lte]) => ({ $gt, $lte })));
  await recordChanges(transaction, plan.counts);
  return plan.outcomes;
}

/** Changes the fences whose epochs the batch has (mongodb.W1); returns the stored epochs of its shards. */
async function lockFences(
  { collections: { fences }, options }: Transaction,
  batch: readonly Write[],
): Promise<ReadonlyMap<ShardId, number>> {
  const claimed = new Map<ShardId, number>();
  const byEpoch = new Map<number, Set<ShardId>>();
  for (const { shard, epoch } of batch.flatMap((write) => claimOf(write) ?? [])) {
    claimed.set(shard, epoch);
    byEpoch.set(epoch, (byEpoch.get(epoch) ?? new Set<ShardId>()).add(shard));
  }
  if (claimed.size === 0) return claimed;
  const { matchedCount } = await fences.bulkWrite(
    Array.from(byEpoch, ([epoch, shards]) => ({
      updateMany: {
        filter: { _id: { $in: [...shards] }, epoch },
        update: { $inc: { commits: 1 } },
      },
    })),
    options,
  );
  const claims = [...byEpoch.values()].reduce((sum, shards) => sum + shards.size, 0);
  if (matchedCount === claims) return claimed;
  const stored = await fences.find({ _id: { $in: [...claimed.keys()] } }, options).toArray();
  return new Map(stored.map(({ _id, epoch }) => [_id, epoch]));
}

/** Tells whether any actor has expired; unlike a transaction, that costs no write to the disk. */
export async function hasExpired(
  { collections, options }: Reader,
  nowMs: number,
): Promise<boolean> {
  const first = { ...options, hint: "expiry", projection: { _id: 0, x: 1 } };
  return await collections.actors.findOne({ x: { $lte: nowMs } }, first) !== null;
}

/** Deletes up to `limit` expired actors; fewer, with `isCut`, if their journals are long. */
export async function deleteExpired(
  transaction: Transaction,
  { nowMs, limit }: { readonly nowMs: number; readonly limit: number },
): Promise<{ readonly count: number; readonly isCut: boolean }> {
  const { collections: { actors }, options } = transaction;
  const expired = await actors.find<KnownActor>({ x: { $lte: nowMs } }, {
    ...options,
    hint: "expiry",
    sort: { x: 1 },
    projection: KNOWN_FIELDS,
    limit,
    batchSize: limit + 1,
  }).toArray();
  const taken: KnownActor[] = [];
  const counts = new CountChanges();
  let lines = 0;
  for (const actor of expired) {
    if (lines >= SWEEP_LINES_MAX) break;
    taken.push(actor);
    counts.count(actor, -1);
    for (const [, last] of actor.j ?? []) lines += Math.min(last, JOURNAL_LINES_MAX);
  }
  if (taken.length > 0) {
    await actors.deleteMany({ _id: { $in: taken.map(({ _id }) => _id) } }, options);
  }
  const journals = taken.filter(({ j }) => j).map(({ _id }) => beginningWith(`${_id} `));
  await deleteLines(transaction, journals);
  await recordChanges(transaction, counts);
  return { count: taken.length, isCut: taken.length < expired.length };
}

async function deleteLines(
  { collections, options }: Transaction,
  ranges: readonly Partial<Record<"$gt" | "$gte" | "$lt" | "$lte", string>>[],
): Promise<void> {
  if (ranges.length === 0) return;
  const deletions = ranges.map((_id) => ({ deleteMany: { filter: { _id } } }));
  await collections.lines.bulkWrite(deletions, options);
}
