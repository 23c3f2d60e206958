/**
 * AfterRerun: which of its submissions a job creates when it completes after a rerun (job.R3), and what it logs of the rest.
 * @module
 */
import { type ErrorReport, REPLAY_MISMATCH } from "../attempt/error.ts";
import type { JobState } from "../state.ts";
import type { FromStep } from "../waits/state.ts";
import { differenceOf, doubtfulPairOf, pairingOf } from "./pairing.ts";
import type { EarlierJobs, KnownJob, Submission } from "./submission.ts";

interface Submitted {
  readonly added: readonly Submission[];
  /** For each submission: the job that it stands for. */
  readonly ids: readonly string[];
  readonly lines: readonly string[];
  /** With the added jobs. */
  readonly fromStep: FromStep;
}

/** The error that holds a job whose rerun may submit a job twice, or has got a wrong id; undefined: there is no doubt. */
export function doubtAfterRerun(
  { waits, run }: JobState,
  submissions: readonly Submission[] = [],
): ErrorReport | undefined {
  const earlier = waits?.fromStep?.earlier;
  if (earlier === undefined) return undefined;
  for (const [what, doubtOf] of [["times", doubtOfTimes], ["ids", doubtOfIds]] as const) {
    const change = `the ${what} in the submissions of run ${run}`;
    const message = !waits!.accepted?.includes(change) && doubtOf(submissions, earlier);
    if (message) return { name: REPLAY_MISMATCH, message, details: { change } };
  }
  return undefined;
}

function doubtOfIds(submissions: readonly Submission[], earlier: EarlierJobs): string | undefined {
  const [wrong] = pairingOf(submissions, earlier).wrongIds;
  return wrong &&
    `ctx.submit has returned the id ${wrong[1]} for "${wrong[0].job.name}", but a later call ` +
      "has proved that wrong, so nothing is submitted yet. If the handler doesn't use such ids, " +
      "retry with acceptChange (--accept-change). Otherwise make the unchanged calls first, " +
      "deploy, and rerun the job from the same step";
}

function doubtOfTimes(
  submissions: readonly Submission[],
  earlier: EarlierJobs,
): string | undefined {
  const doubt = doubtfulPairOf(submissions, earlier);
  if (!doubt) return undefined;
  return `the payload that this rerun submits to "${doubt.call.job.name}" differs from ` +
    `that of the earlier job ${doubt.job.id} only in a time, or in a number that looks like one, ` +
    "so nothing is submitted yet. If it is the same job, give that call of ctx.submit a key, and " +
    "deploy. To create all such jobs beside the earlier ones, retry with acceptChange " +
    "(--accept-change)";
}

export function submittedAfterRerun(
  submissions: readonly Submission[],
  fromStep: FromStep,
): Submitted {
  const { submitted, earlier } = fromStep;
  const { pairs, wrongIds } = pairingOf(submissions, earlier ?? { jobs: [] });
  const added = submissions.filter((one) => !pairs.has(one) && !submitted.includes(one.id));
  const ids = submissions.map((one) => (pairs.get(one) ?? one).id);
  const lines = submissions.flatMap((one, at) => {
    const given = wrongIds.get(one);
    const correction = given &&
      `ctx.submit has returned the id ${given} for "${one.job.name}", but that job is ${ids[at]}`;
    return [whyWithheld(one, pairs.get(one)) ?? [], correction ?? []].flat();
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
