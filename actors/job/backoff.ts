/**
 * Backoff: whether a failed attempt is followed by another, and after how long.
 *
 * Intuition: the handler's fields (`retryable: false`, `retryAfterMs`) win over the policy, and the policy's lists over
 * its budget. Delays grow by `factor`, by default doubling, and are spread by jitter, so that jobs which failed
 * together are not retried together.
 *
 * With a base of 10 s, a maximum of 1 min and the default jitter: 8–12 s, 16–24 s, 32–48 s, then 48–60 s each time.
 *
 * Not here: which policy applies (retry_policy.ts); lost and interrupted attempts, which are no failures (ending.ts).
 * @module
 */
import type { RetryPolicy } from "./spec.ts";

/** Longest delay that a handler may request with `retryAfterMs`, ms: 7 days. A longer one is cut. */
export const RETRY_AFTER_MS_MAX = 7 * 86_400_000;

/** A failed attempt, as far as it matters for the next one. */
export interface Failure {
  /** The error's name, for the policy's lists. */
  readonly errorName: string;
  /** The names of its base classes, which count like its own. */
  readonly bases?: readonly string[] | undefined;
  /** False: the handler ruled out another attempt. */
  readonly retryable: boolean;
  /** The delay that the handler requested, ms. */
  readonly retryAfterMs?: number | undefined;
  /** The delay was requested by a receiver: it is only a minimum. */
  readonly retryNoSooner?: true | undefined;
  /** Failed attempts of this budget, this one included: 1 for the first. */
  readonly failures: number;
}

/** The consequence of a failed attempt: another after `delayMs`, or the end, with the reason as text. */
export type RetryDecision =
  | { readonly kind: "retry"; readonly delayMs: number }
  | { readonly kind: "give-up"; readonly why: "spent" | "not-retryable" | "not-on" | "not-listed" };

/** Applies `policy` to `failure`; `chance` in [0, 1) determines the jitter. */
export function decideRetry(policy: RetryPolicy, failure: Failure, chance: number): RetryDecision {
  if (!failure.retryable) return { kind: "give-up", why: "not-retryable" };
  const names = [failure.errorName, ...failure.bases ?? []];
  const isIn = (list: readonly string[]) => names.some((name) => list.includes(name));
  if (isIn(policy.notOn)) return { kind: "give-up", why: "not-on" };
  if (policy.on.length > 0 && !isIn(policy.on)) {
    return { kind: "give-up", why: "not-listed" };
  }
  if (failure.failures >= policy.attempts) return { kind: "give-up", why: "spent" };
  const { retryAfterMs = NaN, retryNoSooner = false, failures } = failure;
  const ownMs = backoffMs(policy, { failures, chance });
  if (!Number.isFinite(retryAfterMs)) return { kind: "retry", delayMs: ownMs };
  const askedMs = Math.round(Math.min(Math.max(0, retryAfterMs), RETRY_AFTER_MS_MAX));
  return { kind: "retry", delayMs: retryNoSooner ? Math.max(ownMs, askedMs) : askedMs };
}

/**
 * The delay after the `failures`-th failure in a row: whole ms, at least 0, at most `policy.maxMs`,
 * within ± `policy.jitter` of the nominal delay. Near the maximum, delays are spread evenly over the range below it:
 * cutting them off there would retry half of all jobs at the same moment.
 */
export function backoffMs(
  policy: RetryPolicy,
  { failures, chance }: { readonly failures: number; readonly chance: number },
): number {
  // base 0 first: 0 × factor^n is NaN once the power overflows.
  const growth = policy.backoff === "fixed" ? 1 : policy.factor ** (failures - 1);
  const nominal = policy.baseMs === 0 ? 0 : Math.min(policy.baseMs * growth, policy.maxMs);
  const shortestMs = nominal * (1 - policy.jitter);
  const longestMs = Math.min(nominal * (1 + policy.jitter), policy.maxMs);
  return Math.round(shortestMs + chance * (longestMs - shortestMs));
}
