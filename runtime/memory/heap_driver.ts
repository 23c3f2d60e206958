/**
 * The heap of this thread, as V8 shows it.
 * @module
 */
import type { Heap } from "./heap.ts";

/** Undefined unless the process was started with `--expose-gc`. It keeps working if the globals are replaced. */
export function exposedHeap(): Heap | undefined {
  const gc: unknown = Reflect.get(globalThis, "gc");
  if (typeof gc !== "function") return undefined;
  const { memoryUsage } = Deno;
  const bytesOf = (part: "heapTotal" | "heapUsed"): number => {
    const usage = memoryUsage();
    return usage[part] + usage.external;
  };
  return {
    sizeBytes: () => bytesOf("heapTotal"),
    usedBytes: () => bytesOf("heapUsed"),
    collect: () => {
      gc();
      gc({ type: "minor" }); // Waits until the first has freed its buffers, which it does in the background.
    },
    shrink: () => void gc({ type: "major", execution: "sync", flavor: "last-resort" }),
  };
}
