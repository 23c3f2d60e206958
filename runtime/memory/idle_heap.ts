/**
 * IdleHeap: returns memory to the system when a thread's work has been over for minutes.
 *
 * Intuition: V8 lets a heap grow while there is work, because that is faster, and then keeps it. The collection that
 * returns it also discards compiled code, so it must not come in the pause between two bursts, or under steady load.
 *
 * Invariants: runtime.I1. A collection comes only after {@link IDLE_MS} with hardly any work, or with at most a tenth of
 * the most since the last collection. runtime.I2. It comes only if the heap has grown by {@link IDLE_GROWTH_BYTES_MIN}
 * since the last one. runtime.I3. Without `--expose-gc` nothing happens.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import type { Heap } from "./heap.ts";

/** How often a thread looks back on its work, ms. Memory returns one or two such periods after the work. */
const IDLE_MS = 120_000;
/** Work in one period that is too little to need compiled code. */
export const IDLE_WORK_MAX = 100;
/** Growth that makes a collection worth its pause of 30 to 70 ms, bytes. */
export const IDLE_GROWTH_BYTES_MIN = 16 * 2 ** 20;

/** Shrinks the heap when `worked`, a counter that only grows, has slowed down; the returned function ends that. */
export function collectWhenIdle(
  clock: Pick<Clock, "after">,
  { heap, worked, isBusy }: {
    readonly heap: Pick<Heap, "sizeBytes" | "shrink"> | undefined;
    readonly worked: () => number;
    /** True while work is under way that must not be paused. */
    readonly isBusy?: () => boolean;
  },
): () => void {
  if (heap === undefined) return () => {};
  let [seen, most, shrunkBytes] = [0, 0, 0];
  let timer: Timer;
  const look = (): void => {
    const work = worked() - seen;
    seen += work;
    most = Math.max(most, work);
    const isIdle = work <= Math.max(IDLE_WORK_MAX, most / 10) && !isBusy?.();
    if (isIdle && heap.sizeBytes() - shrunkBytes >= IDLE_GROWTH_BYTES_MIN) {
      heap.shrink();
      [most, shrunkBytes] = [0, heap.sizeBytes()];
    }
    timer = clock.after(IDLE_MS, look);
  };
  timer = clock.after(IDLE_MS, look);
  return () => timer.cancel();
}
