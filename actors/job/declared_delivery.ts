/**
 * DeclaredDelivery: a handler's `at-most-once` also holds for jobs that were accepted before it was known, such as those
 * of an older schedule.
 *
 * Invariant: job.DD1. It is stored with the job's first start, unless the job itself has asked for at-least-once. A
 * request for retries beside at-most-once is refused; if the handler wasn't known then, the job is not retried.
 * @module
 */
import { withBody } from "./commands/respec.ts";
import { asksForRetries } from "./retry_policy.ts";
import type { JobSpec } from "./spec.ts";
import { isUntouched } from "./start.ts";
import type { JobState } from "./state.ts";
import type { JobStep } from "./step.ts";

/** Tells whether the job's handler declares `at-most-once`. */
export type RunsAtMostOnce = (job: Pick<JobSpec, "name" | "queue">) => boolean;

interface Ending {
  readonly nowMs: number;
  readonly terms: { readonly runsAtMostOnce: RunsAtMostOnce };
}

/** The step of `start`, for the job with its handler's delivery (job.DD1). */
export function withDeclaredDelivery(
  job: JobState,
  runsAtMostOnce: RunsAtMostOnce,
  start: (job: JobState) => JobStep,
): JobStep {
  const { spec } = job;
  const mustChange = spec.delivery === "at-least-once" && !spec.hasOwnDelivery &&
    isUntouched(job) && runsAtMostOnce(spec);
  if (!mustChange) return start(job);
  return withBody(start({ ...job, spec: { ...spec, delivery: "at-most-once" } }));
}

/** The line for an at-most-once job that its rules would retry: they were accepted before its handler was known, or are that handler's. */
export function idleRetryLine(
  { spec }: JobState,
  { nowMs, terms, handlerAttempts = 1 }: Ending & {
    readonly handlerAttempts?: number | undefined;
  },
): string | undefined {
  if (!asksForRetries(spec.retry) && !(handlerAttempts > 1 && terms.runsAtMostOnce(spec))) {
    return undefined;
  }
  return `${
    new Date(nowMs).toISOString()
  } the job is not retried, because it is at-most-once, so ` +
    "retry.attempts has no effect. Remove retry or delivery";
}
