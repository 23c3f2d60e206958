/**
 * LostVersions: a version beyond all that an actor may have had before its store lost writes.
 *
 * Intuition: the store can't say what it has lost, but the actor's age limits it. The version itself leaps, instead of a
 * number beside it, so that nodes of earlier releases go on from there. It goes by age and not by the time of day,
 * because users keep fences in columns of 32 bits.
 * @module
 */

/** An actor is taken to change at most this often, and once more for each `MS_PER_VERSION` of its age. */
const VERSIONS_AT_BIRTH = 1_000;
const MS_PER_VERSION = 100;
/** Leaves room below 2³¹; reached after six years. */
const LEAP_MAX = 2_000_000_000;

/** The least safe version, if writes before `lostBeforeMs` may be lost; 0 for an actor that is younger. */
export function beyondLostVersions(createdAtMs: number, lostBeforeMs: number): number {
  const ageMs = lostBeforeMs - createdAtMs;
  return ageMs < 0 ? 0 : Math.min(LEAP_MAX, VERSIONS_AT_BIRTH + Math.ceil(ageMs / MS_PER_VERSION));
}
