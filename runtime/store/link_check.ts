/**
 * Link check: writes that take the way of a commit, need its rights, and change nothing.
 * @module
 */
import { ACTOR_ID_CHARS_MAX, actorId, shardOf } from "../ids.ts";
import type { Write } from "./port.ts";

/** No actor has an id of this length without a separator. */
const NO_ACTOR = actorId("link-check".padEnd(ACTOR_ID_CHARS_MAX, "-"));

/** No shard has it. One that was never acquired has the epoch 0. */
const NO_EPOCH = Number.MAX_SAFE_INTEGER;

/** The store refuses them all for their epoch (store.S1). */
export function linkCheckOf(shards: number): readonly Write[] {
  const shard = shardOf(NO_ACTOR, shards);
  const fenced = { id: NO_ACTOR, shard, epoch: NO_EPOCH };
  const index = {
    wakeAtMs: null,
    lane: "check/",
    rank: 0,
    expireAtMs: null,
    labels: [],
    tally: "",
  };
  const draft = { id: NO_ACTOR, shard, kind: "check", createdAtMs: 0, head: "", body: "", index };
  return [
    { kind: "insert", draft, transition: { epoch: NO_EPOCH, head: "", index }, needsRoom: false },
    { kind: "transition", ...fenced, expectedVersion: 1, head: "", index },
    { kind: "append", ...fenced, stream: "log", lines: ["x"] },
  ];
}

export function isLinkCheck(write: Write): boolean {
  return (write.kind === "insert" ? write.draft : write).id === NO_ACTOR;
}
