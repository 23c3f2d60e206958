/**
 * Async: sleeps, deadlines and retries.
 *
 * The functions and their options are named as in Deno's `@std/async`. They take a {@link Clock}, so that the simulator
 * and the test node run them on virtual time.
 * @module
 */
import { type BackoffOptions, exponentialBackoff } from "./backoff.ts";
import type { Clock } from "./clock.ts";

interface DelayOptions {
  readonly clock: Pick<Clock, "after">;
  /** Ends the wait early, with a rejection by the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** Resolves after `ms`. */
export function delay(ms: number, { clock, signal }: DelayOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal === undefined) return void clock.after(ms, resolve);
    signal.throwIfAborted();
    const abort = () => {
      timer.cancel();
      reject(signal.reason);
    };
    signal.addEventListener("abort", abort, { once: true });
    const timer = clock.after(ms, () => {
      signal.removeEventListener("abort", abort);
      resolve();
    });
  });
}

/** Settles as `work` does, or rejects if that takes longer than `ms`. The work itself is not stopped. */
export function deadline<Value>(
  work: Promise<Value>,
  ms: number,
  { clock }: Pick<DelayOptions, "clock">,
): Promise<Value> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(ms, () => reject(new Error(`no answer within ${ms} ms`)));
    work.finally(() => timer.cancel()).then(resolve, reject);
  });
}

interface RetryOptions extends DelayOptions, BackoffOptions {
  /** Returns false for an error that is thrown at once. By default every error is retried. */
  readonly isRetriable?: (error: unknown) => boolean;
}

/** Calls `work` until it succeeds or the signal aborts. Unlike `@std/async`, it has no jitter and no last attempt. */
export async function retry<Value>(
  work: () => Value | Promise<Value>,
  options: RetryOptions,
): Promise<Value> {
  for (let retries = 0;; retries++) {
    options.signal?.throwIfAborted();
    try {
      return await work();
    } catch (error) {
      if (options.isRetriable?.(error) === false) throw error;
    }
    await delay(exponentialBackoff(retries, options), options);
  }
}
