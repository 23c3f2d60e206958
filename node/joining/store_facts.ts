/**
 * StoreFacts: what a store records about itself, such as its cluster's name. They can be changed without a node.
 *
 * Intuition: each change of a fact is a record with the next number, and the last one counts. An insert needs no shard,
 * and of two with one number the store takes the first. The records are of a kind that older versions know, so their
 * backups and copies keep them.
 * @module
 */
import { ALERT_ID_PREFIX, INSTALLATION_KIND } from "../../actors/alert/ids.ts";
import { type ActorId, actorId, shardOf } from "../../runtime/ids.ts";
import { passiveIndexing } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";

export interface Fact {
  /** Empty if it has none. */
  readonly value: string;
  /** When it got that value, ms; 0: it was never set. */
  readonly atMs: number;
  /** The id for the next change. */
  readonly next: ActorId;
}

/** Rejects with a `Fault`. */
export async function readFact(
  store: Pick<Store, "load">,
  name: "cluster-name" | "keys-required" | "ordered-queues",
): Promise<Fact> {
  let last = { value: "", atMs: 0 };
  for (let n = 1;; n++) {
    const next = actorId(`${ALERT_ID_PREFIX}${name}-${n}`);
    const [record] = await store.load([next]);
    if (record === undefined) return { ...last, next };
    last = { value: record.body, atMs: record.createdAtMs };
  }
}

/** Stores the change as `next`, even if the store's memory is full. False if another change came first. */
export async function writeFact(
  store: Pick<Store, "apply">,
  { value, atMs, next }: Fact,
  shards: number,
): Promise<boolean> {
  const draft = {
    id: next,
    shard: shardOf(next, shards),
    kind: INSTALLATION_KIND,
    createdAtMs: Math.floor(atMs),
    head: "",
    body: value,
    index: passiveIndexing(INSTALLATION_KIND),
  };
  const [outcome] = await store.apply([{ kind: "insert", draft, needsRoom: false }]);
  return outcome?.kind === "applied";
}
