/**
 * StepPeriod: whether a job ran a step while its code was wrong.
 *
 * Intuition: the last try of a step has made its outcome, so that try counts. The history that decides is the one from
 * which the rerun is planned, so the job takes the rerun only if the decision still holds (job.R1).
 * @module
 */
import type { HistoryLine } from "../../../actors/job/attempt/step_journal.ts";
import type { StepUse } from "../../../actors/job/attempt/step_starts.ts";
import { waitId } from "../../../actors/job/attempt/waits.ts";
import type { JobState } from "../../../actors/job/state.ts";
import type { RerunWish } from "../requests.ts";
import { namedAmong } from "../rerun/cut.ts";
import { idOfLine, stepId } from "../rerun/entries.ts";
import { Obstacle } from "../rerun/obstacle.ts";

interface Try extends StepUse {
  readonly startMs: number;
  readonly endMs: number;
  /** It has no times of its own, so these are those of its outer step, or its job's. */
  readonly isUntimed?: true;
}

/** Throws an {@link Obstacle} if the wish has a period, and the job is not known to have run the step in it. */
export function checkPeriod(job: JobState, lines: readonly HistoryLine[], wish: RerunWish): void {
  if (wish.period === undefined) return;
  const { afterMs = -Infinity, beforeMs } = wish.period;
  // Such an attempt may be in a step that it has not reported. A running job refuses anyway.
  if (job.running !== null && job.running.startedAtMs < beforeMs) return;
  const tries = lastTriesOf(job, lines, wish);
  const step = `the step "${wish.step}"`;
  if (tries.length === 0) {
    if (job.running === null) return; // The plan's refusal lists the job's steps.
    throw new Obstacle(`the job has not run ${step}`, undefined, "withoutStep");
  }
  const within = tries.filter(({ startMs, endMs }) => startMs < beforeMs && endMs >= afterMs);
  if (within.length === 0) {
    throw new Obstacle(`the job ran ${step} at another time`, undefined, "outsidePeriod");
  }
  if (within.every((one) => one.isUntimed && (one.startMs < afterMs || one.endMs >= beforeMs))) {
    throw new Obstacle(
      `its history doesn't tell when ${step} ran: check the job, and rerun it without a time`,
    );
  }
}

/** Of each use that the wish names. A child or fan-out counts from its call to its end. */
function lastTriesOf(job: JobState, lines: readonly HistoryLine[], wish: RerunWish): Try[] {
  const steps = triesOf(job, lines).map((one) => ({ ...one, kind: "step" as const }));
  const open = job.waits?.open.map((one) => ({ ...one, endedAtMs: job.finishedAtMs ?? Infinity }));
  const waits = [...lines.flatMap((line) => "wait" in line ? line.wait : []), ...open ?? []]
    .map((one) => ({ ...one, startMs: one.sinceMs, endMs: one.endedAtMs }));
  const named = namedAmong([...steps, ...waits], wish)
    .sort((one, other) => one.startMs - other.startMs);
  return [...new Map(named.map((one) => [waitId(one), one])).values()];
}

function triesOf(job: JobState, lines: readonly HistoryLine[]): Try[] {
  const { createdAtMs, finishedAtMs, begun = [], waits } = job;
  const untimed = {
    startMs: createdAtMs,
    endMs: finishedAtMs ?? Infinity,
    isUntimed: true,
  } as const;
  const timed = new Set([...lines.map(idOfLine), ...begun.map(stepId)]);
  const stored = lines.flatMap((line): Try | Try[] => {
    if ("wait" in line) return [];
    const { step: [name, , turn = 1, effects], atMs, times } = line;
    if (atMs === undefined) return { name, turn, ...untimed };
    const endMs = atMs - (times?.agoMs ?? 0);
    const startMs = endMs - (times?.runMs ?? 0);
    // An inner step that has failed has no line.
    const failed = effects?.inner.filter(([name, turn]) => !timed.has(stepId({ name, turn }))) ??
      [];
    return [
      { name, turn, startMs, endMs },
      ...failed.map(([name, turn]): Try => ({ name, turn, startMs, endMs, isUntimed: true })),
    ];
  });
  return [
    ...waits?.cursors?.map(({ name, turn }) => ({ name, turn, ...untimed })) ?? [],
    ...begun.map((one) => ({ ...one, startMs: one.startedAtMs, endMs: one.endedAtMs ?? Infinity })),
    ...stored,
  ];
}
