/**
 * StepFailures: gives the backoff of a step the error that it follows, so that the job can show it.
 *
 * A library reports the two separately: the failed try as a step, and then its backoff as a sleep.
 * @module
 */
import type { KeptStep } from "../actors/job/attempt/attempt.ts";
import { briefError, type ErrorReport } from "../actors/job/attempt/error.ts";
import { BACKOFF, type NewWait, type WaitReport } from "../actors/job/attempt/waits.ts";

/** By the name of the backoff. */
export type StepFailures = Map<string, ErrorReport>;

/** `failures`, with the error of this try if a backoff follows it. */
export function withFailureOf(
  [name, , , effects]: KeptStep,
  failures: StepFailures | undefined,
): StepFailures | undefined {
  if (effects?.backoffMs === undefined || effects.error === undefined) return failures;
  return (failures ?? new Map()).set(name + BACKOFF, briefError(effects.error));
}

/** `report`, whose new backoffs have their errors. */
export function withFailures<Report extends WaitReport>(
  report: Report,
  failures: StepFailures | undefined,
): Report {
  if (failures === undefined) return report;
  const explained = (wait: NewWait): NewWait =>
    wait.kind === "sleep" ? { ...wait, failure: failures.get(wait.name) } : wait;
  return { ...report, begin: report.begin.map(explained) };
}
