/**
 * Deadlock: finds an undo that waits for its turn in a key which waits for that undo, as when two opposite transfers fail
 * and each undo names the other's account. An ended job whose undos wait for its own turn counts as such an undo.
 *
 * Intuition: nothing in such a cycle can run, so the undo may go ahead of its key's first job without running beside it.
 *
 * Invariant: order.DL1. Whichever job of a cycle it is found from, the same undo goes ahead.
 * @module
 */
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { blockersOf, isBlockedBy } from "../job/blockers.ts";
import { ownJob } from "../job/ownership.ts";
import type { JobState } from "../job/state.ts";
import { isUndoId } from "../job/submitting/child_ids.ts";
import { attachedChildrenOf } from "../job/waits/outbox.ts";
import { isHeldParent } from "../job/waits/held_parent.ts";
import { awaitedOf } from "../job/waits/state.ts";
import { undoersOf } from "../job/waits/winding_down.ts";
import { decodeUniqueKey, uniqueKeyId } from "../unique/behaviour.ts";
import { sharedKeyHash } from "../unique/names_driver.ts";
import { decodeOrderedKey } from "./behaviour.ts";
import type { Place } from "./page.ts";
import { keyIdOf } from "./turns.ts";

/** The most jobs that one search reads. */
const JOBS_READ_MAX = 256;

type System = Pick<ActorSystem, "read">;
type Path = readonly { readonly id: ActorId; readonly job: JobState }[];

/** The place of the undo, of its descendant or of its ended job, that is to go ahead; undefined: `start`, an ended job or a retried undo, is in no cycle. */
export async function readDeadlocked(system: System, start: ActorId): Promise<Place | undefined> {
  const seen = new Set<ActorId>();
  const cycleFrom = async (id: ActorId, path: Path): Promise<Path | undefined> => {
    if (seen.has(id) || seen.size >= JOBS_READ_MAX) return id === start ? path : undefined;
    seen.add(id);
    const job = ownJob(await system.read(id), {});
    if (job === undefined) return undefined;
    for (const next of await awaitedBy(system, id, job)) {
      const cycle = await cycleFrom(next, [...path, { id, job }]);
      if (cycle !== undefined) return cycle;
    }
  };
  const places: Place[] = [];
  let isInUndo = false;
  for (const { id, job } of await cycleFrom(start, []) ?? []) {
    isInUndo ||= isUndoId(id);
    const hasEnded = job.finishedAtMs !== null;
    if (!job.turn?.isHeld || hasEnded && !isHeldParent(job)) continue;
    if (isInUndo || hasEnded) places.push([id, job.turn.ticket]);
    isInUndo = false;
  }
  return places.sort(([one], [other]) => one < other ? -1 : 1)[0]; // (order.DL1)
}

/** Tells whether the job follows, under its unique key, an unfinished one that waits for its turn in the same ordered key. */
export async function followsHeldJob(system: System, id: ActorId): Promise<boolean> {
  const job = ownJob(await system.read(id), {});
  if (job === undefined) return false;
  const [followedId] = await followedBy(system, job);
  const followed = followedId ? ownJob(await system.read(followedId), {}) : undefined;
  return followed !== undefined && followed.finishedAtMs === null &&
    isBlockedBy(followed, "turn") && keyIdOf(followed.spec) === keyIdOf(job.spec);
}

/** The first job of the ordered key of the job `id`, unless that is the job itself. */
export async function readFirstOfKey(
  system: System,
  id: ActorId,
  { spec }: JobState,
): Promise<readonly ActorId[]> {
  const key = await system.read(keyIdOf(spec));
  const first = key && ifReadable(() => decodeOrderedKey(key))?.front[0];
  return first && first[0] !== id ? [first[0]] : [];
}

/** The jobs without whose end this one can't go on. */
async function awaitedBy(system: System, id: ActorId, job: JobState): Promise<readonly ActorId[]> {
  const { waits, leftChildren } = job;
  if (job.finishedAtMs !== null) {
    const first = isHeldParent(job) ? await readFirstOfKey(system, id, job) : [];
    return [...first, ...undoersOf(job), ...leftChildren?.ids ?? []];
  }
  const [blocker] = blockersOf(job);
  if (blocker === "waits") {
    return awaitedOf(waits!).every(({ child }) => child) ? attachedChildrenOf(waits) : [];
  }
  if (blocker === "turn") return await readFirstOfKey(system, id, job);
  return blocker === "unique-key" ? await followedBy(system, job) : [];
}

/** The previous job of its unique key, while that key waits for it. */
async function followedBy(system: System, { spec }: JobState): Promise<readonly ActorId[]> {
  if (spec.uniqueKey === undefined) return [];
  const key = await system.read(
    uniqueKeyId(sharedKeyHash({ mode: "unique", key: spec.uniqueKey })),
  );
  const after = key && ifReadable(() => decodeUniqueKey(key))?.holder?.after;
  return after ? [actorId(after)] : [];
}
