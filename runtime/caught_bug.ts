/**
 * CaughtBug: a programming error in code that outlasts failures of the store or of other nodes.
 *
 * Such code tries again or does without the answer, so a bug there would look like a slow store. It passes what it has
 * caught to `reportIfBug`, which makes a bug an unhandled rejection. That fails a test or a simulation. A node logs it
 * and goes on (main.ts), because the node that took over its shards would meet the same bug.
 * @module
 */

/** By name, because test runners such as Jest have their own error classes. */
const BUGS: readonly unknown[] = ["TypeError", "ReferenceError", "RangeError", "InvariantError"];

class CaughtBug extends Error {
  override readonly name = "CaughtBug";

  constructor(cause: unknown) {
    super(`A bug in Orrery has made an operation fail; please report it: ${cause}`, { cause });
  }
}

/** Tells whether an unhandled rejection comes from `reportIfBug`. Its `cause` is the bug. */
export function isCaughtBug(reason: unknown): reason is Error {
  return reason instanceof Error && reason.name === "CaughtBug";
}

/** Not for the errors of `fetch`, which rejects with a `TypeError` when the network fails. */
export function reportIfBug(error: unknown): undefined {
  if (BUGS.includes((error as Error | undefined)?.name)) void Promise.reject(new CaughtBug(error));
}

/** Returns a handler for `catch` that reports a bug, and answers every failure with `value`. */
export function fallBackTo<Value>(value: Value): (error: unknown) => Value {
  return (error) => reportIfBug(error) ?? value;
}
