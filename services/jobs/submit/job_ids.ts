/**
 * JobIds: which ids jobs can have, and which of them users may choose.
 *
 * Intuition: other kinds of actors have ids of their own forms, and the jobs that they make are called after
 * them. A user's job of such an id would take an actor's place, or a fire's, which then never comes.
 * @module
 */
import { RESERVED_IDS } from "../../../actors/features.ts";
import { type ActorId, isActorId } from "../../../runtime/ids.ts";

/** Tells whether a job can have the id. */
export function isJobId(id: string): id is ActorId {
  return isActorId(id) && (isPlain(id) || RESERVED_IDS.every((ids) => ids.ofJobs || !ids.has(id)));
}

/** Why a user's job may not have the id, for people; null when it may. */
export function whyReserved(id: string): string | null {
  return isPlain(id) ? null : RESERVED_IDS.find((ids) => ids.has(id))?.rule ?? null;
}

/** Every reserved form has one of these, and the ids that clients generate have neither. */
function isPlain(id: string): boolean {
  return !id.includes("@") && !id.includes("~");
}
