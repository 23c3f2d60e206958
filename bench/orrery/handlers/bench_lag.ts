/**
 * A handler whose result is how late it was called, ms; its payload is the time at which it was due.
 * @module
 */

/** The handler. */
export default {
  name: "bench-lag",
  run: (_: unknown, dueMs: number): number => Date.now() - dueMs,
};
