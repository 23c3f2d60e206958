/**
 * Heap: the port to a thread's heap and its collector.
 * @module
 */

/** A thread's heap, with the buffers outside of it. */
export interface Heap {
  /** What it has taken from the system. */
  readonly sizeBytes: () => number;
  /** What its objects take, dead ones too. */
  readonly usedBytes: () => number;
  /** Collects the garbage, and keeps the emptied pages. */
  readonly collect: () => void;
  /** Also returns those pages to the system. */
  readonly shrink: () => void;
}
