/**
 * CountedEpochs: a store whose epochs are 1, 2, 3, … for each shard, whatever the store's own epochs are.
 *
 * Redis's epochs contain the time, so that they grow even if it loses some; the contract and its fixtures expect 1, 2,
 * 3.
 * @module
 */
import { claimOf } from "../batch.ts";
import type { ShardId } from "../../ids.ts";
import type { AcquireOutcome, Fence, Store, Write, WriteOutcome } from "../port.ts";
import { wrapStore } from "../wrapped_driver.ts";

/** `inner` with its epochs counted in the order in which they are seen; existing ones come first. */
export async function countedEpochs(inner: Store): Promise<Store> {
  const seen = new Map<ShardId, number[]>();
  const numberOf = (shard: ShardId, epoch: number): number => {
    if (epoch === 0) return 0;
    const epochs = seen.get(shard) ?? [];
    seen.set(shard, epochs);
    return epochs.includes(epoch) ? epochs.indexOf(epoch) + 1 : epochs.push(epoch);
  };
  const counted = <Fenced extends Fence>(fence: Fenced): Fenced => {
    return { ...fence, epoch: numberOf(fence.shard, fence.epoch) };
  };
  const acquired = (outcome: AcquireOutcome): AcquireOutcome => {
    if (outcome.kind === "held") return { ...outcome, fence: counted(outcome.fence) };
    return { ...outcome, epoch: numberOf(outcome.shard, outcome.epoch) };
  };
  // A number that was never given out stays an unknown epoch.
  const written = (write: Write): Write => {
    const claim = claimOf(write);
    if (claim === undefined) return write;
    const epoch = seen.get(claim.shard)?.[claim.epoch - 1] ?? claim.epoch;
    return write.kind === "insert"
      ? { ...write, transition: { ...write.transition!, epoch } }
      : { ...write, epoch };
  };
  const answered = (write: Write, outcome: WriteOutcome): WriteOutcome => {
    if (outcome.kind !== "fenced") return outcome;
    return { ...outcome, epoch: numberOf(claimOf(write)!.shard, outcome.epoch) };
  };
  for (const fence of await inner.fences()) counted(fence);
  return {
    ...wrapStore(inner, (_op, work) => work()),
    apply: async (batch) => {
      const outcomes = await inner.apply(batch.map(written));
      return outcomes.map((outcome, at) => answered(batch[at] as Write, outcome));
    },
    acquire: async (claimant, shards) => (await inner.acquire(claimant, shards)).map(acquired),
    fences: async () => (await inner.fences()).map(counted),
  };
}
