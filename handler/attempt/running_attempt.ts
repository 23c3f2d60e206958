/**
 * RunningAttempt: lets a client know that a handler calls it, so that it can have its waits checked for deadlocks.
 *
 * The storage is shared by all copies of the library, because a handler's client may come from another one than its worker.
 * Its reader is sdk/typescript/client/deadlock_checks.ts. That also looks for `awaitHandler` in stack traces, so each
 * runner awaits its handler in a function of this name, and a step its function in `awaitStep`.
 * @module
 */
import { AsyncStorage } from "./async_storage.ts";

export interface RunningAttempt {
  readonly jobId: string;
  readonly attempt: number;
  /** A timer on the clock of the attempt, which is virtual on a test node. Returns the function that cancels it. */
  readonly after: (ms: number, run: () => void) => () => void;
  /** Absent: it has no steps. */
  readonly isInAwaitedStep?: () => boolean;
}

type Storage = InstanceType<typeof AsyncStorage<RunningAttempt>>;

const OF_ATTEMPT = Symbol.for("orrery.attempt");

const storage = (globalThis as Record<symbol, Storage | undefined>)[OF_ATTEMPT] ??=
  new AsyncStorage();

/** Marks a signal that a handler is given, so that a client doesn't take it for a time limit (deadlock.DL3). */
export function ofAttempt(signal: AbortSignal): AbortSignal {
  (signal as unknown as Record<symbol, true>)[OF_ATTEMPT] = true;
  return signal;
}

/** Calls `run`; all that it begins belongs to `attempt`. */
export function asAttempt<Result>(attempt: RunningAttempt, run: () => Result): Result {
  return storage.run(attempt, run);
}

export function runningAttempt(): RunningAttempt | undefined {
  return storage.getStore();
}
