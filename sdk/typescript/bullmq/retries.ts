/**
 * Retries: removes a job, so that a `failed` listener can do it before the retry, even if that has no backoff.
 *
 * Intuition: when the listener is called, the node may have sent the retry already, and a running job can't be removed.
 * So this removal cancels it, and the process's workers don't begin it meanwhile.
 * @module
 */
import { reachOfJob } from "./call_order.ts";
import { removeTree } from "./children.ts";
import type { Link } from "./link.ts";
import { openRuns } from "./run.ts";
import { checkRemovable } from "./schedulers.ts";
import { unless } from "./unless.ts";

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

/** Tells whether the job is gone. Nothing may be awaited between the program's call and this one. */
export function removeJob(
  link: Link,
  id: string | undefined,
  removeChildren: boolean | undefined,
): Promise<boolean> {
  const isRetry = announced?.queue === link.queue && announced.id === id &&
    !openRuns.has(announced.storedId);
  const retryId = isRetry ? announced!.storedId : undefined;
  if (retryId) withdrawn.add(retryId);
  return link.order.run(reachOfJob(id), async () => {
    try {
      const stored = await link.find(id);
      await checkRemovable(link, String(id), stored);
      const stop = retryId ? () => cancel(link, retryId) : undefined;
      return stored === undefined || await removeTree(link, stored, { removeChildren, stop });
    } finally {
      if (retryId) withdrawn.delete(retryId);
    }
  });
}

async function cancel({ client }: Link, storedId: string): Promise<void> {
  const handle = client.job(storedId);
  const job = await unless([404, 409], handle.cancel());
  if (job?.state === "running") await unless(404, handle.ended());
}
