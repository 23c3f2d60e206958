/**
 * ErrorKeys: the `idempotencyKey` of an error, for a job whose id the client has generated.
 *
 * Intuition: the key is all that reaches the next call, which may be in another process. So it has the id, and says
 * whether an attempt may have arrived. If so, the next call is a repetition, as old as the time in the id.
 * @module
 */
import { isJobId, timeOfJobId } from "./job_ids.ts";
import { RetryAge } from "./retry_age.ts";

const KEY = /^orrery-(job|new)-(.*)$/;
/** A node allows for so much more than the age that it is told, ms. */
const CLOCK_SLACK_MS = 30_000;

/** `mayExist`: an attempt may have made the job. */
export function keyOfError(id: string, { mayExist }: { readonly mayExist: boolean }): string {
  return `orrery-${mayExist ? "job" : "new"}-${id}`;
}

/** What the key of an error stands for; undefined for any other key. */
export function readKeyOfError(key: string): { id: string; retryAge: RetryAge } | undefined {
  const [, kind, id = ""] = KEY.exec(key) ?? [];
  if (!isJobId(id)) return undefined;
  const retryAge = new RetryAge();
  const madeMs = timeOfJobId(id);
  // An id from the future is of another clock, and may have any age.
  if (kind === "job") retryAge.start(madeMs > Date.now() + CLOCK_SLACK_MS ? 0 : madeMs);
  return { id, retryAge };
}
