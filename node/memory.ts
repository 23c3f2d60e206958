/**
 * The memory budget of a node, and the return of the memory that large texts leave behind.
 * @module
 */
import type { Config } from "../config/schema.ts";
import type { Clock } from "../runtime/clock.ts";
import { trimAllocator } from "../runtime/memory/allocator_driver.ts";
import { MemoryBudget } from "../runtime/memory/budget.ts";
import { collectWhenPassed, quickCollector } from "../runtime/memory/growing_heap.ts";

export function memoryBudgetOf({ node }: Config, clock: Clock): MemoryBudget {
  const collect = quickCollector();
  const released = collectWhenPassed(clock, () => {
    collect?.();
    trimAllocator();
  });
  return new MemoryBudget(clock, node.memoryBudgetMiB * 2 ** 20, released);
}
