/**
 * OnFailure: creates the job that a handler's `onFailure` names, when a job of it fails for good or misses its deadline.
 *
 * Intuition: it is made like an undo, by the node and without the handler's code, so it comes however the job has
 * failed. But the job doesn't list it among its undos, because nothing waits for it: it runs beside them, and holds up
 * no key, parent or retry. The declaration is asked at the failure, so it also holds for jobs that were accepted before.
 *
 * Invariants: job.OF1. Each such end creates one job, in its commit. job.OF2. A series of failures has each handler
 * once, so handlers that name each other come to an end.
 * @module
 */
import { draftsOfJob } from "../../deadline/job_drafts.ts";
import { countsAsFailed } from "../deadlines/cancel_time.ts";
import type { JobSpec } from "../spec.ts";
import { FAILURE_JOBS_KEPT_MAX, type JobState } from "../state.ts";
import { type JobChange, type JobStep, withInserts, withLogLine, withState } from "../step.ts";
import type { Submission } from "../submitting/submission.ts";
import { specOfChild } from "../submitting/submission_drafts.ts";

/** The end of a job. A later job with its id has another `createdAtMs`. */
export interface FailureSource extends Pick<JobState, "spec" | "createdAtMs"> {
  readonly id: Submission["id"];
  readonly version: number;
}

export interface OnFailureTerms {
  /** The job for this failure, without its payload; undefined: the handler names none. */
  readonly failureJobOf: (failed: FailureSource) => Submission | undefined;
}

/** (job.OF1) */
export function createFailureJob(
  step: JobStep,
  { before, context: { id, nowMs, nextVersion: version } }: JobChange,
  { failureJobOf }: OnFailureTerms,
): JobStep {
  const job = step.state;
  if (before.finishedAtMs !== null || !countsAsFailed(job)) return step;
  const { spec, createdAtMs } = job;
  const planned = failureJobOf({ id, spec, createdAtMs, version });
  if (planned === undefined) return step;
  const { name, collect } = planned.job;
  const log = (text: string) => `${new Date(nowMs).toISOString()} onFailure: ${text}`;
  const failedHandlers = [...spec.failedHandlers ?? [], spec.name];
  if (failedHandlers.includes(name)) { // (job.OF2)
    const circle = [...failedHandlers, name].join(", ");
    return withLogLine(step, log(`no job of ${name} is created, because of the circle ${circle}`));
  }
  const failure = failureText(id, job);
  const made: JobSpec = {
    ...specOfChild(planned, { parent: { id, spec }, nowMs }),
    payload: collect === false ? `[${failure}]` : failure,
    failedHandlers,
  };
  const failureJobs = [...job.failureJobs ?? [], planned.id].slice(-FAILURE_JOBS_KEPT_MAX);
  const noted = withState(step, { ...job, failureJobs });
  const created = withInserts(noted, draftsOfJob(made, { id: planned.id, nowMs }));
  return withLogLine(created, log(`created the job ${planned.id} of ${name}`));
}

/** The payload stays text, so that no number in it changes. A large one may pass the limit of values by the rest. */
function failureText(id: string, { spec: { name, payload }, error }: JobState): string {
  return `${JSON.stringify({ id, name, error }).slice(0, -1)},"payload":${payload}}`;
}
