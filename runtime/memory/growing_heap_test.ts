import assert from "node:assert/strict";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { afterLargeTexts, collectWhenGrown, GROWTH_BYTES_MAX } from "./growing_heap.ts";

Deno.test("collectWhenGrown() collects after enough growth, and not again for what stays alive", () => {
  const heap = { alive: 100, garbage: 0, collections: 0 };
  const between = collectWhenGrown({
    usedBytes: () => heap.alive + heap.garbage,
    collect: () => Object.assign(heap, { garbage: 0, collections: heap.collections + 1 }),
  });
  const after = (change: Partial<typeof heap>) => {
    Object.assign(heap, change);
    between();
    return heap.collections;
  };
  assert.equal(after({ garbage: GROWTH_BYTES_MAX }), 1, "also at the first look");
  assert.equal(after({}), 1);
  assert.equal(after({ garbage: GROWTH_BYTES_MAX - 1 }), 1);
  assert.equal(after({ garbage: GROWTH_BYTES_MAX }), 2);
  assert.equal(after({ alive: 2 * GROWTH_BYTES_MAX }), 3);
  assert.equal(after({}), 3);
});

Deno.test("the heap is tidied once after many large texts, and not for a few", () => {
  const clock = new VirtualClock();
  let times = 0;
  const passed = afterLargeTexts(clock, () => times++);
  const after = (...sizesMiB: number[]) => {
    for (const size of sizesMiB) passed(size * 2 ** 20);
    clock.advance(1);
    return times;
  };
  assert.deepEqual([after(10, 10), after(10, 30, 30), after(10), after(20)], [0, 1, 1, 2]);
});
