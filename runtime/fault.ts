/**
 * Fault: the three ways in which something can go wrong, kept apart.
 *
 * Intuition: a bug is an {@link invariant} that does not hold; it throws, crashes its actor and supervision decides. An
 * expected outcome is a value in a reply union. A failure outside the program (a full disk, an unreachable store) is a
 * {@link Fault} with a code from a closed list, so that no code ever matches on message text.
 *
 * @module
 */

/** Why an outside system failed. `retryable` and `ambiguous` follow from the code alone. */
export type FaultCode =
  /** Nothing answered in time: the write may or may not have been applied. */
  | "timeout"
  /** The store is unreachable or closed: nothing was applied. */
  | "unavailable"
  /** No space is left: nothing was applied. */
  | "full"
  /** The store accepts reads only: nothing was applied. */
  | "read-only"
  /** One of our own limits was reached: nothing was applied; try again later. */
  | "overloaded"
  /** What the store holds cannot be read: an operator must act. */
  | "corrupt"
  /** The store belongs to another configuration or program version: an operator must act. */
  | "mismatch";

const CODES_FINAL: ReadonlySet<FaultCode> = new Set<FaultCode>(["corrupt", "mismatch"]);

/** A failure outside the program, raised by drivers and handled where there is a policy for it. */
export class Fault extends Error {
  override readonly name = "Fault";
  /** The operation that failed, e.g. `store.apply`. */
  readonly op: string;
  readonly code: FaultCode;

  constructor(op: string, code: FaultCode, options: { message: string; cause?: unknown }) {
    super(`${op}: ${options.message}`, { cause: options.cause });
    this.op = op;
    this.code = code;
  }

  /** True when a retry may succeed without an operator's action. */
  get retryable(): boolean {
    return !CODES_FINAL.has(this.code);
  }

  /** True when the failed write may have been applied nevertheless. */
  get ambiguous(): boolean {
    return this.code === "timeout";
  }
}

/** The store has answered that another transaction's lock was in the way, so the link to it works. */
export class LockFault extends Fault {
  constructor(op: string, message: string) {
    super(op, "unavailable", { message });
  }
}

/** Its `advice` is written for the sender of the request, and names no file or host. */
export class AdvisedFault extends Fault {
  constructor(op: string, code: "timeout" | "overloaded", readonly advice: string) {
    super(op, code, { message: advice });
  }
}

/** Raised by {@link invariant}: a bug of ours, never a user's mistake. */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/** States what must be true here; throws {@link InvariantError} with `message` when it is not. */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

/** What was thrown, as an error. */
export function errorOf(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown), { cause: thrown });
}

/** For the end of a switch over a union: the compiler proves that no case is missing. */
export function unreachable(value: never): never {
  throw new InvariantError(`unexpected case: ${JSON.stringify(value)}`);
}
