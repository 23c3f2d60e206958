/**
 * OwnerWait: while a job's shard moves, no node takes its attempt's steps and checkpoints. They wait for the next owner,
 * because a refusal would fail the attempt and repeat the step's work.
 *
 * Invariant: dispatch.OW1. Only a write that certainly had no effect is repeated, and for at most `OWNER_WAIT_MS`.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import { STORE_RETRY_MIN_MS } from "../../runtime/limits.ts";

/** Some three times as long as the takeover of a dead node's shards, ms. */
export const OWNER_WAIT_MS = 10_000;

/** Repeats `write` while it finds no owner (false, or a passing fault) and `mayWait`; ends as its last call did. */
export async function waitingForOwner(
  write: () => Promise<boolean>,
  { clock, mayWait }: { readonly clock: Clock; readonly mayWait: () => boolean },
): Promise<boolean> {
  const untilMs = clock.monotonicMs() + OWNER_WAIT_MS;
  const waits = () => mayWait() && clock.monotonicMs() < untilMs;
  for (;;) {
    const written = write();
    if (await written.catch(isFinal) || !waits()) return await written;
    await new Promise<void>((resume) => clock.after(STORE_RETRY_MIN_MS, resume));
    if (!waits()) return await written;
  }
}

function isFinal(error: unknown): boolean {
  return !(error instanceof Fault) || error.ambiguous || !error.retryable;
}
