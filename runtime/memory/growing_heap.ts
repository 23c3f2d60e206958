/**
 * GrowingHeap: bounds the heap during bulk work, and among large texts.
 *
 * Intuition: while a thread is busy, V8 lets garbage grow to several times what is alive. Work that already runs in
 * large batches can afford a collection between two of them. But each one discards some compiled code, so only the
 * heap's growth causes it: the texts of many small jobs die young, and need none.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { Heap } from "./heap.ts";

/** Growth since the last collection that is worth the pause of another, bytes. More than the young generation holds. */
export const GROWTH_BYTES_MAX = 64 * 2 ** 20;
/** Large texts after which the heap may have grown that much, bytes: their copies take several times their size. */
const PASSED_BYTES_MAX = 24 * 2 ** 20;

/** Returns a function to call with the size of each large text that is done with. It calls `tidy` after enough of them. */
export function afterLargeTexts(
  clock: Pick<Clock, "after">,
  tidy: () => void,
): (bytes: number) => void {
  let passed = 0;
  return (bytes) => {
    const isDue = passed >= PASSED_BYTES_MAX;
    passed += bytes;
    if (isDue || passed < PASSED_BYTES_MAX) return;
    // By then the caller has let go of it.
    clock.after(0, () => {
      passed = 0;
      tidy();
    });
  };
}

/** Returns a function to call between batches. It collects garbage if the heap has grown that much. */
export function collectWhenGrown(
  heap: Pick<Heap, "usedBytes" | "collect"> | undefined,
): () => void {
  if (heap === undefined) return () => {};
  let leastBytes = heap.usedBytes();
  return () => {
    const bytes = heap.usedBytes();
    leastBytes = Math.min(leastBytes, bytes);
    if (bytes - leastBytes < GROWTH_BYTES_MAX) return;
    heap.collect();
    leastBytes = heap.usedBytes();
  };
}
