/**
 * Leftovers: has the far deadlines and the key of a purged job end soon, instead of at the times that they wait for.
 *
 * Invariant: job.LO1. The commit that purges a job which may have such records stores an outbox entry for them. Other jobs
 * pay nothing.
 * Not here: what the entry does (leftovers_driver.ts), and receipts (services/jobs/submit/receipts.ts).
 * @module
 */
import { hasSla } from "./deadlines/sla.ts";
import type { JobState } from "./state.ts";
import { type JobChange, type JobStep, withInserts, withState } from "./step.ts";
import { draftOfChildNews } from "./waits/outbox.ts";

const NAMED_AFTER_KEY = /^([udt][\w-]{43})@/;

/** Stores the entry with a purge (job.LO1). After any other change, the job still knows whether it needs one. */
export function noteLeftovers(step: JobStep, { before, context }: JobChange): JobStep {
  const hasDeadlines = mayHaveDeadlines(before);
  if (!step.state.purged) return hasDeadlines ? withOldDeadlines(step) : step;
  const { id, nowMs, nextVersion: version } = context;
  const isNamed = keyHashIn(id) !== undefined;
  const uniqueKey = isNamed ? undefined : before.spec.uniqueKey;
  if (!hasDeadlines && !isNamed && uniqueKey === undefined) return step;
  const purged = { id, uniqueKey, hasDeadlines };
  return withInserts(step, [draftOfChildNews({ from: id, nowMs, version }, { purged })]);
}

/** `step`, which follows the message of a deadline actor. That may be of an earlier job with the same name. */
export function withToldDeadline(step: JobStep): JobStep {
  const { incarnation, fingerprint } = step.state.spec;
  return (incarnation ?? fingerprint) === null ? step : withOldDeadlines(step);
}

function withOldDeadlines(step: JobStep): JobStep {
  const { state } = step;
  return mayHaveDeadlines(state) ? step : withState(step, { ...state, hasOldDeadlines: true });
}

/** The hash of the unique, debounce or throttle key that the id is named after. */
export function keyHashIn(id: string): string | undefined {
  return NAMED_AFTER_KEY.exec(id)?.[1];
}

function mayHaveDeadlines({ spec, place, hasOldDeadlines }: JobState): boolean {
  return hasSla(spec) || spec.keyOrigin === "submitter" ||
    (spec.expiry ?? spec.keepsPlace ?? place ?? hasOldDeadlines) !== undefined;
}
