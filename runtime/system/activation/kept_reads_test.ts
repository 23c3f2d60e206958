import assert from "node:assert/strict";
import { type ActorId, actorId } from "../../ids.ts";
import { counterSnapshot } from "../../testing/counter.ts";
import { ReadKeeper } from "./kept_reads.ts";

const ID = actorId("a");
const SNAPSHOT = counterSnapshot(ID, { shards: 1 });

function setup() {
  const cells = new Set<ActorId>();
  const keeper = new ReadKeeper({ wallMs: () => 0, hasCell: (id) => cells.has(id) });
  return { cells, keeper, reads: keeper.open() };
}

Deno.test("a snapshot is given once, however many have kept it", () => {
  const { keeper, reads } = setup();
  for (const one of [reads, keeper.open()]) one.keep(SNAPSHOT);
  assert.deepEqual([keeper.take(ID), keeper.take(ID)], [SNAPSHOT, undefined]);
});

Deno.test("none is given of an actor that may have changed since the read began (system.L2)", () => {
  const changes: ((parts: ReturnType<typeof setup>) => unknown)[] = [
    ({ cells }) => cells.add(ID),
    ({ keeper }) => keeper.take(ID),
    ({ keeper }) => keeper.clear(),
    ({ reads }) => reads.close(),
  ];
  for (const change of changes) {
    const parts = setup();
    change(parts);
    parts.reads.keep(SNAPSHOT);
    assert.equal(parts.keeper.take(ID), undefined, String(change));
  }
});

Deno.test("none is given of an actor that expires soon (system.L5)", () => {
  const { keeper, reads } = setup();
  reads.keep({ ...SNAPSHOT, index: { ...SNAPSHOT.index, expireAtMs: 5_000 } });
  assert.equal(keeper.take(ID), undefined);
});
