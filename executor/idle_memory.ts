/**
 * IdleMemory: an executor-host and each of its workers return their memory when a burst of attempts is over.
 * @module
 */
import { collectWhenIdle, exposedCollector } from "../runtime/memory/idle_heap.ts";

/** Attempts that make a collection worth its pause. */
const ATTEMPTS_MIN = 2_000;

/** Once per thread, before any handler is loaded, which might replace the timers. `worked`: attempts so far. */
export function returnMemoryWhenIdle(
  work: { readonly worked: () => number; readonly isBusy?: () => boolean },
): void {
  const { setTimeout, clearTimeout } = globalThis;
  const after = (delayMs: number, fire: () => void) => {
    const timer = setTimeout(fire, delayMs);
    return { cancel: () => clearTimeout(timer) };
  };
  collectWhenIdle({ after }, { ...work, workMin: ATTEMPTS_MIN, collect: exposedCollector() });
  Reflect.set(globalThis, "gc", undefined); // Some packages call it wherever they find it.
}
