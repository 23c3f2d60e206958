/**
 * Warnings: what a retry says about a flow, around words that name nothing.
 * @module
 */

const JOBS_NAMED_MAX = 10;

/** Each warning is built around one of these. */
export const FLOW_WARNINGS = {
  notResumable: "won't go on",
  started: "has already started after the failure, and is neither taken back nor repeated",
  keepsState:
    "doesn't follow the rerun of a completed job, so a failure in that rerun doesn't change its state",
  noCompensation:
    "has skipped a compensation for a job that runs again, and won't start it even if that job " +
    "fails now. To be sure of it, submit the flow anew instead, or submit the compensation " +
    "yourself after a failure",
  oldResult:
    "has given this job the old result of a parent that was rerun since. To use the new one, retry " +
    "the job with fromStart (--from-start) when it has ended, which gives it new idempotency keys",
  newResult:
    "gives this job the new result of a parent that was rerun, while any steps that the job keeps " +
    "were made with the old one",
  newSummary:
    "gives its callback a new summary, while the steps that the callback keeps were made with the " +
    "old one. To repeat them, retry the callback with fromStart (--from-start), which gives it new idempotency keys",
  unfinishedParent:
    "has no new result for this job from a parent that was rerun, because that parent has not completed again",
  oldSummary:
    "has jobs that were run again with another outcome, but its callback repeats its old summary. " +
    "To get a new one, retry the callback together with one of those jobs: orrery retry-all --flow ID",
  callbackAlone:
    "is deleted, so its callback doesn't wait for jobs that run again, and repeats its old summary",
  noDelay: "is deleted, so a job that waits for a parent's rerun then starts without its delay",
  notHeld:
    "may start dependents of this job before it has completed again, because they didn't answer",
} as const;

/** Of an ordinary flow, which doesn't learn how a rerun of a completed job ends. */
export function failedSinceWarnings(keys: readonly string[]): string[] {
  if (keys.length === 0) return [];
  const named = keys.slice(0, JOBS_NAMED_MAX).join(", ");
  const more = keys.length > JOBS_NAMED_MAX ? " and others" : "";
  return [
    `the flow shows these jobs as completed, but they have failed in a rerun since: ${named}${more}. ` +
    "Retry these jobs, not the flow. Later jobs and a callback that were retried with them may " +
    "be waiting for that",
  ];
}

/** Those about flows, for a key that may not read. No text of `warnings` gets through (auth.WR1). */
export function namelessFlowWarnings(warnings: readonly string[]): string[] {
  const found = warnings.flatMap((text) =>
    Object.values(FLOW_WARNINGS).find((words) => text.includes(words)) ?? []
  );
  return [...new Set(found)].map((words) =>
    `${words === FLOW_WARNINGS.started ? "a later job" : "the flow"} ${words}`
  );
}
