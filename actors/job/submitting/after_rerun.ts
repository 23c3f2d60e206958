/**
 * AfterRerun: which of its submissions a job creates when it completes after a rerun (job.R3), and what it logs of the rest.
 * @module
 */
import type { FromStep } from "../waits/state.ts";
import { differenceOf, LikelyIds, pairsOf } from "./pairing.ts";
import type { KnownJob, Submission } from "./submission.ts";

interface Submitted {
  readonly added: readonly Submission[];
  /** For each submission: the job that it stands for. */
  readonly ids: readonly string[];
  readonly lines: readonly string[];
  /** With the added jobs. */
  readonly fromStep: FromStep;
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
      `is ${ids[at]}. If you use the id, give the call a key`;
    return [whyWithheld(one, pairs.get(one)) ?? [], given === ids[at] ? [] : correction].flat();
  });
  if (earlier === undefined) return { added, ids, lines, fromStep };
  const known = added.flatMap(({ id, traits, place }) => traits ? { id, traits, place } : []);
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
    payload:
      "with another payload. To create such jobs, rerun with submitChanged (--submit-changed)",
    options: "with the same payload and other options",
    unknown: "at this place. That job is gone, so check whether it was the same",
  }[difference];
  return why &&
    `no job "${call.job.name}" is created, because an earlier run has submitted ${job!.id} ${why}`;
}
