/**
 * Ids of limiters: `mail~all@limiter` is that of the queue `mail`, `mail~7@limiter` has the seventh part of its keys.
 *
 * Invariant: no two queues share a limiter, and a key is always in the same part.
 * @module
 */
import { type ActorId, actorId, fnv1a } from "../../runtime/ids.ts";
import { LIMITER_PARTS_MAX } from "../../runtime/limits.ts";

/** The end of every limiter's id; jobs' own ids must not end so. */
export const LIMITER_ID_SUFFIX = "@limiter";

const PLAIN = /^[A-Za-z0-9._:-]$/;

/**
 * The limiter of a queue, or, given one of its keys, that of the key. Throws `InvariantError` when the name is too long
 * for an id.
 */
export function limiterId(queue: string, key: string | null): ActorId {
  let name = "";
  for (const character of queue) {
    name += PLAIN.test(character) ? character : `=${character.codePointAt(0)?.toString(16)}=`;
  }
  return actorId(`${name}~${key === null ? "all" : partOf(key)}${LIMITER_ID_SUFFIX}`);
}

/** FNV-1a, as for shards, with one more mixing step, so that similar keys are spread. */
function partOf(key: string): number {
  const hash = fnv1a(key);
  return ((hash ^ (hash >>> 15)) >>> 0) % LIMITER_PARTS_MAX;
}
