import assert from "node:assert/strict";
import { ChurnMap } from "./churn_map.ts";

Deno.test("ChurnMap has the entries and the order of a Map, through many moves", () => {
  const [map, model] = [new ChurnMap<number, number>(), new Map<number, number>()];
  for (let at = 0; at < 2_000; at++) {
    for (const one of [map, model]) one.set(at * 7 % 31, at);
    assert.equal(map.delete(at * 5 % 29), model.delete(at * 5 % 29));
    assert.deepEqual([map.keys(), map.values()], [[...model.keys()], [...model.values()]]);
  }
});
