/**
 * JobWrites: the three writes in the life of a worker's job, indexed as a node does it.
 * @module
 */
import { label, LABEL_WAITS_FOR_HANDLER } from "../../actors/job/stored/indexing.ts";
import { actorId, shardOf } from "../../runtime/ids.ts";
import { subLane } from "../../runtime/snapshot.ts";
import type { Write } from "../../runtime/store/port.ts";
import { insert, move } from "../../runtime/store/testing/fixtures.ts";

const BEGAN_MS = 1_800_000_000_000;

/** Those of job number `at`, by the owner of epoch 1. */
export function jobWrites(
  at: number,
  { handlers, shards }: { readonly handlers: number; readonly shards: number },
): Readonly<Record<"submit" | "start" | "end", Write>> {
  const [id, name, atMs] = [`job-${at}`, `shop.billing.send_${at % handlers}`, BEGAN_MS + at];
  const shard = shardOf(actorId(id), shards);
  const index = (state: "pending" | "running" | "completed", ...more: string[]) => ({
    lane: "job/default",
    tally: `default/${state}`,
    labels: [label.state(state), label.name(name), label.queue("default"), ...more],
  });
  const { draft } = insert(id, {
    ...index("pending", LABEL_WAITS_FOR_HANDLER, label.handlerLane(name, "default")),
    lane: subLane("job/default", name),
    createdAtMs: atMs,
    wakeAtMs: atMs,
    body: "x".repeat(500),
  });
  return {
    submit: { kind: "insert", draft: { ...draft, shard } },
    start: { ...move(id, 1, index("running")), shard },
    end: { ...move(id, 2, { ...index("completed"), expireAtMs: atMs }), shard },
  };
}
