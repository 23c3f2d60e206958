/**
 * Backoff: which retry rules apply to a job, whether a failed attempt is followed by another, and after how long.
 *
 * Intuition: the handler's fields (`retryable: false`, `retryAfterMs`) win over the policy, and the policy's lists over
 * its budget. Delays grow by `factor`, by default doubling, and are spread by jitter, so that jobs which failed
 * together are not retried together.
 *
 * A job's own rules come first, then its handler's, then the default. A job may be accepted before its handler is
 * loaded, by a node with another version of it, or created by an older schedule; so a policy that is not the job's own
 * only counts until an attempt fails, when the handler's rules replace it.
 *
 * Invariant: job.RR1. Attempts that were made stay within those allowed, whatever the rules become (job.J10).
 * Not here: lost and interrupted attempts, which are no failures (ending.ts).
 * @module
 */
import { DURATION_MS_MAX, parseDuration } from "../../runtime/duration.ts";
import type { HandlerRetry } from "../executor/define.ts";
import { RETRY_DEFAULT, type RetryPolicy } from "./spec.ts";
import type { JobState } from "./state.ts";

/** Longest delay that a handler may request with `retryAfterMs`, ms: 7 days. A longer one is cut. */
export const RETRY_AFTER_MS_MAX = 7 * 86_400_000;

/** A failed attempt, as far as it matters for the next one. */
export interface Failure {
  /** The error's name, for the policy's lists. */
  readonly errorName: string;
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
  if (policy.notOn.includes(failure.errorName)) return { kind: "give-up", why: "not-on" };
  if (policy.on.length > 0 && !policy.on.includes(failure.errorName)) {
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

/** Rules as given by a job or a handler; durations in any form. */
export type RetryRules = {
  readonly [Field in keyof HandlerRetry]?: HandlerRetry[Field] | undefined;
};

/**
 * The policy of a job with `rules`; without them it would have `standard`. An empty object counts as none, and so do
 * exactly the fields of `standard`, because they are shown for a job without rules, and may be sent back.
 */
export function jobPolicy(rules: RetryRules, standard: RetryPolicy = RETRY_DEFAULT): RetryPolicy {
  const policy = policyOf(rules);
  const given = Object.values(rules).filter((rule) => rule !== undefined).length;
  const isShown = given === Object.keys(policy).length && isSame(policy, standard);
  return given === 0 || isShown ? standard : marked(policy, true);
}

/** The policy of jobs without rules of their own whose handler has `rules`. */
export function handlerPolicy(rules: RetryRules): RetryPolicy {
  return marked(policyOf(rules), false);
}

/** `policy` in place of `before`: from now on the job's own, unless it is the same. */
export function changedPolicy(before: RetryPolicy, policy: RetryPolicy): RetryPolicy {
  return isSame(before, policy) ? before : marked(policy, true);
}

/** `job` with the rules of the handler that just ran it, unless it has its own. */
export function underRules(job: JobState, rules: RetryRules | undefined): JobState {
  const { spec, counted, maxAttempts } = job;
  if (rules === undefined || isOwn(spec.retry)) return job;
  const policy = handlerPolicy(rules);
  if (isSame(policy, spec.retry)) return job;
  const spentBefore = maxAttempts - spec.retry.attempts;
  const attempts = Math.max(policy.attempts, counted + 1 - spentBefore); // (job.RR1)
  const retry = marked({ ...policy, attempts }, false);
  return { ...job, spec: { ...spec, retry }, maxAttempts: spentBefore + attempts };
}

/** A base above the default maximum raises it; one above a given maximum is cut to that. */
function policyOf(rules: RetryRules): RetryPolicy {
  const baseMs = parseDuration(rules.base);
  const maxMs = parseDuration(rules.max) ??
    Math.min(Math.max(RETRY_DEFAULT.maxMs, baseMs ?? 0), DURATION_MS_MAX);
  return {
    attempts: rules.attempts ?? RETRY_DEFAULT.attempts,
    backoff: rules.backoff ?? RETRY_DEFAULT.backoff,
    baseMs: Math.min(baseMs ?? RETRY_DEFAULT.baseMs, maxMs),
    factor: rules.factor ?? RETRY_DEFAULT.factor,
    maxMs,
    jitter: rules.jitter ?? RETRY_DEFAULT.jitter,
    on: rules.on ?? [],
    notOn: rules.notOn ?? [],
  };
}

/** Tells whether the policy is the job's own. By default it is if it differs from the default. */
function isOwn(policy: RetryPolicy): boolean {
  return policy.asked ?? !isSame(policy, RETRY_DEFAULT);
}

/** Marks whether the policy is the job's own only where its values don't show it. */
function marked({ asked: _, ...policy }: RetryPolicy, asked: boolean): RetryPolicy {
  return isOwn(policy) === asked ? policy : { ...policy, asked };
}

function isSame(one: RetryPolicy, other: RetryPolicy): boolean {
  const { attempts, backoff, baseMs, factor, maxMs, jitter, on, notOn } = one;
  return attempts === other.attempts && backoff === other.backoff && baseMs === other.baseMs &&
    factor === other.factor && maxMs === other.maxMs && jitter === other.jitter &&
    `${on}` === `${other.on}` && `${notOn}` === `${other.notOn}`;
}
