/**
 * ErrorKeys: how a program repeats a call whose job or signal the client has named.
 *
 * Intuition: the `idempotencyKey` of an error is all that reaches the next call, which may be in another process. So it has
 * the generated id, and says whether an attempt may have arrived. If so, the next call is a repetition, as old as the time
 * in the id. The form of a bare id doesn't tell who has chosen it, so only its own process knows that it is in doubt.
 * @module
 */
import { isJobId, timeOfJobId } from "./job_ids.ts";
import { RetryAge } from "./retry_age.ts";
import { steadyMs } from "./steady_clock.ts";

const KEY = /^orrery-(job|new)-(.*)$/;
const SIGNAL_KEY = /^orrery-(signal|unsent)-(.*)$/;
/** A node allows for so much more than the age that it is told, ms. */
const CLOCK_SLACK_MS = 30_000;
const DOUBTFUL_IDS_MAX = 100_000;

/** The generated ids that unknown outcomes have shown, oldest first. */
const doubtfulIds = new Set<string>();

/** `mayExist`: an attempt may have made the job. */
export function keyOfError(id: string, { mayExist }: { readonly mayExist: boolean }): string {
  return `orrery-${mayExist ? "job" : "new"}-${id}`;
}

/** What the key of an error stands for; undefined for any other key. */
export function readKeyOfError(key: string): { id: string; retryAge: RetryAge } | undefined {
  const [, kind, id = ""] = KEY.exec(key) ?? [];
  if (!isJobId(id)) return undefined;
  return { id, retryAge: kind === "job" ? ageOf(id) : new RetryAge() };
}

/** For a signal that can't have arrived: the key that sends it as `key`, but not as a repetition. */
export function keyOfUnsentSignal(key: string): string {
  const [, , id = ""] = SIGNAL_KEY.exec(key) ?? [];
  return isJobId(id) ? `orrery-unsent-${id}` : key;
}

/** How to send a signal for which the program has given this key. */
export function readKeyOfSignal(given: string): { key: string; retryAge: RetryAge } {
  const [, kind, id = ""] = SIGNAL_KEY.exec(given) ?? [];
  if (!isJobId(id)) return { key: given, retryAge: new RetryAge() };
  return { key: `orrery-signal-${id}`, retryAge: kind === "signal" ? ageOf(id) : new RetryAge() };
}

/** From now on, a submission with this generated id is a repetition. */
export function noteDoubtful(id: string): void {
  doubtfulIds.add(id);
  if (doubtfulIds.size > DOUBTFUL_IDS_MAX) doubtfulIds.delete(doubtfulIds.values().next().value!);
}

/** For a submission to which the program has given this id, or none. */
export function ageOfGivenId(id: string | undefined): RetryAge {
  return id !== undefined && doubtfulIds.has(id) ? ageOf(id) : new RetryAge();
}

function ageOf(id: string): RetryAge {
  const retryAge = new RetryAge();
  const ageMs = Date.now() - timeOfJobId(id);
  // An id from the future is of another clock, and may have any age.
  retryAge.start(ageMs < -CLOCK_SLACK_MS ? 0 : steadyMs() - ageMs);
  return retryAge;
}
