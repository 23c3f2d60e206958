/**
 * RequiredKey: fails or holds a list without a key instead of starting it, if its handler declares `collect.requireKey`.
 * Its items were accepted before that was known, and may belong to different users.
 * @module
 */
import { failOrHold, type LastEnd } from "../failure/exhaustion.ts";
import type { JobSpec } from "../spec.ts";
import { isUntouched, isWaiting, type StartTerms } from "../start.ts";
import type { JobState } from "../state.ts";
import type { JobStep } from "../step.ts";

export interface RequiredKeyTerms {
  /** Tells whether the job's handler declares `collect.requireKey`. */
  readonly requiresKey: (job: Pick<JobSpec, "name" | "queue">) => boolean;
}

/** Undefined: the job may start, or isn't about to. A workflow that is under way goes on, because it may have to undo. */
export function failKeylessList(
  job: JobState,
  nowMs: number,
  terms: RequiredKeyTerms & StartTerms & LastEnd["terms"],
): JobStep | undefined {
  const { spec } = job;
  if (!spec.collect || spec.collect.key !== null) return undefined;
  if (job.waits !== undefined && !isUntouched(job)) return undefined;
  const isDue = isWaiting(job.state) && job.runAtMs <= nowMs + terms.armAheadMs;
  if (!isDue || !terms.requiresKey(spec) || terms.isPaused(spec)) return undefined;
  const error = {
    name: "SubmissionRefused",
    message: `the handler ${spec.name} declares requireKey, but the items of this list were ` +
      "accepted without a collect.key before that was known, so they may not belong together. " +
      "Submit each item of this job's payload again with its key. If they do belong together, " +
      "submit the payload as a whole list, with collect: false",
  };
  return failOrHold(job, { waiting: null, error }, { nowMs, terms });
}
