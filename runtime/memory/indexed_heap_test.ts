import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { IndexedHeap } from "./indexed_heap.ts";

Deno.test("IndexedHeap has its least item first, whichever items come, change and go", async () => {
  const step = fc.tuple(fc.nat(30), fc.option(fc.nat(50), { freq: 3 }));
  await fc.assert(fc.property(fc.array(step, { maxLength: 300, size: "max" }), (steps) => {
    const items = Array.from({ length: 31 }, () => ({ place: 0, value: Infinity }));
    const heap = new IndexedHeap<typeof items[0]>((one, other) => one.value < other.value);
    for (const [at, value] of steps) {
      items[at]!.value = value ?? Infinity;
      heap[value === null ? "delete" : "put"](items[at]!);
      assert.equal(heap.first?.value ?? Infinity, Math.min(...items.map(({ value }) => value)));
      assert.equal(heap.items.length, items.filter(({ value }) => value < Infinity).length);
    }
  }));
});
