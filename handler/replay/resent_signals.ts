/**
 * ResentSignals: notices a signal for a key that a replay sends again with a client, outside of steps.
 *
 * Intuition: a client that makes up a signal's idempotency key calls whatever it finds in a global storage. That storage is
 * shared by all copies of the library, because a handler's client may come from another one than its worker.
 * @module
 */
import { AsyncStorage } from "../attempt/async_storage.ts";

const REPLAY = Symbol.for("orrery.replay");

export const RESENT_SIGNAL = "a client's signal is sent again each time that this job wakes, " +
  "because it is sent outside of steps. Send it in a step, or give it an " +
  "idempotencyKey";

/** Calls `onSignal` for each signal without an idempotency key that `run` sends, now or later. */
export function watchingSignals<Result>(run: () => Result, onSignal: () => void): Result {
  const holder = globalThis as Record<symbol, InstanceType<typeof AsyncStorage> | undefined>;
  return (holder[REPLAY] ??= new AsyncStorage()).run(onSignal, run);
}
