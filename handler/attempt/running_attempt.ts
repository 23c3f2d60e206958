/**
 * RunningAttempt: lets a client know that a handler calls it, so that it can have its waits checked for deadlocks.
 *
 * The storage is shared by all copies of the library, because a handler's client may come from another one than its worker.
 * Its reader is sdk/typescript/client/deadlock_checks.ts.
 * @module
 */
import { AsyncStorage } from "./async_storage.ts";

export interface RunningAttempt {
  readonly jobId: string;
  readonly attempt: number;
  /** A timer on the clock of the attempt, which is virtual on a test node. Returns the function that cancels it. */
  readonly after: (ms: number, run: () => void) => () => void;
}

type Storage = InstanceType<typeof AsyncStorage<RunningAttempt>>;

const storage = (globalThis as Record<symbol, Storage | undefined>)[
  Symbol.for("orrery.attempt")
] ??= new AsyncStorage();

/** Calls `run`; all that it begins belongs to `attempt`. */
export function asAttempt<Result>(attempt: RunningAttempt, run: () => Result): Result {
  return storage.run(attempt, run);
}

export function runningAttempt(): RunningAttempt | undefined {
  return storage.getStore();
}
