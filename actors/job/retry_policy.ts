/**
 * RetryPolicy: which retry rules apply to a job.
 *
 * A job's own rules come first, then its handler's, then the default. A job may be accepted before its handler is
 * loaded, by a node with another version of it, or created by an older schedule; so a policy that is not the job's own
 * only counts until an attempt fails, when the handler's rules replace it. So do the inherited rules of an own policy.
 *
 * Invariant: job.RR1. Attempts that were made stay within those allowed, whatever the rules become (job.J10).
 * Not here: the delays that follow from a policy (backoff.ts).
 * @module
 */
import { DURATION_MS_MAX, parseDuration } from "../../runtime/duration.ts";
import type { HandlerRetry } from "../../handler/define.ts";
import type { AttemptOrder } from "./attempt/attempt.ts";
import { RETRY_DEFAULT, RETRY_RULES, type RetryPolicy, type RetryRule } from "./spec.ts";
import type { JobState } from "./state.ts";

/** Rules as given by a job or a handler; durations in any form. */
export type RetryRules = {
  readonly [Field in RetryRule]?: HandlerRetry[Field] | undefined;
};

/** A job's rules. It inherits those that are listed, or with `true` those that it leaves out. */
export type JobRules = RetryRules & {
  readonly inherit?: boolean | readonly RetryRule[] | undefined;
};

export function inheritedOf({ inherit, ...rules }: JobRules): readonly RetryRule[] {
  if (!inherit) return [];
  return RETRY_RULES.filter((rule) =>
    inherit === true ? rules[rule] === undefined : inherit.includes(rule)
  );
}

/**
 * The policy of a job with `rules`; without them it would have `standard`. An empty object counts as none, and so do
 * exactly the fields of `standard`, because they are shown for a job without rules, and may be sent back.
 */
export function jobPolicy(rules: JobRules, standard: RetryPolicy = RETRY_DEFAULT): RetryPolicy {
  const [policy, inherited] = [policyOf(rules), inheritedOf(rules)];
  if (inherited.length > 0) return inheriting({ ...policy, inherited }, standard);
  const given = RETRY_RULES.filter((rule) => rules[rule] !== undefined).length;
  const isShown = given === Object.keys(policy).length && isSame(policy, standard);
  return given === 0 || isShown ? standard : withOrigin(policy, "job");
}

/** The policy of jobs without rules of their own whose handler has `rules`. */
export function handlerPolicy(rules: RetryRules): RetryPolicy {
  return withOrigin(policyOf(rules), "handler");
}

/** `policy` in place of `before`: a rule in `changes` is the job's own from now on, and the others stay whose they were. */
export function changedPolicy(
  before: RetryPolicy,
  { inherited: _, ...policy }: RetryPolicy,
  changes: Partial<RetryPolicy>,
): RetryPolicy {
  if (Object.keys(changes).length === 0) return before;
  const all = RETRY_RULES.filter((rule) => followsHandler(before, rule));
  const inherited = changes.inherited ?? all.filter((rule) => !(fieldOf(rule) in changes));
  if (isSame(before, policy) && `${inherited}` === `${before.inherited ?? []}`) return before;
  return withOrigin({ ...policy, ...(inherited.length > 0 && { inherited }) }, "job");
}

/** `job` with the rules of the handler that just ran it, unless it has its own. */
export function withHandlerRules(job: JobState, rules: RetryRules | undefined): JobState {
  const { spec, counted, maxAttempts } = job;
  const { inherited } = spec.retry;
  if (rules === undefined || isOwn(spec.retry) && !inherited) return job;
  const policy = inherited ? inheriting(spec.retry, policyOf(rules)) : handlerPolicy(rules);
  if (isSame(policy, spec.retry)) return job;
  const spentBefore = maxAttempts - spec.retry.attempts;
  const attempts = Math.max(policy.attempts, counted + 1 - spentBefore); // (job.RR1)
  const retry = withOrigin({ ...policy, attempts }, inherited ? "job" : "handler");
  return { ...job, spec: { ...spec, retry }, maxAttempts: spentBefore + attempts };
}

type Budget = Pick<AttemptOrder, "maxAttempts" | "spentBefore">;

/** What the job knows about the end of its attempts, for the order of the attempt `number`. */
export function budgetOf({ spec, maxAttempts }: JobState, number: number): Budget {
  if (spec.delivery === "at-most-once") return { maxAttempts: number };
  if (!followsHandler(spec.retry, "attempts")) return { maxAttempts };
  return { maxAttempts, spentBefore: maxAttempts - spec.retry.attempts };
}

/** The budget of an order after so many of its job's failures have stopped counting. */
export function raisedBudget({ maxAttempts, spentBefore }: Budget, recovered: number): Budget {
  return {
    ...(maxAttempts !== undefined && { maxAttempts: maxAttempts + recovered }),
    ...(spentBefore !== undefined && { spentBefore: spentBefore + recovered }),
  };
}

/** Tells whether the job has stored rules from its handler that a handler without `retry` wouldn't give it. */
export function hasHandlerRules(job: JobState): boolean {
  const { asked, inherited } = job.spec.retry;
  return (asked === false || inherited !== undefined) && withHandlerRules(job, {}) !== job;
}

/** The rules of a handler that declares `declared`. Without any, the defaults replace those of its earlier version. */
export function rulesInForce(
  order: Pick<AttemptOrder, "hasHandlerRules">,
  declared: HandlerRetry | undefined,
): HandlerRetry | undefined {
  return declared ?? (order.hasHandlerRules && {});
}

/** The number of the job's last attempt if a handler with `rules` runs this one, as after {@link withHandlerRules}. */
export function maxAttemptsOf(
  { key, maxAttempts, spentBefore }: Budget & Pick<AttemptOrder, "key">,
  rules: RetryRules | undefined,
): number | undefined {
  if (maxAttempts === undefined) return undefined;
  const last = rules === undefined || spentBefore === undefined
    ? maxAttempts
    : spentBefore + (rules.attempts ?? RETRY_DEFAULT.attempts);
  return Math.max(last, key.attempt); // (job.RR1)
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

/** Tells whether the job itself has asked for more than one attempt. */
export function asksForRetries(policy: RetryPolicy): boolean {
  return policy.attempts > 1 && !followsHandler(policy, "attempts");
}

/** What `rules` are once the job inherits them, until its handler's are known: an own value gives way to the default. */
export function inheritedValues(job: JobState, rules: readonly RetryRule[]): Partial<RetryPolicy> {
  const { retry } = job.spec;
  const made = job.counted - (job.maxAttempts - retry.attempts);
  const defaults = { ...RETRY_DEFAULT, attempts: Math.max(RETRY_DEFAULT.attempts, made + 1) }; // (job.RR1)
  return Object.fromEntries(
    rules.map((
      rule,
    ) => [fieldOf(rule), (followsHandler(retry, rule) ? retry : defaults)[fieldOf(rule)]]),
  );
}

/** The rules in which the job doesn't follow its handler, with their values. */
export function ownRulesOf(
  policy: RetryPolicy,
): [RetryRule, number | string | readonly string[]][] {
  if (policy.inherited === undefined && !isOwn(policy)) return [];
  return RETRY_RULES.filter((rule) => !followsHandler(policy, rule))
    .map((rule) => [rule, policy[fieldOf(rule)]]);
}

function followsHandler(policy: RetryPolicy, rule: RetryRule): boolean {
  return policy.inherited?.includes(rule) ?? !isOwn(policy);
}

/** `own` with its inherited rules from `handler`. If `base` then exceeds `max`, the inherited one gives way. */
function inheriting(own: RetryPolicy, handler: RetryPolicy): RetryPolicy {
  const { inherited = [] } = own;
  const policy = { ...own };
  for (const field of inherited.map(fieldOf)) Object.assign(policy, { [field]: handler[field] });
  if (inherited.includes("max")) policy.maxMs = Math.max(policy.baseMs, policy.maxMs);
  else policy.baseMs = Math.min(policy.baseMs, policy.maxMs);
  return withOrigin(policy, "job");
}

function fieldOf(rule: RetryRule) {
  return rule === "base" || rule === "max" ? `${rule}Ms` as const : rule;
}

/** Tells whether the policy is the job's own. By default it is if it differs from the default. */
function isOwn(policy: RetryPolicy): boolean {
  return policy.asked ?? !isSame(policy, RETRY_DEFAULT);
}

/** Marks whether the policy is the job's own only where its values don't show it. */
function withOrigin({ asked: _, ...policy }: RetryPolicy, origin: "job" | "handler"): RetryPolicy {
  const asked = origin === "job";
  return isOwn(policy) === asked ? policy : { ...policy, asked };
}

function isSame(one: RetryPolicy, other: RetryPolicy): boolean {
  if (one === other) return true;
  const { attempts, backoff, baseMs, factor, maxMs, jitter, on, notOn } = one;
  return attempts === other.attempts && backoff === other.backoff && baseMs === other.baseMs &&
    factor === other.factor && maxMs === other.maxMs && jitter === other.jitter &&
    `${on}` === `${other.on}` && `${notOn}` === `${other.notOn}`;
}
