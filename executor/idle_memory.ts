/**
 * IdleMemory: an executor-host and each of its sandboxes return their memory minutes after a burst of attempts, and
 * after large histories.
 * @module
 */
import { afterLargeTexts, collectWhenGrown } from "../runtime/memory/growing_heap.ts";
import { exposedHeap } from "../runtime/memory/heap_driver.ts";
import { collectWhenIdle } from "../runtime/memory/idle_heap.ts";

/**
 * Once per thread, before any handler is loaded, which might replace the timers. `worked`: attempts so far. Returns the
 * function to call with the size of each large history.
 */
export function returnMemoryWhenIdle(
  work: { readonly worked: () => number; readonly isBusy?: () => boolean },
): (chars: number) => void {
  const { setTimeout, clearTimeout } = globalThis;
  const after = (delayMs: number, fire: () => void) => {
    const timer = setTimeout(fire, delayMs);
    return { cancel: () => clearTimeout(timer) };
  };
  const heap = exposedHeap();
  collectWhenIdle({ after }, { ...work, heap });
  const passed = afterLargeTexts({ after }, collectWhenGrown(heap));
  Reflect.set(globalThis, "gc", undefined); // Some packages call it wherever they find it.
  return passed;
}
