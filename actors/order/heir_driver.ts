/**
 * Heir: the job that may have got a reserved place because the relay has replaced it, instead of making one (order.T12).
 * @module
 */
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { decodeUniqueKey, uniqueKeyId } from "../unique/behaviour.ts";
import { uniqueHashIn } from "../unique/names_driver.ts";
import type { Place } from "./page.ts";

/** The latest job of the reservation's unique key, unless the place names it. Only its ticket tells whether it has the place. Rejects with `Fault`. */
export async function readHeir(
  system: Pick<ActorSystem, "read">,
  [id, , relay]: Place,
): Promise<ActorId | undefined> {
  const hash = relay && uniqueHashIn(id);
  const key = hash ? await system.read(uniqueKeyId(hash)) : undefined;
  const jobId = key && ifReadable(() => decodeUniqueKey(key))?.holder?.jobId;
  return jobId === undefined || jobId === id ? undefined : actorId(jobId);
}
