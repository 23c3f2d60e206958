/**
 * Postponements: counts how often a handler has postponed its job, for `maxPostponements` and for the warning about a
 * job that keeps renewing a cooldown. A postponement uses no attempt, so nothing else would end such a job, or show it.
 *
 * Intuition: under a tight rate limit good jobs are refused again and again too, so progress begins the counts anew. The
 * success of just any other job is no progress, or steady traffic would keep a job that is always refused alive for
 * ever. What tells a rate limit from such a job is that refused jobs get through.
 *
 * Invariants: job.PP1. Only the postponements that a handler asks for count, not those of its library or its node.
 * job.PP2. A job has progress when it stores a step's result or a new checkpoint, and when it asks for a cooldown after
 * another job of that cooldown has passed: has had a cooldown, and then progress of its own or a success.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { AttemptOutcome } from "./attempt/attempt.ts";
import type { ErrorReport } from "./attempt/error.ts";
import { AWAITS_UPGRADE, type PauseScope, RESTART_AT_MS } from "./attempt/postponement.ts";
import type { JobSpec } from "./spec.ts";
import type { JobState } from "./state.ts";
import type { JobPatch, JobStep } from "./step.ts";
import type { NodeSettings } from "../node_settings.ts";

/** A job that meets a real rate limit is often refused two or three times, so fewer cooldowns get no warning. */
export const COOLDOWNS_WARNED_FROM = 4;

/** Returns the `maxPostponements` that the job's handler declares now. */
export type DeclaredMaxPostponements = (job: Pick<JobSpec, "name" | "queue">) => number | undefined;

type Counts = Pick<JobState, "postponements" | "cooldowns">;

/** Returns the job that has last passed in this cooldown's queue or key (job.PP2). */
export type LastPassed = (spec: JobSpec, scope: PauseScope) => Passage | undefined;

export interface Passage {
  readonly jobId: string;
  readonly atMs: number;
}

/** Tells whether the job asks for a cooldown, of which another job has passed since its previous attempt (job.PP2). */
export function hasOtherPassed(
  { id, job }: { readonly id: ActorId; readonly job: JobState },
  outcome: AttemptOutcome,
  lastPassed: LastPassed,
): boolean {
  if (outcome.kind !== "interrupted" || outcome.pause === undefined) return false;
  const passage = lastPassed(job.spec, outcome.pause);
  const sinceMs = job.attempts.at(-1)?.finishedAtMs ?? Infinity;
  return passage !== undefined && passage.jobId !== id && passage.atMs >= sinceMs;
}

/** The job after progress. Cooldowns are counted only for a warning, so no setting keeps their count. */
export function afterProgress(job: JobState, { jobs }: NodeSettings): JobState {
  const { postponements, cooldowns: _, ...rest } = job;
  return jobs.progressResetsPostponements || postponements === undefined
    ? rest
    : { ...rest, postponements };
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
  { error, postponedToMs, pause }: Extract<AttemptOutcome, { kind: "interrupted" }>,
  limit: number | undefined,
): Counts {
  const isRestart = postponedToMs === RESTART_AT_MS && pause === undefined;
  if (isRestart || error.code === AWAITS_UPGRADE) return {};
  const pausesOthers = pause === "queue" || pause === "key" && job.spec.concurrencyKey !== null;
  return {
    ...(limit !== undefined && { postponements: (job.postponements ?? 0) + 1 }),
    ...(pausesOthers && { cooldowns: (job.cooldowns ?? 0) + 1 }),
  };
}

/** Resets the counts, for a job that gets a new budget of attempts. */
export function resetPostponements({ postponements, cooldowns }: Counts): JobPatch {
  return {
    ...(postponements !== undefined && { postponements: undefined }),
    ...(cooldowns !== undefined && { cooldowns: undefined }),
  };
}

/** The error of a job that has exceeded its limit. `ignoresProgress`: the job had some, which didn't reset its count. */
export function tooManyPostponements(
  limit: number,
  { ignoresProgress }: { readonly ignoresProgress: boolean },
): ErrorReport {
  const remedy = ignoresProgress
    ? "Its work was making progress: to count only postponements without progress, give the " +
      "nodes jobs.progressResetsPostponements, and retry the job"
    : "Remove the cause, and retry the job";
  return {
    name: "TooManyPostponements",
    message: `the handler postponed the job more often than maxPostponements (${limit}) allows. ` +
      remedy,
  };
}

/** The warning about a job that has asked for this many cooldowns. */
export function cooldownWarning({ queue }: JobSpec, cooldowns: number): string {
  return `the job has asked for ${cooldowns} cooldowns in the queue ${queue}, and other jobs wait during each. ` +
    "If it is always refused, cancel it. The option maxPostponements ends such jobs";
}

/** The line for the job's log, which gets one whenever the number of cooldowns has doubled. */
export function cooldownLine(
  spec: JobSpec,
  { cooldowns = 0 }: Counts,
  nowMs: number,
): string | undefined {
  if (cooldowns < COOLDOWNS_WARNED_FROM || !Number.isInteger(Math.log2(cooldowns))) {
    return undefined;
  }
  return `${new Date(nowMs).toISOString()} ${cooldownWarning(spec, cooldowns)}`;
}
