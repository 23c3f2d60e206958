/**
 * Expiry: cancels a job that did not begin in time.
 *
 * Intuition: a job that is useless later (a reminder, a one-time code) must not run late. The first message after its
 * expiry cancels it: a late start, or that of the deadline actor, which wakes at the expiry (actors/deadline), so that
 * the job ends in time even without a free slot.
 *
 * Invariants: job.J13. No first attempt is ordered at or after the expiry. job.J14. A job with a recorded attempt does
 * not expire: once begun, it is finished.
 * @module
 */
import { isUnreleased } from "../blockers.ts";
import type { JobSpec } from "../spec.ts";
import { isUntouched } from "../start.ts";
import { type JobPatch, type JobStep, transitionTo } from "../step.ts";
import { deadlinesOf } from "./sla.ts";
import type { JobState } from "../state.ts";

/** The error of a job that was not started in time. */
export const EXPIRED_ERROR_NAME = "JobExpired";

/** The time from which on the job must not begin, ms; null: none. */
export function expiresAtMs({ expiry, runAtMs }: Pick<JobSpec, "expiry" | "runAtMs">) {
  if (expiry === undefined) return null;
  return "atMs" in expiry ? expiry.atMs : runAtMs + expiry.afterMs;
}

/** The same for a stored job, which may be a list with late items. */
export function expiresAtMsOf({ spec, lateItemsExpireAtMs = -Infinity }: JobState): number | null {
  const atMs = expiresAtMs(spec);
  return atMs === null ? null : Math.max(atMs, lateItemsExpireAtMs);
}

/** Tells whether the job must not begin at `atMs` any more (job.J13, job.J14). */
export function isExpired(job: JobState, atMs: number): boolean {
  if (job.spec.expiry === undefined) return false;
  if ("afterMs" in job.spec.expiry && isUnreleased(job)) return false;
  return isUntouched(job) && atMs >= (expiresAtMsOf(job) ?? Infinity);
}

/** The next time at which a job that starts at `atMs` expires or is late, unless it has begun, ms; undefined: none. */
export function beginDeadlineOf(job: JobState, atMs: number): number | undefined {
  const { spec } = job;
  if (spec.expiry === undefined && spec.sla.startWithinMs === null) return undefined;
  const ahead = [expiresAtMsOf(job), deadlinesOf(spec).startByMs]
    .filter((ms): ms is number => ms !== null && ms > atMs);
  return isUntouched(job) && ahead.length > 0 ? Math.min(...ahead) : undefined;
}

/** Ends a job that never ran. */
export function expire(job: JobState, nowMs: number): JobStep {
  return transitionTo(job, expiryOf(job, nowMs), { nowMs });
}

/** What its expiry changes in a job. */
export function expiryOf(job: JobState, nowMs: number): JobPatch {
  const byMs = expiresAtMsOf(job) ?? nowMs;
  const error = {
    name: EXPIRED_ERROR_NAME,
    message: `the job expired at ${new Date(byMs).toISOString()} before it started`,
  };
  return { state: "cancelled", finishedAtMs: nowMs, waiting: null, error };
}

/** The line for the log of a job whose retry or postponement is its first to be due after its expiry (job.J14). */
export function outlivedExpiryLine(
  before: JobState,
  { state, runAtMs, waits }: JobState,
  nowMs: number,
): string | undefined {
  const byMs = expiresAtMsOf(before);
  const isPutOff = state === "retrying" || state === "scheduled" && !waits?.suspended;
  if (byMs === null || !isPutOff || before.runAtMs >= byMs || runAtMs < byMs) return undefined;
  return `${new Date(nowMs).toISOString()} the job will run again after its expiry at ` +
    `${new Date(byMs).toISOString()}, because "expires" only limits its first start. If late ` +
    "work does harm, put the deadline into the payload, and check it in the handler";
}
