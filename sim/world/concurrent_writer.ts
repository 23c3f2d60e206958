/**
 * ConcurrentWriter: another node that cancels waiting jobs without their owner: it writes by the version alone, and the
 * owner learns of it from a conflict.
 *
 * Intuition: on one node every job has one writer, and the version check is never needed. With a concurrent writer the
 * owner's view of a job can be outdated at any moment, as in a cluster.
 * @module
 */
import type { InstanceId, NodeName } from "../../runtime/ids.ts";
import { actorId, shardOf } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store, Transition } from "../../runtime/store/port.ts";
import type { VirtualTime } from "./virtual_time.ts";
import type { WallClock } from "./wall_clock.ts";
import { plainJobBehaviour } from "../../actors/job/testing/wiring.ts";

/** The name of the concurrent writer. */
export const CONCURRENT_WRITER = "colleague";

export interface ConcurrentWriterOptions {
  readonly store: Store;
  readonly shards: number;
  readonly time: VirtualTime;
  readonly wall: WallClock;
}

/** Cancels `jobId` if it waits: reads it, pauses for `thinkMs`, and writes by the version that it read. */
export async function cancelByVersion(
  jobId: string,
  { thinkMs, store, shards, time, wall }: ConcurrentWriterOptions & { readonly thinkMs: number },
): Promise<void> {
  const id = actorId(jobId);
  const shard = shardOf(id, shards);
  const [snapshot] = await store.load([id]);
  if (!snapshot) return;
  await new Promise<void>((resume) => time.after(thinkMs, resume));
  const epoch = (await store.fences()).find((fence) => fence.shard === shard)?.epoch;
  if (epoch === undefined) return;
  const write = transitionOf(snapshot, { nowMs: wall.nowMs(), epoch });
  if (write) await store.apply([write]);
}

function transitionOf(
  snapshot: Snapshot,
  { nowMs, epoch }: { readonly nowMs: number; readonly epoch: number },
): Transition | null {
  const { decode, encode, receive } = plainJobBehaviour();
  const job = decode(snapshot);
  const { id, shard, version } = snapshot;
  const { state } = receive(job, { kind: "cancel" }, {
    id,
    nowMs,
    chance: 0,
    unique: CONCURRENT_WRITER,
    node: CONCURRENT_WRITER as NodeName,
    boot: CONCURRENT_WRITER as InstanceId,
    isAlive: () => false,
    nextVersion: version + 1,
  });
  if (state.state !== "cancelled" || state === job) return null;
  return { kind: "transition", id, shard, epoch, expectedVersion: version, ...encode(state) };
}
