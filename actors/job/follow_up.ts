/**
 * FollowUp: what else a user's repair of a job has to retry or resume.
 *
 * Intuition: the request does that itself. The job stores it as an outbox entry with its own change, in case the request
 * breaks off.
 *
 * Invariant: job.FU1. Doing a follow-up twice retries no job twice, because it names each job's failure.
 * Not here: what it contains, and how it is done (services/jobs/going_on/).
 * @module
 */
import type { JobChange, JobStep } from "./step.ts";
import { withInserts } from "./step.ts";
import { draftOfChildNews } from "./waits/outbox.ts";

/** How long the request is given to do it, ms. */
const REQUEST_MS = 10_000;

/** Commits the follow-up of a user's command. */
export function storeFollowUp(step: JobStep, { message, context }: JobChange): JobStep {
  const followUp = "followUp" in message && step.reply?.kind === "done" && message.followUp;
  if (!followUp) return step;
  const { id: from, nowMs, nextVersion: version } = context;
  const news = { followUp: { ...followUp, from } };
  return withInserts(step, [draftOfChildNews({ from, nowMs: nowMs + REQUEST_MS, version }, news)]);
}
