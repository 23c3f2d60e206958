/**
 * GrowingHeap: bounds the heap during long bulk work.
 *
 * Intuition: while a thread is busy, V8 lets garbage grow to several times what is alive. Work that already runs in
 * large batches can afford a collection between two of them.
 * @module
 */
import type { Clock } from "../clock.ts";

/** Growth since the last collection that is worth the pause of another, bytes. */
export const GROWTH_BYTES_MAX = 32 * 2 ** 20;

/** V8's own collector, if the process has it. Unlike that for an idle heap, it keeps compiled code and empty pages. */
export function quickCollector(): (() => void) | undefined {
  const collector: unknown = Reflect.get(globalThis, "gc");
  return typeof collector === "function" ? () => void collector() : undefined;
}

/** Large texts that are worth a collection once they are done with, bytes: their copies take several times as much. */
const PASSED_BYTES_MAX = 24 * 2 ** 20;

/** Returns a function to call with the size of each large text that is done with. Other work never causes a pause. */
export function collectWhenPassed(
  clock: Pick<Clock, "after">,
  collect: (() => void) | undefined,
): (bytes: number) => void {
  let passed = 0;
  return (bytes) => {
    const isDue = passed >= PASSED_BYTES_MAX;
    passed += bytes;
    if (collect === undefined || isDue || passed < PASSED_BYTES_MAX) return;
    // By then the caller has let go of it.
    clock.after(0, () => {
      passed = 0;
      collect();
    });
  };
}

/** Returns a function to call between batches. It collects garbage if the heap has grown that much. */
export function collectWhenGrown(
  { collect, usedBytes }: {
    readonly collect: (() => void) | undefined;
    readonly usedBytes: () => number;
  },
): () => void {
  let leastBytes = Infinity;
  return () => {
    const bytes = usedBytes();
    leastBytes = Math.min(leastBytes, bytes);
    if (collect === undefined || bytes - leastBytes < GROWTH_BYTES_MAX) return;
    collect();
    leastBytes = usedBytes();
  };
}
