/**
 * Ids of submitted jobs: `order-7` submits `order-7/~3f0c…`, and so does whatever that submits.
 *
 * Intuition: what stands before the first `@` or `/` decides the shard, so a job lives with those that it submits and
 * commits with them. Generations do not add up in the id: what follows is one name, however long the line.
 * @module
 */
import { type ActorId, actorId, ID_CHARS_MAX } from "../../../runtime/ids.ts";

/** What stands between the two parts: no key of a flow begins with a tilde. */
const MARK = "/~";

/** The id of what `parent` submits under `name`, letters and digits; undefined when it would be too long for a job's. */
export function submittedId(parent: ActorId, name: string): ActorId | undefined {
  const id = companionId(parent, name);
  return id.length > ID_CHARS_MAX ? undefined : id;
}

/** The same for a job that nobody asks for by its id. */
export function companionId(parent: ActorId, name: string): ActorId {
  const end = parent.search(/[@/]/);
  return actorId((end < 0 ? parent : parent.slice(0, end)) + MARK + name);
}
