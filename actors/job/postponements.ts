/**
 * Postponements: counts how often a handler has postponed its job, for `maxPostponements` and for the warning about a
 * job that keeps renewing a cooldown. A postponement uses no attempt, so nothing else would end such a job, or show it.
 *
 * Intuition: under a tight rate limit good jobs are refused again and again too. What tells a rate limit from a job
 * that is always refused is that refused jobs get through. The success of just any other job proves nothing, or steady
 * traffic would keep such a job alive for ever.
 *
 * Invariants: job.PP1. Only the postponements that a handler asks for count, not those of its library or its node.
 * job.PP2. Both counts begin anew when a job asks for a cooldown after another job of that cooldown has passed: has had
 * a cooldown, and has then completed, or stored the result of the step that was refused.
 * job.PP3. A job's own progress resets only the count of cooldowns, which decides nothing but a warning.
 * Not here: the postponements of a step that has succeeded since (setbacks.ts).
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { AttemptOutcome } from "./attempt/attempt.ts";
import type { ErrorReport } from "./attempt/error.ts";
import { type PauseScope, RESTART_AT_MS } from "./attempt/postponement.ts";
import { recoveredTimes, withSetback } from "./setbacks.ts";
import type { JobSpec } from "./spec.ts";
import type { JobState } from "./state.ts";
import type { JobPatch, JobStep } from "./step.ts";

/** A job that meets a real rate limit is often refused two or three times, so fewer cooldowns get no warning. */
export const COOLDOWNS_WARNED_FROM = 4;

/** Returns the `maxPostponements` that the job's handler declares now. */
export type DeclaredMaxPostponements = (job: Pick<JobSpec, "name" | "queue">) => number | undefined;

/** Returns the job that has last passed in this cooldown's queue or key (job.PP2). */
export type LastPassed = (spec: JobSpec, scope: PauseScope) => Passage | undefined;

export interface Passage {
  readonly jobId: string;
  readonly atMs: number;
}

/** The job with the counts that the end of its attempt has left (job.PP2, job.PP3). */
export function afterProgress(
  { id, job }: { readonly id: ActorId; readonly job: JobState },
  end: { readonly outcome: AttemptOutcome; readonly hasProgressed?: true },
  lastPassed: LastPassed,
): JobState {
  if ((job.cooldowns ?? job.postponements) === undefined) return job;
  const { cooldowns: _, ...withoutCooldowns } = job;
  if (!hasOtherPassed({ id, job }, end.outcome, lastPassed)) {
    return end.hasProgressed ? withoutCooldowns : job;
  }
  const { postponements: _count, setbacks = [], ...rest } = withoutCooldowns;
  const others = setbacks.filter(({ kind }) => kind !== "postponement");
  return others.length === 0 ? rest : { ...rest, setbacks: others };
}

/** Tells whether the job asks for a cooldown, of which another job has passed since its previous attempt (job.PP2). */
function hasOtherPassed(
  { id, job }: { readonly id: ActorId; readonly job: JobState },
  outcome: AttemptOutcome,
  lastPassed: LastPassed,
): boolean {
  if (outcome.kind !== "interrupted" || outcome.pause === undefined) return false;
  const passage = lastPassed(job.spec, outcome.pause);
  const sinceMs = job.attempts.at(-1)?.finishedAtMs ?? Infinity;
  return passage !== undefined && passage.jobId !== id && passage.atMs >= sinceMs;
}

/** Tells whether the job passes with this end of its attempt (job.PP2). */
export function hasPassed(
  { cooldowns, setbacks }: JobState,
  end: { readonly outcome: AttemptOutcome; readonly succeededSteps?: readonly string[] },
): boolean {
  return cooldowns !== undefined &&
    (end.outcome.kind === "ok" || recoveredTimes(setbacks, "postponement", end.succeededSteps) > 0);
}

/** `step`, whose change says that its job has passed. */
export function withPassage(step: JobStep): JobStep {
  const effects = step.effects.map((one) =>
    one.kind === "changed" ? { ...one, hasPassed: true as const } : one
  );
  return { ...step, effects };
}

/** The counts that a postponement raises (job.PP1). A job without a limit counts only its cooldowns. */
export function raisedCounts(
  job: JobState,
  { postponedToMs, pause }: Extract<AttemptOutcome, { kind: "interrupted" }>,
  { limit, steps }: {
    readonly limit: number | undefined;
    readonly steps: readonly string[] | undefined;
  },
): JobPatch {
  const isRestart = postponedToMs === RESTART_AT_MS && pause === undefined;
  if (isRestart) return {};
  const pausesOthers = pause === "queue" || pause === "key" && job.spec.concurrencyKey !== null;
  return {
    ...(limit !== undefined && { postponements: (job.postponements ?? 0) + 1 }),
    ...(pausesOthers && { cooldowns: (job.cooldowns ?? 0) + 1 }),
    ...((limit !== undefined || pausesOthers) && withSetback(job, "postponement", steps)),
  };
}

/** The error of a job that has exceeded its limit. `isInStep`: a step has asked for its last postponement. */
export function tooManyPostponements(limit: number, isInStep: boolean): ErrorReport {
  const advice = isInStep
    ? ""
    : ". If the job gets further between its postponements, postpone it " +
      "inside steps: a step's postponements no longer count once it has succeeded";
  return {
    name: "TooManyPostponements",
    message: `the handler postponed the job more often than maxPostponements (${limit}) allows. ` +
      `Remove the cause or raise the limit, and retry the job${advice}`,
  };
}

/** The warning about a job that has asked for this many cooldowns. */
export function cooldownWarning({ queue }: JobSpec, cooldowns: number): string {
  return `the job has asked for ${cooldowns} cooldowns in the queue ${queue}, and other jobs wait during each. ` +
    "If it is always refused, cancel it. The option maxPostponements ends such jobs. If it gets " +
    "further, do its work in steps: their results count as progress here, but a checkpoint doesn't";
}

/** The line for the job's log, which gets one whenever the number of cooldowns has doubled. */
export function cooldownLine(
  spec: JobSpec,
  { cooldowns = 0 }: JobPatch,
  nowMs: number,
): string | undefined {
  if (cooldowns < COOLDOWNS_WARNED_FROM || !Number.isInteger(Math.log2(cooldowns))) {
    return undefined;
  }
  return `${new Date(nowMs).toISOString()} ${cooldownWarning(spec, cooldowns)}`;
}
