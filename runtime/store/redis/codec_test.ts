import assert from "node:assert/strict";
import { Unpackr } from "../../deps.ts";
import type { ActorId, ShardId } from "../../ids.ts";
import { passiveIndexing } from "../../snapshot.ts";
import { type NumberedWrite, packWrites } from "./codec.ts";

const FIELDS_OF_WRITE = 10;
const SHAPE_FIELD = 5;

Deno.test("a batch names each shape and each fenced shard once, however many it has", () => {
  for (const count of [1, 8, 9, 30]) {
    const distinct = Array.from({ length: count }, (_, at) => at);
    const order = [...distinct, ...distinct.toReversed(), ...distinct];
    const batch = order.map((number, at): NumberedWrite => ({
      serial: 0,
      write: {
        kind: "transition",
        id: `actor-${at}` as ActorId,
        shard: number as ShardId,
        epoch: 1,
        expectedVersion: 1,
        head: "{}",
        index: passiveIndexing("kind", { labels: ["same", `tag=${number}`] }),
      },
    }));
    const [shapes, , fields, , fenced] = new Unpackr().unpack(packWrites(batch));
    assert.deepEqual(shapes, distinct.map((at) => ["kind", 0, "kind", ["same", `tag=${at}`], 3]));
    assert.deepEqual(order.map((_, at) => fields[at * FIELDS_OF_WRITE + SHAPE_FIELD] - 1), order);
    assert.deepEqual(fenced, distinct.map(String));
  }
});
