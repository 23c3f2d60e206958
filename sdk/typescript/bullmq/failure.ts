/**
 * Failure: turns what a processor has thrown into an error that makes the node do what BullMQ would.
 *
 * Intuition: the node reads `retryable` and `retryAfter` of an error, and BullMQ doesn't. Errors of other libraries
 * may have such fields, so an error is passed on as it is only if they agree with the decision.
 * @module
 */
import { warnOnce } from "./differences.ts";
import { UnrecoverableError } from "./errors.ts";
import type { Job } from "./job.ts";
import { backoffOf, isCustom } from "./job_fields.ts";
import type { BackoffStrategy } from "./options.ts";
import type { Run } from "./run.ts";

/** The node cuts a longer `retryAfter`. */
const RETRY_AFTER_MS_MAX = 7 * 86_400_000;

interface Wishes {
  readonly retryable?: unknown;
  readonly retryAfter?: unknown;
}

export async function failureOf(
  error: Error & Wishes,
  { job, run, strategy }: { job: Job; run: Run; strategy: BackoffStrategy | undefined },
): Promise<Error> {
  const wishes = await wishesOf(error, { job, run, strategy });
  const isAsWished = (error.retryable === false) === (wishes.retryable === false) &&
    error.retryAfter === wishes.retryAfter;
  if (isAsWished || run.usesContext && Object.keys(wishes).length === 0) return error;
  const { name, message, stack, cause, code } = error as Error & { code?: unknown };
  return Object.assign(new Error(message), { name, stack, cause, code }, wishes);
}

async function wishesOf(
  error: Error,
  { job, run, strategy }: Parameters<typeof failureOf>[1],
): Promise<Wishes> {
  const { attempts, backoff: given } = job.opts;
  const made = job.attemptsMade + 1;
  if (run.ctx.isLastAttempt) return {};
  // After a retry by hand the node allows all attempts again, and BullMQ only one.
  const isFinal = run.isDiscarded || made >= attempts! || error instanceof UnrecoverableError ||
    error.name === "UnrecoverableError";
  if (isFinal) return { retryable: false };
  const backoff = backoffOf(given);
  if (backoff === undefined) return {};
  const { type = "fixed", delay = 0, jitter = 0 } = backoff;
  if (!isCustom(backoff)) {
    const fullMs = delay * (type === "fixed" ? 1 : 2 ** (made - 1));
    job.delay = Math.round(fullMs * (1 - jitter * Math.random()));
    // Otherwise the node comes to the same delay.
    const isOwn = jitter > 0 || run.reset !== undefined;
    return isOwn && job.delay <= RETRY_AFTER_MS_MAX ? { retryAfter: `${job.delay}ms` } : {};
  }
  try {
    if (strategy === undefined) {
      throw new Error(`the backoff "${type}" needs \`settings.backoffStrategy\` on the Worker`);
    }
    const delayMs = await strategy(made, type, error, job);
    if (delayMs === -1) return { retryable: false };
    job.delay = Math.max(0, Math.ceil(delayMs) || 0);
    if (job.delay > RETRY_AFTER_MS_MAX) warnOnce("attempts");
    return { retryAfter: `${job.delay}ms` };
  } catch (problem) {
    job.queue.emit("error", problem);
    return { retryable: false };
  }
}
