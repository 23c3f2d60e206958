/**
 * Update: a user changes a job that waits: its time, its payload, how it runs.
 *
 * Intuition: the job keeps its identity: its id, its creation, its Idempotency-Key and the key that it shares with
 * others. One that waits for its first attempt gets the new time as if it had been submitted with it; for one that
 * waits for another attempt, the time of that changes.
 *
 * Invariants: job.J15. Update and start see each other's commit: an attempt runs with the whole spec from before or
 * from after, and one that was woken for another queue (`lane`) does not start. job.J16. An update without a change
 * writes nothing.
 * @module
 */
import { isBlockedBy } from "../blockers.ts";
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { whyNotReplaced } from "../collect/list.ts";
import { asksForRetries, changedPolicy, inheritedValues } from "../retry_policy.ts";
import { cancelAtMs } from "../deadlines/cancel_time.ts";
import { expiresAtMs } from "../deadlines/expiry.ts";
import { AWAITS_PERSON, isExhausted } from "../failure/hold.ts";
import { dueAt, withFormerPayload, withoutExpiry, withTimes } from "./respec.ts";
import type { JobChanges, JobSpec, RetryPolicy } from "../spec.ts";
import { isUntouched, isWaiting } from "../start.ts";
import { type JobPatch, type JobStep, refused, transitionTo, unchanged } from "../step.ts";
import type { JobState } from "../state.ts";
import { encodeSpec } from "../codec.ts";

/** `update`: changes a waiting job; refused in any other state. */
export function update(job: JobState, changes: JobChanges, context: ReducerContext): JobStep {
  if (!isWaiting(job.state)) {
    const hint = job.finishedAtMs === null ? "wait for it to finish, or cancel it" : "retry it";
    return refused(job, `only a waiting job can be changed; this one is ${job.state}: ${hint}`);
  }
  if (isExhausted(job)) return refused(job, AWAITS_PERSON); // (job.EX1)
  if (changes.runAtMs !== undefined && isBlockedBy(job, "waits")) {
    return refused(job, "the job's handler is waiting, so its time can't be changed");
  }
  const why = whyNotReplaced(job.spec, changes.payload);
  if (why !== undefined) return refused(job, why);
  const spec = specWith(job, changes);
  const hasOtherAttempts = spec.retry.attempts !== job.spec.retry.attempts;
  if (spec.delivery === "at-most-once" && hasOtherAttempts && asksForRetries(spec.retry)) {
    return refused(
      job,
      "the job is at-most-once, so it is never retried: leave retry.attempts out",
    );
  }
  const spent = job.maxAttempts - job.spec.retry.attempts;
  const had = job.counted - spent;
  if (spec.retry.attempts <= had) {
    return refused(
      job,
      `the job has already had ${had} attempts: allow more than that, or cancel it`,
    );
  }
  const expiresMs = expiresAtMs(spec);
  if (isUntouched(job) && expiresMs !== null && expiresMs <= spec.runAtMs) {
    const moment = new Date(expiresMs).toISOString();
    return refused(job, `the job expires at ${moment}, so it would never run: change expires too`);
  }
  const cancelMs = isUntouched(job) ? null : cancelAtMs(job);
  if (cancelMs !== null && (changes.runAtMs ?? 0) > cancelMs) {
    return refused(
      job,
      `its sla.cancelAfter cancels the job at ${new Date(cancelMs).toISOString()}, so it would ` +
        "never run again: choose an earlier time, or cancel it and retry it later",
    );
  }
  const { lateItemsExpireAtMs: _, ...withoutLateItems } = job;
  const next = { ...changes.expiry === undefined ? job : withoutLateItems, spec };
  const { runAtMs = job.runAtMs } = changes;
  if (runAtMs === job.runAtMs && encodeSpec(next) === encodeSpec(job)) return unchanged(job); // (job.J16)
  const { nowMs } = context;
  const patch = { maxAttempts: spent + spec.retry.attempts, ...timePatch(job, changes, nowMs) };
  const step = withTimes(transitionTo(next, patch, { nowMs }), context);
  return withFormerPayload(step, { job, why: "payload changed", nowMs });
}

function specWith(job: JobState, changes: JobChanges): JobSpec {
  const { runAtMs, retry, expiry, tags, idleTimeoutMs = job.spec.idleTimeoutMs, ...rest } = changes;
  const { keyOrigin, followsPriority, idleTimeoutMs: _, ...base } = expiry === undefined
    ? job.spec
    : withoutExpiry(job.spec);
  const { concurrencyKey = base.concurrencyKey } = rest;
  // A list that is given a time must keep it, whoever waits behind it (order.T9).
  const isAskedFor = concurrencyKey !== base.concurrencyKey ||
    keyOrigin === "submitter" && base.collect && runAtMs !== undefined;
  const spec = {
    ...base,
    ...rest,
    ...(keyOrigin && !isAskedFor && { keyOrigin }),
    ...(followsPriority && rest.priority === undefined && { followsPriority }),
    ...(tags !== undefined && { tags: [...new Set(tags)] }),
    retry: retryWith(job, retry),
    ...(expiry != null && { expiry }),
    ...(idleTimeoutMs != null && { idleTimeoutMs }),
  };
  return runAtMs === undefined || !isUntouched(job) ? spec : dueAt(spec, runAtMs);
}

/** If the new shortest delay exceeds the longest one, or the reverse, the field that was not given is adapted. */
function retryWith(job: JobState, changes: Partial<RetryPolicy> = {}): RetryPolicy {
  const before = job.spec.retry;
  const policy = { ...before, ...changes, ...inheritedValues(job, changes.inherited ?? []) };
  const { baseMs, maxMs } = policy;
  const delays = changes.maxMs === undefined
    ? { maxMs: Math.max(baseMs, maxMs) }
    : { baseMs: Math.min(baseMs, maxMs) };
  return changedPolicy(before, { ...policy, ...delays }, changes);
}

/** The job's own time, and the resulting state. */
function timePatch(job: JobState, { runAtMs }: JobChanges, nowMs: number): JobPatch {
  if (runAtMs === undefined) return {};
  if (runAtMs <= nowMs) return { runAtMs, state: "pending" };
  const state = isUntouched(job) || job.state === "scheduled" ? "scheduled" : "retrying";
  // Whether there is a handler is checked again at the new time.
  return { runAtMs, state, waiting: job.waiting === "handler" ? null : job.waiting };
}
