/**
 * AfterRerun: which of its submissions a job creates when it completes after a rerun (job.R3), and what it logs of the rest.
 * @module
 */
import { type ErrorReport, REPLAY_MISMATCH } from "../attempt/error.ts";
import type { JobState } from "../state.ts";
import type { FromStep } from "../waits/state.ts";
import { differenceOf, doubtfulPairOf, LikelyIds, pairsOf } from "./pairing.ts";
import type { KnownJob, Submission } from "./submission.ts";

interface Submitted {
  readonly added: readonly Submission[];
  /** For each submission: the job that it stands for. */
  readonly ids: readonly string[];
  readonly lines: readonly string[];
  /** With the added jobs. */
  readonly fromStep: FromStep;
}

/** The error that holds a job whose rerun may be about to submit a job twice; undefined: there is no doubt. */
export function doubtAfterRerun(
  { waits, run }: JobState,
  submissions: readonly Submission[] = [],
): ErrorReport | undefined {
  const earlier = waits?.fromStep?.earlier;
  if (earlier === undefined) return undefined;
  const change = `the times in the submissions of run ${run}`;
  const doubt = !waits!.accepted?.includes(change) && doubtfulPairOf(submissions, earlier);
  if (!doubt) return undefined;
  const message = `the payload that this rerun submits to "${doubt.call.job.name}" differs from ` +
    `that of the earlier job ${doubt.job.id} only in a time, or in a number that looks like one, ` +
    "so nothing is submitted yet. If it is the same job, give that call of ctx.submit a key, and " +
    "deploy. To create all such jobs beside the earlier ones, retry with acceptChange " +
    "(--accept-change)";
  return { name: REPLAY_MISMATCH, message, details: { change } };
}

export function submittedAfterRerun(
  submissions: readonly Submission[],
  fromStep: FromStep,
): Submitted {
  const { submitted, earlier } = fromStep;
  const pairs = pairsOf(submissions, earlier ?? { jobs: [] });
  const added = submissions.filter((one) => !pairs.has(one) && !submitted.includes(one.id));
  const ids = submissions.map((one) => (pairs.get(one) ?? one).id);
  const likely = earlier && new LikelyIds(earlier);
  const lines = submissions.flatMap((one, at) => {
    const given = likely?.of(one) ?? one.id;
    const correction =
      `ctx.submit has returned the id ${given} for "${one.job.name}", but that job ` +
      `is ${ids[at]}${one.hasNewKey ? "" : ". If you use the id, give the call a key"}`;
    return [whyWithheld(one, pairs.get(one)) ?? [], given === ids[at] ? [] : correction].flat();
  });
  if (earlier === undefined) return { added, ids, lines, fromStep };
  const known = added.flatMap(({ id, traits, place, hasNewKey }) =>
    traits && !hasNewKey ? { id, traits, place } : []
  );
  return {
    added,
    ids,
    lines,
    fromStep: { ...fromStep, earlier: { jobs: [...earlier.jobs, ...known] } },
  };
}

function whyWithheld(call: Submission, job: KnownJob | undefined): string | undefined {
  const difference = job && differenceOf(call, job);
  const why = difference && {
    time: "without a key, and with another time in its payload",
    options: "with the same payload and other options",
    unknown: "at this place. That job is gone, so check whether it was the same",
  }[difference];
  return why &&
    `no job "${call.job.name}" is created, because an earlier run has submitted ${job!.id} ${why}`;
}
