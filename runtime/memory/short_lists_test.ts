import assert from "node:assert/strict";
import { filtered, pushed } from "./short_lists.ts";

Deno.test("pushed() keeps the order, from an empty list on", () => {
  assert.deepEqual([1, 2, 3].reduce<number[]>(pushed, []), [1, 2, 3]);
});

Deno.test("filtered() asks about each item once, and copies only if it drops one", () => {
  const items = Object.freeze([0, 1, 2, 3]);
  for (let mask = 0; mask < 16; mask++) {
    const asked: number[] = [];
    const keeps = (item: number) => (mask >> item & 1) === 1;
    const kept = filtered(items, (item, at) => asked.push(at) > 0 && keeps(item));
    assert.deepEqual([kept, asked, kept === items], [items.filter(keeps), items, mask === 15]);
  }
});
