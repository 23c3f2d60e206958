import assert from "node:assert/strict";
import { ChurnMap, ChurnSet } from "./churn_map.ts";

Deno.test("ChurnMap has the entries and the order of a Map, through many moves", () => {
  const [map, model] = [new ChurnMap<number, number>(), new Map<number, number>()];
  for (let at = 0; at < 2_000; at++) {
    for (const one of [map, model]) one.set(at * 7 % 31, at);
    assert.equal(map.delete(at * 5 % 29), model.delete(at * 5 % 29));
    assert.deepEqual([map.keys(), map.values()], [[...model.keys()], [...model.values()]]);
  }
});

Deno.test("a loop that deletes each value of a ChurnSet meets all of them, across moves", () => {
  const set = new ChurnSet<number>();
  const all = Array.from({ length: 1_000 }, (_, at) => at);
  for (const value of all) set.add(value);
  const met = [];
  for (const value of set) if (set.delete(value)) met.push(value);
  assert.deepEqual([met, set.size, set.has(7)], [all, 0, false]);
});
