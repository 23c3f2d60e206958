/**
 * Link check: a write that takes the way of a commit, and changes nothing.
 * @module
 */
import { ACTOR_ID_CHARS_MAX, actorId, shardOf } from "../ids.ts";
import type { Append, Write } from "./port.ts";

/** No actor has an id of this length without a separator. */
const NO_ACTOR = actorId("link-check".padEnd(ACTOR_ID_CHARS_MAX, "-"));

/** No owner has the epoch 0, so the store refuses it (store.S1). */
export function linkCheckOf(shards: number): Append {
  const shard = shardOf(NO_ACTOR, shards);
  return { kind: "append", id: NO_ACTOR, shard, epoch: 0, stream: "log", lines: ["x"] };
}

export function isLinkCheck(write: Write): boolean {
  return write.kind === "append" && write.id === NO_ACTOR;
}
