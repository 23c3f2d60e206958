/**
 * IdleMemory: an executor-host and each of its sandboxes return their memory when a burst of attempts is over, and
 * after large histories.
 * @module
 */
import { collectWhenPassed, quickCollector } from "../runtime/memory/growing_heap.ts";
import { collectWhenIdle, exposedCollector } from "../runtime/memory/idle_heap.ts";

/** Attempts that make a collection worth its pause. */
const ATTEMPTS_MIN = 2_000;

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
  collectWhenIdle({ after }, { ...work, workMin: ATTEMPTS_MIN, collect: exposedCollector() });
  const passed = collectWhenPassed({ after }, quickCollector());
  Reflect.set(globalThis, "gc", undefined); // Some packages call it wherever they find it.
  return passed;
}
