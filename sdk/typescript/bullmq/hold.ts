/**
 * Hold: makes a removal of many requests look like one step to other processes. Their workers start none of its jobs,
 * and an `add` whose id it may free waits for its end.
 * @module
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { warnOnce } from "./differences.ts";
import type { Link } from "./link.ts";

/** So long a hold outlasts a process that dies. */
const HOLD_MS = 10_000;
/** A process removes from a queue one call at a time. */
const NAME = `bullmq-${randomUUID()}`;

/** `work` begins at once, so that it can read; it awaits `held` before it deletes. */
export async function withHold<Result>(
  { client, queue }: Link,
  work: (held: Promise<unknown>) => Promise<Result>,
): Promise<Result> {
  // A key without the scope `admin` is refused.
  const holdFor = (ms: number) =>
    client.queues.cooldown(queue, { for: ms, hold: NAME }).catch(() => void warnOnce("force"));
  const done = new AbortController();
  const held = holdFor(HOLD_MS);
  const released = held.then(async (answer) => {
    if (answer === undefined) return;
    const { signal } = done;
    while (await sleep(HOLD_MS / 3, true, { signal }).catch(() => false)) await holdFor(HOLD_MS);
    await holdFor(0);
  });
  try {
    return await work(held);
  } finally {
    done.abort();
    await released;
  }
}
