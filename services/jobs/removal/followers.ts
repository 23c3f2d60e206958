/**
 * Followers: reads which jobs wait for the ordered key or the unique key that a job has. Functions reject with `Fault`.
 * @module
 */
import { isBlockedBy } from "../../../actors/job/blockers.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { decodeOrderedKey, ORDERED_KEY_KIND } from "../../../actors/order/behaviour.ts";
import type { Place } from "../../../actors/order/page.ts";
import { keyIdOf, retakenTurnsOf } from "../../../actors/order/turns.ts";
import { decodeUniqueKey, uniqueKeyId } from "../../../actors/unique/behaviour.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { heldHashOf } from "../submit/unique_ids.ts";

/** The places of an ordered key that are looked at. A page of jobs can hold hundreds of keys. */
const PLACES_MAX = 20;

type System = Pick<ActorSystem, "read">;

/** The first places behind a job that has its key's turn. Their jobs may have left since. */
interface PlacesBehind {
  readonly places: readonly Place[];
  readonly hasMore: boolean;
}

/** For each key whose turn the job has. Only a retried undo can have several. */
export function readPlacesBehind(system: System, job: JobState): Promise<PlacesBehind[]> {
  const keys = retakenTurnsOf(job.spec).map(({ key }) => key);
  if (job.turn !== undefined && !isBlockedBy(job, "turn")) keys.push(keyIdOf(job.spec));
  return Promise.all(keys.map((key) => readPlacesOf(system, key)));
}

async function readPlacesOf(system: System, id: ActorId): Promise<PlacesBehind> {
  const stored = await system.read(id);
  const key = stored?.kind === ORDERED_KEY_KIND && ifReadable(() => decodeOrderedKey(stored));
  if (!key) return { places: [], hasMore: false };
  const hasPages = key.nextPage > key.firstPage;
  const places = [...key.front, ...hasPages ? [] : key.back].slice(1);
  return { places: places.slice(0, PLACES_MAX), hasMore: hasPages || places.length > PLACES_MAX };
}

/** The job that was admitted to wait for this one's unique key. It may have ended since. */
export async function readNextOfUniqueKey(
  system: System,
  { id, job: { spec } }: { readonly id: ActorId; readonly job: JobState },
): Promise<ActorId | undefined> {
  const hash = spec.observer && heldHashOf(id, spec);
  const stored = hash ? await system.read(uniqueKeyId(hash)) : undefined;
  const holder = stored && ifReadable(() => decodeUniqueKey(stored).holder);
  return holder?.after === id ? actorId(holder.jobId) : undefined;
}
