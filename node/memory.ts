/**
 * The memory budget of a node, and the return of the memory that large texts and bursts leave behind.
 * @module
 */
import type { Config } from "../config/schema.ts";
import type { Clock } from "../runtime/clock.ts";
import { trimAllocator } from "../runtime/memory/allocator_driver.ts";
import { MemoryBudget } from "../runtime/memory/budget.ts";
import { afterLargeTexts, collectWhenGrown } from "../runtime/memory/growing_heap.ts";
import { exposedHeap } from "../runtime/memory/heap_driver.ts";
import { collectWhenIdle } from "../runtime/memory/idle_heap.ts";

export function memoryBudgetOf({ node }: Config, clock: Clock): MemoryBudget {
  const collect = collectWhenGrown(exposedHeap());
  const released = afterLargeTexts(clock, () => {
    collect();
    trimAllocator();
  });
  return new MemoryBudget(clock, node.memoryBudgetMiB * 2 ** 20, released);
}

/** `worked` grows while the node is busy. The returned function ends this. */
export function returnMemoryWhenIdle(clock: Clock, worked: () => number): () => void {
  const heap = exposedHeap();
  const shrink = (): void => {
    heap?.shrink();
    trimAllocator();
  };
  return collectWhenIdle(clock, { worked, heap: heap && { ...heap, shrink } });
}
