/**
 * Retries: a `failed` listener can remove a job before its retry, even if that has no backoff.
 *
 * Intuition: when the listener is called, the node may have sent the retry already, and a running job can't be removed.
 * So this removal cancels it, and the process's workers don't begin it meanwhile.
 * @module
 */
import { type Link, unless } from "./link.ts";
import { openRuns } from "./run.ts";

interface Retry {
  readonly queue: string;
  readonly id: string | undefined;
  readonly storedId: string;
}

/** The one whose listeners are being called. */
let announced: Retry | undefined;

/** The stored ids of the retries that are being cancelled. */
export const withdrawn: Set<string> = new Set();

export function announceRetry(retry: Retry, emit: () => void): void {
  announced = retry;
  try {
    emit();
  } finally {
    announced = undefined;
  }
}

/** Must be called with the program's call, and its result when that has its turn. Undefined: it is no such retry. */
export function withdrawRetry(
  link: Link,
  id: string | undefined,
): (() => Promise<void>) | undefined {
  if (announced?.queue !== link.queue || announced.id !== id) return undefined;
  const { storedId } = announced;
  if (openRuns.has(storedId)) return undefined;
  withdrawn.add(storedId);
  return async () => {
    try {
      const handle = link.client.job(storedId);
      const job = await unless([404, 409], handle.cancel());
      if (job?.state === "running") await unless(404, handle.ended());
    } finally {
      withdrawn.delete(storedId);
    }
  };
}
