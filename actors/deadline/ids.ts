/**
 * The ids of deadlines, which begin with those of their jobs.
 * @module
 */
import { type ActorId, actorId, fnv1a } from "../../runtime/ids.ts";

/** Ids of deadlines end in this, a dash and a hash, or up to 0.2.0 also in this alone; jobs' own ids must not. */
const DEADLINE_MARK = "@deadline";
const DEADLINE_ID = /@deadline(-[0-9a-z]*)?$/;

/** `origin` tells it from the other deadlines of that id (deadline.DL3). */
export function deadlineId(job: ActorId, origin: string): ActorId {
  return actorId(`${job}${DEADLINE_MARK}-${(fnv1a(origin) >>> 0).toString(36)}`);
}

export function jobOfDeadline(id: ActorId): ActorId {
  return actorId(id.slice(0, id.lastIndexOf(DEADLINE_MARK)));
}

/** Tells whether `id` is that of a deadline. */
export function isDeadlineId(id: string): boolean {
  return DEADLINE_ID.test(id);
}
