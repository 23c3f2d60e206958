import assert from "node:assert/strict";
import { type ShardId, shardOf } from "../ids.ts";
import { counterDraft } from "../testing/counter.ts";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { Adopter } from "./adoption.ts";
import { ReindexMarks } from "./reindex_marks.ts";
import { claimantOf, ControlledStore } from "../testing/controlled_store.ts";

const SHARDS = [0, 1, 2, 3] as ShardId[];

/** A store with one actor that every search takes for an old one. */
async function setup() {
  const clock = new VirtualClock();
  const wire = new ControlledStore(clock, { shards: SHARDS.length });
  const { store, truth } = wire;
  const draft = counterDraft("old", { resident: true });
  await truth.apply([{
    kind: "insert",
    draft: { ...draft, shard: shardOf(draft.id, SHARDS.length) },
  }]);
  let lives = 0;
  /** A node takes all shards, and leaves. Returns the number of its searches. */
  async function live({ knowsMarks = true, reply = "handled" as "handled" | "busy" } = {}) {
    const [claimant, before, calls] = [
      claimantOf(`a${++lives}`),
      await truth.fences(),
      wire.calls.length,
    ];
    await truth.renew(claimant, { ttlMs: 60_000, opening: true });
    await truth.acquire(claimant, SHARDS);
    const epochs = new Map((await truth.fences()).map(({ shard, epoch }) => [shard, epoch]));
    const names = { kind: "mark", idPrefix: "mark-" };
    const marks = new ReindexMarks({
      ...names,
      clock,
      store,
      shards: SHARDS.length,
      epochOf: (one) => epochs.get(one),
    });
    marks.tookOver(before);
    const adopter = new Adopter({
      clock,
      store,
      marks: knowsMarks ? marks : undefined,
      tell: (_to, _message, settled) => settled?.({ kind: reply }),
      ended: () => false,
    });
    const reindexes = [{
      among: ["resident=true"],
      isOld: () => true,
      isOldIndex: () => true,
      message: "",
    }];
    adopter.register({ kind: "counter", reindexes });
    adopter.adopt(SHARDS);
    await clock.pass(10_000);
    await truth.leave(claimant);
    return wire.calls.slice(calls).filter((op) => op === "find").length;
  }
  return { live, wire };
}

Deno.test("only the first owner searches, until an older version has had the shards (system.RM1)", async () => {
  const { live } = await setup();
  assert.deepEqual([await live(), await live(), await live()], [1, 0, 0]);
  await live({ knowsMarks: false });
  assert.deepEqual([await live(), await live()], [1, 0]);
});

Deno.test("a search is repeated if an actor didn't reply, or its mark wasn't stored (system.RM1)", async () => {
  const { live, wire } = await setup();
  await live({ reply: "busy" });
  assert.deepEqual([await live(), await live()], [1, 0]);
  wire.next("apply", { fault: "unavailable" });
  assert.deepEqual([await live(), await live(), await live()], [0, 1, 0]);
});
