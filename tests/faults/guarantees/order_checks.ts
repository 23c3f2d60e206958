/**
 * The guarantees of ordered keys: one job at a time, in the order of acceptance.
 * @module
 */
import { ARM_AHEAD_MS } from "../../../runtime/limits.ts";
import type { Submission } from "./application.ts";
import { describe, type Evidence, type ProgramJob, type Report } from "./evidence.ts";
import { ORDERED_QUEUE } from "./plan.ts";

export function checkOrder({ application, jobsLabelled }: Evidence, report: Report): void {
  const ordered = application.submissions.flatMap((submission) => {
    const [job] = jobsLabelled(submission.payload.label);
    return job?.queue === ORDERED_QUEUE ? [{ submission, job }] : [];
  });
  for (const ofKey of Map.groupBy(ordered, ({ job }) => job.concurrencyKey).values()) {
    for (const [at, one] of ofKey.entries()) {
      for (const other of ofKey.slice(at + 1)) {
        if (isOverBefore(one.job, other.job)) continue;
        const both = `${describe(one.job)} and ${describe(other.job)}`;
        if (isAcceptedBefore(one.submission, other.submission)) report("key out of order", both);
        else if (!isOverBefore(other.job, one.job)) report("ordered key shared", both);
      }
    }
  }
}

/** `one` is listed before `other`: it was answered first, or comes first in the same request. */
function isAcceptedBefore(one: Submission, other: Submission): boolean {
  if (one.answer.kind !== "accepted") return false;
  const isSameRequest = one.batch !== undefined && one.batch === other.batch;
  return isSameRequest || one.answeredMs < other.askedMs;
}

/** A job that is cancelled just before its time may record its end that much later. */
function isOverBefore(one: ProgramJob, other: ProgramJob): boolean {
  const [first] = other.attempts;
  const slackMs = one.state === "cancelled" ? ARM_AHEAD_MS : 0;
  return first === undefined ||
    Date.parse(one.finishedAt ?? "") - slackMs <= Date.parse(first.startedAt);
}
